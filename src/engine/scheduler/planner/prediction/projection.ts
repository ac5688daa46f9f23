/**
 * Predicts the DC's next plan and the cluster state after it. hb uses this prediction to assess
 * whether a failover would succeed.
 */
import type { ClusterState } from "../../../../model/mod.ts";
import type { TransitionPlan } from "../../transition_plan.ts";
import { predictClusterStateAfterActions } from "./state_after_plan.ts";
import { assumePendingHealthChecksPass } from "./pending_checks.ts";
import { computePlanInStages } from "../schedule.ts";
import { initialScheduleInput } from "../input/schedule_input.ts";

export interface PredictedPlanAndOutcome {
  readonly transition: TransitionPlan;
  /** The cluster after all actions of the plan have succeeded. */
  readonly outcome: ClusterState;
}

/**
 * Computes the DC's plan and the cluster state after it has succeeded. It yields between the stages
 * of planning, so that the caller can send heartbeats.
 */
export function* predictPlanOutcomeInStages(
  clusterState: ClusterState,
): Generator<void, PredictedPlanAndOutcome> {
  // A plan ends at a running operation, so the prediction begins after those.
  const first = predictClusterStateAfterActions([], initialScheduleInput(clusterState));
  const planned = yield* computePlanInStages(first);
  const checked = assumePendingHealthChecksPass(planned.actions, first);
  const transition = checked === null ? planned : yield* computePlanInStages(checked);
  return {
    transition,
    outcome: predictClusterStateAfterActions(transition.actions, checked ?? first),
  };
}
