/**
 * Runs more sample seeds, in parallel with `spread_test.ts`. A seed guards no particular bug,
 * because its run changes with the engine. Past bugs belong in `../regressions`.
 */
import { assertEquals } from "@std/assert";
import { simulateSeed } from "../run/simulate.ts";

const SAMPLES = [
  ["groups", [1088550875]],
  ["mixture", [8, 935575811, 1500336958, 1700000068, 3200000249]],
  ["world", [2011360186, 3120000282, 3220000017, 3400001159, 4000000245]],
  ["harsh", [2010000035, 2120001297]],
  ["lasting", [2, 14, 23, 26]],
  ["astray", [18, 48]],
  ["wipes", [11, 33]],
] as const;

for (const [load, seeds] of SAMPLES) {
  for (const seed of seeds) {
    Deno.test(`simulator: workload ${load} with seed ${seed} violates no invariant`, () => {
      const { summary, violation } = simulateSeed(seed, load);
      assertEquals(violation, null, summary);
    });
  }
}
