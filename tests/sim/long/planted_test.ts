/** Plants each bug of the simulator's list, which must then fail its run in planted_seeds_test.ts. */
import { assert, assertEquals } from "@std/assert";
import { findDetectingSeed, PLANTED_BUGS } from "../planted.ts";

/** A seed's run changes with the engine, so the test searches this many for a replacement. */
const SEEDS = 60;

for (const planted of PLANTED_BUGS) {
  Deno.test(`simulator: detects the planted bug that ${planted.bug}`, async () => {
    const seed = await findDetectingSeed(planted, planted.seed, SEEDS);
    assert(seed !== null, `not found by ${SEEDS} seeds; look for one: deno task sim --planted`);
    assertEquals(
      seed,
      planted.seed,
      `The gate misses this bug; set its seed to ${seed} in planted.ts`,
    );
  });
}
