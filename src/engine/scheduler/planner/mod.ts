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
 * The caller builds a `ScheduleInput`, and `schedule.ts` runs the remaining stages:
 *
 *     next_input ─► scheduler_input ─► ../run.ts ─► corrected_input ─► read_plan
 *         ─► action_filter ─► overlap_move ─► stable_plan ─► cycles ─► final_check ─► actions
 *
 * 1. `input/next_input` combines the cluster state with the previous plan's targets. Then
 *    `rules/other_config` adapts reports based on a different cluster.toml, `rules/overlap`
 *    hides the second copy of a resource that allows `overlap`, and `rules/retries` hides the fail
 *    counts whose back-off has ended.
 * 2. `input/scheduler_input` assembles the scheduler's input from:
 *    - `input/configured_input`: cluster.toml, with the runtime settings applied;
 *    - `input/reported_facts`: the role of each resource on each node, from the reports;
 *    - `input/added_locations`: temporary locations, such as those for moves and ping nodes;
 *    - `rules/last_resorts`: a ranking of the nodes on which a check or a start has failed;
 *    - `rules/obstacles`: starts that must wait because another node may run the resource;
 *    - `rules/fencing`: the failures that require fencing, and the starts that wait for it;
 *    - `rules/unfencing`: bans and delayed starts for nodes that are not unfenced;
 *    - `rules/multiple_active`: the reports, minus resource copies caused by a split brain.
 * 3. The scheduler runs. `rules/unready_nodes` reruns it if the plan uses a node that is not ready,
 *    and `rules/corrected_input` reruns it if the plan has one of two known flaws.
 * 4. `output/read_plan` extracts the actions for the nodes. `rules/multiple_active` adds the stops
 *    of duplicates.
 * 5. `output/action_filter` removes actions that must not run yet, including those that
 *    `rules/pending_probes` and `rules/pending_checks` delay. `rules/overlap_move` moves the starts
 *    of `overlap` resources before their stops.
 * 6. `output/placements`, `output/action_reasons` and `output/blocked` explain the scores, the
 *    actions and the blocked resources to the administrator.
 * 7. `rules/stable_plan` computes the following plans, assuming success
 *    (`prediction/state_after_plan`). If they would undo this plan, hb plans again with healthy
 *    resources pinned to their nodes.
 * 8. `rules/cycles` pauses the plan if hb's own actions have led back to an earlier state.
 * 9. `output/final_check` verifies the instance limits. It changes the plan only if an earlier
 *    stage has a bug.
 *
 * `input/schedule_input` defines the types of step 1. `input/resource_status` derives a resource's
 * state on a node for all stages, `input/last_active` reads the DC's memory of where it ran, and
 * `input/related_resources` finds the resources that constraints connect.
 *
 * `prediction/scenario` applies hypothetical events to the cluster state. `prediction/forecast`
 * runs all stages for `hb simulate` and `hb explain`, and `output/plan_graph` builds the graph that
 * they print. `prediction/projection` runs the stages to assess failover readiness.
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
export { nodeReadinessComparisonKey } from "./rules/unready_nodes.ts";
