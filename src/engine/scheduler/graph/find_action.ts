/** Finds a resource's actions by task, and tasks by each other: `running` ends a group's `start` */
import type { GraphAction, Resource, SchedulerNode } from "../state/mod.ts";
import { own } from "../../../base/mod.ts";

/** Pacemaker keeps what it makes in stacks: what was made last is visited first. */
export function latestFirst<Item>(items: readonly Item[], visit: (item: Item) => void): void {
  for (let index = items.length - 1; index >= 0; index -= 1) visit(items[index] as Item);
}

/** The latest action for this task; with `node`, the latest on that node. */
export function latestAction(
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

/** All actions for this task and interval, in the order in which they were made. */
export function actionsOf(resource: Resource, task: string, interval = 0): GraphAction[] {
  const found: GraphAction[] = [];
  for (const action of resource.actions) {
    if (action.task === task && action.interval === interval) found.push(action);
  }
  return found;
}

/** A resource's actions for a task on one node, without recurring ones. */
export const actionsAt = (resource: Resource, task: string, node: SchedulerNode): GraphAction[] =>
  actionsOf(resource, task).filter((one) => one.node === node);

/** The probes of a resource: monitors that are made once. */
export const probesOf = (resource: Resource): GraphAction[] => actionsOf(resource, "monitor");

const WHOLES: Readonly<Record<string, string>> = {
  start: "running",
  stop: "stopped",
  promote: "promoted",
  demote: "demoted",
};

const PARTS: Readonly<Record<string, string>> = {
  running: "start",
  stopped: "stop",
  promoted: "promote",
  demoted: "demote",
};

/** The end of a group's or clone's task: `running` of `start`. null: the task has none. */
export const endOf = (task: string): string | null =>
  own(WHOLES, task) ?? (Object.hasOwn(PARTS, task) ? task : null);

/** The task of a member for a task of its group or clone: `start` for `running`. */
export const partOf = (task: string): string => own(PARTS, task) ?? task;

/** The task beside which a notification's point stands; of any other action its own task. */
export const pointOf = (action: GraphAction): string =>
  action.task === "notify" || action.task === "notified"
    ? action.meta.get("notify_key_operation") ?? action.task
    : action.task;

/** The task of an instance for an action of its clone. */
export function instanceTask(action: GraphAction): string {
  const point = pointOf(action);
  const resource = action.resource;
  const child = resource !== null && resource.kind === "clone" ? resource.children[0] : undefined;
  return child?.kind === "group" ? point : partOf(point);
}
