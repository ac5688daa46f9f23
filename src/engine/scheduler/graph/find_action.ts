/**
 * Helpers that find a resource's actions. Others convert between a task of a group or clone
 * (`start`) and the pseudo task that marks its completion (`running`).
 */
import type { GraphAction, Resource, SchedulerNode } from "../state/mod.ts";
import { getOwnProperty } from "../../../base/mod.ts";

/**
 * Visits the items in reverse. Pacemaker prepends to its lists, so it visits the newest item first.
 */
export function forEachInReverse<Item>(
  items: readonly Item[],
  visit: (item: Item) => void,
): void {
  for (let index = items.length - 1; index >= 0; index -= 1) visit(items[index] as Item);
}

/** The most recently created action for this task, on `node` if one is given. */
export function findLatestResourceAction(
  resource: Resource,
  task: string,
  node: SchedulerNode | null,
): GraphAction | null {
  const { actions } = resource;
  for (let index = actions.length - 1; index >= 0; index -= 1) {
    const action = actions[index] as GraphAction;
    if (action.task === task && (node === null || action.node === node)) return action;
  }
  return null;
}

/** All of the resource's actions for this task and interval, in creation order. */
export function resourceActionsForTask(
  resource: Resource,
  task: string,
  interval = 0,
): GraphAction[] {
  const found: GraphAction[] = [];
  for (const action of resource.actions) {
    if (action.task === task && action.interval === interval) found.push(action);
  }
  return found;
}

/** A resource's actions for a task on one node, without recurring ones. */
export const resourceActionsOnNode = (
  resource: Resource,
  task: string,
  node: SchedulerNode,
): GraphAction[] => resourceActionsForTask(resource, task).filter((one) => one.node === node);

/** The probes of a resource, which are monitors with interval 0. */
export const probeActionsOf = (resource: Resource): GraphAction[] =>
  resourceActionsForTask(resource, "monitor");

const COMPLETION_TASKS: Readonly<Record<string, string>> = {
  start: "running",
  stop: "stopped",
  promote: "promoted",
  demote: "demoted",
};

const MEMBER_TASKS: Readonly<Record<string, string>> = {
  running: "start",
  stopped: "stop",
  promoted: "promote",
  demoted: "demote",
};

/**
 * Converts a task of a group or clone to the pseudo task that marks its completion. For example,
 * `start` becomes `running`. Returns null if there is no such pseudo task.
 */
export const completionPseudoTaskOf = (task: string): string | null =>
  getOwnProperty(COMPLETION_TASKS, task) ?? (Object.hasOwn(MEMBER_TASKS, task) ? task : null);

/**
 * Converts a task of a group or clone to the matching task of its members. For example, the pseudo
 * task `running` (all members have started) becomes `start`.
 */
export const memberTaskOfCollectiveTask = (task: string): string =>
  getOwnProperty(MEMBER_TASKS, task) ?? task;

/**
 * Returns the action's task. For a clone notification, returns the task that the notification is
 * about, such as `start`.
 */
export const announcedOrOwnTaskOf = (action: GraphAction): string =>
  action.task === "notify" || action.task === "notified"
    ? action.meta.get("notify_key_operation") ?? action.task
    : action.task;

/**
 * Given an action on a whole clone, returns the matching task of its instances. For example, the
 * pseudo task `running` (all instances have started) becomes `start`.
 */
export function instanceTaskOfCloneAction(action: GraphAction): string {
  const point = announcedOrOwnTaskOf(action);
  const resource = action.resource;
  const child = resource !== null && resource.kind === "clone" ? resource.children[0] : undefined;
  return child?.kind === "group" ? point : memberTaskOfCollectiveTask(point);
}
