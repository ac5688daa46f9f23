/**
 * Runs fixed seeds of most simulator workloads. They are separate from `seeds_test.ts`, so that the
 * two files run in parallel.
 */
import { assertEquals } from "@std/assert";
import { simulateSeed } from "../run/simulate.ts";

/** Each simulator workload, and the first of the four consecutive seeds that are run for it. */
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

Deno.test("simulator: health checks recover frozen services", () => {
  const { summary, violation, log } = simulateSeed(2, "frozen", { logging: true });
  assertEquals(violation, null, summary);
  assertEquals(log.some((line) => line.includes("failed: no response")), true);
});

for (const [load, first] of SPREAD) {
  for (let seed = first; seed < first + 4; seed += 1) {
    Deno.test(`simulator: workload ${load} with seed ${seed} has no split brain and converges`, () => {
      const { summary, violation } = simulateSeed(seed, load);
      assertEquals(violation, null, summary);
    });
  }
}
