/** Applies each `ORDER` flag of one edge to its two actions. */
import { type ActionFlag, clearFlag, FLAG } from "../graph/mod.ts";
import { CHANGED, type FlagPropagation } from "./flag_propagation.ts";
import { type GraphAction, type IncomingEdge, ORDER, type Resource } from "../state/mod.ts";
import { isInterleaved, type OrderingUpdate, updateOrderedActions } from "./update_related.ts";

const BOTH = FLAG.optional | FLAG.runnable;

/**
 * Applies an edge's `ORDER` flags to its two actions, and returns `CHANGED` bits for those that
 * changed. `firstFlags` and `thenFlags` are the actions' flags, including the effect of group
 * members and clone instances.
 */
export function updateEdge(
  s: FlagPropagation,
  edge: IncomingEdge,
  then: GraphAction,
  firstFlags: number,
  thenFlags: number,
): number {
  const first = edge.action;
  let changed: number = CHANGED.nothing;
  // If the action belongs to a clone, only the instances on this node are updated.
  let node = then.node;
  if (has(edge, ORDER.impliesThenThere)) {
    edge.type = (edge.type & ~ORDER.impliesThenThere) | ORDER.impliesThen;
    node = first.node;
  }
  const apply = (whose: Resource | null, type: number, filter: number, flags = firstFlags) => {
    if (whose === null) return;
    const relation: OrderingUpdate = { first, then, node, flags, filter, type };
    changed |= updateOrderedActions(s, whose, relation);
  };
  const { resource } = then;
  if (has(edge, ORDER.impliesThen)) {
    apply(resource, ORDER.impliesThen, FLAG.optional, firstFlags & FLAG.optional);
    if (resource === null && (firstFlags & FLAG.optional) === 0) {
      changed |= clear(s, then, "optional", CHANGED.then);
    }
  }
  if (has(edge, ORDER.restart)) apply(resource, ORDER.restart, BOTH);
  if (has(edge, ORDER.impliesFirst)) {
    apply(first.resource, ORDER.impliesFirst, FLAG.optional);
    if (first.resource === null && (firstFlags & FLAG.optional) === 0) {
      changed |= clear(s, first, "runnable", CHANGED.first);
    }
  }
  if (has(edge, ORDER.impliesFirstIfPromoted)) {
    const flags = firstFlags & FLAG.optional;
    apply(resource, ORDER.impliesFirstIfPromoted, FLAG.optional, flags);
  }
  if (has(edge, ORDER.oneOrMore)) {
    apply(resource, ORDER.oneOrMore, FLAG.runnable);
    if (resource === null && (firstFlags & FLAG.runnable) !== 0) changed |= countRunnable(then);
  }
  if (has(edge, ORDER.needsFirst)) {
    apply(resource, ORDER.needsFirst, FLAG.runnable);
    if (resource === null && (firstFlags & FLAG.runnable) === 0) {
      changed |= clear(s, then, "runnable", CHANGED.then);
    }
  }
  if (has(edge, ORDER.migration)) {
    apply(resource, ORDER.migration, FLAG.optional);
  }
  if (has(edge, ORDER.insteadOfThen)) apply(resource, ORDER.insteadOfThen, FLAG.optional);
  if (has(edge, ORDER.optional) && tiesInstances(first, then)) {
    apply(resource, ORDER.optional, FLAG.runnable);
  }
  if (has(edge, ORDER.oneWay)) apply(resource, ORDER.oneWay, FLAG.runnable);
  showPoints(edge, then, firstFlags, thenFlags);
  if (isStuckStop(edge)) changed |= clear(s, then, "runnable", CHANGED.then);
  return changed;
}

const has = ({ type }: IncomingEdge, flag: number): boolean => (type & flag) !== 0;

/**
 * Clears an action's flag. Returns `whose`, a `CHANGED` bit, if the flag was set, and otherwise
 * `CHANGED.nothing`.
 */
const clear = (s: FlagPropagation, action: GraphAction, flag: ActionFlag, whose: number): number =>
  clearFlag(action, flag, s.touch) ? whose : CHANGED.nothing;

function countRunnable(then: GraphAction): number {
  then.requiredBefore.runnable += 1;
  const enough = then.requiredBefore.runnable >= then.requiredBefore.count;
  if (!enough || then.runnable) return CHANGED.nothing;
  then.runnable = true;
  return CHANGED.then;
}

/**
 * Whether an optional ordering must be passed on to the instances of the clone that `then` belongs
 * to. This is the case for interleaved clones and cloned groups.
 */
function tiesInstances(first: GraphAction, then: GraphAction): boolean {
  if (then.resource?.kind !== "clone") return false;
  return then.resource.children[0]?.kind === "group" || isInterleaved(first, then);
}

/**
 * Marks an optional pseudo action as `shown` if the edge links it to a required action, so that it
 * still enters the plan.
 */
function showPoints(
  edge: IncomingEdge,
  then: GraphAction,
  firstFlags: number,
  thenFlags: number,
): void {
  const first = edge.action;
  if (has(edge, ORDER.showsThen) && first.runnable && (firstFlags & FLAG.optional) === 0) {
    then.shown = true;
  }
  if (has(edge, ORDER.showsFirst) && (thenFlags & FLAG.optional) === 0) {
    first.shown = true;
  }
}

const CONSEQUENCES = ORDER.impliesThen | ORDER.impliesFirst | ORDER.restart;

/**
 * Whether the edge begins at the unrunnable stop of a blocked, unmanaged resource. The action at
 * its other end must then become unrunnable.
 */
function isStuckStop(edge: IncomingEdge): boolean {
  if (!has(edge, CONSEQUENCES)) return false;
  const { resource, task, runnable } = edge.action;
  return resource !== null && !resource.managed && resource.blocked && !runnable && task === "stop";
}
