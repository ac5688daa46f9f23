/**
 * The DC ("coordinator" in the code): its election and its work during one epoch.
 *
 *     heartbeats ─► Leadership ─► Coordinator ─► Planner ─► orders, fencing
 *     reports, runtime settings ──────┘
 *
 * Invariants
 * - An epoch belongs to one generation of one node, so each epoch has one DC.
 * - A node ignores epochs older than the latest one that it accepted.
 * - Only a node itself writes its report, and the report is valid only for that generation.
 */
export { isQuorum, meetsEveryQuorum } from "./acknowledgement.ts";
export { NO_MEMORY, pictureOf, type SeenNode, withOrders } from "./cluster_state.ts";
export { Coordinator, type CoordinatorView, type Decision } from "./coordinator.ts";
export { type CoordinatorFencingView, type EndedLife } from "./coordinator_fencing.ts";
export { elect, type ElectionView } from "./election.ts";
export { Leadership, saysToFollow } from "./leadership.ts";
export { PingScores } from "./reach.ts";
export { Reports } from "./reports.ts";
export { type Holder, keepOne } from "./split_brain.ts";
