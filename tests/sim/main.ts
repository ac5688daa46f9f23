/**
 * The simulator's command line. By default, `deno task sim` runs random seeds for a minute. It
 * reduces each failing run to a minimal one, and prints that.
 *
 * LOAD is a workload from generate/config.ts. COLUMN is a cluster type from `GUARANTEE_COLUMNS`.
 *
 *     deno task sim --for SECONDS [LOAD] [--from SEED] [--hours H]
 *                                               runs many seeds, each for H simulated hours
 *     deno task sim SEED [LOAD]                 prints the trace of one seed
 *     deno task sim SEED LOAD --shrunk          prints the smallest run with the same violation
 *     deno task sim pairs [COLUMN | all] [N]    combines a permanent fault with one further event,
 *                                               in N cases per cluster type
 *     deno task sim pairs COLUMN:M              prints the trace of case M
 *     deno task sim enumerate [...]             runs every short sequence of faults (enumeration/)
 *     deno task sim --planted [SEEDS]           tries SEEDS seeds to detect each injected bug
 */
import { formatConfigAsToml } from "../../src/config/mod.ts";
import { runAllFaultPairs } from "./run/all_pairs.ts";
import { CoverageCounts } from "./checks/coverage.ts";
import {
  ALL_LOADS,
  RefusedConfig,
  SCHEDULED_LOADS,
  type ScheduledLoad,
  type SimulatorLoad,
} from "./generate/config.ts";
import { runEnumerateCommand } from "./enumeration/command.ts";
import { findDetectingSeed, PLANTED_BUGS } from "./planted.ts";
import { executeRun } from "./run/execute.ts";
import type { SimulationResult } from "./run/result.ts";
import { shrinkRun } from "./run/shrink.ts";
import { simulateSeed } from "./run/simulate.ts";
import { generateRun } from "./generate/by_load.ts";
import { listFaults, type RunSpec } from "./generate/run_spec.ts";

/**
 * The simulator's workloads. Successive seeds cycle through this list. The workloads that can find
 * the most bugs appear twice, so that they run more often.
 */
const LOADS: readonly SimulatorLoad[] = [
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
  "disturbances",
];

/** The time limit for minimizing a failing run, in seconds. */
const SHRINK_SECONDS = 60;

/** The number of trace lines that are printed before a violation. */
const TAIL = 60;

const [first = "--for", second, third] = Deno.args;
const code = first === "enumerate"
  ? runEnumerateCommand(Deno.args.slice(1))
  : first === "pairs"
  ? runAllFaultPairs(second ?? "all", third === undefined ? null : Number(third))
  : first === "--planted"
  ? await findAllPlantedBugs(Number(second ?? 300))
  : first === "--for"
  ? runMany(Number(second ?? 60), third?.startsWith("--") ? undefined : third)
  : third === "--shrunk"
  ? showShrunk(Number(first), second as ScheduledLoad)
  : replay(Number(first), loadOf(second ?? "world"));
Deno.exit(code);

function runMany(limit: number, load: string | undefined): number {
  const loads = load === undefined ? LOADS : [loadOf(load)];
  const from = option("--from") ?? Math.floor(Math.random() * 2 ** 31);
  const length = (option("--hours") ?? 0) * 3_600_000;
  const begin = performance.now();
  const coverage = new CoverageCounts();
  const left = () => limit * 1000 - (performance.now() - begin);
  let runs = 0, events = 0, seconds = 0, bad = 0, refused = 0;
  for (let seed = from; left() > 0; seed += 1) {
    const drawn = loads[seed % loads.length] as SimulatorLoad;
    let run: SimulationResult;
    try {
      run = simulateSeed(seed, drawn, { length, coverage });
    } catch (error) {
      if (!(error instanceof RefusedConfig)) throw error;
      console.log(`seed ${seed} ${drawn} skipped: ${error.message}`);
      refused += 1;
      continue;
    }
    runs += 1;
    events += run.events;
    seconds += run.seconds;
    if (run.violation === null) continue;
    bad += 1;
    console.log(`${run.summary}\n  ${run.violation}`);
    if (isScheduledLoad(drawn)) showSmaller(generateRun(drawn, seed), run.violation);
  }
  const took = (performance.now() - begin) / 1000;
  console.log(
    `${runs} seeds from ${from}, ${events} events, ${(seconds / took).toFixed(0)} simulated s/s`,
  );
  console.log(["coverage, rarest first:", ...coverage.lines()].join("\n"));
  console.log(`${runs - bad} passed, ${bad} failed, ${refused} skipped`);
  return runs > 0 && bad === 0 ? 0 : 1;
}

function loadOf(word: string): SimulatorLoad {
  const load = ALL_LOADS.find((each) => each === word);
  if (load !== undefined) return load;
  console.error(`Unknown load ${word}; choose from ${ALL_LOADS.join(", ")}`);
  Deno.exit(2);
}

/** Returns the number after the option `name`, or null if the option is absent. */
function option(name: string): number | null {
  const at = Deno.args.indexOf(name);
  return at === -1 ? null : Number(Deno.args[at + 1]);
}

/**
 * Checks that the simulator detects each deliberately injected bug, and returns the exit status.
 * Each search starts at a random seed, so that repeated runs try new seeds.
 */
async function findAllPlantedBugs(seeds: number): Promise<number> {
  let missed = 0;
  for (const planted of PLANTED_BUGS) {
    const seed = await findDetectingSeed(planted, Math.floor(Math.random() * 2 ** 31), seeds);
    if (seed === null) missed += 1;
    console.log(`${planted.bug}: ${seed === null ? "NOT FOUND" : `found by seed ${seed}`}`);
  }
  console.log(`${PLANTED_BUGS.length - missed} passed, ${missed} failed`);
  return missed === 0 ? 0 : 1;
}

function replay(seed: number, load: SimulatorLoad): number {
  if (isScheduledLoad(load)) show(generateRun(load, seed));
  const run = simulateSeed(seed, load, { logging: true });
  console.log(run.log.join("\n"));
  console.log(run.summary);
  console.log(run.violation ?? "no violation");
  return run.violation === null ? 0 : 1;
}

function isScheduledLoad(load: SimulatorLoad): load is ScheduledLoad {
  return SCHEDULED_LOADS.some((each) => each === load);
}

function show(spec: RunSpec): void {
  console.log(formatConfigAsToml(spec.config));
  console.log(listFaults(spec).join("\n"));
}

function showShrunk(seed: number, load: ScheduledLoad): number {
  const spec = generateRun(load, seed);
  const { violation } = executeRun(spec);
  if (violation === null) return replay(seed, load);
  const small = smaller(spec, violation);
  show(small);
  const run = executeRun(small, { logging: true });
  console.log([...run.log, run.summary, run.violation].join("\n"));
  return 1;
}

function showSmaller(spec: RunSpec, violation: string): void {
  const small = smaller(spec, violation);
  const run = executeRun(small, { logging: true });
  console.log(["shrunk:", run.summary, ...listFaults(small), ...run.log.slice(-TAIL)].join("\n"));
  console.log(`${run.violation}\n  full trace: deno task sim ${spec.seed} ${spec.load} --shrunk`);
}

function smaller(spec: RunSpec, violation: string): RunSpec {
  const end = performance.now() + SHRINK_SECONDS * 1000;
  return shrinkRun(spec, violation, () => performance.now() < end);
}
