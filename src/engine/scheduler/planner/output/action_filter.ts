/**
 * Filters the plan. Pacemaker's scheduling algorithm plans some actions that hb must delay or never
 * run. This module removes them, and the actions that depend on them, to enforce these rules:
 *
 * - A resource is not started or promoted while another node may be running it.
 * - A node gets no more instances of a clone than `clone-node-max` allows.
 * - A resource is not stopped while a later member of its group runs on the node.
 * - A resource is not stopped while a group that depends on it is stuck after a failed stop.
 * - A healthy resource is not stopped while a resource that it depends on is being probed.
 * - If a resource's location rules use a health check, it does not move before the check has a
 *   result.
 * - A stateless service is not stopped while connections to it are draining.
 * - A stopped resource is not promoted.
 * - No start violates a mandatory colocation or anti-colocation.
 */
import { resourceIdWithoutInstanceNumber } from "../../../executor/mod.ts";
import {
  type ClusterDecisionReason,
  type ClusterNodeState,
  INFINITY,
  type NodeName,
  type ResourceId,
  type Unit,
  type UnitName,
} from "../../../../model/mod.ts";
import type { BlockedActionReason } from "../../input.ts";
import {
  type BlockedUnit,
  formatActionId,
  type PlannedAction,
  type PlannedActionId,
  prerequisitesOf,
} from "../../transition_plan.ts";
import type { ConcurrentNodeLimit } from "../input/configured_input.ts";
import { planDrains } from "../rules/drains.ts";
import { type FencingRequirements, uncleanNodeBlockReason } from "../rules/fencing.ts";
import type { LiveClusterSchedulerInput } from "../input/scheduler_input.ts";
import { blockedByPendingOperation, blockedByUnknownResourceState } from "../rules/obstacles.ts";
import { actionsAwaitingHealthChecks } from "../rules/pending_checks.ts";
import { createBlockingProbeLookup } from "../rules/pending_probes.ts";
import { createDependentActionFinder, type PlanExtractedFromActionGraph } from "./read_plan.ts";
import { isResourcePossiblyActiveOn } from "../input/last_active.ts";
import {
  isActiveFailedOrChanging,
  type PlannerResourceStatus,
  resourceStatusOn,
} from "../input/resource_status.ts";
import { type ScheduleInput, unitsByResourceId } from "../input/schedule_input.ts";

export interface SafeActionsAndBlockedUnits {
  readonly actions: readonly PlannedAction[];
  readonly blocked: readonly BlockedUnit[];
  /**
   * The starts that colocation constraints block, in the order in which they were found. The order
   * matters, because an earlier entry may be the cause of a later one.
   */
  readonly separated: readonly StartBlockedByColocation[];
}

/**
 * A start that is blocked by a mandatory colocation or anti-colocation. `unit` is the resource,
 * group or clone that cannot start, and `from` is the other side of the constraint.
 */
export interface StartBlockedByColocation {
  readonly unit: UnitName;
  readonly from: UnitName;
  readonly reason: ClusterDecisionReason;
}

/**
 * Removes the planned actions that are unsafe or premature, and all actions that depend on them.
 */
