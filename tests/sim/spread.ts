/** Fixed seeds of most simulator workloads. */
import { assertEquals } from "@std/assert";
import { simulateSeed } from "./run/simulate.ts";

/** Each workload, and its first seed. */
const SPREAD = [
  ["groups", 1],
  ["mixture", 1],
  ["world", 6],
  ["lasting", 100],
  ["replays", 100],
  ["astray", 100],
  ["wipes", 100],
  ["sleeps", 100],
  ["harsh", 8],
  ["versions", 100],
  ["changes", 100],
  ["deaf", 1],
  ["orders", 1],
  ["mtu", 1],
  ["removals", 1],
  ["administration", 1],
  ["recoveries", 1],
  ["transactions", 1],
  ["outages", 3],
  ["restarts", 2],
] as const;

/** Registers one test per workload, with the seed `offset` after its first. */
export function testWorkloads(offset: number): void {
  for (const [load, first] of SPREAD) {
    const seed = first + offset;
    Deno.test(`simulator: workload ${load} with seed ${seed} has no split brain and converges`, () => {
      const { summary, violation } = simulateSeed(seed, load);
      assertEquals(violation, null, summary);
    });
  }
}
