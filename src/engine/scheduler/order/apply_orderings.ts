/**
 * Turns ordering constraints into edges of the action graph. It then propagates action flags, such
 * as optional and runnable, along those edges.
 */
import {
  type ActionOrdering,
  type GraphAction,
  highestRoleOf,
  ORDERING_FLAGS,
  type Resource,
  type WorkingSet,
} from "../state/mod.ts";
import { ActionFlagPropagator } from "./flag_propagation.ts";
import { updateActionForOrderings } from "./update_action.ts";
import {
  addOrderingEdgeBetweenActions,
  findOrCreateResourceAction,
  forEachInReverse,
  resourceActionsForTask,
} from "../graph/mod.ts";
import { blockColocationDependents } from "./block_dependents.ts";
import { addProbeOrderings } from "./probe_order.ts";
import { breakUtilizationOrderingCycles } from "./plan.ts";

/**
 * Turns all orderings into edges between actions. Then propagates action flags along the edges
 * until nothing changes. All actions must already exist. Source: pcmk__apply_orderings.
 */
export function resolveAndPropagateOrderings(working: WorkingSet): void {
  // Process the orderings in the order of their creation. Processing one may create an action to
  // which a later ordering refers.
  for (const ordering of working.orderings) resolve(working, ordering);
  const settling = new ActionFlagPropagator(working, updateActionForOrderings);
  forEachInReverse(working.actions, (action) => blockColocationDependents(settling, action));
  addProbeOrderings(working);
  forEachInReverse(working.actions, (action) => settling.update(action));
  breakUtilizationOrderingCycles(working);
}

function resolve(working: WorkingSet, ordering: ActionOrdering): void {
  const { firstResource, firstAction } = ordering;
  if (firstAction !== null) {
    orderThen(firstAction, ordering);
  } else if (firstResource !== null) {
    for (const first of firstActions(working, firstResource, ordering)) orderThen(first, ordering);
  }
}

function firstActions(
  working: WorkingSet,
  resource: Resource,
  ordering: ActionOrdering,
): readonly GraphAction[] {
  const { firstTask: task, firstInterval: interval, thenResource } = ordering;
  if (task === null) return [];
  const found = resourceActionsForTask(resource, task, interval);
  if (found.length > 0 || resource === thenResource || isDone(resource, task)) return found;
  // The ordering refers to an action that does not exist, so create it without a node. Such an
  // action cannot run, and therefore blocks the actions that depend on it.
  return [
    findOrCreateResourceAction(working, { resource, node: null, task, interval, optional: true }),
  ];
}

/**
 * True if `task` is a stop or demote and the resource is already in the resulting role. No action
 * then needs to wait for the task.
 */
function isDone(resource: Resource, task: string): boolean {
  if (task === "stop") return highestRoleOf(resource, "now") === "stopped";
  return task === "demote" && highestRoleOf(resource, "now") === "unpromoted";
}

function orderThen(first: GraphAction, ordering: ActionOrdering): void {
  const { thenResource, thenAction, thenTask, thenInterval } = ordering;
  const dangling = first.dangling && first.resource !== null && first.resource === thenResource;
  const type = dangling ? ordering.type & ~ORDERING_FLAGS.impliesThen : ordering.type;
  if (thenAction !== null) {
    addOrderingEdgeBetweenActions(first, thenAction, type);
  } else if (thenResource !== null) {
    for (const then of thenResource.actions) {
      if (then.task === thenTask && then.interval === thenInterval) {
        addOrderingEdgeBetweenActions(first, then, type);
      }
    }
  }
}