export function removeUnsafePlannedActions(
  planned: readonly PlannedAction[],
  stalled: PlanExtractedFromActionGraph["stalled"],
  { limitOf, fencing }: Pick<LiveClusterSchedulerInput, "limitOf" | "fencing">,
  input: ScheduleInput,
): SafeActionsAndBlockedUnits {
  const { marked: actions, held } = planDrains(planned, input);
  const byId = new Map(actions.map((action) => [action.id, action]));
  const unitOf = unitsByResourceId(input);
  const awaitedProbe = createBlockingProbeLookup(input);
  const refused: PlannedActionId[] = [...held];
  const blocked: BlockedUnit[] = [];
  for (const action of actions) {
    const reason = stalled.get(action.id);
    const why = reason
      ? { reason, passing: false }
      : instanceLimitBlock(action, byId, limitOf(action.resource), fencing, input) ??
        cloneNodeMaxBlock(
          action,
          byId,
          unitOf.get(resourceIdWithoutInstanceNumber(action.resource)),
          input,
        ) ??
        laterMemberBlock(action, byId, unitOf.get(action.resource), input) ?? awaitedProbe(action);
    if (why === null) continue;
    refused.push(action.id);
    const unit = unitOf.get(resourceIdWithoutInstanceNumber(action.resource));
    if (unit !== undefined) blocked.push({ unit: unit.name, ...why });
  }
  let { left, separated } = withoutRefused(actions, refused, unitOf, input);
  const waits = actionsAwaitingHealthChecks(left, input);
  if (waits.length > 0) {
    const delayed = withoutRefused(left, waits.map(({ action }) => action.id), unitOf, input);
    const remaining = new Set(delayed.left.map(({ id }) => id));
    // Postpone the actions that wait for a health check, unless that would cause a deadlock. A
    // deadlock occurs if it also postpones the start of the check itself, because the check
    // could then never run.
    if (waits.every(({ start }) => start === undefined || remaining.has(start))) {
      left = delayed.left;
      separated = [...separated, ...delayed.separated];
      blocked.push(...waits.map(({ why }) => why));
    }
  }
  return {
    actions: withoutNeedlessNotifications(left, left.length < actions.length),
    blocked,
    separated,
  };
}

/**
 * Removes the actions in `refused`, and all actions that depend on them. After that, a remaining
 * start may violate a colocation constraint. Such starts are removed too, and the process repeats
 * until no violation remains.
 */
function withoutRefused(
  actions: readonly PlannedAction[],
  refused: PlannedActionId[],
  unitOf: ReadonlyMap<string, Unit>,
  input: ScheduleInput,
): {
  readonly left: readonly PlannedAction[];
  readonly separated: readonly StartBlockedByColocation[];
} {
  const separated: StartBlockedByColocation[] = [];
  const wrongFor = colocationCheckFor(input, unitOf);
  const withFollowers = createDependentActionFinder(actions);
  for (;;) {
    const out = withFollowers(refused);
    const left = actions.filter(({ id }) => !out.has(id));
    const wrong = left.flatMap((action) => {
      const from = wrongFor(action, left);
      return from === null && !isPromotionOfStopped(action, left, input) ? [] : [{ action, from }];
    });
    if (wrong.length === 0) return { left, separated };
    for (const { action: { id, resource, node }, from } of wrong) {
      refused.push(id);
      const unit = unitOf.get(resourceIdWithoutInstanceNumber(resource));
      if (unit === undefined || from === null) continue;
      separated.push({
        unit: unit.name,
        from: from.unit,
        reason: from.isThere
          ? { kind: "together", resource, with: from.unit, node }
          : { kind: "alone", resource, without: from.unit, node },
      });
    }
  }
}

/**
 * Removes the clone notifications about operations that will not run. Either the operation was
 * removed from the plan, or it was never planned, like a stop under `on_fail = "block"`.
 */
function withoutNeedlessNotifications(
  actions: readonly PlannedAction[],
  isLess: boolean,
): readonly PlannedAction[] {
  const notices = actions.filter(({ kind }) => kind === "notify");
  if (notices.length === 0) return actions;
  const byId = new Map(actions.map((action) => [action.id, action]));
  const awaited = new Set(isLess ? actions.flatMap(({ after }) => after) : []);
  const withFollowers = createDependentActionFinder(actions);
  const followers = new Map<string, ReadonlySet<PlannedActionId>>();
  const isAfterAny = ({ id, after }: PlannedAction, operation: string): boolean => {
    if (after.some((before) => byId.get(before)?.kind === operation)) return true;
    const all = followers.get(operation) ??
      withFollowers(actions.flatMap((one) => one.kind === operation ? one.id : []));
    followers.set(operation, all);
    return all.has(id);
  };
  const isNeedless = (notice: PlannedAction): boolean =>
    notice.meta["notify_type"] === "pre"
      ? isLess && !awaited.has(notice.id)
      : !isAfterAny(notice, notice.meta["notify_operation"] ?? "");
  const needless = new Map(notices.filter(isNeedless).map(({ id, after }) => [id, after]));
  if (needless.size === 0) return actions;
  // If an action had to wait for a notification that is now removed, make it wait for that
  // notification's prerequisites instead.
  const without = (after: readonly PlannedActionId[]): readonly PlannedActionId[] => [
    ...new Set(after.flatMap((id) => needless.has(id) ? without(needless.get(id) ?? []) : id)),
  ];
  return actions.filter(({ id }) => !needless.has(id))
    .map((action) => ({ ...action, after: without(action.after) }));
}

