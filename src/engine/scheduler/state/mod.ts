/**
 * The data structures of one scheduler run, and queries on them. A `WorkingSet` contains:
 * - The nodes (`SchedulerNode`).
 * - The resources (`Primitive`, `Group`, `Clone`). Each refers to its current and assigned nodes,
 *   and to its location, colocation and ticket constraints.
 * - The candidate actions (`GraphAction`), connected by ordering edges.
 * - The orderings that have not been converted to edges yet.
 *
 * `unpack/` builds the working set from a `SchedulerInput`. After the scheduler's last stage, the
 * working set contains the plan. This directory creates no actions and makes no decisions.
 */
export { GraphAction, type IncomingEdge, OCF_EXIT_STATUS, type OutgoingEdge } from "./action.ts";
export { effectiveFailcount, findConfiguredOperation, totalFailcount } from "./failures.ts";
export { type ResolvedMetaAttributes, resolveMetaAttributes } from "./meta.ts";
export {
  findConstraintResource,
  OperationHistoryNameIndex,
  resourceAliasInOperationHistory,
} from "./names.ts";
export { isNodeAvailable, type SchedulerNode } from "./node.ts";
export { type ActionOrdering, ORDERING_FLAGS } from "./ordering.ts";
export {
  currentNodeOf,
  highestRoleOf,
  isResourceOrChildBlocked,
  resourceDiscoveryOf,
  soleNodeOfResource,
} from "./resource_queries.ts";
export {
  hasCompletedUnfencing,
  isFenceDevice,
  isUnfencingUsed,
  needsFencing,
  needsUnfencing,
} from "./requirement.ts";
export {
  blockActionsOnResource,
  childrenOf,
  type ChildResource,
  type Clone,
  type Colocation,
  compareByInstanceNumber,
  containsResource,
  enclosingCloneOf,
  type Group,
  type LocationConstraintScores,
  type NodeScoreComponent,
  type NotificationPseudoActions,
  type Primitive,
  primitivesOf,
  type Resource,
  type ResourceScoresByNode,
  roleRank,
  type TicketDependency,
  topLevelResourceOf,
} from "./resource.ts";
export {
  addNodeScore,
  addScoreOnAllNodes,
  createUniformNodeScores,
  SCORE_NOT_ALLOWED,
} from "./scores.ts";
export type { WorkingSet } from "./working_set.ts";
