/**
 * Brings an action into agreement with the actions before it: both become required, or impossible,
 * because of each other. Source: pcmk__update_action_for_orderings.
 */
import { CHANGED, type Settling } from "./settling.ts";
import {
  type Edge,
  type GraphAction,
  isInside,
  ORDER,
  placeOf,
  type Resource,
  type SchedulerNode,
} from "../state/mod.ts";
import { blockDependents } from "./block_dependents.ts";
import { endOf, latestAction, orderActions, ownFlags } from "../graph/mod.ts";
import { updateEdge } from "./update_edge.ts";

/** Looks once at all orderings that end at `then`. Changes are followed up at once. */
export function scan(s: Settling, then: GraphAction): void {
  const wasRunnable = then.runnable;
  const before = allFlags(then);
  if (then.requiresAny) beginCount(then);
  let changed: number = CHANGED.nothing;
  // The latest first. Edges that are added meanwhile have been looked at already.
  for (let index = then.before.length - 1; index >= 0; index -= 1) {
    const edge = then.before[index] as Edge;
    if (edge.type === ORDER.none) continue;
    const first = edge.action;
    const counts = then.requiresAny && (edge.type & ORDER.oneOrMore) !== 0;
    const seenFirst = s.stateOf(first);
    const seenThen = s.stateOf(then);
    if (edge.seenFirst === seenFirst && edge.seenThen === seenThen && !counts) continue;
    const now = updateOne(s, edge, then);
    // A change that this has brought about is looked at once more.
    edge.seenFirst = seenFirst;
    edge.seenThen = seenThen;
    changed = (changed & ~CHANGED.first) | now;
    if ((now & CHANGED.first) !== 0) {
      s.updateAfter(first);
      s.update(first);
    }
  }
  if (then.requiresAny) {
    changed = allFlags(then) === before ? changed & ~CHANGED.then : changed | CHANGED.then;
    if (then.runnable !== wasRunnable) s.touch(then);
  }
  if ((changed & CHANGED.then) === 0) return;
  if (wasRunnable && !then.runnable) blockDependents(s, then);
  s.update(then);
  s.updateAfter(then);
}

const allFlags = (action: GraphAction): number => ownFlags(action) | (action.shown ? 8 : 0);

/** Counts the runnable ones anew, of actions of which `then` needs only some. */
function beginCount(then: GraphAction): void {
  then.requiredBefore.runnable = 0;
  if (then.requiredBefore.count === 0) then.requiredBefore.count = 1;
  then.runnable = false;
}

function updateOne(s: Settling, edge: Edge, then: GraphAction): number {
  const first = edge.action;
  const firstNode = nodeOf(first);
  const thenNode = nodeOf(then);
  const apart = firstNode !== null && thenNode !== null && firstNode !== thenNode;
  if (apart && (edge.type & ORDER.sameNode) !== 0) {
    edge.type = ORDER.none;
    return CHANGED.nothing;
  }
  if ((edge.type & ORDER.cancelsFirst) !== 0 && first.resource !== null && !then.optional) {
    cancel(s, first);
  }
  const end = endOfCollective(first, then);
  if (end !== first) {
    if (!orderActions(end, then, edge.type)) return CHANGED.nothing;
    edge.type = ORDER.none;
    // The ordering that has replaced this one is still to be looked at.
    s.touch(then);
    return CHANGED.then;
  }
  const firstFlags = s.flagsForOrdering(first, thenNode);
  const thenFlags = s.flagsForOrdering(then, firstNode);
  return updateEdge(s, edge, then, firstFlags, thenFlags);
}

/** A group starts where its members do. */
function nodeOf(action: GraphAction): SchedulerNode | null {
  const { resource } = action;
  return resource?.kind === "group" && action.task === "start"
    ? placeOf(resource, "next")
    : action.node;
}

function cancel(s: Settling, action: GraphAction): void {
  if (!action.optional) {
    action.optional = true;
    s.touch(action);
  }
  if (action.task === "reload-agent" && action.resource !== null) action.resource.reload = false;
}

/**
 * What comes after a group's or clone's action comes after its end; with notifications, after all
 * have been told of the end. Source: action_for_ordering.
 */
function endOfCollective(first: GraphAction, then: GraphAction): GraphAction {
  const { resource } = first;
  if (resource === null || resource.kind === "primitive" || then.resource === null) return first;
  if (resource === then.resource || isInside(resource, then.resource)) return first;
  if (first.interval > 0 || first.task === "notify" || first.task === "notified") return first;
  const end = endOf(first.task);
  if (end === null) return first;
  if (resource.notify && resource.parent === null) {
    return (resource.kind === "clone" ? notifiedOf(resource.notifications, end) : null) ?? first;
  }
  return end === first.task ? first : latestAction(resource, end, null) ?? first;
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