/**
 * True if the action promotes a resource that is neither running nor being started. Pacemaker's
 * scheduler produces such a promote if the start has to wait for a colocated resource.
 */
function isPromotionOfStopped(
  { kind, resource, node }: PlannedAction,
  plan: readonly PlannedAction[],
  { nodes }: ScheduleInput,
): boolean {
  const here = nodes.find(({ name }) => name === node);
  if (
    kind !== "promote" || here === undefined ||
    isActiveFailedOrChanging(resourceStatusOn(here, { id: resource }))
  ) {
    return false;
  }
  return !plan.some((one) =>
    (one.kind === "start" || one.kind === "migrate_from") &&
    one.resource === resource && one.node === node
  );
}

/**
 * The resource, group or clone whose colocation constraint blocks a start on a node. If `isThere`
 * is true, it runs on that node but must be kept apart. If false, it is required on that node but
 * does not run there.
 */
interface ColocationConflict {
  readonly unit: UnitName;
  readonly isThere: boolean;
}

type ColocationCheck = (
  start: PlannedAction,
  plan: readonly PlannedAction[],
) => ColocationConflict | null;

/**
 * Returns a function that checks whether a start would violate a mandatory colocation.
 *
 * Suppose that a cache is colocated with a database at INFINITY. The cache may start only on a node
 * where the database runs, or where the same plan starts it. At -INFINITY, it may start only on the
 * other nodes. This is stricter than Pacemaker, which checks only which node the database is
 * assigned to.
 */
function colocationCheckFor(
  { config, units, nodes }: ScheduleInput,
  unitOf: ReadonlyMap<string, Unit>,
): ColocationCheck {
  const mandatory = config.colocations.filter(({ score, resourceRole, withRole, nodeAttribute }) =>
    Math.abs(score) >= INFINITY && resourceRole === null && withRole === null &&
    nodeAttribute === "#uname"
  );
  if (mandatory.length === 0) return () => null;
  const byName = new Map<string, Unit>(units.map((unit) => [unit.name, unit]));
  const colocationsOf = Map.groupBy(mandatory, ({ resource }) => resource);

  const isThere = ({ members: [first] }: Unit, name: NodeName, plan: readonly PlannedAction[]) => {
    const node = nodes.find((one) => one.name === name);
    if (first === undefined || node === undefined) return false;
    const does = (...kinds: readonly PlannedAction["kind"][]) =>
      plan.some((one) =>
        one.node === name && kinds.includes(one.kind) &&
        resourceIdWithoutInstanceNumber(one.resource) === first.id
      );
    if (does("start", "migrate_from")) return true;
    return isActiveFailedOrChanging(resourceStatusOn(node, first)) && !does("stop", "migrate_to");
  };
  return ({ kind, resource, node }, plan) => {
    if (kind !== "start") return null;
    const unit = unitOf.get(resourceIdWithoutInstanceNumber(resource));
    if (unit === undefined) return null;
    for (const { with: name, score } of colocationsOf.get(unit.name) ?? []) {
      const other = byName.get(name);
      if (other === undefined) continue;
      const there = isThere(other, node, plan);
      if (there !== score > 0) return { unit: other.name, isThere: there };
    }
    return null;
  };
}

/**
 * Blocks a start or promote that could leave the resource active or promoted on more nodes than
 * allowed. An instance that the plan stops or demotes beforehand does not count.
 */
