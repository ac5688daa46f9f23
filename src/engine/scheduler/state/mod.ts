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
export { type Edge, type Follower, GraphAction, OCF } from "./action.ts";
export { effectiveFailcount, failcount, findOperation } from "./failures.ts";
export { type Meta, resolveMeta } from "./meta.ts";
export { constraintResource, HistoryNames, recordedName } from "./names.ts";
export { isAvailable, type SchedulerNode } from "./node.ts";
export { ORDER, type Ordering } from "./ordering.ts";
export { activeNode, discoveryOf, isBlocked, placeOf, roleOf } from "./place.ts";
export {
  isFenceDevice,
  isUnfenced,
  isUnfencingUsed,
  needsFencing,
  needsUnfencing,
} from "./requirement.ts";
export {
  block,
  byNumber,
  childrenOf,
  type Clone,
  cloneOf,
  type Colocation,
  type Group,
  type Instance,
  isInside,
  type Location,
  type NotificationPoints,
  type Primitive,
  primitivesOf,
  rank,
  type Resource,
  type ScorePart,
  type Ticket,
  topOf,
  type Weights,
} from "./resource.ts";
export { ABSENT, addScore, addScoreEverywhere, newWeights } from "./scores.ts";
export type { WorkingSet } from "./working_set.ts";
