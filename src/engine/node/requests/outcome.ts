/** Predicts where the services will run, for the guard. */
import {
  type ClusterNodeState,
  type ClusterState,
  isMember,
  isStartedAndNotStopping,
  isWitness,
  needsRepair,
  type NodeName,
  type ResourceId,
  STOPPED_RESOURCE_REPORT,
  type Unit,
} from "../../../model/mod.ts";
import { resourceIdWithoutInstanceNumber } from "../../executor/mod.ts";
import type { ActiveConfigWithRuntimeState } from "../../reconfiguration/mod.ts";
import {
  initialScheduleInput,
  predictPlanOutcomeInStages,
  problemOf,
  type Schedule,
  solveInStages,
} from "../../scheduler/mod.ts";
import { nodeAttributesIfHealthy } from "../readiness/exclusions.ts";

/** A resource that runs on at least one node. If it has a primary, only that role counts. */
export interface Service {
  readonly unit: Unit;
  readonly id: ResourceId;
  readonly promoted: boolean;
}

export function servicesIn(units: readonly Unit[], state: ClusterState): readonly Service[] {
  const instances = Map.groupBy(idsIn(state), resourceIdWithoutInstanceNumber);
  return units.flatMap((unit) =>
    unit.members.flatMap(({ id }) => instances.get(id) ?? []).flatMap((id) =>
      [true, false].map((promoted) => ({ unit, id, promoted }))
        .find((one) => providersOf(one, state).length > 0) ?? []
    )
  );
}

export const providersOf = ({ id, promoted }: Service, state: ClusterState): readonly NodeName[] =>
  state.nodes.filter((node) => {
    const report = node.resources?.[id];
    return isMember(node) && report?.state === "started" && (report.promoted || !promoted);
  }).map(({ name }) => name);

/** True if the node's instance has finished its start, including the first health check. */
export function isUp({ id }: Service, { resources }: ClusterNodeState): boolean {
  const report = resources?.[id];
  return report !== undefined && isStartedAndNotStopping(report) && report.busy !== "start" &&
    report.check?.state !== "pending";
}

const idsIn = ({ nodes }: ClusterState): readonly ResourceId[] =>
  [...new Set(nodes.flatMap(({ resources }) => Object.keys(resources ?? {})))] as ResourceId[];

export const scheduleOf = (state: ClusterState): Generator<void, Schedule> =>
  solveInStages(problemOf(initialScheduleInput(state)));

/** Some starts and promotions are planned only after their prerequisites have finished. */
const MAX_PLANS = 4;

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
  let outcome: ClusterState = {
    ...state,
    nodes: state.nodes.map((node) => node.standing === "online" ? probed(node) : node),
  };
  for (let plans = 0; plans < MAX_PLANS; plans++) {
    const next = yield* predictPlanOutcomeInStages(outcome);
    outcome = next.outcome;
    if (next.transition.actions.length === 0) break;
    yield;
  }
  return outcome;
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
