/** `hb simulate` and `hb explain` show the daemon's plan: the same actions in the same order. */
import "../../../support/pure.ts";
import fc from "fast-check";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { simulatedClusterFromState } from "../../../../src/cli/inspect/cluster_source.ts";
import { type ClusterNodeState, stripInstanceSuffix } from "../../../../src/model/mod.ts";
import {
  computePlan,
  configuredInstancesOf,
  prerequisitesOf,
  type ScheduleInput,
} from "../../../../src/engine/scheduler/mod.ts";
import {
  buildSimulationResultJson,
  explainPlacement,
  renderSimulationLines,
  type Simulation,
} from "../../../../src/views/simulation/mod.ts";
import { fuzzRuns } from "../../../support/fuzz.ts";
import { arbitraryScheduleInput } from "../../../unit/engine/scheduler/arbitrary_input.ts";
import { randomCluster } from "../../../unit/engine/scheduler/random_cluster.ts";
import {
  parseScheduleScenario,
  STOPPED,
} from "../../../unit/engine/scheduler/schedule_scenario.ts";

const simulated = (input: ScheduleInput): Simulation =>
  simulatedClusterFromState(input).simulate([]);

const line = (action: string, earlier: readonly string[]): string =>
  `${action} after [${earlier.toSorted().join(", ")}]`;

/** Lists each action of the daemon's plan with all its predecessors. */
function daemonOrder(input: ScheduleInput): readonly string[] {
  const { actions } = computePlan(input);
  const byId = new Map(actions.map((action) => [action.id, action]));
  const name = (id: string): string => {
    const { kind, resource, node } = byId.get(id)!;
    return `${kind} ${stripInstanceSuffix(resource)} on ${node}`;
  };
  return actions.map((one) => line(name(one.id), [...prerequisitesOf(one, byId)].map(name))).sort();
}

/**
 * Lists each simulated action with its predecessors. Monitors are omitted, because the DC does not
 * dispatch them.
 */
function simulatedOrder(simulation: Simulation): readonly string[] {
  const earlier = new Map<number, ReadonlySet<number>>();
  const names = new Map<number, string>();
  return buildSimulationResultJson(simulation).actions.flatMap(
    ({ id, after, task, resource, node }) => {
      const all = new Set(after.flatMap((one) => [one, ...earlier.get(one)!]));
      earlier.set(id, all);
      if (resource === null || task === "monitor" || task === "cancel") return [];
      names.set(id, `${task.replace("-agent", "")} ${stripInstanceSuffix(resource)} on ${node}`);
      return line(names.get(id)!, [...all].flatMap((one) => names.get(one) ?? []));
    },
  ).sort();
}

const withNodes = (
  input: ScheduleInput,
  change: (node: ClusterNodeState, index: number) => Partial<ClusterNodeState>,
): ScheduleInput => ({
  ...input,
  nodes: input.nodes.map((node, index) => ({ ...node, ...change(node, index) })),
});

/**
 * Asserts that `hb simulate` and the daemon compute the same plan. Returns the number of actions in
 * it.
 * @param input the cluster state for the simulation.
 * @param known the cluster state for the daemon's planner.
 */
function assertSamePlan(input: ScheduleInput, known = input): number {
  const simulation = simulated(input);
  const { fences, actions } = computePlan(known);
  const fenced = fences.map(({ node }) => node as string);
  for (const name of fenced) {
    assert(
      simulation.actions.some(({ kind, node }) => kind === "fence" && node === name),
      `fence ${name}`,
    );
  }
  if (fenced.length > 0) {
    const off = { standing: "offline", unclean: null, resources: {}, ordered: {} } as const;
    return assertSamePlan(input, withNodes(known, ({ name }) => fenced.includes(name) ? off : {}));
  }
  const [shown, due] = [simulatedOrder(simulation), daemonOrder(known)];
  // The daemon's plan ends at a running operation, and the simulation continues.
  const isRunning = simulation.schedule.steps.some(({ isUnderWay }) => isUnderWay);
  assertEquals(shown.filter((one) => !isRunning || due.includes(one)), due);
  for (const { id, resource, node } of actions.filter(({ kind }) => kind === "start")) {
    const explained = explainPlacement(simulation, resource);
    assert(
      explained.some((one) => one.node === node && one.change !== null),
      `hb explain lacks: ${id}`,
    );
  }
  return actions.length;
}

