/**
 * Finds the resources, groups and clones that the plan cannot bring to their desired state, and
 * explains why.
 */
import { resourceIdWithoutInstanceNumber } from "../../../executor/mod.ts";
import { assert, getOwnProperty } from "../../../../base/mod.ts";
import {
  type ClusterDecisionReason,
  createStoppedDependencyLookup,
  isNodePending,
  type NoQuorumPolicy,
  type ResourceId,
  stripInstanceSuffix,
  type Unit,
  type UnitName,
} from "../../../../model/mod.ts";
import type {
  BlockedActionReason,
  BlockedResourceAction,
  ResourceStateOnNode,
  SchedulerInput,
} from "../../input.ts";
import type { GraphAction } from "../../state/action.ts";
import { enclosingCloneOf, type Primitive, roleRank } from "../../state/resource.ts";
import type { WorkingSet } from "../../state/working_set.ts";
import type { BlockedUnit, PlacementDecision, PlannedAction } from "../../transition_plan.ts";
import { uncleanNodeBlockReason } from "../rules/fencing.ts";
import { blockedByUnknownResourceState } from "../rules/obstacles.ts";
import { unitPrimitivesIn } from "./placements.ts";
import { resourceIdInReports } from "./read_plan.ts";
import { isActiveFailedOrChanging, resourceStatusOn } from "../input/resource_status.ts";
import { holdOf, type ReactionContext } from "../input/reactions.ts";
import { reasonWithNextRetryTime } from "../rules/retries.ts";
import { type ScheduleInput, unitsByResourceId } from "../input/schedule_input.ts";
import { onlyOutdatedReplicas } from "../rules/outdated_replicas.ts";

/**
 * Returns the resources, groups and clones that the plan cannot bring to their desired state. Each
 * gets one reason. A permanent reason is preferred to a temporary one.
 */
export function findBlockedUnits(
  working: WorkingSet,
  live: SchedulerInput & ReactionContext,
  input: ScheduleInput,
  placements: readonly PlacementDecision[],
  actions: readonly PlannedAction[],
): readonly BlockedUnit[] {
  const lacking = createStoppedDependencyLookup(input.config, input.units, input.wishes);
  const obstacles = live.obstacles ?? [];
  const isChanging = actions.length > 0 || obstacles.some(({ passing }) => passing);
  const waiting = actions.filter(({ waits }) => waits);
  const unitOf = unitsByResourceId(input);
  const waitingOf = Map.groupBy(waiting, ({ resource }) => unitOf.get(resource));
  const primitives = [...working.byId.values()].filter((one) => one.kind === "primitive");
  const instancesOf = Map.groupBy(primitives, ({ baseId }) => unitOf.get(baseId));
  const obstaclesOf = Map.groupBy(obstacles, ({ resource }) => unitOf.get(resource));
  return input.units.flatMap((unit, index): readonly BlockedUnit[] => {
    const placement = placements[index];
    assert(placement !== undefined, "a unit has no placement");
    const instances = instancesOf.get(unit) ?? [];
    const all = [
      // A stateless instance is meant to keep running on a node without quorum.
      ...unit.members.every(({ stateless }) => stateless) ? [] : stopsOutOfReach(instances),
      ...duplicatesOutOfReach(unit, input),
      ...heldByObstacles(instances, obstaclesOf.get(unit) ?? [], placement),
      ...notProbed(unit, placement, input),
      ...leftFailed(unit, live, input),
      ...heldByPolicy(unit, live, input),
      ...afterOperation(waitingOf.get(unit) ?? []),
      ...lacking(unit.name) === null ? onlyOutdatedReplicas(unit, instances, input) : [],
      ...noEligibleNode(working, unit, placement, input, lacking, isChanging),
    ];
    const lasting = all.find(({ passing }) => !passing) ?? all[0];
    // If no reason was found above, check whether the start or promotion waits for an action that
    // cannot run. Skip this check if an administrator has stopped a dependency or made the resource
    // unmanaged.
    const isWanted = lacking(unit.name) !== null || instances.some(({ managed }) => !managed);
    const chosen = lasting ?? (isWanted ? null : notRunnable(unit, instances, isChanging));
    return chosen === null ? [] : [{ unit: unit.name, ...chosen }];
  });
}

/**
 * Builds the reason "this resource cannot be stopped yet, because the DC cannot send actions to its
 * node".
 */
const outOfReach = (resource: string, node: string): BlockedActionReason => ({
  reason: { kind: "outOfReach", resource, node },
  passing: true,
});

