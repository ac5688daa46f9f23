/**
 * Finds or creates the actions of the transition graph, so that no action exists twice. As in
 * Pacemaker, a new action has the flags `optional` and `runnable`.
 */
import { GraphAction, type Resource, type SchedulerNode, type WorkingSet } from "../state/mod.ts";
import type { Millis } from "../../../model/mod.ts";

/** The fields that identify an action. */
export interface GraphActionKeyFields {
  readonly resource: Resource | null;
  readonly node: SchedulerNode | null;
  readonly task: string;
  /** The interval of a recurring action. Defaults to 0. */
  readonly interval?: Millis;
  /**
   * The action's operation key, such as `web_start_0`. Defaults to `RESOURCE_TASK_INTERVAL`, or to
   * the task if there is no resource.
   */
  readonly key?: string;
}

/**
 * Finds or creates the action for this task, interval and node. A matching action that has no node
 * yet is bound to the requested node.
 */
export function findOrCreateGraphAction(
  working: WorkingSet,
  name: GraphActionKeyFields,
): GraphAction {
  const { resource, node, task, interval = 0 } = name;
  const key = name.key ?? (resource === null ? task : null);
  const among = resource?.actions ?? working.nonResourceActions.get(key ?? task) ?? [];
  for (const one of among) {
    if (node !== null && one.node !== null && one.node !== node) continue;
    if (resource !== null && (one.interval !== interval || !one.isNamed(task, key))) continue;
    one.node ??= node;
    return one;
  }
  const action = new GraphAction(working.actions.length, resource, node, task, interval, key);
  working.actions.push(action);
  if (resource === null) working.nonResourceActions.set(action.key, [...among, action]);
  else resource.actions.push(action);
  // Only starts and promotes need quorum or fencing.
  if (resource?.kind === "primitive" && (task === "start" || task === "promote")) {
    action.needs = resource.requires === "unfencing" ? "fencing" : resource.requires;
  }
  return action;
}

/** Finds or creates a node action: a fencing or a shutdown. A new action is optional. */
export const findOrCreateNodeAction = (
  working: WorkingSet,
  node: SchedulerNode,
  task: string,
  key: string,
): GraphAction => findOrCreateGraphAction(working, { resource: null, node, task, key });

/**
 * Finds or creates a pseudo action that belongs to no resource. A new action is optional. Source:
 * get_pseudo_op.
 */
export function findOrCreatePseudoAction(working: WorkingSet, name: string): GraphAction {
  const action = findOrCreateGraphAction(working, { resource: null, node: null, task: name });
  action.pseudo = true;
  return action;
}
