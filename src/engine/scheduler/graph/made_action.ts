/** Every action of the graph is made here, once. It is optional and runnable until that changes. */
import { GraphAction, type Resource, type SchedulerNode, type WorkingSet } from "../state/mod.ts";
import type { Millis } from "../../../model/mod.ts";

/** What an action is found by. */
export interface ActionName {
  readonly resource: Resource | null;
  readonly node: SchedulerNode | null;
  readonly task: string;
  /** Default 0. */
  readonly interval?: Millis;
  /** Default `RESOURCE_TASK_INTERVAL`; without a resource the task. */
  readonly key?: string;
}

/**
 * The action for this task, interval and node; it is made if there is none yet. An action without a
 * node takes the node that is asked for.
 */
export function findOrMake(working: WorkingSet, name: ActionName): GraphAction {
  const { resource, node, task, interval = 0 } = name;
  const key = name.key ?? (resource === null ? task : null);
  const among = resource?.actions ?? working.singles.get(key ?? task) ?? [];
  for (const one of among) {
    if (node !== null && one.node !== null && one.node !== node) continue;
    if (resource !== null && (one.interval !== interval || !one.isNamed(task, key))) continue;
    one.node ??= node;
    return one;
  }
  const action = new GraphAction(working.actions.length, resource, node, task, interval, key);
  working.actions.push(action);
  if (resource === null) working.singles.set(action.key, [...among, action]);
  else resource.actions.push(action);
  // Only an action that gives a resource more than it has needs quorum or fencing.
  if (resource?.kind === "primitive" && (task === "start" || task === "promote")) {
    action.needs = resource.requires === "unfencing" ? "fencing" : resource.requires;
  }
  return action;
}

/** An action of a node and of no resource: a fencing or a shutdown. It is made optional. */
export const nodeAction = (
  working: WorkingSet,
  node: SchedulerNode,
  task: string,
  key: string,
): GraphAction => findOrMake(working, { resource: null, node, task, key });

/** A point in the order that belongs to no resource. It is made optional. Source: get_pseudo_op. */
export function pseudoAction(working: WorkingSet, name: string): GraphAction {
  const action = findOrMake(working, { resource: null, node: null, task: name });
  action.pseudo = true;
  return action;
}