function instanceLimitBlock(
  action: PlannedAction,
  byId: ReadonlyMap<PlannedActionId, PlannedAction>,
  limit: ConcurrentNodeLimit,
  { isAwaited }: FencingRequirements,
  input: ScheduleInput,
): BlockedActionReason | null {
  const promotes = action.kind === "promote";
  if (!promotes && action.kind !== "start" && action.kind !== "migrate_from") return null;
  const maxNodes = promotes ? limit.promoted : limit.active;
  if (maxNodes === Infinity) return null;
  const activeNodes = new Map<NodeName, BlockedActionReason>();
  for (const node of input.nodes) {
    if (promotes && node.name === action.node) continue;
    const why = node.standing === "unclean"
      ? isAwaited(action.resource, node) ? uncleanNodeBlockReason(node) : null
      : activeOnNodeReason(
        action.resource,
        resourceStatusOn(node, { id: action.resource }),
        promotes,
        node,
        input,
      );
    if (why !== null) activeNodes.set(node.name, why);
  }
  if (activeNodes.size < maxNodes) return null;
  const ends = promotes ? ["demote", "stop"] : ["stop", "migrate_to"];
  for (const id of prerequisitesOf(action, byId)) {
    const one = byId.get(id);
    if (one?.resource === action.resource && ends.includes(one.kind)) activeNodes.delete(one.node);
  }
  return activeNodes.size < maxNodes ? null : activeNodes.values().next().value ?? null;
}

/**
 * Returns the reason why the resource may be active on the node, or null if it is certainly
 * inactive there. If `promotes` is true, the test is for the promoted role instead of for being
 * active.
 */
function activeOnNodeReason(
  id: ResourceId,
  { state, promoted, changing }: PlannerResourceStatus,
  promotes: boolean,
  { name }: ClusterNodeState,
  input: ScheduleInput,
): BlockedActionReason | null {
  if (state === "unknown") {
    return isResourcePossiblyActiveOn(id, name, input)
      ? blockedByUnknownResourceState(id, name)
      : null;
  }
  if (promotes && !promoted) return null;
  if (state === "off" && !changing) return null;
  if (changing) return blockedByPendingOperation(id, name);
  const passing = state !== "stopFailed";
  return { reason: { kind: "active", resource: id, node: name }, passing };
}

/**
 * Blocks the start of a clone instance on a node that already has `clone-node-max` instances.
 * Instances that the plan stops first are not counted. Pacemaker's scheduler can exceed the limit,
 * because it ignores failed instances that have `on_fail = "block"`.
 */
function cloneNodeMaxBlock(
  action: PlannedAction,
  byId: ReadonlyMap<PlannedActionId, PlannedAction>,
  unit: Unit | undefined,
  { nodes }: ScheduleInput,
): BlockedActionReason | null {
  const { kind, resource, node: name } = action;
  const node = nodes.find((one) => one.name === name);
  // Only unique clones can have several instances on one node.
  if (
    kind !== "start" || !unit?.clone || node === undefined ||
    resourceIdWithoutInstanceNumber(resource) === resource
  ) {
    return null;
  }
  const before = prerequisitesOf(action, byId);
  const there = (Object.keys(node.resources ?? {}) as ResourceId[]).filter((id) =>
    id !== resource &&
    resourceIdWithoutInstanceNumber(id) === resourceIdWithoutInstanceNumber(resource) &&
    isActiveFailedOrChanging(resourceStatusOn(node, { id })) &&
    !before.has(formatActionId("stop", id, name))
  );
  const [first] = there;
  return first === undefined || there.length < (unit.clone.meta.cloneNodeMax ?? 1)
    ? null
    : { reason: { kind: "active", resource: first, node: name }, passing: false };
}

/** Blocks a stop if a later member of the group runs on the node and the plan does not stop it. */
function laterMemberBlock(
  { kind, resource, node }: PlannedAction,
  byId: ReadonlyMap<PlannedActionId, PlannedAction>,
  unit: Unit | undefined,
  { nodes }: ScheduleInput,
): BlockedActionReason | null {
  const here = nodes.find(({ name }) => name === node);
  if (kind !== "stop" || unit === undefined || here === undefined) return null;
  const later = unit.members.slice(unit.members.findIndex(({ id }) => id === resource) + 1);
  const needing = later.find((member) => {
    const { state } = resourceStatusOn(here, member);
    return (state === "on" || state === "failed") &&
      !byId.has(formatActionId("stop", member.id, node));
  });
  if (needing === undefined) return null;
  return { reason: { kind: "needed", resource, by: needing.id, node }, passing: false };
}
