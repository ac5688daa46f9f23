/**
 * Builds the action graph. Every scheduler stage uses these functions.
 *
 *     newAction · findOrCreate…Action             create a resource, node or pseudo action
 *     fenceAction · fenceNode · triggerUnfencing  schedule fencing and unfencing
 *     newOrdering · orderTasks                    order actions that may not exist yet
 *     orderActions                                add an edge between two actions
 *     latestAction · actionsOf                    find a resource's actions by task
 *     clearFlag · actionFlags                     clear or read "optional" and "runnable"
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
  type ActionFlag,
  clearActionFlag,
  clearActionFlagWithReason,
  effectiveActionFlags,
  type FlagChangeListener,
  ownActionFlags,
} from "./action_flags.ts";
export { orderActions } from "./edge.ts";
export {
  canFence,
  fenceNode,
  findOrCreateFenceAction,
  orderAfterUnfencing,
  triggerUnfencing,
} from "./fence_action.ts";
export {
  actionsOnNode,
  completionPseudoTaskOf,
  findLatestResourceAction,
  forEachNewestFirst,
  instanceTaskOfCloneAction,
  notifiedOrOwnTaskOf,
  probeActionsOf,
  resourceActionsForTask,
} from "./find_action.ts";
export { findOrCreateNodeAction, findOrCreatePseudoAction } from "./create_action.ts";
export { newAction, newResourcePseudoAction } from "./new_action.ts";
export { newOrdering, orderTasks } from "./new_ordering.ts";
