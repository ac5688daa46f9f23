/**
 * Checks that the simulator detects each deliberately planted bug, with a seed that passes on the
 * unmodified sources.
 */
import { assert, assertEquals } from "@std/assert";
import { findDetectingSeed, PLANTED_BUGS } from "./planted.ts";
import { executeRun } from "./run/execute.ts";
import { generateRun } from "./generate/by_load.ts";

/**
 * The number of seeds to try for each planted bug; the first usually suffices. A time limit instead
 * would fail on a busy machine.
 */
const SEEDS = 60;

for (const planted of PLANTED_BUGS) {
  Deno.test(`simulator: detects the planted bug that ${planted.bug}`, async () => {
    const seed = await findDetectingSeed(planted, planted.seed, SEEDS);
    assert(seed !== null, `not found by ${SEEDS} seeds; look for one: deno task sim --planted`);
    const { summary, violation } = executeRun(generateRun(planted.focus, seed), { short: true });
    assertEquals(violation, null, summary);
  });
}
