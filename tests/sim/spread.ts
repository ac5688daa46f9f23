/** Fixed seeds of most simulator workloads. */
import { assertEquals } from "@std/assert";
import { simulateSeed } from "./run/simulate.ts";

/** Each workload, and its first seed. The two halves run in parallel. */
const SPREAD = {
  faults: [
    ["world", 6],
    ["lasting", 100],
    ["replays", 100],
    ["astray", 100],
    ["wipes", 100],
    ["sleeps", 100],
    ["harsh", 8],
    ["deaf", 1],
    ["mtu", 1],
    ["outages", 3],
  ],
  operations: [
    ["groups", 1],
    ["mixture", 1],
    ["versions", 106],
    ["changes", 100],
    ["orders", 1],
    ["removals", 1],
    ["administration", 1],
    ["recoveries", 1],
    ["transactions", 1],
    ["restarts", 2],
  ],
} as const;

/** Registers one test per workload, with the seed `offset` after its first. */
export function testWorkloads(half: keyof typeof SPREAD, offset: number): void {
  for (const [load, first] of SPREAD[half]) {
    const seed = first + offset;
    Deno.test(`simulator: workload ${load} with seed ${seed} has no split brain and converges`, () => {
      const { summary, violation } = simulateSeed(seed, load);
      assertEquals(violation, null, summary);
    });
  }
}
