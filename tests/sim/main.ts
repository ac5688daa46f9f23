/**
 * The simulator's command line. By default, `deno task sim` runs random seeds for a minute and
 * shrinks each failure before printing it.
 *
 *     deno task sim --for SECONDS [LOAD] [--from SEED] [--hours H]
 *                                               runs many seeds, each for H simulated hours;
 *                                               generate/config.ts lists the loads
 *     deno task sim SEED [LOAD]                 prints the trace of one seed
 *     deno task sim SEED LOAD --shrunk          prints the smallest run with the same violation
 *     deno task sim pairs [COLUMN | all] [N]    runs permanent faults with one further event, N per
 *                                               column; COLUMN:M prints the trace of one case
 *     deno task sim enumerate [...]             runs every short sequence; see enumeration/
 *     deno task sim --planted [SEEDS]           searches SEEDS seeds for each planted bug
 */
import { printConfig } from "../../src/config/mod.ts";
import { playAllPairs } from "./all_pairs.ts";
import { Coverage } from "./coverage.ts";
import { ALL_LOADS, type Load, STORY_LOADS, type StoryLoad } from "./draw_config.ts";
import { enumerate } from "./enumeration/command.ts";
import { hunt, PLANTED } from "./planted.ts";
import { playStory } from "./play_story.ts";
import { shrink } from "./shrink.ts";
import { simulate } from "./simulate.ts";
import { drawStoryOf } from "./stories.ts";
import { listFaults, type Story } from "./story.ts";

/** The loads that successive seeds use. The loads that can find the most bugs appear twice. */
const LOADS: readonly Load[] = [
  "world",
  "harsh",
  "lasting",
  "deaf",
  "world",
  "replays",
  "mixture",
  "lasting",
  "astray",
  "wipes",
  "sleeps",
  "reverts",
  "versions",
  "changes",
  "groups",
  "changes",
  "twins",
  "overlaps",
  "recoveries",
  "orders",
  "mtu",
  "removals",
  "frozen",
  "administration",
  "transactions",
  "unready",
  "outages",
  "restarts",
  "unexpiring",
];

/** The time limit for shrinking a failure, in seconds. */
const PATIENCE = 60;

/** The number of trace lines that are printed before a violation. */
const TAIL = 60;

const [first = "--for", second, third] = Deno.args;
const code = first === "enumerate"
  ? enumerate(Deno.args.slice(1))
  : first === "pairs"
  ? playAllPairs(second ?? "all", third === undefined ? null : Number(third))
  : first === "--planted"
  ? await huntAll(Number(second ?? 300))
  : first === "--for"
  ? runMany(Number(second ?? 60), third?.startsWith("--") ? undefined : third)
  : third === "--shrunk"
  ? showShrunk(Number(first), second as StoryLoad)
  : replay(Number(first), loadOf(second ?? "world"));
Deno.exit(code);

function runMany(limit: number, load: string | undefined): number {
  const loads = load === undefined ? LOADS : [loadOf(load)];
  const from = option("--from") ?? Math.floor(Math.random() * 2 ** 31);
  const length = (option("--hours") ?? 0) * 3_600_000;
  const begin = performance.now();
  const coverage = new Coverage();
  const left = () => limit * 1000 - (performance.now() - begin);
  let runs = 0, events = 0, seconds = 0, bad = 0;
  for (let seed = from; left() > 0; seed += 1) {
    const drawn = loads[seed % loads.length] as Load;
    const run = simulate(seed, drawn, { length, coverage });
    runs += 1;
    events += run.events;
    seconds += run.seconds;
    if (run.violation === null) continue;
    bad += 1;
    console.log(`${run.summary}\n  ${run.violation}`);
    if (isStory(drawn)) showSmaller(drawStoryOf(drawn, seed), run.violation);
  }
  const took = (performance.now() - begin) / 1000;
  console.log(
    `${runs} seeds from ${from}, ${events} events, ${(seconds / took).toFixed(0)} simulated s/s`,
  );
  console.log(["seen, the rarest first:", ...coverage.lines()].join("\n"));
  console.log(`${runs - bad} passed, ${bad} failed`);
  return bad === 0 ? 0 : 1;
}

function loadOf(word: string): Load {
  const load = ALL_LOADS.find((each) => each === word);
  if (load !== undefined) return load;
  console.error(`There is no load ${word}; there are ${ALL_LOADS.join(", ")}`);
  Deno.exit(2);
}

/** Returns the number after the option `name`, or null if the option is absent. */
function option(name: string): number | null {
  const at = Deno.args.indexOf(name);
  return at === -1 ? null : Number(Deno.args[at + 1]);
}

/**
 * Searches for each planted bug from a random seed, so that repeated runs go beyond the known
 * seeds.
 */
async function huntAll(seeds: number): Promise<number> {
  let missed = 0;
  for (const planted of PLANTED) {
    const seed = await hunt(planted, Math.floor(Math.random() * 2 ** 31), seeds);
    if (seed === null) missed += 1;
    console.log(`${planted.bug}: ${seed === null ? "NOT FOUND" : `found by seed ${seed}`}`);
  }
  console.log(`${PLANTED.length - missed} passed, ${missed} failed`);
  return missed === 0 ? 0 : 1;
}

function replay(seed: number, load: Load): number {
  if (isStory(load)) show(drawStoryOf(load, seed));
  const run = simulate(seed, load, { telling: true });
  console.log(run.log.join("\n"));
  console.log(run.summary);
  console.log(run.violation ?? "no violation");
  return run.violation === null ? 0 : 1;
}

function isStory(load: Load): load is StoryLoad {
  return STORY_LOADS.some((each) => each === load);
}

function show(story: Story): void {
  console.log(printConfig(story.config));
  console.log(listFaults(story).join("\n"));
}

function showShrunk(seed: number, load: StoryLoad): number {
  const story = drawStoryOf(load, seed);
  const { violation } = playStory(story);
  if (violation === null) return replay(seed, load);
  const small = smaller(story, violation);
  show(small);
  const run = playStory(small, { telling: true });
  console.log([...run.log, run.summary, run.violation].join("\n"));
  return 1;
}

function showSmaller(story: Story, violation: string): void {
  const small = smaller(story, violation);
  const run = playStory(small, { telling: true });
  console.log(["shrunk:", run.summary, ...listFaults(small), ...run.log.slice(-TAIL)].join("\n"));
  console.log(`${run.violation}\n  all of it: deno task sim ${story.seed} ${story.load} --shrunk`);
}

function smaller(story: Story, violation: string): Story {
  const end = performance.now() + PATIENCE * 1000;
  return shrink(story, violation, () => performance.now() < end);
}
