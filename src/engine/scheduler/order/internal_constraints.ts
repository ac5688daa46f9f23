/**
 * Adds the orderings and colocations that are implicit in the configuration. They apply between a
 * resource's own actions, inside groups and clones, and between a resource and its container.
 * Source: pcmk__create_internal_constraints.
 */
import {
  type ChildResource,
  type Clone,
  compareByInstanceNumber,
  enclosingCloneOf,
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
import {
  addActionOrdering,
  addOrderingBetweenTasks,
  findOrCreateFenceAction,
} from "../graph/mod.ts";
import { addUtilizationOrderings } from "./load_ordering.ts";
import { addColocationToResources } from "../assign/mod.ts";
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
  addOrderingBetweenTasks(
    working,
    resource,
    "stop",
    resource,
    "start",
    optional | impliesThen | restart,
  );
  if (isInPromotable(resource) || roleRank(resource.role) > roleRank("unpromoted")) {
    addOrderingBetweenTasks(
      working,
      resource,
      "demote",
      resource,
      "stop",
      ORDERING_FLAGS.impliesFirstIfPromoted,
    );
    addOrderingBetweenTasks(working, resource, "start", resource, "promote", needsFirst);
  }
  // If the plan deletes the resource's operation history on a node, do so before probing the
  // resource there. If that probe is required, cancel the deletion, because the probe's result
  // replaces the history.
  addOrderingBetweenTasks(
    working,
    resource,
    "delete",
    resource,
    "monitor",
    sameNode | cancelsFirst,
  );
  if (working.input.options.shutdownLock !== null) {
    addOrderingBetweenTasks(
      working,
      resource,
      "lrm_delete",
      resource,
      "monitor",
      sameNode | cancelsFirst,
    );
  }
  if (resource.requires === "unfencing" && isUnfencingUsed(working) && !isFenceDevice(resource)) {
    orderUnfencing(working, resource);
  }
  addUtilizationOrderings(working, resource);
  tieToContainer(working, resource);
}

const isInPromotable = (resource: Resource): boolean =>
  enclosingCloneOf(resource)?.promotable === true;

/**
 * Orders unfencing after the resource's stop and before its start, on each node that may run the
 * resource.
 */
function orderUnfencing(working: WorkingSet, resource: Primitive): void {
  for (const node of working.nodes) {
    if (resource.allowed.scores[node.index] === SCORE_NOT_ALLOWED) continue;
    const action = findOrCreateFenceAction(working, node, "on", true, null);
    addActionOrdering(working, { resource, task: "stop" }, { action }, optional | sameNode);
    const onNode = ORDERING_FLAGS.impliesThenThere | sameNode;
    addActionOrdering(working, { action }, { resource, task: "start" }, onNode);
  }
}

/**
 * Colocates a resource with its container (meta attribute `container`). It starts after the
 * container and stops before it.
 */
function tieToContainer(working: WorkingSet, resource: Primitive): void {
  const container = working.byId.get(resource.input.container ?? "");
  if (container === undefined) return;
  addOrderingBetweenTasks(working, container, "start", resource, "start", impliesThen | needsFirst);
  addOrderingBetweenTasks(working, resource, "stop", container, "stop", impliesFirst);
  addColocationToResources(working, {
    id: "container",
    dependent: resource,
    primary: container,
    score: INFINITY,
    influence: true,
  });
}

/**
 * Adds the implicit orderings of a group. Members start after the group's pseudo action `start` and
 * before its pseudo action `running`. In an ordered group, each member starts after the previous
 * one.
 */
function orderGroup(working: WorkingSet, group: Group): void {
  addOrderingBetweenTasks(working, group, "stop", group, "stopped", needsFirst);
  addOrderingBetweenTasks(working, group, "stopped", group, "start", optional);
  addOrderingBetweenTasks(working, group, "start", group, "running", needsFirst);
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
      // Group members stop in reverse order. If the preceding member is not running, skip it: stop
      // this member before the nearest earlier member that is running.
      const gap = group.ordered && previous?.runningOn.length === 0;
      if (gap && lastActive !== null) {
        addOrderingBetweenTasks(working, member, "stop", lastActive, "stop", optional);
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
    addOrderingBetweenTasks(working, group, "demote", member, "demote", down);
    addOrderingBetweenTasks(working, member, "demote", group, "demoted", downDone);
    addOrderingBetweenTasks(working, member, "promote", group, "promoted", upDone);
    addOrderingBetweenTasks(working, group, "promote", member, "promote", showsFirst);
  }
  addOrderingBetweenTasks(working, group, "stop", member, "stop", down);
  addOrderingBetweenTasks(working, member, "stop", group, "stopped", downDone);
  addOrderingBetweenTasks(working, group, "start", member, "start", showsFirst);
  addOrderingBetweenTasks(working, member, "start", group, "running", upDone);
}

