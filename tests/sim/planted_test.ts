/** Each planted bug must violate a rule with a seed that the unmodified sources pass. */
import { assert, assertEquals } from "@std/assert";
import { findDetectingSeed, PLANTED_BUGS } from "./planted.ts";
import { executeRun } from "./run/execute.ts";
import { generateRun } from "./generate/by_load.ts";

/**
 * The known seed usually suffices. The search is limited by count, because a time limit would fail
 * on a busy machine.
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
