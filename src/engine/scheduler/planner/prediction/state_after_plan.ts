/** Predicts the cluster state after a plan has succeeded, as input for the following plan. */
import { resourceIdWithoutInstanceNumber } from "../../../executor/mod.ts";
import type {
  AgentAction,
  ClusterNodeState,
  NodeName,
  ResourceId,
  ResourceReport,
  UnitName,
} from "../../../../model/mod.ts";
import type { PlannedAction, TransitionPlan } from "../../transition_plan.ts";
import {
  configuredInstancesOf,
  type ConfiguredResourceInstance,
} from "../input/configured_input.ts";
import { lastActiveNodesAfterActions } from "../input/last_active.ts";
import {
  isActiveFailedOrChanging,
  type PlannerResourceStatus,
  resourceStatusOn,
} from "../input/resource_status.ts";
import type { ScheduleInput, UnitTargetNodes } from "../input/schedule_input.ts";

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

/**
 * Finds each resource, group or clone that `actions` affect, and returns the nodes on which it runs
 * in the given cluster state. Each instance of a globally unique clone has its own entry.
 */
export function currentNodesOfAffectedUnits(
  actions: readonly PlannedAction[],
  { config, units, nodes }: ScheduleInput,
): readonly UnitTargetNodes[] {
  const touched = new Set<string>(
    actions.filter((one) => !isNotificationAction(one)).map(({ resource }) =>
      resourceIdWithoutInstanceNumber(resource)
    ),
  );
  const instances = Map.groupBy(
    configuredInstancesOf(config).map(({ resource }) => resource.id),
    resourceIdWithoutInstanceNumber,
  );
  const nodesWhere = (
    ids: readonly ResourceId[],
    holds: (status: PlannerResourceStatus) => boolean,
  ): ReadonlySet<NodeName> =>
    new Set(
      nodes.flatMap((node) =>
        ids.some((id) => holds(resourceStatusOn(node, { id }))) ? node.name : []
      ),
    );
  const targetOf = (
    unit: UnitName,
    ids: readonly ResourceId[],
    resources: UnitTargetNodes["resources"],
  ): UnitTargetNodes => ({
    unit,
    resources,
    nodes: nodesWhere(ids, isActiveFailedOrChanging),
    promoted: nodesWhere(ids, ({ promoted }) => promoted),
  });
  return units.filter(({ members }) => members.some(({ id }) => touched.has(id))).flatMap(
    ({ name, members }) => {
      const ids = members.map(({ id }) => id);
      const named = ids.flatMap((id) => instances.get(id) ?? []);
      if (named.every((id) => resourceIdWithoutInstanceNumber(id) === id)) {
        return targetOf(name, ids, [name]);
      }
      const byNumber = Map.groupBy(
        named,
        (id) => id.slice(resourceIdWithoutInstanceNumber(id).length),
      );
      return [...byNumber.values()].map((instance) => targetOf(name, instance, instance));
    },
  );
}

/** Whether the action is a notification or gratuitous ARP, which changes no resource state. */
export const isNotificationAction = ({ kind }: PlannedAction): boolean =>
  kind === "notify" || kind === "announce";

/**
 * Returns true if the plan changes no resource's state. It may still send notifications and
 * gratuitous ARP.
 */
export const planChangesNothing = ({ actions }: TransitionPlan): boolean =>
  actions.every(isNotificationAction);

/** The number of resources that run on the node. A promoted instance counts twice. */
export const runningResourceCountOn = (
  node: ClusterNodeState,
  instances: readonly ConfiguredResourceInstance[],
): number =>
  instances.map(({ resource }) => resourceStatusOn(node, resource)).filter(isActiveFailedOrChanging)
    .reduce((sum, { promoted }) => sum + (promoted ? 2 : 1), 0);
