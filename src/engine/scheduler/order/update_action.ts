/**
 * Applies the orderings between an action and its predecessors. An ordering can make either action
 * required or unrunnable. Source: Pacemaker's pcmk__update_action_for_orderings.
 */
import { type ActionFlagPropagator, ORDERING_SIDE_CHANGED_BITS } from "./flag_propagation.ts";
import {
  containsResource,
  type GraphAction,
  type IncomingEdge,
  ORDERING_FLAGS,
  type Resource,
  type SchedulerNode,
  soleNodeOfResource,
} from "../state/mod.ts";
import { blockColocationDependents } from "./block_dependents.ts";
import {
  actionFlagsAsBitmask,
  addOrderingEdgeBetweenActions,
  completionPseudoTaskOf,
  findLatestResourceAction,
} from "../graph/mod.ts";
import { applyEdgeFlagsToActions } from "./update_edge.ts";

/**
 * Evaluates each ordering between the action `then` and its predecessors once. An ordering can
 * change an action's flags, such as whether it is runnable. Such a change is propagated immediately
 * to the adjacent actions.
 */
export function updateActionForOrderings(s: ActionFlagPropagator, then: GraphAction): void {
  const wasRunnable = then.runnable;
  const before = allFlags(then);
  if (then.requiresAny) beginCount(then);
  let changed: number = ORDERING_SIDE_CHANGED_BITS.nothing;
  // Visit the newest edge first, as Pacemaker does. Edges that are added during the loop are not
  // visited.
  for (let index = then.before.length - 1; index >= 0; index -= 1) {
    const edge = then.before[index] as IncomingEdge;
    if (edge.type === ORDERING_FLAGS.none) continue;
    const first = edge.action;
    const counts = then.requiresAny && (edge.type & ORDERING_FLAGS.oneOrMore) !== 0;
    const seenFirst = s.stateOf(first);
    const seenThen = s.stateOf(then);
    if (edge.seenFirst === seenFirst && edge.seenThen === seenThen && !counts) continue;
    const now = updateOne(s, edge, then);
    // Remember each action's change counter from before the update. If the update changed an
    // action, its counter no longer matches, so this edge will be evaluated again.
    edge.seenFirst = seenFirst;
    edge.seenThen = seenThen;
    changed = (changed & ~ORDERING_SIDE_CHANGED_BITS.first) | now;
    if ((now & ORDERING_SIDE_CHANGED_BITS.first) !== 0) {
      s.updateAfter(first);
      s.update(first);
    }
  }
  if (then.requiresAny) {
    changed = allFlags(then) === before
      ? changed & ~ORDERING_SIDE_CHANGED_BITS.then
      : changed | ORDERING_SIDE_CHANGED_BITS.then;
    if (then.runnable !== wasRunnable) s.touch(then);
  }
  if ((changed & ORDERING_SIDE_CHANGED_BITS.then) === 0) return;
  if (wasRunnable && !then.runnable) blockColocationDependents(s, then);
  s.update(then);
  s.updateAfter(then);
}

const allFlags = (action: GraphAction): number =>
  actionFlagsAsBitmask(action) | (action.shown ? 8 : 0);

/**
 * Resets an action's count of runnable predecessors. The count is used for actions that need only a
 * minimum number of their predecessors to be runnable.
 */
function beginCount(then: GraphAction): void {
  then.requiredBefore.runnable = 0;
  if (then.requiredBefore.count === 0) then.requiredBefore.count = 1;
  then.runnable = false;
}

function updateOne(s: ActionFlagPropagator, edge: IncomingEdge, then: GraphAction): number {
  const first = edge.action;
  const firstNode = nodeOf(first);
  const thenNode = nodeOf(then);
  const apart = firstNode !== null && thenNode !== null && firstNode !== thenNode;
  if (apart && (edge.type & ORDERING_FLAGS.sameNode) !== 0) {
    edge.type = ORDERING_FLAGS.none;
    return ORDERING_SIDE_CHANGED_BITS.nothing;
  }
  if (
    (edge.type & ORDERING_FLAGS.cancelsFirst) !== 0 && first.resource !== null && !then.optional
  ) {
    cancel(s, first);
  }
  const end = completionActionFor(first, then);
  if (end !== first) {
    if (!addOrderingEdgeBetweenActions(end, then, edge.type)) {
      return ORDERING_SIDE_CHANGED_BITS.nothing;
    }
    edge.type = ORDERING_FLAGS.none;
    // The new edge makes `then` wait for the action that completes a group or clone operation
    // (`running` completes `start`). Mark `then` as changed, so that the new edge is evaluated.
    s.touch(then);
    return ORDERING_SIDE_CHANGED_BITS.then;
  }
  const firstFlags = s.flagsForOrdering(first, thenNode);
  const thenFlags = s.flagsForOrdering(then, firstNode);
  return applyEdgeFlagsToActions(s, edge, then, firstFlags, thenFlags);
}

/**
 * Returns the node on which an action runs. For a group's start, that is the node to which the
 * group's members are assigned.
 */
function nodeOf(action: GraphAction): SchedulerNode | null {
  const { resource } = action;
  return resource?.kind === "group" && action.task === "start"
    ? soleNodeOfResource(resource, "next")
    : action.node;
}

function cancel(s: ActionFlagPropagator, action: GraphAction): void {
  if (!action.optional) {
    action.optional = true;
    s.touch(action);
  }
  if (action.task === "reload-agent" && action.resource !== null) action.resource.reload = false;
}

/**
 * Returns the action that `then` must wait for if it is ordered after `first`. For a primitive,
 * that is `first` itself. For a group or clone, it is the pseudo-action that completes `first`,
 * such as `running` for `start`. For a clone with notifications, it is the end of the "post"
 * notifications. Source: Pacemaker's action_for_ordering.
 */
function completionActionFor(first: GraphAction, then: GraphAction): GraphAction {
  const { resource } = first;
  if (resource === null || resource.kind === "primitive" || then.resource === null) return first;
  if (resource === then.resource || containsResource(resource, then.resource)) return first;
  if (first.interval > 0 || first.task === "notify" || first.task === "notified") return first;
  const end = completionPseudoTaskOf(first.task);
  if (end === null) return first;
  if (resource.notify && resource.parent === null) {
    return (resource.kind === "clone" ? notifiedOf(resource.notifications, end) : null) ?? first;
  }
  return end === first.task ? first : findLatestResourceAction(resource, end, null) ?? first;
}

type Notifications = Extract<Resource, { kind: "clone" }>["notifications"];

function notifiedOf(notifications: Notifications, end: string): GraphAction | null {
  switch (end) {
    case "running":
      return notifications.start?.postDone ?? null;
    case "stopped":
      return notifications.stop?.postDone ?? null;
    case "promoted":
      return notifications.promote?.postDone ?? null;
    case "demoted":
      return notifications.demote?.postDone ?? null;
    default:
      return null;
  }
}
