/**
 * Builds clusters of any size for the scheduler benchmark. Resources form groups of three, and each
 * pair of groups has a colocation, an order and a location constraint. The states are:
 * - `started`: every group runs on its preferred node;
 * - `failed`: the same, but the first node has just failed;
 * - `cold`: no resource runs or has been probed.
 */
import { INFINITY } from "../../src/model/mod.ts";
import type {
  ResourceStateOnNode,
  ScheduleInput,
  SchedulerConstraints,
  SchedulerInput,
} from "../../src/engine/scheduler/mod.ts";
import {
  aCluster,
  aFact,
  aNode,
  aPrimitive,
  DEFAULT_CLUSTER_OPTIONS,
} from "../unit/engine/scheduler/small_cluster.ts";
import { parseScheduleScenario } from "../unit/engine/scheduler/schedule_scenario.ts";

export type BigClusterState = "started" | "failed" | "cold";

const GROUP = 3;
const MONITOR = 10_000;

export interface BigClusterLayout {
  readonly nodes: readonly string[];
  readonly groups: readonly { readonly name: string; readonly members: readonly string[] }[];
  /** The preferred node of each group, in the order of `groups`. */
  readonly homes: readonly string[];
}

export function bigClusterLayout(nodeCount: number, resourceCount: number): BigClusterLayout {
  const nodes = Array.from({ length: nodeCount }, (_, index) => `n${pad(index + 1, 3)}`);
  const groups = Array.from({ length: Math.ceil(resourceCount / GROUP) }, (_, index) => ({
    name: `g${pad(index, 5)}`,
    members: Array.from(
      { length: Math.min(GROUP, resourceCount - index * GROUP) },
      (_, part) => `r${pad(index * GROUP + part, 5)}`,
    ),
  }));
  const homes = groups.map((_, index) => nodes[Math.floor(index / 2) % nodeCount] as string);
  return { nodes, groups, homes };
}

const pad = (value: number, width: number) => String(value).padStart(width, "0");

export function bigSchedulerInput(
  nodes: number,
  resources: number,
  state: BigClusterState,
): SchedulerInput {
  const shape = bigClusterLayout(nodes, resources);
  const up = (index: number) => state !== "failed" || index > 0;
  return aCluster(
    shape.nodes.map((name, index) => aNode(name, { online: up(index) })),
    shape.groups.map(({ name, members }) => ({
      kind: "group",
      id: name,
      meta: {},
      defaults: {},
      members: members.map((id) =>
        aPrimitive(id, {}, [{ name: "monitor", interval: MONITOR, role: null }])
      ),
    })),
    state === "cold" ? [] : factsOf(shape),
    {
      options: { ...DEFAULT_CLUSTER_OPTIONS, noQuorumPolicy: "ignore" },
      constraints: constraintsOf(shape),
    },
  );
}

/** Builds the same large cluster as `bigSchedulerInput`, as input for the DC's planner. */
export function bigPlannerInput(
  nodes: number,
  resources: number,
  state: BigClusterState,
): ScheduleInput {
  const shape = bigClusterLayout(nodes, resources);
  const input = parseScheduleScenario([
    ...shape.groups.map(({ name, members }) => `group ${name}: ${members.join(" ")}`),
    ...shape.nodes.map((name, index) => {
      const gone = state === "failed" && index === 0;
      const runs = shape.groups.flatMap(({ members }, at) =>
        state !== "cold" && !gone && shape.homes[at] === name ? members : []
      );
      return `${name}${gone ? " offline" : ""}: ${runs.join(" ")}`;
    }),
  ]);
  const { locations, colocations, orders } = constraintsOf(shape);
  return { ...input, config: { ...input.config, locations, colocations, orders } };
}

const factsOf = ({ nodes, groups, homes }: BigClusterLayout): readonly ResourceStateOnNode[] =>
  nodes.flatMap((node) =>
    groups.flatMap(({ members }, index) =>
      members.map((id) =>
        homes[index] === node
          ? aFact(id, node, {
            recurring: [{ name: "monitor", interval: MONITOR, same: true, expects: 0 }],
          })
          : aFact(id, node, { role: "stopped" })
      )
    )
  );

function constraintsOf({ groups, homes }: BigClusterLayout): SchedulerConstraints {
  const pairs = groups.flatMap(({ name }, index) => {
    const partner = groups[index + 1];
    return index % 2 === 0 && partner !== undefined ? [[name, partner.name] as const] : [];
  });
  return {
    locations: pairs.map(([first], index) => ({
      id: `loc-${first}`,
      resource: first,
      where: { kind: "node", node: homes[index * 2] as string, score: 100 },
      role: null,
      discovery: "always",
    })),
    colocations: pairs.map(([first, second]) => ({
      id: `col-${first}`,
      resource: second,
      resourceRole: null,
      with: first,
      withRole: null,
      score: INFINITY,
      nodeAttribute: "#uname",
      influence: null,
    })),
    colocationSets: [],
    orders: pairs.map(([first, second]) => ({
      id: `ord-${first}`,
      first,
      firstAction: "start",
      then: second,
      thenAction: "start",
      kind: "mandatory",
      symmetrical: true,
      requireAll: true,
    })),
    orderSets: [],
    tickets: [],
  };
}
