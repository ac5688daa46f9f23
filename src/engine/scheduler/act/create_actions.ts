/**
 * Creates all actions that resources may need, including the pseudo actions of groups and clones.
 */
import {
  type Clone,
  compareByInstanceNumber,
  type GraphAction,
  type Group,
  type NotificationPseudoActions,
  ORDERING_FLAGS,
  type Resource,
  type WorkingSet,
} from "../state/mod.ts";
import { createPrimitiveActions } from "./primitive.ts";
import {
  addOrderingEdgeBetweenActions,
  newResourcePseudoAction,
  resourceActionsForTask,
} from "../graph/mod.ts";
import { createNotificationPseudoActions } from "./notifications.ts";

/** Creates the actions of a resource and of its children (Pacemaker's method `create_actions`). */
export function createResourceActions(working: WorkingSet, resource: Resource): void {
  switch (resource.kind) {
    case "primitive":
      return createPrimitiveActions(working, resource);
    case "group":
      return createGroupActions(working, resource);
    case "clone":
      return createCloneActions(working, resource);
  }
}

const PSEUDO_TASKS = ["start", "running", "stop", "stopped"];
const ROLE_PSEUDO_TASKS = ["demote", "demoted", "promote", "promoted"];

function createGroupActions(working: WorkingSet, group: Group): void {
  for (const member of group.children) createPrimitiveActions(working, member);
  const points = group.meta.promotable ? [...PSEUDO_TASKS, ...ROLE_PSEUDO_TASKS] : PSEUDO_TASKS;
  for (const task of points) newResourcePseudoAction(working, group, task, true, true);
}

/**
 * Creates the actions of a clone's instances, then derives the clone's pseudo actions from them.
 * For example, the clone's `start` is required if any instance starts. Source:
 * clone_create_actions.
 */
function createCloneActions(working: WorkingSet, clone: Clone): void {
  const states: State[] = [];
  for (const instance of clone.children) {
    createResourceActions(working, instance);
    skipDeferredStarts(working, instance);
    collectStates(instance, states);
  }
  const starting = states.some((state) => state.starting);
  const stopping = states.some((state) => state.stopping);
  const active = states.some((state) => state.active);
  const start = newResourcePseudoAction(working, clone, "start", !starting, true);
  const running = newResourcePseudoAction(working, clone, "running", !starting, active || starting);
  const { notifications } = clone;
  notifications.start ??= createNotificationPseudoActions(working, clone, "start", start, running);
  const stop = newResourcePseudoAction(working, clone, "stop", !stopping, true);
  const stopped = newResourcePseudoAction(working, clone, "stopped", !stopping, true);
  if (!states.some((one) => one.starting && one.stopping)) stop.migrateRunnable = true;
  notifications.stop ??= createNotificationPseudoActions(working, clone, "stop", stop, stopped);
  orderNotifications(notifications.stop, notifications.start);
  if (clone.ordered) orderInstances(clone);
  if (clone.promotable) createRoleActions(working, clone);
}

/**
 * Disables the start and promote actions of the clone instances that will start only in a later
 * plan. It marks them as optional and unrunnable, so that resources that depend on the clone are
 * not restarted.
 */
function skipDeferredStarts(working: WorkingSet, resource: Resource): void {
  const { deferredInstances = [] } = working.input;
  if (deferredInstances.length === 0) return;
  if (resource.kind !== "primitive") {
    for (const child of resource.children) skipDeferredStarts(working, child);
    return;
  }
  for (const action of resource.actions) {
    if (action.task !== "start" && action.task !== "promote") continue;
    const { id } = resource;
    if (!deferredInstances.some((one) => one.resource === id && one.node === action.node?.name)) {
      continue;
    }
    action.optional = true;
    action.runnable = false;
  }
}

interface State {
  readonly starting: boolean;
  readonly stopping: boolean;
  readonly active: boolean;
}

function collectStates(resource: Resource, states: State[]): void {
  if (resource.kind !== "primitive") {
    for (const child of resource.children) collectStates(child, states);
    return;
  }
  let starting = false;
  let stopping = false;
  for (const { task, optional, pseudo, runnable } of resource.actions) {
    if (optional) continue;
    if (task === "start" && runnable) starting = true;
    // A stop on a node that is being fenced is a pseudo action, but still counts as stopping.
    if (task === "stop" && (pseudo || runnable)) stopping = true;
  }
  states.push({ starting, stopping, active: resource.runningOn.length > 0 });
}

/** Orders the notifications of `first` before those of `then`. */
function orderNotifications(
  first: NotificationPseudoActions | null,
  then: NotificationPseudoActions | null,
): void {
  const pre = then?.pre ?? null;
  if (first === null || pre === null) return;
  addOrderingEdgeBetweenActions(first.postDone, pre, ORDERING_FLAGS.optional);
}

/** Instances start in the order of their numbers, and stop in the opposite order. */
function orderInstances(clone: Clone): void {
  clone.children.sort(compareByInstanceNumber);
  let lastStart: GraphAction | null = null;
  let lastStop: GraphAction | null = null;
  for (const instance of clone.children) {
    const stop = onlyRequired(instance, "stop");
    if (stop !== null) {
      if (lastStop !== null) addOrderingEdgeBetweenActions(stop, lastStop, ORDERING_FLAGS.optional);
      lastStop = stop;
    }
    const start = onlyRequired(instance, "start");
    if (start !== null) {
      if (lastStart !== null) {
        addOrderingEdgeBetweenActions(lastStart, start, ORDERING_FLAGS.optional);
      }
      lastStart = start;
    }
  }
}

function onlyRequired(instance: Resource, task: string): GraphAction | null {
  const required = resourceActionsForTask(instance, task).filter(({ optional }) => !optional);
  return required.length === 1 ? required[0] ?? null : null;
}

function createRoleActions(working: WorkingSet, clone: Clone): void {
  const promoting = anyRequired(clone, "promote");
  const demoting = anyRequired(clone, "demote");
  const promote = newResourcePseudoAction(working, clone, "promote", !promoting, true);
  const promoted = newResourcePseudoAction(working, clone, "promoted", !promoting, true);
  const { notifications } = clone;
  notifications.promote ??= createNotificationPseudoActions(
    working,
    clone,
    "promote",
    promote,
    promoted,
  );
  const demote = newResourcePseudoAction(working, clone, "demote", !demoting, true);
  const demoted = newResourcePseudoAction(working, clone, "demoted", !demoting, true);
  notifications.demote ??= createNotificationPseudoActions(
    working,
    clone,
    "demote",
    demote,
    demoted,
  );
  orderNotifications(notifications.stop, notifications.promote);
  orderNotifications(notifications.start, notifications.promote);
  orderNotifications(notifications.demote, notifications.promote);
  orderNotifications(notifications.demote, notifications.start);
  orderNotifications(notifications.demote, notifications.stop);
  // The scheduler stored each instance's promotion score in `priority` while it chose the instances
  // to promote. Restore the normal value, which is the clone's priority.
  for (const instance of clone.children) instance.priority = clone.priority;
}

const anyRequired = (resource: Resource, task: string): boolean =>
  resource.kind === "primitive"
    ? resource.actions.some((one) => one.task === task && !one.optional)
    : resource.children.some((child) => anyRequired(child, task));
