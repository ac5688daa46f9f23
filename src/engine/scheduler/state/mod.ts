/**
 * The data structures of one scheduler run, and queries on them.
 *
 *     WorkingSet ─┬─ SchedulerNode ◄────────┐ runs on, is assigned to
 *                 ├─ Resource: Primitive · Group · Clone ─► Location · Colocation · Ticket
 *                 ├─ GraphAction ◄──Edge──► GraphAction      candidate actions
 *                 └─ Ordering                                orders that are not edges yet
 *
 * `unpack/` builds the working set from a `SchedulerInput`. After the last stage it contains the
 * plan. This directory creates no actions and makes no decisions.
 */
export { GraphAction, type IncomingEdge, OCF, type OutgoingEdge } from "./action.ts";
export { effectiveFailcount, failcount, findOperation } from "./failures.ts";
export { type ResolvedMeta, resolveMeta } from "./meta.ts";
export { constraintResource, HistoryNames, recordedName } from "./names.ts";
export { isNodeAvailable, type SchedulerNode } from "./node.ts";
export { ORDER, type Ordering } from "./ordering.ts";
export {
  activeNode,
  highestRoleOf,
  isBlocked,
  resourceDiscoveryOf,
  singleNodeOf,
} from "./resource_queries.ts";
export {
  isFenceDevice,
  isUnfenced,
  isUnfencingUsed,
  needsFencing,
  needsUnfencing,
} from "./requirement.ts";
export {
  blockResource,
  byInstanceNumber,
  childrenOf,
  type ChildResource,
  type Clone,
  cloneOf,
  type Colocation,
  type Group,
  isInside,
  type LocationScores,
  type NodeScores,
  type NotificationPseudoActions,
  type Primitive,
  primitivesOf,
  type Resource,
  roleRank,
  type ScorePart,
  type TicketDependency,
  topLevelOf,
} from "./resource.ts";
export { ABSENT, addScore, addScoreEverywhere, newNodeScores } from "./scores.ts";
export type { WorkingSet } from "./working_set.ts";
