/**
 * Applies one ordering between two actions. The ordering's flags (`ORDERING_FLAGS`) determine how
 * each action affects the other, for example by making it required or unrunnable.
 */
import { ACTION_FLAG_BITS, clearActionFlag, type GraphActionFlagName } from "../graph/mod.ts";
import { type ActionFlagPropagator, ORDERING_SIDE_CHANGED_BITS } from "./flag_propagation.ts";
import {
  type GraphAction,
  type IncomingEdge,
  ORDERING_FLAGS,
  type Resource,
} from "../state/mod.ts";
import {
  applyOrderingFlagToActions,
  isInterleavedOrdering,
  type OrderingFlagPropagationStep,
} from "./update_related.ts";

const BOTH = ACTION_FLAG_BITS.optional | ACTION_FLAG_BITS.runnable;

/**
 * Applies an ordering to its two actions, which may for example make an action required or
 * unrunnable. Returns a bit mask of the actions that changed.
 * @param firstFlags the flags of the earlier action, including the effect of its group members or
 * clone instances.
 * @param thenFlags the same for the later action.
 */
export function applyEdgeFlagsToActions(
  s: ActionFlagPropagator,
  edge: IncomingEdge,
  then: GraphAction,
  firstFlags: number,
  thenFlags: number,
): number {
  const first = edge.action;
  let changed: number = ORDERING_SIDE_CHANGED_BITS.nothing;
  // Choose the node that the ordering applies to. For a clone, only the instances on that node are
  // updated.
  let node = then.node;
  if (has(edge, ORDERING_FLAGS.impliesThenThere)) {
    edge.type = (edge.type & ~ORDERING_FLAGS.impliesThenThere) | ORDERING_FLAGS.impliesThen;
    node = first.node;
  }
  const apply = (whose: Resource | null, type: number, filter: number, flags = firstFlags) => {
    if (whose === null) return;
    const relation: OrderingFlagPropagationStep = { first, then, node, flags, filter, type };
    changed |= applyOrderingFlagToActions(s, whose, relation);
  };
  const { resource } = then;
  if (has(edge, ORDERING_FLAGS.impliesThen)) {
    apply(
      resource,
      ORDERING_FLAGS.impliesThen,
      ACTION_FLAG_BITS.optional,
      firstFlags & ACTION_FLAG_BITS.optional,
    );
    if (resource === null && (firstFlags & ACTION_FLAG_BITS.optional) === 0) {
      changed |= clear(s, then, "optional", ORDERING_SIDE_CHANGED_BITS.then);
    }
  }
  if (has(edge, ORDERING_FLAGS.restart)) apply(resource, ORDERING_FLAGS.restart, BOTH);
  if (has(edge, ORDERING_FLAGS.impliesFirst)) {
    apply(first.resource, ORDERING_FLAGS.impliesFirst, ACTION_FLAG_BITS.optional);
    if (first.resource === null && (firstFlags & ACTION_FLAG_BITS.optional) === 0) {
      changed |= clear(s, first, "runnable", ORDERING_SIDE_CHANGED_BITS.first);
    }
  }
  if (has(edge, ORDERING_FLAGS.impliesFirstIfPromoted)) {
    const flags = firstFlags & ACTION_FLAG_BITS.optional;
    apply(resource, ORDERING_FLAGS.impliesFirstIfPromoted, ACTION_FLAG_BITS.optional, flags);
  }
  if (has(edge, ORDERING_FLAGS.oneOrMore)) {
    apply(resource, ORDERING_FLAGS.oneOrMore, ACTION_FLAG_BITS.runnable);
    if (resource === null && (firstFlags & ACTION_FLAG_BITS.runnable) !== 0) {
      changed |= countRunnable(then);
    }
  }
  if (has(edge, ORDERING_FLAGS.needsFirst)) {
    apply(resource, ORDERING_FLAGS.needsFirst, ACTION_FLAG_BITS.runnable);
    if (resource === null && (firstFlags & ACTION_FLAG_BITS.runnable) === 0) {
      changed |= clear(s, then, "runnable", ORDERING_SIDE_CHANGED_BITS.then);
    }
  }
  if (has(edge, ORDERING_FLAGS.migration)) {
    apply(resource, ORDERING_FLAGS.migration, ACTION_FLAG_BITS.optional);
  }
  if (has(edge, ORDERING_FLAGS.insteadOfThen)) {
    apply(resource, ORDERING_FLAGS.insteadOfThen, ACTION_FLAG_BITS.optional);
  }
  if (has(edge, ORDERING_FLAGS.optional) && tiesInstances(first, then)) {
    apply(resource, ORDERING_FLAGS.optional, ACTION_FLAG_BITS.runnable);
  }
  if (has(edge, ORDERING_FLAGS.oneWay)) {
    apply(resource, ORDERING_FLAGS.oneWay, ACTION_FLAG_BITS.runnable);
  }
  showPoints(edge, then, firstFlags, thenFlags);
  if (isStuckStop(edge)) changed |= clear(s, then, "runnable", ORDERING_SIDE_CHANGED_BITS.then);
  return changed;
}

const has = ({ type }: IncomingEdge, flag: number): boolean => (type & flag) !== 0;

/**
 * Clears a flag of the action, and returns a bit mask of the actions that changed. The mask is
 * `whose` if the flag was set, and empty otherwise.
 */
const clear = (
  s: ActionFlagPropagator,
  action: GraphAction,
  flag: GraphActionFlagName,
  whose: number,
): number => clearActionFlag(action, flag, s.touch) ? whose : ORDERING_SIDE_CHANGED_BITS.nothing;

function countRunnable(then: GraphAction): number {
  then.requiredBefore.runnable += 1;
  const enough = then.requiredBefore.runnable >= then.requiredBefore.count;
  if (!enough || then.runnable) return ORDERING_SIDE_CHANGED_BITS.nothing;
  then.runnable = true;
  return ORDERING_SIDE_CHANGED_BITS.then;
}

/**
 * True if an optional order constraint also applies to individual clone instances. It does if the
 * later action, `then`, belongs to an interleaved clone or a cloned group.
 */
function tiesInstances(first: GraphAction, then: GraphAction): boolean {
  if (then.resource?.kind !== "clone") return false;
  return then.resource.children[0]?.kind === "group" || isInterleavedOrdering(first, then);
}

/**
 * Keeps an optional pseudo action in the plan if this ordering connects it to a required action. It
 * does so by setting the pseudo action's `shown` flag.
 */
function showPoints(
  edge: IncomingEdge,
  then: GraphAction,
  firstFlags: number,
  thenFlags: number,
): void {
  const first = edge.action;
  if (
    has(edge, ORDERING_FLAGS.showsThen) && first.runnable &&
    (firstFlags & ACTION_FLAG_BITS.optional) === 0
  ) {
    then.shown = true;
  }
  if (has(edge, ORDERING_FLAGS.showsFirst) && (thenFlags & ACTION_FLAG_BITS.optional) === 0) {
    first.shown = true;
  }
}

const CONSEQUENCES = ORDERING_FLAGS.impliesThen | ORDERING_FLAGS.impliesFirst |
  ORDERING_FLAGS.restart;

/**
 * True if the ordering's first action is a stop that cannot run, because its resource is blocked
 * and unmanaged. In that case the ordering's second action cannot run either.
 */
function isStuckStop(edge: IncomingEdge): boolean {
  if (!has(edge, CONSEQUENCES)) return false;
  const { resource, task, runnable } = edge.action;
  return resource !== null && !resource.managed && resource.blocked && !runnable && task === "stop";
}