/** In an unordered group, each member's start depends only on the group's start. */
function startFromGroup(working: WorkingSet, group: Group, member: Primitive): void {
  const flags = impliesThen | needsFirst | showsFirst;
  addOrderingBetweenTasks(working, group, "start", member, "start", flags);
  if (isInPromotable(group)) {
    addOrderingBetweenTasks(working, group, "promote", member, "promote", flags);
  }
}

function orderAfter(working: WorkingSet, previous: Primitive, member: Primitive): void {
  addOrderingBetweenTasks(working, previous, "start", member, "start", impliesThen | needsFirst);
  addOrderingBetweenTasks(working, member, "stop", previous, "stop", optional | restart);
  if (!isInPromotable(member)) return;
  addOrderingBetweenTasks(
    working,
    previous,
    "promote",
    member,
    "promote",
    impliesThen | needsFirst,
  );
  addOrderingBetweenTasks(working, member, "demote", previous, "demote", optional);
}

/**
 * Adds the implicit orderings of a clone. For example, each instance starts after the clone's
 * pseudo action `start` and before its pseudo action `running`. In an ordered clone, the instances
 * also start and stop one after another.
 */
function orderClone(working: WorkingSet, clone: Clone): void {
  addOrderingBetweenTasks(working, clone, "stopped", clone, "start", optional);
  addOrderingBetweenTasks(working, clone, "start", clone, "running", needsFirst);
  addOrderingBetweenTasks(working, clone, "stop", clone, "stopped", needsFirst);
  if (clone.promotable) {
    addOrderingBetweenTasks(working, clone, "demoted", clone, "stop", optional);
    addOrderingBetweenTasks(working, clone, "running", clone, "promote", needsFirst);
  }
  if (clone.ordered) clone.children.sort(compareByInstanceNumber);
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
  addOrderingBetweenTasks(working, clone, "start", instance, "start", needsFirst | showsFirst);
  addOrderingBetweenTasks(working, instance, "start", clone, "running", showsThen);
  if (chained !== null) {
    addOrderingBetweenTasks(working, chained, "start", instance, "start", optional);
  }
  addOrderingBetweenTasks(working, clone, "stop", instance, "stop", showsFirst);
  addOrderingBetweenTasks(working, instance, "stop", clone, "stopped", showsThen);
  if (chained !== null) {
    addOrderingBetweenTasks(working, instance, "stop", chained, "stop", optional);
  }
}

/**
 * Orders the role changes of a promotable clone, so that all demotes and stops come before any
 * start or promote.
 */
function orderRoles(working: WorkingSet, clone: Clone): void {
  addOrderingBetweenTasks(working, clone, "stopped", clone, "start", optional);
  addOrderingBetweenTasks(working, clone, "stopped", clone, "promote", optional);
  addOrderingBetweenTasks(working, clone, "demoted", clone, "stop", optional);
  addOrderingBetweenTasks(working, clone, "demoted", clone, "start", optional);
  addOrderingBetweenTasks(working, clone, "demoted", clone, "promote", optional);
  addOrderingBetweenTasks(working, clone, "running", clone, "promote", optional);
  addOrderingBetweenTasks(working, clone, "demote", clone, "demoted", optional);
  let previous: ChildResource | null = null;
  for (const instance of clone.children) {
    const chained = clone.ordered ? previous : null;
    addOrderingBetweenTasks(working, instance, "demote", instance, "promote", optional);
    addOrderingBetweenTasks(working, clone, "promote", instance, "promote", optional);
    addOrderingBetweenTasks(working, instance, "promote", clone, "promoted", optional);
    if (chained !== null) {
      addOrderingBetweenTasks(working, chained, "promote", instance, "promote", optional);
    }
    addOrderingBetweenTasks(working, clone, "demote", instance, "demote", showsFirst);
    addOrderingBetweenTasks(working, instance, "demote", clone, "demoted", showsThen);
    if (chained !== null) {
      addOrderingBetweenTasks(working, instance, "demote", chained, "demote", optional);
    }
    previous = instance;
  }
}
