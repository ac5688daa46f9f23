/** Each planted bug must violate a rule with a seed that the unmodified sources pass. */
import { assert, assertEquals } from "@std/assert";
import { hunt, PLANTED } from "./planted.ts";
import { playStory } from "./play_story.ts";
import { drawStoryOf } from "./stories.ts";

/**
 * The known seed usually suffices. The search is limited by count, because a time limit would fail
 * on a busy machine.
 */
const SEEDS = 60;

for (const planted of PLANTED) {
  Deno.test(`simulator: detects the planted bug that ${planted.bug}`, async () => {
    const seed = await hunt(planted, planted.seed, SEEDS);
    assert(seed !== null, `not found by ${SEEDS} seeds; look for one: deno task sim --planted`);
    const { summary, violation } = playStory(drawStoryOf(planted.focus, seed), { short: true });
    assertEquals(violation, null, summary);
  });
}
