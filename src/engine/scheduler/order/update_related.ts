/**
 * Applies one kind of ordering (an `ORDERING_FLAGS` flag) to a pair of actions. For a group or
 * clone, it also applies to the actions of the members or instances. Source:
 * pcmk__update_ordered_actions.
 */
import {
  type GraphAction,
  highestRoleOf,
  ORDERING_FLAGS,
  type Resource,
  roleRank,
  type SchedulerNode,
  soleNodeOfResource,
} from "../state/mod.ts";
import { type ActionFlagPropagator, ORDERING_SIDE_CHANGED_BITS } from "./flag_propagation.ts";
import {
  ACTION_FLAG_BITS,
  actionFlagsAsBitmask,
  addOrderingEdgeBetweenActions,
  announcedOrOwnTaskOf,
  clearActionFlagWithReason,
  findLatestResourceAction,
  instanceTaskOfCloneAction,
} from "../graph/mod.ts";
import { findCompatibleCloneInstance, unassignAndStop } from "../assign/mod.ts";

export interface OrderingFlagPropagationStep {
  readonly first: GraphAction;
  readonly then: GraphAction;
  /**
   * If set, the ordering applies only to the clone instances on this node. Null means all nodes.
   */
  readonly node: SchedulerNode | null;
  /**
   * The flags, such as optional and runnable, that apply to the earlier action (`first`). It is a
   * mask of `ACTION_FLAG_BITS`.
   */
  readonly flags: number;
  /**
   * The action flags, such as optional and runnable, that this update may change. It is a mask of
   * `ACTION_FLAG_BITS`.
   */
  readonly filter: number;
  /** The kind of ordering to apply, as exactly one of the `ORDERING_FLAGS`. */
  readonly type: number;
}

/**
 * Applies one ordering flag (`ORDERING_FLAGS`) to a pair of actions.
 * @param whose the resource. If it is a group or clone, the flag also applies to its children's
 * actions.
 * @returns a mask of `ORDERING_SIDE_CHANGED_BITS` that shows which actions changed.
 */
export function applyOrderingFlagToActions(
  s: ActionFlagPropagator,
  whose: Resource,
  relation: OrderingFlagPropagationStep,
): number {
  switch (whose.kind) {
    case "primitive":
      return updatePair(s, relation);
    case "group":
      return updateGroup(s, relation);
    case "clone":
      return updateClone(s, relation);
  }
}

function updateGroup(s: ActionFlagPropagator, relation: OrderingFlagPropagationStep): number {
  let changed = updatePair(s, relation);
  const { then, node } = relation;
  const { resource } = then;
  if (resource === null || resource.kind === "primitive") return changed;
  for (const member of resource.children) {
    const part = findLatestResourceAction(member, then.task, node);
    if (part !== null) {
      changed |= applyOrderingFlagToActions(s, member, { ...relation, then: part });
    }
  }
  return changed;
}

function updateClone(s: ActionFlagPropagator, relation: OrderingFlagPropagationStep): number {
  const { first, then, node } = relation;
  if (then.resource === null) return ORDERING_SIDE_CHANGED_BITS.nothing;
  if (isInterleavedOrdering(first, then)) return updateInterleaved(s, relation);
  let changed = updatePair(s, relation);
  if (then.resource.kind === "primitive") return changed;
  for (const instance of then.resource.children) {
    const part = findLatestResourceAction(instance, then.task, node);
    if (part === null) continue;
    if ((s.flagsOf(part, node) & ACTION_FLAG_BITS.runnable) === 0) continue;
    const now = applyOrderingFlagToActions(s, instance, { ...relation, then: part });
    changed |= now;
    if ((now & ORDERING_SIDE_CHANGED_BITS.then) !== 0) s.updateAfter(part);
  }
  return changed;
}

/**
 * True if an ordering between two clones is interleaved, so that each instance waits only for the
 * other clone's instance on the same node. Stops and demotions use the first clone's `interleave`
 * setting. Other actions use the second clone's setting.
 */
export function isInterleavedOrdering(first: GraphAction, then: GraphAction): boolean {
  if (first.resource?.kind !== "clone" || then.resource?.kind !== "clone") return false;
  if (first.resource === then.resource) return false;
  const point = announcedOrOwnTaskOf(then);
  const goesDown = point === "stop" || point === "demote";
  return (goesDown ? first.resource : then.resource).meta.interleave;
}

function updateInterleaved(s: ActionFlagPropagator, relation: OrderingFlagPropagationStep): number {
  const { first, then, node, type } = relation;
  if (first.resource?.kind !== "clone" || then.resource?.kind !== "clone") {
    return ORDERING_SIDE_CHANGED_BITS.nothing;
  }
  let changed: number = ORDERING_SIDE_CHANGED_BITS.nothing;
  const task = instanceTaskOfCloneAction(first);
  const point = announcedOrOwnTaskOf(first);
  const when = point === "stopped" || point === "demoted" ? "now" : "next";
  for (const instance of then.resource.children) {
    const beside = findCompatibleCloneInstance(s.working, instance, first.resource, null, when);
    if (beside === null) {
      const needed = (type & (ORDERING_FLAGS.needsFirst | ORDERING_FLAGS.impliesThen)) !== 0;
      if (when === "next" && needed && unassignAndStop(instance, s.touch)) {
        changed |= ORDERING_SIDE_CHANGED_BITS.then;
      }
      continue;
    }
    const firstPart = findLatestResourceAction(beside, task, node);
    const thenPart = findLatestResourceAction(instance, then.task, node);
    if (firstPart === null || thenPart === null) continue;
    if (addOrderingEdgeBetweenActions(firstPart, thenPart, type)) {
      s.touch(thenPart);
      changed |= ORDERING_SIDE_CHANGED_BITS.first | ORDERING_SIDE_CHANGED_BITS.then;
    }
    const flags = s.flagsOf(firstPart, node);
    changed |= applyOrderingFlagToActions(s, instance, {
      ...relation,
      first: firstPart,
      then: thenPart,
      flags,
    });
  }
  return changed;
}

