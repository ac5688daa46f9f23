/**
 * Builds clusters of any size for the scheduler benchmark. Resources form groups of three, and each
 * pair of groups has a colocation, an order and a location constraint. The states are:
 * - `started`: every group runs on its preferred node;
 * - `failed`: the same, but the first node has just failed;
 * - `cold`: no resource runs.
 */
import { INFINITY } from "../../src/model/mod.ts";
import type { ScheduleInput } from "../../src/engine/scheduler/mod.ts";
import { parseScheduleScenario } from "../unit/engine/scheduler/schedule_scenario.ts";

export type BigClusterState = "started" | "failed" | "cold";

const GROUP = 3;

export interface BigClusterLayout {
  readonly nodes: readonly string[];
  readonly groups: readonly { readonly name: string; readonly members: readonly string[] }[];
  /** The preferred node of each group, in the order of `groups`. */
  readonly homes: readonly string[];
}

export function bigClusterLayout(
  nodeCount: number,
  resourceCount: number,
  size = GROUP,
): BigClusterLayout {
  const nodes = Array.from({ length: nodeCount }, (_, index) => `n${pad(index + 1, 3)}`);
  const groups = Array.from({ length: Math.ceil(resourceCount / size) }, (_, index) => ({
    name: `g${pad(index, 5)}`,
    members: Array.from(
      { length: Math.min(size, resourceCount - index * size) },
      (_, part) => `r${pad(index * size + part, 5)}`,
    ),
  }));
  const homes = groups.map((_, index) => nodes[Math.floor(index / 2) % nodeCount] as string);
  return { nodes, groups, homes };
}

const pad = (value: number, width: number) => String(value).padStart(width, "0");

/** `size` is the number of resources in each group. */
export function bigPlannerInput(
  nodes: number,
  resources: number,
  state: BigClusterState,
  size = GROUP,
): ScheduleInput {
  const shape = bigClusterLayout(nodes, resources, size);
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
  return { ...input, config: { ...input.config, ...constraintsOf(shape) } };
}

function constraintsOf(
  { groups, homes }: BigClusterLayout,
): Pick<ScheduleInput["config"], "locations" | "colocations" | "orders"> {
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
  };
}
