/**
 * Turns order constraints, including those with resource sets, into dependencies between actions.
 * Source: Pacemaker's pcmk__unpack_ordering.
 */
import type {
  ConstraintResourceSet,
  OrderConstraint,
  OrderConstraintAction,
  OrderSetConstraint,
} from "../../../model/mod.ts";
import type { SchedulerOrder } from "../input.ts";
import {
  findConstraintResource,
  ORDERING_FLAGS,
  primitivesOf,
  type Resource,
  type WorkingSet,
} from "../state/mod.ts";
import {
  addActionOrdering,
  addOrderingBetweenTasks,
  findOrCreatePseudoAction,
} from "../graph/mod.ts";

type Kind = OrderConstraint["kind"];

/**
 * The direction of an order constraint that is being processed:
 * - `one-way`: the only direction of an asymmetrical constraint.
 * - `symmetric`: the forward direction of a symmetrical constraint.
 * - `inverse`: the reverse direction of a symmetrical constraint.
 */
type Symmetry = "one-way" | "symmetric" | "inverse";

/** Adds the orderings of all order constraints. */
export function unpackOrderConstraints(working: WorkingSet): void {
  const { orders, orderSets: several } = working.input.constraints;
  let done = 0;
  for (const sets of several) {
    const before = sets.ordersBefore ?? orders.length;
    for (; done < before; done += 1) unpackOrder(working, orders[done] as OrderConstraint);
    orderSets(working, sets);
  }
  for (; done < orders.length; done += 1) unpackOrder(working, orders[done] as OrderConstraint);
}

/** The opposite action, for the reverse direction of a symmetrical constraint. */
function inverse(action: OrderConstraintAction): OrderConstraintAction {
  switch (action) {
    case "start":
      return "stop";
    case "stop":
      return "start";
    case "promote":
      return "demote";
    case "demote":
      return "promote";
  }
}

/**
 * Returns whether an order constraint also applies in reverse. One of kind `serialize` never does,
 * because it only prevents concurrent actions.
 */
const symmetryOf = ({ kind, symmetrical }: OrderConstraint | OrderSetConstraint): Symmetry =>
  symmetrical && kind !== "serialize" ? "symmetric" : "one-way";

/**
 * Returns the `ORDERING_FLAGS` bits for an optional, serialize or mandatory order constraint.
 * Source: Pacemaker's ordering_flags_for_kind.
 */
function flagsOf(kind: Kind, first: OrderConstraintAction, symmetry: Symmetry): number {
  switch (kind) {
    case "optional":
      return ORDERING_FLAGS.optional;
    case "serialize":
      return ORDERING_FLAGS.optional | ORDERING_FLAGS.neverTogether;
    case "mandatory":
      return ORDERING_FLAGS.optional | mandatoryFlags(first, symmetry);
  }
}

function mandatoryFlags(first: OrderConstraintAction, symmetry: Symmetry): number {
  switch (symmetry) {
    case "one-way":
      return ORDERING_FLAGS.oneWay;
    case "inverse":
      return ORDERING_FLAGS.impliesFirst;
    case "symmetric":
      return first === "start" || first === "promote"
        ? ORDERING_FLAGS.impliesThen | ORDERING_FLAGS.needsFirst
        : ORDERING_FLAGS.impliesThen;
  }
}

function unpackOrder(working: WorkingSet, order: SchedulerOrder): void {
  const first = findConstraintResource(working, order.first);
  const then = findConstraintResource(working, order.then);
  if (first === null || then === null) return;
  const { firstAction, thenAction, kind } = order;
  const symmetry = symmetryOf(order);
  const follows = kind === "optional" && then.meta.restartType === "restart";
  const flags = flagsOf(kind, firstAction, symmetry) | (follows ? ORDERING_FLAGS.impliesThen : 0);
  const enough = enoughInstances(first, order);
  if (enough > 0) {
    orderAfterEnough(working, order, first, then, enough, flags);
  } else if (order.isLocal) {
    const local = flags | ORDERING_FLAGS.sameNode;
    for (const instance of primitivesOf(first)) {
      for (const member of primitivesOf(then)) {
        addOrderingBetweenTasks(working, instance, firstAction, member, thenAction, local);
      }
    }
  } else {
    addOrderingBetweenTasks(working, first, firstAction, then, thenAction, flags);
  }
  if (symmetry !== "symmetric") return;
  const up = inverse(thenAction);
  const down = inverse(firstAction);
  const back = flagsOf(kind, down, "inverse") | (follows ? ORDERING_FLAGS.impliesFirst : 0);
  addOrderingBetweenTasks(working, then, up, first, down, back);
}

/**
 * Returns how many instances of the clone `first` must be runnable before the dependent action may
 * run:
 * - clone-min, if it is set;
 * - otherwise 1, if require-all is false;
 * - otherwise 0, which means that no instance count applies.
 */
function enoughInstances(first: Resource, order: OrderConstraint): number {
  if (first.kind !== "clone") return 0;
  if (first.meta.cloneMin > 0) return first.meta.cloneMin;
  return order.requireAll ? 0 : 1;
}

/**
 * Implements clone-min: the resource `then` waits until at least `enough` instances of the clone
 * `first` are runnable. A pseudo action, which runs no agent, counts the runnable instances.
 * Source: Pacemaker's clone_min_ordering.
 */
