/** Builds a planner input from tables of cluster.toml, for tests of clones and constraints. */
import { resourceInstancesOf } from "../../../../src/engine/executor/mod.ts";
import type { ScheduleInput } from "../../../../src/engine/scheduler/mod.ts";
import { type ClusterNodeState, type ResourceReport, unitsOf } from "../../../../src/model/mod.ts";
import { clusterConfig } from "../../../support/cluster_config.ts";
import { DEFAULT_CLUSTER_STATE, DEFAULT_NODE } from "./default_cluster_state.ts";
import { STOPPED } from "./schedule_scenario.ts";

type Table = Readonly<Record<string, string | number | boolean | readonly string[]>>;

/** An operation belongs to the last resource. */
export type Tables = Partial<
  Record<
    "resource" | "resource.operation" | "group" | "clone" | "location" | "colocation" | "order",
    readonly Table[]
  >
>;

interface NodeSpec extends Partial<ClusterNodeState> {
  /** The resources that are not simply stopped. */
  readonly has?: Readonly<Record<string, Partial<ResourceReport>>>;
}

export function tableInput(tables: Tables, ...nodes: readonly NodeSpec[]): ScheduleInput {
  const more = Object.entries(tables).flatMap(([kind, all]) =>
    all.flatMap((table) => [
      `[[${kind}]]`,
      ...kind === "resource" ? ['agent = "ocf:heartbeat:Dummy"'] : [],
      ...Object.entries(table).map(([key, value]) => `${key} = ${JSON.stringify(value)}`),
    ])
  );
  // Without auto_failback, stickiness is infinite and hides most scores.
  const config = clusterConfig({ nodes: nodes.length, cluster: ["auto_failback = true"], more });
  const ids = resourceInstancesOf(config).map(([{ id }]) => id);
  return {
    ...DEFAULT_CLUSTER_STATE,
    config,
    units: unitsOf(config),
    nodes: nodes.map(({ has, ...node }, index) => ({
      ...DEFAULT_NODE,
      name: config.nodes[index]!.name,
      standing: "online",
      resources: Object.fromEntries(ids.map((id) => [id, { ...STOPPED, ...has?.[id] }])),
      ...node,
    })),
  };
}
