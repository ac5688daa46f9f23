/**
 * Tests the simulator by planting known bugs in hb's source code. For each bug, some seed must fail
 * with the bug and pass without it.
 */
import { assert, assertEquals } from "@std/assert";
import { findDetectingSeed, PLANTED_BUGS } from "../planted.ts";
import { executeRun } from "../run/execute.ts";
import { generateRun } from "../generate/by_load.ts";

/**
 * The maximum number of seeds to try for each planted bug. The first seed usually detects the bug.
 * The limit is a count and not a time, so that the test does not fail on a busy machine.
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
