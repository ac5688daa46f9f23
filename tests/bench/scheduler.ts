/**
 * Times the scheduler for each cluster size and state, both in this process and as `hb simulate`.
 */
import type { HbExecutableArgv } from "../../src/cli/demo/lab/mod.ts";
import { computePlanInStages, runScheduler } from "../../src/engine/scheduler/mod.ts";
import { bigCib } from "./big_cib.ts";
import { type BigClusterState, bigPlannerInput, bigSchedulerInput } from "./big_cluster.ts";
import { type BenchmarkRow, formatMedianAndRange } from "./table.ts";

/** The cluster sizes to measure, as the number of nodes and the number of resources. */
const SIZES: readonly (readonly [number, number])[] = [
  [2, 2],
  [4, 50],
  [8, 200],
  [16, 500],
  [16, 1000],
  [32, 2000],
  [32, 10_000],
];
const STATES: readonly BigClusterState[] = ["cold", "started", "failed"];
/**
 * The minimum number of resources for timing individual planning stages. With fewer resources,
 * every stage is too short to matter.
 */
const LARGE = 1000;
/**
 * `hb simulate` is not timed with more resources than this, because the CIB is too large to process
 * in every round.
 */
const MAX_CIB_RESOURCES = 2000;

export const measureScheduler = (rounds: number): readonly BenchmarkRow[] =>
  forEachSize((nodes, resources, state) => {
    const input = bigSchedulerInput(nodes, resources, state);
    const found = Array.from({ length: rounds }, () => {
      const begun = performance.now();
      runScheduler(input);
      return performance.now() - begun;
    });
    const aim = resources === 1000 ? "100 ms" : resources === 2000 ? "300 ms" : "";
    return {
      what: `plan ${nodes} × ${resources}, ${state}`,
      hb: formatMedianAndRange(found, rounds),
      aim,
    };
  });

/** Times the longest planning stage, which is how long planning can delay a heartbeat. */
export const measureLongestPlanningStages = (rounds: number): readonly BenchmarkRow[] =>
  forEachSize((nodes, resources, state) => {
    if (resources < LARGE) return null;
    const input = bigPlannerInput(nodes, resources, state);
    const found = Array.from({ length: rounds }, () => longestOf(computePlanInStages(input)));
    const what = `longest stage in a running cluster, ${nodes} × ${resources}, ${state}`;
    return { what, hb: formatMedianAndRange(found, rounds), aim: "" };
  });

function longestOf(stages: Generator<void, unknown>): number {
  let longest = 0;
  for (let ended: boolean | undefined = false; !ended;) {
    const begun = performance.now();
    ended = stages.next().done;
    longest = Math.max(longest, performance.now() - begun);
  }
  return longest;
}

/** Times the whole `hb simulate --cib` command, from reading the file to printing the result. */
export const measureSimulateCommand = (
  hb: HbExecutableArgv,
  rounds: number,
): readonly BenchmarkRow[] =>
  forEachSize((nodes, resources, state) => {
    if (resources > MAX_CIB_RESOURCES) return null;
    const file = Deno.makeTempFileSync({ suffix: ".xml" });
    Deno.writeTextFileSync(file, bigCib(nodes, resources, state));
    const found: number[] = [];
    for (let round = 0; round < rounds; round += 1) {
      const begun = performance.now();
      const [program, ...more] = hb;
      const { success } = new Deno.Command(program, {
        args: [...more, "simulate", "--cib", file],
        stdout: "null",
        stderr: "null",
      }).outputSync();
      if (success) found.push(performance.now() - begun);
    }
    Deno.removeSync(file);
    const what = `hb simulate ${nodes} × ${resources}, ${state}`;
    return { what, hb: formatMedianAndRange(found, rounds), aim: "" };
  });

const forEachSize = (
  measure: (nodes: number, resources: number, state: BigClusterState) => BenchmarkRow | null,
): readonly BenchmarkRow[] =>
  SIZES.flatMap(([nodes, resources]) =>
    STATES.flatMap((state) => measure(nodes, resources, state) ?? [])
  );
