/**
 * Implicit orderings and colocations: between a resource's own actions, inside groups and clones,
 * and with a container. Source: pcmk__create_internal_constraints.
 */
import {
  byInstanceNumber,
  type ChildResource,
  type Clone,
  cloneOf,
  type Group,
  isFenceDevice,
  isUnfencingUsed,
  ORDERING_FLAGS,
  type Primitive,
  type Resource,
  roleRank,
  SCORE_NOT_ALLOWED,
  type WorkingSet,
} from "../state/mod.ts";
import { findOrCreateFenceAction, newOrdering, orderTasks } from "../graph/mod.ts";
import { addUtilizationOrderings } from "./load_ordering.ts";
import { newColocation } from "../assign/mod.ts";
import { INFINITY } from "../../../model/mod.ts";

const { optional, impliesFirst, impliesThen, needsFirst, restart, sameNode } = ORDERING_FLAGS;
const { showsFirst, showsThen, cancelsFirst } = ORDERING_FLAGS;

/** Adds the implicit constraints of all resources. */
export function addInternalConstraints(working: WorkingSet): void {
  for (const resource of working.resources) orderInside(working, resource);
}

/**
 * Adds the implicit constraints of a resource and its children (Pacemaker's method
 * `internal_constraints`).
 */
function orderInside(working: WorkingSet, resource: Resource): void {
  switch (resource.kind) {
    case "primitive":
      return orderPrimitive(working, resource);
    case "group":
      return orderGroup(working, resource);
    case "clone":
      return orderClone(working, resource);
  }
}

function orderPrimitive(working: WorkingSet, resource: Primitive): void {
  if (!resource.managed) return;
  orderTasks(working, resource, "stop", resource, "start", optional | impliesThen | restart);
  if (isInPromotable(resource) || roleRank(resource.role) > roleRank("unpromoted")) {
    orderTasks(
      working,
      resource,
      "demote",
      resource,
      "stop",
      ORDERING_FLAGS.impliesFirstIfPromoted,
    );
    orderTasks(working, resource, "start", resource, "promote", needsFirst);
  }
  // If the resource's history on a node is to be deleted, delete it before probing that node. If
  // the probe must run anyway, cancel the deletion, because the probe's result replaces the
  // history.
  orderTasks(working, resource, "delete", resource, "monitor", sameNode | cancelsFirst);
  if (working.input.options.shutdownLock !== null) {
    orderTasks(working, resource, "lrm_delete", resource, "monitor", sameNode | cancelsFirst);
  }
  if (resource.requires === "unfencing" && isUnfencingUsed(working) && !isFenceDevice(resource)) {
    orderUnfencing(working, resource);
  }
  addUtilizationOrderings(working, resource);
  tieToContainer(working, resource);
}

const isInPromotable = (resource: Resource): boolean => cloneOf(resource)?.promotable === true;

/**
 * Adds this ordering on each node that may run the resource: stop the resource, unfence the node,
 * start the resource.
 */
function orderUnfencing(working: WorkingSet, resource: Primitive): void {
  for (const node of working.nodes) {
    if (resource.allowed.scores[node.index] === SCORE_NOT_ALLOWED) continue;
    const action = findOrCreateFenceAction(working, node, "on", true, null);
    newOrdering(working, { resource, task: "stop" }, { action }, optional | sameNode);
    const onNode = ORDERING_FLAGS.impliesThenThere | sameNode;
    newOrdering(working, { action }, { resource, task: "start" }, onNode);
  }
}

/**
 * Colocates a resource with its container (meta attribute `container`). It starts after the
 * container and stops before it.
 */
function tieToContainer(working: WorkingSet, resource: Primitive): void {
  const container = working.byId.get(resource.input.container ?? "");
  if (container === undefined) return;
  orderTasks(working, container, "start", resource, "start", impliesThen | needsFirst);
  orderTasks(working, resource, "stop", container, "stop", impliesFirst);
  newColocation(working, {
    id: "container",
    dependent: resource,
    primary: container,
    score: INFINITY,
    influence: true,
  });
}

/**
 * Orders the members between the group's pseudo actions, and each member's start after that of the
 * previous member.
 */
function orderGroup(working: WorkingSet, group: Group): void {
  orderTasks(working, group, "stop", group, "stopped", needsFirst);
  orderTasks(working, group, "stopped", group, "start", optional);
  orderTasks(working, group, "start", group, "running", needsFirst);
  let previous: Primitive | null = null;
  let lastActive: Primitive | null = null;
  for (const member of group.children) {
    orderInside(working, member);
    orderAround(working, group, member, previous === null);
    if (!group.ordered) {
      startFromGroup(working, group, member);
    } else if (previous !== null) {
      orderAfter(working, previous, member);
    }
    if (member.runningOn.length > 0) {
      // Group members stop in reverse order. If the previous member is not running, order this
      // member's stop before that of the nearest earlier member that is running.
      const gap = group.ordered && previous?.runningOn.length === 0;
      if (gap && lastActive !== null) {
        orderTasks(working, member, "stop", lastActive, "stop", optional);
      }
      lastActive = member;
    }
    previous = member;
  }
}

