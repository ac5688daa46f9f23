/** The states for which the guard predicts where the services will run. */
import {
  type ClusterNodeState,
  type ClusterState,
  isStartedAndNotStopping,
  isWitness,
  needsRepair,
  type NodeName,
  type ResourceId,
  STOPPED_RESOURCE_REPORT,
} from "../../../model/mod.ts";
import type { ActiveConfigWithRuntimeState } from "../../reconfiguration/mod.ts";
import {
  initialScheduleInput,
  problemOf,
  projectInStages,
  type RunningService,
  type Schedule,
  solveInStages,
} from "../../scheduler/mod.ts";
import { nodeAttributesIfHealthy } from "../readiness/exclusions.ts";

/** True if the node's instance has finished its start, including the first health check. */
export function isUp({ id }: RunningService, { resources }: ClusterNodeState): boolean {
  const report = resources?.[id];
  return report !== undefined && isStartedAndNotStopping(report) && report.busy !== "start" &&
    report.check?.state !== "pending";
}

const idsIn = ({ nodes }: ClusterState): readonly ResourceId[] =>
  [...new Set(nodes.flatMap(({ resources }) => Object.keys(resources ?? {})))] as ResourceId[];

export const scheduleOf = (state: ClusterState): Generator<void, Schedule> =>
  solveInStages(problemOf(initialScheduleInput(state)));

/**
 * The state after the DC's next plans have succeeded. Pending probes are assumed to find nothing,
 * because they would hide the actions that follow them.
 */
export function* outcomeOf(state: ClusterState): Generator<void, ClusterState> {
  const ids = idsIn(state);
  const probed = (node: ClusterNodeState): ClusterNodeState => ({
    ...node,
    resources: Object.fromEntries(ids.map((id) => {
      const report = node.resources?.[id];
      return [id, report && report.state !== "unknown" ? report : STOPPED_RESOURCE_REPORT];
    })),
  });
  const nodes = state.nodes.map((node) => node.standing === "online" ? probed(node) : node);
  return (yield* projectInStages({ ...state, nodes })).outcome;
}

/**
 * The state once everything that needs only time has happened: nodes have joined, replicas have
 * caught up, and agents have set the attributes that they have set on the node `active`.
 */
export function whenReady(
  view: ActiveConfigWithRuntimeState,
  cluster: ClusterState,
  active: NodeName,
): ClusterState {
  const nodes = cluster.nodes.map((node): ClusterNodeState => {
    const { outdated, unfencing, ...rest } = node;
    const isComing = node.standing === "online" || node.standing === "joining";
    if (!isComing || isWitness(cluster.config, node.name)) return node;
    const expected = Object.entries(nodeAttributesIfHealthy(node.name, active, { view, cluster }))
      .filter(([name]) => name.startsWith("master-") || !Object.hasOwn(node.attributes, name));
    return {
      ...rest,
      ...outdated === "failed" && { outdated },
      ...unfencing === "blocked" && { unfencing },
      standing: "online",
      attributes: { ...node.attributes, ...Object.fromEntries(expected) },
    };
  });
  return { ...cluster, nodes, outdatedReplicas: cluster.outdatedReplicas?.filter(needsRepair) };
}
