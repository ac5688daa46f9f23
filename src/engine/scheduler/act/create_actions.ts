/**
 * Creates all actions that resources may need, including the pseudo actions of groups and clones.
 */
import {
  byNumber,
  type Clone,
  type GraphAction,
  type Group,
  type NotificationPoints,
  ORDER,
  type Resource,
  type WorkingSet,
} from "../state/mod.ts";
import { createPrimitiveActions } from "./primitive.ts";
import { actionsOf, orderActions, resourcePseudo } from "../graph/mod.ts";
import { notificationPoints } from "./notifications.ts";

/** Creates the actions of a resource and of its children (Pacemaker's method `create_actions`). */
export function createActions(working: WorkingSet, resource: Resource): void {
  switch (resource.kind) {
    case "primitive":
      return createPrimitiveActions(working, resource);
    case "group":
      return createGroupActions(working, resource);
    case "clone":
      return createCloneActions(working, resource);
  }
}

const POINTS = ["start", "running", "stop", "stopped"];
const ROLE_POINTS = ["demote", "demoted", "promote", "promoted"];

function createGroupActions(working: WorkingSet, group: Group): void {
  for (const member of group.children) createPrimitiveActions(working, member);
  const points = group.meta.promotable ? [...POINTS, ...ROLE_POINTS] : POINTS;
  for (const task of points) resourcePseudo(working, group, task, true, true);
}

/**
 * Creates the actions of a clone's instances, then derives the clone's pseudo actions from them.
 * For example, the clone's `start` is required if any instance starts. Source:
 * clone_create_actions.
 */
function createCloneActions(working: WorkingSet, clone: Clone): void {
  const states: State[] = [];
  for (const instance of clone.children) {
    createActions(working, instance);
    forgo(working, instance);
    collectStates(instance, states);
  }
  const starting = states.some((state) => state.starting);
  const stopping = states.some((state) => state.stopping);
  const active = states.some((state) => state.active);
  const start = resourcePseudo(working, clone, "start", !starting, true);
  const running = resourcePseudo(working, clone, "running", !starting, active || starting);
  const { notifications } = clone;
  notifications.start ??= notificationPoints(working, clone, "start", start, running);
  const stop = resourcePseudo(working, clone, "stop", !stopping, true);
  const stopped = resourcePseudo(working, clone, "stopped", !stopping, true);
  if (!states.some((one) => one.starting && one.stopping)) stop.migrateRunnable = true;
  notifications.stop ??= notificationPoints(working, clone, "stop", stop, stopped);
  follow(notifications.stop, notifications.start);
  if (clone.ordered) orderInstances(clone);
  if (clone.promotable) createRoleActions(working, clone);
}

/**
 * Makes the start and promote of a deferred instance optional and unrunnable, so that they do not
 * force dependent resources to restart.
 */
function forgo(working: WorkingSet, resource: Resource): void {
  const { forgone = [] } = working.input;
  if (forgone.length === 0) return;
  if (resource.kind !== "primitive") {
    for (const child of resource.children) forgo(working, child);
    return;
  }
  for (const action of resource.actions) {
    if (action.task !== "start" && action.task !== "promote") continue;
    const { id } = resource;
    if (!forgone.some((one) => one.resource === id && one.node === action.node?.name)) continue;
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
    // A stop is a pseudo action if fencing implies it.
    if (task === "stop" && (pseudo || runnable)) stopping = true;
  }
  states.push({ starting, stopping, active: resource.runningOn.length > 0 });
}

/** Orders the notifications of `first` before those of `then`. */
function follow(first: NotificationPoints | null, then: NotificationPoints | null): void {
  const pre = then?.pre ?? null;
  if (first === null || pre === null) return;
  orderActions(first.postDone, pre, ORDER.optional);
}

/** Instances start in the order of their numbers, and stop in the opposite order. */
function orderInstances(clone: Clone): void {
  clone.children.sort(byNumber);
  let lastStart: GraphAction | null = null;
  let lastStop: GraphAction | null = null;
  for (const instance of clone.children) {
    const stop = onlyRequired(instance, "stop");
    if (stop !== null) {
      if (lastStop !== null) orderActions(stop, lastStop, ORDER.optional);
      lastStop = stop;
    }
    const start = onlyRequired(instance, "start");
    if (start !== null) {
      if (lastStart !== null) orderActions(lastStart, start, ORDER.optional);
      lastStart = start;
    }
  }
}

function onlyRequired(instance: Resource, task: string): GraphAction | null {
  const required = actionsOf(instance, task).filter(({ optional }) => !optional);
  return required.length === 1 ? required[0] ?? null : null;
}

function createRoleActions(working: WorkingSet, clone: Clone): void {
  const promoting = anyRequired(clone, "promote");
  const demoting = anyRequired(clone, "demote");
  const promote = resourcePseudo(working, clone, "promote", !promoting, true);
  const promoted = resourcePseudo(working, clone, "promoted", !promoting, true);
  const { notifications } = clone;
  notifications.promote ??= notificationPoints(working, clone, "promote", promote, promoted);
  const demote = resourcePseudo(working, clone, "demote", !demoting, true);
  const demoted = resourcePseudo(working, clone, "demoted", !demoting, true);
  notifications.demote ??= notificationPoints(working, clone, "demote", demote, demoted);
  follow(notifications.stop, notifications.promote);
  follow(notifications.start, notifications.promote);
  follow(notifications.demote, notifications.promote);
  follow(notifications.demote, notifications.start);
  follow(notifications.demote, notifications.stop);
  // During role selection, `priority` held the promotion score. Restore it.
  for (const instance of clone.children) instance.priority = clone.priority;
}

const anyRequired = (resource: Resource, task: string): boolean =>
  resource.kind === "primitive"
    ? resource.actions.some((one) => one.task === task && !one.optional)
    : resource.children.some((child) => anyRequired(child, task));
