/** Predicts the cluster state after a plan has succeeded, as input for the following plan. */
import { resourceIdWithoutInstanceNumber } from "../../../executor/mod.ts";
import type {
  AgentAction,
  ClusterNodeState,
  ResourceId,
  ResourceReport,
} from "../../../../model/mod.ts";
import type { PlannedAction } from "../../transition_plan.ts";
import type { ConfiguredResourceInstance } from "../input/configured_input.ts";
import { lastActiveNodesAfterActions } from "../input/last_active.ts";
import { isActiveFailedOrChanging, resourceStatusOn } from "../input/resource_status.ts";
import type { ScheduleInput } from "../input/schedule_input.ts";

/**
 * Predicts the cluster state after the operations in progress have succeeded, followed by
 * `actions`.
 */
export function predictClusterStateAfterActions(
  actions: readonly PlannedAction[],
  input: ScheduleInput,
): ScheduleInput {
  const nodes = input.nodes.map((node): ClusterNodeState => {
    if (node.resources === null) return { ...node, ordered: {} };
    const resources: Record<ResourceId, ResourceReport> = { ...node.resources };
    const carryOut = (id: ResourceId, kind: AgentAction) => {
      const report = resources[id];
      if (report === undefined) return;
      resources[id] = reportAfter(
        kind,
        report,
        input.definitions[resourceIdWithoutInstanceNumber(id)],
      );
    };
    for (const [id, { busy }] of Object.entries(node.resources) as [ResourceId, ResourceReport][]) {
      const underWay = node.ordered[id] ?? busy;
      if (underWay !== null) carryOut(id, underWay);
    }
    for (const { kind, resource, node: name } of actions) {
      if (name === node.name) carryOut(resource, kind);
    }
    return { ...node, resources, ordered: {} };
  });
  return {
    ...input,
    ...lastActiveNodesAfterActions(actions, input),
    nodes,
    moves: withDestinations(actions, input),
  };
}

/**
 * Sets the destination of each pending `hb move` that has none, as the DC does. The destination is
 * the node on which `actions` start or promote the resource. Without a destination, a move means
 * "leave the active node", so every later plan would move the resource again.
 */
function withDestinations(
  actions: readonly PlannedAction[],
  { moves, units }: ScheduleInput,
): ScheduleInput["moves"] {
  const result = { ...moves };
  for (const { name, clone, members } of units) {
    if (moves[name]?.to !== null) continue;
    const arrivals = clone === null ? ["start", "migrate_from"] : ["promote"];
    const arrival = actions.find(({ kind, resource }) =>
      arrivals.includes(kind) && resourceIdWithoutInstanceNumber(resource) === members[0]?.id
    );
    if (arrival !== undefined) result[name] = { to: arrival.node };
  }
  return result;
}

function reportAfter(
  kind: AgentAction,
  before: ResourceReport,
  definition: string | undefined,
): ResourceReport {
  const { checkFault: _, ...cured } = before;
  const report = { ...kind === "stop" || kind === "demote" ? cured : before, busy: null };
  switch (kind) {
    case "start":
    case "migrate_from": {
      // Predict a successful start. A start that retries a failed resource resets its fail count.
      // The old health check result is dropped, because the check is assumed to pass.
      const { retry, check: _, ...rest } = report;
      const failcount = retry?.cause === "failures" ? 0 : rest.failcount;
      return {
        ...rest,
        failcount,
        state: "started",
        migration: null,
        definition: definition ?? null,
      };
    }
    case "stop":
    case "migrate_to": {
      const { check: _, ...rest } = report;
      return { ...rest, state: "stopped", promoted: false, migration: null };
    }
    case "promote":
      return { ...report, promoted: true };
    case "demote":
      return { ...report, promoted: false };
    default:
      return report;
  }
}

/** The number of resources that run on the node. A promoted instance counts twice. */
export const runningResourceCountOn = (
  node: ClusterNodeState,
  instances: readonly ConfiguredResourceInstance[],
): number =>
  instances.map(({ resource }) => resourceStatusOn(node, resource)).filter(isActiveFailedOrChanging)
    .reduce((sum, { promoted }) => sum + (promoted ? 2 : 1), 0);