const stopsOutOfReach = (instances: readonly Primitive[]): readonly BlockedActionReason[] =>
  instances.flatMap((resource) =>
    resource.actions.flatMap(({ task, optional, node }): readonly BlockedActionReason[] => {
      if (task !== "stop" || optional || !node?.pending) return [];
      return [outOfReach(resource.baseId, node.name)];
    })
  );

const duplicatesOutOfReach = (
  unit: Unit,
  { kept, nodes }: ScheduleInput,
): readonly BlockedActionReason[] =>
  unit.name in kept
    ? nodes.flatMap((node) => {
      if (!isNodePending(node) || node.name === kept[unit.name]) return [];
      const active = unit.members.find((member) =>
        isActiveFailedOrChanging(resourceStatusOn(node, member))
      );
      return active === undefined ? [] : [outOfReach(active.id, node.name)];
    })
    : [];

/**
 * Returns the reasons from `obstacles` that currently prevent these instances from being started or
 * promoted. If the resource stays on its node only because it cannot start on a better one, those
 * reasons are included.
 */
function heldByObstacles(
  instances: readonly Primitive[],
  obstacles: readonly BlockedResourceAction[],
  placement: PlacementDecision,
): readonly BlockedActionReason[] {
  const stays = isPinnedByBlockedStart(placement);
  return obstacles.filter(({ resource, task, node }) =>
    stays && node === null ||
    instances.some((one) =>
      resourceIdInReports(one) as string === resource && isHeld(one, task, node)
    )
  ).map(({ reason, passing }) => ({ reason, passing }));
}

const isHeld = (resource: Primitive, task: string, node: string | null): boolean =>
  resource.actions.some((action) =>
    action.task === task && !action.optional && !action.inPlan &&
    (node === null || action.node?.name === node)
  );

/**
 * True if the resource, group or clone stays on its node only because it cannot start on a node
 * with a higher score.
 */
function isPinnedByBlockedStart({ node, candidates }: PlacementDecision): boolean {
  const currentCandidate = candidates.find((one) => one.node === node);
  if (!currentCandidate?.parts.some(({ kind }) => kind === "stay")) return false;
  const own = currentCandidate.parts.filter(({ kind }) => kind !== "stay")
    .reduce((sum, { score }) => sum + score, 0);
  return candidates.some(({ node: other, room, total }) =>
    other !== node && room === currentCandidate.room && total > own
  );
}

/**
 * Finds the resources that have failed to stop, or have failed with `on_fail = "block"`. Returns
 * one reason for each. Such a resource stays blocked until its node is fenced or an administrator
 * intervenes.
 */
const leftFailed = (
  unit: Unit,
  { facts }: SchedulerInput,
  { nodes }: ScheduleInput,
): readonly BlockedActionReason[] =>
  nodes.flatMap((node) =>
    unit.members.flatMap(({ id }): readonly BlockedActionReason[] => {
      const { state } = resourceStatusOn(node, { id });
      if (state !== "stopFailed" && state !== "failed") return [];
      const asksFor = (reaction: ResourceStateOnNode["reaction"]) =>
        facts.some((fact) =>
          resourceIdWithoutInstanceNumber(fact.resource as ResourceId) === id &&
          fact.node === node.name &&
          fact.reaction === reaction
        );
      if (state === "failed" && !asksFor("block")) return [];
      if (!asksFor("fence")) {
        const notStopped = node.standing === "left" ? "leftNotStopped" : "notStopped";
        const kind = state === "failed" ? "leftFailed" : notStopped;
        return [{ reason: { kind, resource: id, node: node.name }, passing: false }];
      }
      const kind = state === "failed" ? "failedThere" : "notStoppedThere";
      return [uncleanNodeBlockReason(node, { kind, resource: id })];
    })
  );

/** Finds the resources that `on_fail` holds, although their state is no longer "failed". */
const heldByPolicy = (
  { members }: Unit,
  context: ReactionContext,
  { nodes }: ScheduleInput,
): readonly BlockedActionReason[] =>
  nodes.flatMap((node) =>
    members.flatMap(({ id }): readonly BlockedActionReason[] => {
      const policy = holdOf(id, node, nodes, context);
      if (policy === null || policy === "standby") return [];
      const where = { resource: id, node: node.name };
      const reason: ClusterDecisionReason = policy === "block"
        ? { kind: "leftFailed", ...where }
        : { kind: "held", ...where, policy };
      return [{ reason, passing: false }];
    })
  );

/**
 * Finds the resources that cannot start because their assigned node has not probed them yet.
 * Returns one reason for each.
 */
