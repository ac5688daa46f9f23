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
export { intersectsEveryQuorum, isAcknowledgementQuorum } from "./acknowledgement.ts";
export {
  buildClusterState,
  EMPTY_COORDINATOR_EPOCH_STATE,
  type NodeStateWithoutDcOrders,
  nodesWithInFlightActions,
} from "./cluster_state.ts";
export { Coordinator, type CoordinatorDecision, type CoordinatorInput } from "./coordinator.ts";
export {
  type ConfirmedEndedGeneration,
  type CoordinatorFencingInput,
} from "./coordinator_fencing.ts";
export { type DcElectionInput, electCoordinator } from "./election.ts";
export { doesSenderFollowDcInEpoch, Leadership } from "./leadership.ts";
export { DampenedPingCounts } from "./ping_scores.ts";
export { PeerReportStore } from "./reports.ts";
export { chooseSplitBrainWinner, type SplitBrainWinnerCandidate } from "./split_brain.ts";
