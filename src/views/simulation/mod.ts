/**
 * Predicts a cluster's next actions and the resulting state, without changing the cluster.
 *
 * 1. Unpack the `SchedulerInput` to show the current status.
 * 2. Call `runScheduler` to get the summary and the ordered actions.
 * 3. Apply the plan with `schedulerInputAfterPlan`, and unpack the result to show the new status.
 *
 * For an hb cluster, `simulateHbCluster` replaces `runScheduler` with the daemon's planner
 * (`forecast`).
 *
 * This module only prints the scheduler's actions, in the scheduler's order. The text matches
 * `crm_simulate -S` of Pacemaker 2.1.5, so Pacemaker's regression cases also test hb. `rows.ts`
 * converts nodes and resources for the `crm_mon` module.
 */
export { plannerInputAfterConfigChange } from "./after_change.ts";
export { buildSimulationResultJson, type SimulationResultJson } from "./document.ts";
export {
  explainPlacement,
  type NodePlacementAssessment,
  type PlacementExplanation,
} from "./explain.ts";
export {
  describeOrderingCycle,
  renderSimulationLines,
  type SimulatedTransition,
  simulateHbCluster,
  simulatePacemakerCluster,
} from "./simulation.ts";
