/**
 * Elects the DC ("coordinator" in the code), and does the DC's work during one epoch.
 *
 * `Leadership` elects the DC from the heartbeats. On the DC, `Coordinator` passes the nodes'
 * reports and the runtime settings to `Planner`, and dispatches the planned resource actions and
 * fencing.
 *
 * Invariants
 * - Each epoch has one DC, because an epoch belongs to one generation of one node.
 * - A node ignores epochs older than the latest one that it accepted.
 * - Each node writes only its own report. The report is valid only for the generation that wrote
 *   it.
 */
export { AbsentNodes } from "./absent_nodes.ts";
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
export { RemovedResources } from "./removed_resources.ts";