function orderAfterEnough(
  working: WorkingSet,
  order: OrderConstraint,
  first: Resource,
  then: Resource,
  enough: number,
  flags: number,
): void {
  const point = findOrCreatePseudoAction(working, `clone-one-or-more:${order.id}`);
  point.requiresAny = true;
  point.requiredBefore.count = enough;
  point.runnable = true;
  const instances = first.kind === "clone" ? first.children : [];
  for (const instance of instances) {
    const end = { resource: instance, task: order.firstAction };
    addActionOrdering(
      working,
      end,
      { action: point },
      ORDERING_FLAGS.oneOrMore | ORDERING_FLAGS.showsThen,
    );
  }
  const end = { resource: then, task: order.thenAction };
  addActionOrdering(working, { action: point }, end, flags | ORDERING_FLAGS.needsFirst);
}

interface OrderedSet {
  readonly input: ConstraintResourceSet;
  readonly action: OrderConstraintAction;
  readonly members: readonly Resource[];
}

/**
 * Creates the orderings of a constraint with resource sets: within each set, and between adjacent
 * sets. If a set names an unknown resource, the rest of the constraint is skipped.
 */
function orderSets(working: WorkingSet, sets: OrderSetConstraint): void {
  let last: OrderedSet | null = null;
  const symmetry = symmetryOf(sets);
  for (const input of sets.sets) {
    const set = unpackSet(working, input);
    if (set === null) return;
    orderWithin(working, sets, set, symmetry);
    if (last !== null) {
      orderBetween(working, sets, last, set, symmetry);
      if (symmetry === "symmetric") orderBetween(working, sets, set, last, "inverse");
    }
    last = set;
  }
}

function unpackSet(working: WorkingSet, input: ConstraintResourceSet): OrderedSet | null {
  const members: Resource[] = [];
  for (const id of input.resources) {
    const member = findConstraintResource(working, id);
    if (member === null) return null;
    members.push(member);
  }
  return { input, action: input.action ?? "start", members };
}

function orderWithin(
  working: WorkingSet,
  sets: OrderSetConstraint,
  set: OrderedSet,
  symmetry: Symmetry,
): void {
  const { action, members } = set;
  const flags = flagsOf(sets.kind, action, symmetry);
  if (sets.kind === "serialize") {
    for (const [index, first] of members.entries()) {
      for (const then of members.slice(index + 1)) {
        addOrderingBetweenTasks(working, first, action, then, action, flags);
      }
    }
    return;
  }
  if (!set.input.sequential) return;
  for (const [first, then] of pairs(members)) {
    addOrderingBetweenTasks(working, first, action, then, action, flags);
  }
  if (symmetry !== "symmetric") return;
  const back = inverse(action);
  const backFlags = flagsOf(sets.kind, back, "inverse");
  for (const [first, then] of pairs(members)) {
    addOrderingBetweenTasks(working, then, back, first, back, backFlags);
  }
}

const pairs = (members: readonly Resource[]): [Resource, Resource][] =>
  members.slice(1).map((then, index) => [members[index] as Resource, then]);

function orderBetween(
  working: WorkingSet,
  sets: OrderSetConstraint,
  first: OrderedSet,
  then: OrderedSet,
  symmetry: Symmetry,
): void {
  const back = symmetry === "inverse";
  const firstAction = back ? inverse(first.action) : first.action;
  const thenAction = back ? inverse(then.action) : then.action;
  const flags = flagsOf(sets.kind, thenAction, symmetry);
  // With require-all = false, the second set waits for only one member of the first set to start or
  // be promoted. If the first set is stopped or demoted, the second set still waits for all
  // members.
  const goesDown = firstAction === "stop" || firstAction === "demote";
  if (!first.input.requireAll && !goesDown) {
    orderAfterAny(working, first, firstAction, then, thenAction, flags);
    return;
  }
  for (const one of ends(first, back ? "first" : "last")) {
    for (const other of ends(then, back ? "last" : "first")) {
      addOrderingBetweenTasks(working, one, firstAction, other, thenAction, flags);
    }
  }
}

/**
 * Returns the members of a resource set that must be ordered relative to the adjacent set. In a
 * sequential set, only the first or the last member is needed, as `end` selects. In any other set,
 * all members are needed.
 */
function ends(set: OrderedSet, end: "first" | "last"): readonly Resource[] {
  if (!set.input.orderedByEnds) return set.members;
  const member = set.members.at(end === "first" ? 0 : -1);
  return member === undefined ? [] : [member];
}

function orderAfterAny(
  working: WorkingSet,
  first: OrderedSet,
  firstAction: OrderConstraintAction,
  then: OrderedSet,
  thenAction: OrderConstraintAction,
  flags: number,
): void {
  const point = findOrCreatePseudoAction(working, `one-or-more:${first.input.id}`);
  point.requiresAny = true;
  point.runnable = true;
  for (const member of first.members) {
    const end = { resource: member, task: firstAction };
    addActionOrdering(
      working,
      end,
      { action: point },
      ORDERING_FLAGS.oneOrMore | ORDERING_FLAGS.showsThen,
    );
  }
  for (const member of then.members) {
    const end = { resource: member, task: thenAction };
    addActionOrdering(working, { action: point }, end, flags | ORDERING_FLAGS.needsFirst);
  }
}
