/**
 * Times the scheduler for each cluster size and state, both in this process and as `hb simulate`.
 */
import type { HbExecutableArgv } from "../../src/cli/demo/lab/mod.ts";
import { computePlanInStages, runScheduler } from "../../src/engine/scheduler/mod.ts";
import { bigCib } from "./big_cib.ts";
import { type BigClusterState, bigPlannerInput, bigSchedulerInput } from "./big_cluster.ts";
import { type BenchmarkRow, formatMedianAndRange } from "./table.ts";

/**
 * The cluster sizes to measure. Each row has a node count, a resource count, and the run times of
 * Pacemaker 2.1.5's `crm_simulate -R` for comparison. There is one run time for each benchmark
 * scenario: "cold", "started" and "failed".
 */
const SIZES: readonly (readonly [number, number, readonly string[]])[] = [
  [2, 2, ["30 ms", "51 ms", "42 ms"]],
  [4, 50, ["55 ms", "75 ms", "105 ms"]],
  [8, 200, ["249 ms", "498 ms", "425 ms"]],
  [16, 500, ["2.87 s", "1.61 s", "1.64 s"]],
  [16, 1000, ["7.05 s", "3.94 s", "4.25 s"]],
  [32, 2000, ["436 s", "21.6 s", "22.5 s"]],
  [32, 10_000, ["", "", ""]],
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
  forEachSize((nodes, resources, state, peer) => {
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
      peer,
    };
  });

/** Times the longest planning stage, which is how long planning can delay a heartbeat. */
export const measureLongestPlanningStages = (rounds: number): readonly BenchmarkRow[] =>
  forEachSize((nodes, resources, state) => {
    if (resources < LARGE) return null;
    const input = bigPlannerInput(nodes, resources, state);
    const found = Array.from({ length: rounds }, () => longestOf(computePlanInStages(input)));
    const what = `longest stage in a running cluster, ${nodes} × ${resources}, ${state}`;
    return { what, hb: formatMedianAndRange(found, rounds), aim: "", peer: "" };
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
  forEachSize((nodes, resources, state, peer) => {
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
    return { what, hb: formatMedianAndRange(found, rounds), aim: "", peer };
  });

interface Measured {
  readonly what: string;
  readonly hb: string;
  readonly aim: string;
  readonly peer: string;
}

const forEachSize = (
  measure: (
    nodes: number,
    resources: number,
    state: BigClusterState,
    peer: string,
  ) => Measured | null,
): readonly BenchmarkRow[] =>
  SIZES.flatMap(([nodes, resources, peers]) =>
    STATES.flatMap((state, index) => {
      const measured = measure(nodes, resources, state, peers[index] ?? "");
      if (measured === null) return [];
      const { peer, ...row } = measured;
      return [{ ...row, peers: peer === "" ? "" : `crm_simulate -R ${peer}` }];
    })
  );
