/**
 * Adapts the Pacemaker-compatible scheduler to a running hb cluster. Pacemaker executes a whole
 * transition graph, while hb plans again after every result. Each plan must therefore continue the
 * previous one, and the sequence must converge.
 *
 *     input/       builds the scheduler's input from the cluster state
 *     rules/       hb's own rules, applied before and after a scheduler run
 *     output/      extracts, filters, checks and explains the plan
 *     prediction/  computes future states, for simulations and for `rules/stable_plan`
 *
 * The caller builds a `ScheduleInput` from the cluster state and the previous plan's destination
 * nodes (`input/next_input.ts`). `schedule.ts` then runs these stages. Each file's header explains
 * its rule.
 *
 * 1. Adjust the reports for the scheduler:
 *    - `rules/other_config.ts` adapts the reports of nodes that have a different cluster.toml.
 *    - `rules/overlap.ts` hides the second copy of a resource that allows `overlap`.
 *    - `rules/retries.ts` hides the fail counts whose back-off has ended.
 *
 * 2. Build the scheduler's input (`input/scheduler_input.ts`) from the configuration, the runtime
 *    settings and the reports. This stage adds temporary locations, such as those for moves. It
 *    also marks the starts that must wait for fencing or unfencing, or because another node may
 *    still run the resource. `rules/flaws.ts` supplies the flaws by which the nodes are ranked.
 *
 * 3. Run the scheduler. Run it again if the plan has one of two known defects
 *    (`rules/corrected_input.ts`).
 *
 * 4. Turn the scheduler's graph into actions for the nodes:
 *    - `output/read_plan.ts` extracts the actions.
 *    - `rules/multiple_active.ts` adds the stops that resolve a split brain.
 *    - `output/action_filter.ts` removes the actions that must not run yet.
 *    - `rules/overlap_move.ts` puts the starts of `overlap` resources before their stops.
 *
 * 5. Explain the scores, the actions and the blocked resources to the administrator
 *    (`output/placements.ts`, `output/action_reasons.ts` and `output/blocked.ts`).
 *
 * 6. Predict the following plans, assuming that every action succeeds (`rules/stable_plan.ts`). If
 *    they would undo this plan, plan again without the moves and starts that would be undone.
 *
 * 7. Pause the plan if hb's own actions have led back to an earlier state (`rules/cycles.ts`).
 *
 * 8. Verify that no resource starts or is promoted on more nodes than allowed
 *    (`output/final_check.ts`). This changes the plan only if an earlier stage has a bug.
 *
 * Two other callers run the same stages without executing the plan. `prediction/forecast.ts` serves
 * `hb simulate` and `hb explain`, and `prediction/projection.ts` assesses failover readiness.
 */
export {
  colocationClosureOf,
  configuredInstancesOf,
  type ConfiguredResourceInstance,
} from "./input/configured_input.ts";
export {
  inputForRetryAfterPlanLoop,
  isPausedByPlanLoop,
  retryDelayAfterPlanLoop,
} from "./rules/cycles.ts";
export { forecastPlan, schedulerInputOfCurrentState } from "./prediction/forecast.ts";
export { onlyPossiblyActiveNodeOf } from "./input/last_active.ts";
export { isWronglyActiveOnSeveralNodes } from "./rules/multiple_active.ts";
export {
  hasChangeNotCausedByPlan,
  plannerInputForNextPlan,
  type PreviousPlanWithInput,
} from "./input/next_input.ts";
export {
  type PredictedPlanAndOutcome,
  predictPlanOutcomeInStages,
} from "./prediction/projection.ts";
export { resourcesLinkedByConstraints } from "./input/related_resources.ts";
export {
  isActiveFailedOrChanging,
  nodesWithActiveUnitMember,
  resourceStatusOn,
} from "./input/resource_status.ts";
export { computePlan, computePlanInStages } from "./schedule.ts";
export { initialScheduleInput, type ScheduleInput } from "./input/schedule_input.ts";
export { withSimulatedEvents } from "./prediction/scenario.ts";
export { invalidatesPlan, nodeKeyFor } from "./input/changes.ts";
export { flawsOf } from "./rules/flaws.ts";
