/**
 * Builds the action graph. Every scheduler stage uses these functions.
 *
 *     findOrCreate…Action                          create a resource, node or pseudo action
 *     markUncleanAndScheduleFencing                schedule fencing
 *     triggerUnfencing                             schedule unfencing
 *     addActionOrdering · addOrderingBetweenTasks  order actions that may not exist yet
 *     addOrderingEdgeBetweenActions                add an edge between two actions
 *     findLatestResourceAction                     find a resource's action by task
 *     clearActionFlag · effectiveActionFlags       clear or read "optional" and "runnable"
 *
 * The functions update `actions` and `orderings` of the working set and of its resources.
 *
 * Invariants
 * - A resource has one action for each task, interval and node. A second request returns it.
 * - An action is required if any request requires it.
 * - Creation order breaks ties, and matches Pacemaker's.
 */
export {
  ACTION_FLAG_BITS,
  type ActionFlagChangeListener,
  actionFlagsAsBitmask,
  clearActionFlag,
  clearActionFlagWithReason,
  effectiveActionFlags,
  type GraphActionFlagName,
} from "./action_flags.ts";
export { addOrderingEdgeBetweenActions } from "./edge.ts";
export {
  findOrCreateFenceAction,
  markUncleanAndScheduleFencing,
  mayPartitionFenceNode,
  orderAfterUnfencing,
  triggerUnfencing,
} from "./fence_action.ts";
export {
  announcedOrOwnTaskOf,
  completionPseudoTaskOf,
  findLatestResourceAction,
  forEachInReverse,
  instanceTaskOfCloneAction,
  probeActionsOf,
  resourceActionsForTask,
  resourceActionsOnNode,
} from "./find_action.ts";
export { findOrCreateNodeAction, findOrCreatePseudoAction } from "./create_action.ts";
export { findOrCreateResourceAction, newResourcePseudoAction } from "./new_action.ts";
export { addActionOrdering, addOrderingBetweenTasks } from "./new_ordering.ts";
