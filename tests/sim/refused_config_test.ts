/** Tests that a configuration that hb refuses cannot pass as a simulation without violations. */
import { assert } from "@std/assert";
import { RefusedConfig } from "./generate/config.ts";
import { simulateSeed } from "./run/simulate.ts";

Deno.test("simulator: a seed whose configuration is refused throws", () => {
  // `deno task sim` lists such seeds as skipped.
  for (const [seed, load] of [[26, "world"], [52, "mixture"]] as const) {
    let outcome: unknown;
    try {
      outcome = simulateSeed(seed, load).summary;
    } catch (error) {
      outcome = error;
    }
    assert(outcome instanceof RefusedConfig, String(outcome));
  }
});