const drawn = fc.noShrink(fc.integer({ min: 1, max: 2 ** 31 }));

async function forDrawnClusters(
  count: number,
  compare: (input: ScheduleInput) => number,
): Promise<void> {
  let actions = 0;
  await fc.assert(
    fc.property(drawn, (seed) => {
      const input = randomCluster(seed);
      if (input !== null) actions += compare(input);
    }),
    fuzzRuns(count),
  );
  assert(actions > count, `only ${actions} actions were compared`);
}

Deno.test("hb simulate matches the daemon's plan for random clones and constraints", async () => {
  await forDrawnClusters(300, assertSamePlan);
});

Deno.test("hb simulate treats a resource as stopped if no node has reported its state", async () => {
  await forDrawnClusters(100, (input) => {
    const resources = Object.fromEntries(
      configuredInstancesOf(input.config).map(({ resource }) => [resource.id, STOPPED]),
    );
    return assertSamePlan(
      withNodes(input, () => ({ resources: {} })),
      withNodes(input, () => ({ resources })),
    );
  });
});

Deno.test("the simulation matches the daemon's plan after a node is fenced", async () => {
  const { fencing } = parseScheduleScenario(["fencing", "n1:", "n2:", "n3:", "n4:"]).config;
  const lost = { standing: "unclean", unclean: { kind: "silent" } } as const;
  await forDrawnClusters(
    100,
    (input) =>
      assertSamePlan(
        withNodes(
          { ...input, config: { ...input.config, fencing } },
          (_, index) => index === 0 ? lost : {},
        ),
      ),
  );
});

Deno.test("hb simulate matches the daemon's plan if resources have failed, run on several nodes or have pending operations", async () => {
  await fc.assert(
    fc.property(arbitraryScheduleInput(false), (input) => void assertSamePlan(input)),
    fuzzRuns(300),
  );
});

Deno.test("hb simulate shows the daemon's plan even if an order constraint refers to an action that is not planned", () => {
  assert(assertSamePlan(randomCluster(253788772)!) > 0);
});

const textOf = (...scenario: readonly string[]): string =>
  renderSimulationLines(simulated(parseScheduleScenario(["group web: vip nginx", ...scenario])))
    .join(
      "\n",
    )
    .replaceAll(
      /[ \t]+/g,
      " ",
    );

Deno.test("with overlap = true, a moving resource starts on the new node before it stops on the old node", () => {
  assertEquals(
    textOf("overlap nginx", "n1 standby: vip nginx", "n2:").match(/\w+ (start|stop) on n\d/g),
    ["nginx start on n2", "vip stop on n1", "vip start on n2", "nginx stop on n1"],
  );
});

Deno.test("the transition summary shows the stop of the extra copy of a resource that runs on two nodes", () => {
  const text = textOf("kept web n1", "n1: vip nginx", "n2: vip nginx");
  assertMatch(text, /Stop nginx \( n2 \)[^]*Revised[^]*nginx .*Started n1$/);
});

Deno.test("hb simulate lists a running stop and the actions that follow it", () => {
  const state = parseScheduleScenario(["group web: vip nginx", "n1 standby: vip nginx", "n2:"]);
  const stopping = withNodes(
    state,
    ({ resources }, index) =>
      index > 0 ? {} : { ordered: { [Object.keys(resources!).at(-1)!]: "stop" as const } },
  );
  assertEquals(
    simulated(stopping).actions.map(({ key }) => key).filter((key) => key.endsWith("_0")),
    ["nginx_stop_0", "vip_stop_0", "vip_start_0", "nginx_start_0"],
  );
});

Deno.test("if a start must wait for an unreachable node, hb simulate shows the start as blocked", () => {
  assertMatch(
    textOf("n1 silent", "n2:"),
    /Start vip \( n2 \).*\(blocked\)[^]*Revised[^]*vip .*Stopped/,
  );
});