/**
 * Orders a group member's actions between the group's pseudo actions. For example, the member
 * starts after the group's `start` and before the group's `running`.
 */
function orderAround(
  working: WorkingSet,
  group: Group,
  member: Primitive,
  isFirst: boolean,
): void {
  const last = isFirst && group.ordered;
  const down = last ? showsFirst | optional : showsFirst;
  const downDone = last ? impliesThen : showsThen;
  const upDone = needsFirst | impliesThen | showsThen;
  if (isInPromotable(group)) {
    orderTasks(working, group, "demote", member, "demote", down);
    orderTasks(working, member, "demote", group, "demoted", downDone);
    orderTasks(working, member, "promote", group, "promoted", upDone);
    orderTasks(working, group, "promote", member, "promote", showsFirst);
  }
  orderTasks(working, group, "stop", member, "stop", down);
  orderTasks(working, member, "stop", group, "stopped", downDone);
  orderTasks(working, group, "start", member, "start", showsFirst);
  orderTasks(working, member, "start", group, "running", upDone);
}

/** In an unordered group, each member's start depends only on the group's start. */
function startFromGroup(working: WorkingSet, group: Group, member: Primitive): void {
  const flags = impliesThen | needsFirst | showsFirst;
  orderTasks(working, group, "start", member, "start", flags);
  if (isInPromotable(group)) orderTasks(working, group, "promote", member, "promote", flags);
}

function orderAfter(working: WorkingSet, previous: Primitive, member: Primitive): void {
  orderTasks(working, previous, "start", member, "start", impliesThen | needsFirst);
  orderTasks(working, member, "stop", previous, "stop", optional | restart);
  if (!isInPromotable(member)) return;
  orderTasks(working, previous, "promote", member, "promote", impliesThen | needsFirst);
  orderTasks(working, member, "demote", previous, "demote", optional);
}

/**
 * Orders the instances' actions between the clone's pseudo actions, such as `start` and `running`.
 * In an ordered clone, the instances also start and stop one after another.
 */
function orderClone(working: WorkingSet, clone: Clone): void {
  orderTasks(working, clone, "stopped", clone, "start", optional);
  orderTasks(working, clone, "start", clone, "running", needsFirst);
  orderTasks(working, clone, "stop", clone, "stopped", needsFirst);
  if (clone.promotable) {
    orderTasks(working, clone, "demoted", clone, "stop", optional);
    orderTasks(working, clone, "running", clone, "promote", needsFirst);
  }
  if (clone.ordered) clone.children.sort(byInstanceNumber);
  let previous: ChildResource | null = null;
  for (const instance of clone.children) {
    orderInside(working, instance);
    orderInstance(working, clone, instance, previous);
    previous = instance;
  }
  if (clone.promotable) orderRoles(working, clone);
}

function orderInstance(
  working: WorkingSet,
  clone: Clone,
  instance: ChildResource,
  previous: ChildResource | null,
) {
  const chained = clone.ordered ? previous : null;
  orderTasks(working, clone, "start", instance, "start", needsFirst | showsFirst);
  orderTasks(working, instance, "start", clone, "running", showsThen);
  if (chained !== null) orderTasks(working, chained, "start", instance, "start", optional);
  orderTasks(working, clone, "stop", instance, "stop", showsFirst);
  orderTasks(working, instance, "stop", clone, "stopped", showsThen);
  if (chained !== null) orderTasks(working, instance, "stop", chained, "stop", optional);
}

/**
 * Orders the role changes of a promotable clone, so that all demotes and stops come before any
 * start or promote.
 */
function orderRoles(working: WorkingSet, clone: Clone): void {
  orderTasks(working, clone, "stopped", clone, "start", optional);
  orderTasks(working, clone, "stopped", clone, "promote", optional);
  orderTasks(working, clone, "demoted", clone, "stop", optional);
  orderTasks(working, clone, "demoted", clone, "start", optional);
  orderTasks(working, clone, "demoted", clone, "promote", optional);
  orderTasks(working, clone, "running", clone, "promote", optional);
  orderTasks(working, clone, "demote", clone, "demoted", optional);
  let previous: ChildResource | null = null;
  for (const instance of clone.children) {
    const chained = clone.ordered ? previous : null;
    orderTasks(working, instance, "demote", instance, "promote", optional);
    orderTasks(working, clone, "promote", instance, "promote", optional);
    orderTasks(working, instance, "promote", clone, "promoted", optional);
    if (chained !== null) orderTasks(working, chained, "promote", instance, "promote", optional);
    orderTasks(working, clone, "demote", instance, "demote", showsFirst);
    orderTasks(working, instance, "demote", clone, "demoted", showsThen);
    if (chained !== null) orderTasks(working, instance, "demote", chained, "demote", optional);
    previous = instance;
  }
}
