/** The cluster states on which the planners are compared. */
import { Random } from "../../../../src/base/mod.ts";
import { clusterStateFromStatus } from "../../../../src/cli/inspect/cluster_source.ts";
import { parseConfig } from "../../../../src/config/mod.ts";
import { resourceInstancesOf } from "../../../../src/engine/executor/mod.ts";
import {
  initialScheduleInput,
  type PlannedAction,
  type ScheduleInput,
  type SimulatedEvent,
  withSimulatedEvents,
} from "../../../../src/engine/scheduler/mod.ts";
import { predictClusterStateAfterActions } from "../../../../src/engine/scheduler/planner/prediction/state_after_plan.ts";
import { STOPPED_RESOURCE_REPORT } from "../../../../src/model/mod.ts";
import { ROOT } from "../../../../tools/checkout.ts";
import type { SimulatorLoad } from "../../../sim/generate/config.ts";
import { simulateSeed } from "../../../sim/run/simulate.ts";
import { readGoldenCases } from "../../../support/replay.ts";
import { randomCluster } from "../../../unit/engine/scheduler/random_cluster.ts";
import { parseScheduleScenario } from "../../../unit/engine/scheduler/schedule_scenario.ts";
import type { Planner } from "./plan.ts";
import { currentPlanner } from "./planners.ts";

export type Case = readonly [name: string, state: ScheduleInput];

/** Generates the cases of one source, such as one file or one seed. */
export type Source = (old: Planner) => AsyncIterable<Case> | Iterable<Case>;

/** The sources of each corpus by name. `count` is the number of random clusters. */
export const CORPORA: Record<string, (count: number) => (readonly [string, Source])[]> = {
  examples: () =>
    [...Deno.readDirSync(`${ROOT}/config`)].map(({ name }) => name).sort()
      .filter((name) => name.endsWith(".toml"))
      .map((name) => [name, (old) => lifeOf(example(name), old, (faults) => faults)]),
  golden: () =>
    readGoldenCases("golden/scheduler")
      .map(({ file, lines }) => [file, () => [["", parseScheduleScenario(lines)]]]),
  simulator: (count) =>
    seeds(Math.ceil(count / 10)).map((seed) => [`${seed}`, () => recorded(seed)]),
  random: (count) =>
    seeds(count).map((seed) => [`${seed}`, (old) => {
      const state = randomCluster(seed);
      return state === null ? [] : lifeOf(state, old, (faults) => [new Random(seed).pick(faults)]);
    }]),
};

const seeds = (count: number): number[] => Array.from({ length: count }, (_, index) => index + 1);

/** The state as given, as each planner settles it, and with single faults after that. */
async function* lifeOf(
  state: ScheduleInput,
  old: Planner,
  select: (faults: readonly Case[]) => readonly Case[],
): AsyncIterable<Case> {
  yield ["first", state];
  const [upgraded, downgraded] = [await settle(state, old), await settle(state, currentPlanner)];
  if (downgraded !== null) yield ["downgraded", downgraded];
  if (upgraded === null) return;
  yield ["upgraded", upgraded];
  yield* select(faultsOf(upgraded));
}

/** Executes whole plans until one is empty. Returns null if that does not happen. */
async function settle(first: ScheduleInput, planner: Planner): Promise<ScheduleInput | null> {
  let state = first;
  for (let round = 0; round < 8; round += 1) {
    const plan = await planner(state);
    if (plan.size === 0) return state;
    const actions = [...plan.values()].map(({ task, ...rest }) => ({ ...rest, kind: task }));
    state = predictClusterStateAfterActions(actions as unknown as PlannedAction[], state);
  }
  return null;
}

function faultsOf(state: ScheduleInput): readonly Case[] {
  const after = (event: SimulatedEvent): Case => [
    Object.values(event).join(" "),
    withSimulatedEvents(state, [event]),
  ];
  const movable = state.units.filter(({ clone }) => clone === null || clone.meta.promotable);
  return state.nodes.flatMap((host): readonly Case[] => {
    const { name: node, standing, resources } = host;
    if (standing !== "online") return [after({ kind: "up", node })];
    return [
      after({ kind: "down", node }),
      after({ kind: "standby", node }),
      ...Object.entries(resources ?? {}).filter(([, report]) => report.state === "started")
        .map(([resource]) => after({ kind: "failed", resource, node })),
      ...movable.map((
        { name },
      ): Case => [`move ${name} ${node}`, { ...state, moves: { [name]: { to: node } } }]),
    ];
  });
}

/** An example before its first start, with the node attributes that its agents would set. */
function example(file: string): ScheduleInput {
  const { config } = parseConfig(Deno.readTextFileSync(`${ROOT}/config/${file}`), file);
  if (config === null) throw new Error(`config/${file} is not valid`);
  const ids = resourceInstancesOf(config).map(([{ id }]) => id);
  const state = clusterStateFromStatus(config, null, 0);
  const nodes = state.nodes.map((node, at) => ({
    ...node,
    standing: config.nodes[at]?.witness ? "witness" as const : node.standing,
    resources: Object.fromEntries(ids.map((id) => [id, STOPPED_RESOURCE_REPORT])),
    attributes: {
      ...node.attributes,
      ...Object.fromEntries(ids.map((id) => [`master-${id}`, `${100 - at}`])),
      pingd: "100",
      bgp: "1",
    },
  }));
  return initialScheduleInput({ ...state, nodes });
}

const LOADS: readonly SimulatorLoad[] = [
  "groups",
  "mixture",
  "world",
  "fencing",
  "changes",
  "overlaps",
  "recoveries",
  "orders",
  "administration",
  "unready",
];
const STATES_PER_RUN = 20;

const isBusy = ({ nodes }: ScheduleInput): boolean =>
  nodes.some(({ ordered, resources }) =>
    Object.keys(ordered).length > 0 || Object.values(resources ?? {}).some(({ busy }) => busy)
  );

/**
 * A sample of the states for which a DC has planned during one run of the simulator. It omits
 * states with a running operation.
 */
function recorded(seed: number): readonly Case[] {
  const inputs = new Set<ScheduleInput>();
  const load = LOADS[seed % LOADS.length] as SimulatorLoad;
  simulateSeed(seed, load, {
    afterStep: (_, { node: { lastPlan } }) => {
      if (lastPlan !== null && !isBusy(lastPlan.input)) inputs.add(lastPlan.input);
    },
  });
  const step = Math.ceil(inputs.size / STATES_PER_RUN);
  return [...inputs].flatMap((input, at) =>
    at % step === 0 ? [[`${load} ${at}`, initialScheduleInput(input)] as const] : []
  );
}