const notProbed = (
  unit: Unit,
  placement: PlacementDecision,
  { nodes }: ScheduleInput,
): readonly BlockedActionReason[] =>
  nodes.filter(({ name }) => name === placement.node).flatMap((node) =>
    unit.members.flatMap(({ id }): readonly BlockedActionReason[] => {
      if (resourceStatusOn(node, { id }).state !== "unknown") return [];
      return [
        node.standing === "unclean"
          ? uncleanNodeBlockReason(node)
          : blockedByUnknownResourceState(id, node.name),
      ];
    })
  );

/**
 * Takes the planned actions that are waiting for a running operation, and returns that wait as the
 * reason why their resource is blocked. The reason is temporary, because hb plans again when the
 * operation ends.
 */
const afterOperation = ([first]: readonly PlannedAction[]): readonly BlockedActionReason[] => {
  if (first === undefined) return [];
  return [{ reason: { kind: "before", action: first.id }, passing: true }];
};

/** If a resource or group member cannot run on any node, returns the reason. */
function noEligibleNode(
  working: WorkingSet,
  unit: Unit,
  { candidates }: PlacementDecision,
  input: ScheduleInput,
  lacking: (unit: UnitName) => string | null,
  isChanging: boolean,
): readonly BlockedActionReason[] {
  const { quorum, config } = input;
  const all = unitPrimitivesIn(working, unit);
  // Ignore the first group member that an administrator has stopped, and all members after it,
  // because they are meant to be stopped.
  const end = all.findIndex(({ meta }) => meta.targetRole === "stopped");
  const members = end < 0 ? all : all.slice(0, end);
  const unplaced = members.find((member) =>
    member.managed && (member.assignedTo === null || member.nextRole === "stopped")
  );
  const isQuorumLost = !quorum && config.noQuorum !== "ignore";
  if (unplaced === undefined) {
    const isStartHeld = members.some(({ managed, actions }) =>
      managed && actions.some(({ task, runnable }) => task === "start" && !runnable)
    );
    return isQuorumLost && isStartHeld ? [withoutQuorum(config.noQuorum)] : [];
  }
  if (lacking(unit.name) !== null) return [];
  if (isQuorumLost) return [withoutQuorum(config.noQuorum)];
  if (config.options.stopAllResources) {
    return [{ reason: { kind: "stopAll" }, passing: false }];
  }
  const objections = candidates.flatMap(({ against }) =>
    against === null ? [] : reasonWithNextRetryTime(against, working, input)
  );
  // While the cluster is still changing, treat a blocking constraint as temporary. For example, a
  // colocation may be waiting for another resource to start or be promoted.
  const passing = isChanging && objections.some(({ kind }) => kind === "constraint");
  return [{ reason: { kind: "nowhere", what: unplaced.baseId, objections }, passing }];
}

const withoutQuorum = (policy: NoQuorumPolicy): BlockedActionReason => ({
  reason: { kind: "noQuorum", policy },
  passing: false,
});

/**
 * Checks whether a start or promotion is waiting for an action that cannot run. If so, returns that
 * as the reason why the resource, group or clone is blocked.
 *
 * A clone counts as blocked only if none of its instances has, or will get, the role in question
 * (started or promoted).
 *
 * @param passing true if the cause may be temporary.
 */
function notRunnable(
  { clone }: Unit,
  instances: readonly Primitive[],
  passing: boolean,
): BlockedActionReason | null {
  for (const task of ["start", "promote"] as const) {
    const role = task === "start" ? "started" : "promoted";
    if (clone !== null && instances.some((one) => hasRole(one, role, task))) continue;
    for (const one of instances) {
      const held = one.managed
        ? one.actions.find((action) =>
          action.task === task && !action.optional && !action.runnable && action.node !== null
        )
        : undefined;
      if (held === undefined) continue;
      const [resource, node] = [one.baseId, held.node?.name ?? ""];
      const because = awaitedBy(held);
      return { reason: { kind: "unrunnable", resource, role, node, because }, passing };
    }
  }
  return null;
}

/**
 * True if the plan includes the action `task` for this resource. Also true for a clone instance
 * that already has `role` or a higher role.
 */
const hasRole = (one: Primitive, role: "started" | "promoted", task: string): boolean =>
  roleRank(one.role) >= roleRank(role) && enclosingCloneOf(one) !== null ||
  one.actions.some((action) => action.task === task && action.inPlan);

const DONE: Readonly<Record<string, string>> = {
  start: "started",
  running: "started",
  promote: "promoted",
  demote: "demoted",
  stop: "stopped",
};

function awaitedBy({ reason, awaits }: GraphAction): ClusterDecisionReason {
  if (awaits?.resource) {
    const role = getOwnProperty(DONE, awaits.task) ?? awaits.task;
    return { kind: "waitsUntil", resource: stripInstanceSuffix(awaits.resource.id), role };
  }
  return { kind: "told", text: reason ?? "a prerequisite action cannot run" };
}