/**
 * Applies an ordering to the actions `first` and `then` themselves. It does not recurse into the
 * actions of group members or clone instances.
 */
function updatePair(
  s: ActionFlagPropagator,
  { first, then, flags, filter, type }: OrderingFlagPropagationStep,
): number {
  const firstBefore = stateOf(first);
  const thenBefore = stateOf(then);
  const optional = (flags & ACTION_FLAG_BITS.optional) !== 0;
  const runnable = (flags & ACTION_FLAG_BITS.runnable) !== 0;
  switch (type) {
    case ORDERING_FLAGS.oneWay:
      blockAfterUnrunnable(s, first, then);
      break;
    case ORDERING_FLAGS.impliesFirst:
      if (then.optional) break;
      if (!optional) clearActionFlagWithReason(first, "optional", then, s.touch);
      if ((flags & ACTION_FLAG_BITS.migrateRunnable) !== 0 && !then.migrateRunnable) {
        clearActionFlagWithReason(first, "migrateRunnable", then, s.touch);
      }
      break;
    case ORDERING_FLAGS.impliesFirstIfPromoted:
      if (then.optional || then.resource?.role !== "promoted") break;
      clearActionFlagWithReason(first, "optional", then, s.touch);
      if (!then.migrateRunnable) clearActionFlagWithReason(first, "migrateRunnable", then, s.touch);
      break;
    case ORDERING_FLAGS.migration:
      if (!then.migrateRunnable || !then.runnable) {
        clearActionFlagWithReason(first, "runnable", then, s.touch);
      }
      if (!then.optional) clearActionFlagWithReason(first, "optional", then, s.touch);
      break;
    case ORDERING_FLAGS.insteadOfThen:
      if (first.runnable) break;
      clearActionFlagWithReason(then, "migrateRunnable", first, s.touch);
      if (then.pseudo) {
        then.pseudo = false;
        s.touch(then);
      }
      break;
    case ORDERING_FLAGS.needsFirst:
      if (!then.runnable || runnable) break;
      clearActionFlagWithReason(then, "runnable", first, s.touch);
      clearActionFlagWithReason(then, "migrateRunnable", first, s.touch);
      break;
    case ORDERING_FLAGS.impliesThen:
      if (!optional && !first.migrateRunnable) {
        clearActionFlagWithReason(then, "optional", first, s.touch);
      }
      break;
    case ORDERING_FLAGS.restart:
      restart(s, first, then, filter);
  }
  let changed: number = ORDERING_SIDE_CHANGED_BITS.nothing;
  if (stateOf(then) !== thenBefore) {
    changed |= ORDERING_SIDE_CHANGED_BITS.then;
    // If the changed action belongs to a group member or clone instance, re-evaluate it
    // immediately. Without this, the stop and the start of a member of a cloned group would not be
    // ordered.
    if ((then.resource?.parent ?? null) !== null) s.update(then);
  }
  if (stateOf(first) !== firstBefore) changed |= ORDERING_SIDE_CHANGED_BITS.first;
  return changed;
}

const stateOf = (action: GraphAction): number =>
  actionFlagsAsBitmask(action) | (action.pseudo ? 8 : 0);

/**
 * Applies an asymmetrical ordering: if the action `first` is unrunnable, the action `then` becomes
 * unrunnable too. This does not apply if `then` is an optional start of a started resource, or an
 * optional stop of a stopped one.
 */
function blockAfterUnrunnable(
  s: ActionFlagPropagator,
  first: GraphAction,
  then: GraphAction,
): void {
  const { resource, task } = then;
  if (resource === null || first.runnable) return;
  if (then.optional) {
    const role = highestRoleOf(resource, "now");
    if (role === "stopped" && task === "stop") return;
    const started = roleRank(role) >= roleRank("started") && task === "start";
    if (started && then.node !== null && soleNodeOfResource(resource, "now") === then.node) return;
  }
  clearActionFlagWithReason(then, "optional", first, s.touch);
  clearActionFlagWithReason(then, "runnable", first, s.touch);
}

/**
 * Applies the ordering between the stop and the start of a restart. If the start is required, the
 * stop becomes required too. In a group, this also stops the later members.
 */
function restart(
  s: ActionFlagPropagator,
  first: GraphAction,
  then: GraphAction,
  filter: number,
): void {
  const wanted = (filter & ACTION_FLAG_BITS.optional) !== 0 && !then.optional;
  // The stop of a restart is required even if the start that follows it is unrunnable.
  const stuck = (filter & ACTION_FLAG_BITS.runnable) !== 0 && !then.runnable &&
    then.resource?.managed === true && first.resource === then.resource;
  if (!wanted && !stuck) return;
  if (first.runnable) clearActionFlagWithReason(first, "optional", then, s.touch);
  if (!then.optional) clearActionFlagWithReason(first, "optional", then, s.touch);
  if (!then.migrateRunnable) clearActionFlagWithReason(first, "migrateRunnable", then, s.touch);
  if (!first.optional && !first.runnable) {
    clearActionFlagWithReason(then, "runnable", first, s.touch);
  }
}
