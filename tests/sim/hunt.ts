/** Looks for the first seed that violates safety or availability: `hunt.ts LOAD FROM SEEDS` prints it, or nothing. */
import { STORY_LOADS } from "./draw_config.ts";
import { playStory } from "./play_story.ts";
import { drawStoryOf } from "./stories.ts";

const [named, from = "1", seeds = "10"] = Deno.args;
const load = STORY_LOADS.find((each) => each === named) ?? "cuts";
const DETECTED =
  /runs on|is promoted on|is started on|too many|change (lost|present)|overwritten|Fork lost|^needless|^unavailable/;

for (let seed = Number(from); seed < Number(from) + Number(seeds); seed += 1) {
  const { violation } = playStory(drawStoryOf(load, seed), { short: true });
  if (violation === null || !DETECTED.test(violation)) continue;
  console.log(seed);
  break;
}
