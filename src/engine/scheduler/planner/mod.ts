/**
 * Plans for a running cluster. hb plans again after every result, so each plan must continue the
 * previous one, and the sequence must converge.
 *
 *     input/       states the problem: the configuration, the runtime settings and the reports
 *     rules/       derives bans, flaws and retries from the reports, and detects loops
 *     output/      turns the solution into a `TransitionPlan`, and checks that plan
 *     prediction/  computes future states, for simulations and for failover readiness
 *
 * `schedule.ts` runs these stages. `output/final_check.ts` comes last, and changes a plan only if
 * the scheduler has a bug.
 */
export {
  configuredInstancesOf,
  type ConfiguredResourceInstance,
  instancesNeedingProof,
} from "./input/configured_input.ts";
export {
  inputForRetryAfterPlanLoop,
  isPausedByPlanLoop,
  retryDelayAfterPlanLoop,
} from "./rules/cycles.ts";
export { forecastPlan } from "./prediction/forecast.ts";
export { problemOf } from "./input/problem_of.ts";
export { onlyPossiblyActiveNodeOf } from "./input/last_active.ts";
export { isWronglyActiveOnSeveralNodes } from "./rules/multiple_active.ts";
export {
  hasChangeNotCausedByPlan,
  plannerInputForNextPlan,
  type PreviousPlanWithInput,
} from "./input/next_input.ts";
export type { PredictedPlanAndOutcome } from "./prediction/projection.ts";
export {
  isDispensable,
  projectInStages,
  providersOf,
  type RunningService,
  servicesIn,
} from "./prediction/services.ts";
export { resourcesLinkedByConstraints } from "./input/related_resources.ts";
export {
  isActiveFailedOrChanging,
  nodesWithActiveUnitMember,
  resourceStatusOn,
} from "./input/resource_status.ts";
export { computePlan, computePlanInStages } from "./schedule.ts";
export { initialScheduleInput, type ScheduleInput } from "./input/schedule_input.ts";
export { type SimulatedEvent, withSimulatedEvents } from "./prediction/scenario.ts";
export { invalidatesPlan, nodeKeyFor } from "./input/changes.ts";
export { fatalFlawOf, takeoverFlawsOf } from "./rules/takeover.ts";
export { activeNodeOf, failbackGroupsOf, failbacksOf, preferredOver } from "./rules/failback.ts";
