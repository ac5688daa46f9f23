/**
 * The scheduler places resources and plans the actions that move them there. It is pure and follows
 * the rules of Pacemaker 2.1.5.
 *
 * `runScheduler` turns a `SchedulerInput` into a `WorkingSet`, which contains the plan. For a
 * running cluster, `planner/` builds the input and extracts a `TransitionPlan`. For a Pacemaker
 * CIB, `interop/cib` builds the input and `views/simulation` prints the result.
 *
 * `run.ts` runs these steps on one `WorkingSet`:
 *
 *     unpack/  unpackWorkingSet                 build nodes and resources, with state and failures
 *     act/     clearObsoleteFailcounts          clear expired failures
 *     assign/  unpackPlacementConstraints       attach locations, colocations and tickets
 *     order/   unpackOrderConstraints           turn order constraints into orderings
 *     assign/  applyNonColocationNodeScores     score nodes by locations, stickiness and failures
 *     order/   addInternalConstraints           add orderings inside resources, groups and clones
 *     act/     scheduleActionsForConfigChanges  restart or reload changed resources
 *     assign/  assignAllResources               choose each resource's node and role
 *     assign/  avoidInstanceSwaps               keep identical instances in place (hb clusters)
 *     act/     scheduleProbes                   probe resources whose state is unknown
 *     act/     clearOrphanFailcounts            clear the fail counts of removed resources
 *     act/     createResourceActions            create the actions that lead to the next role
 *     run.ts   applyObstacles                   make actions with an obstacle unrunnable
 *     act/     scheduleFencingAndShutdowns      fence unclean nodes and shut down leaving nodes
 *     order/   resolveAndPropagateOrderings     turn orderings into edges and propagate flags
 *     order/   selectActionsForPlan             select the required, runnable actions
 *
 * `order/` imports `assign/` and `act/`. These two and `unpack/` import `graph/`, which imports
 * `state/`.
 *
 * A `GraphAction` is any action that the cluster could run, in the plan or not. A `PlannedAction`
 * is an operation on a node of the running cluster, with its prerequisites; `planner/` extracts it.
 *
 * Invariants, which `tests/unit/engine/scheduler/verify.ts` checks
 * - Each plan is computed from the whole cluster state. `plannerInputForNextPlan` carries over the
 *   previous plan's targets, not its actions.
 * - A healthy resource moves only to a node on which it will stay.
 * - No resource starts while it may still run elsewhere, unless it allows `overlap`.
 *   `planner/output/final_check.ts` verifies this on the finished plan.
 * - `blocked` has a reason for every resource that cannot reach its target.
 * - The order of nodes and resources in the input only breaks ties.
 *
 * Comments name the corresponding Pacemaker function, for example `pcmk__create_graph`.
 */
export {
  colocationClosureOf,
  computePlan,
  computePlanInStages,
  configuredInstancesOf,
  type ConfiguredResourceInstance,
  flawsOf,
  forecastPlan,
  hasChangeNotCausedByPlan,
  initialScheduleInput,
  inputForRetryAfterPlanLoop,
  invalidatesPlan,
  isPausedByPlanLoop,
  isWronglyActiveOnSeveralNodes,
  nodeKeyFor,
  nodesWithActiveUnitMember,
  plannerInputForNextPlan,
  type PredictedPlanAndOutcome,
  predictPlanOutcomeInStages,
  type PreviousPlanWithInput,
  resourcesLinkedByConstraints,
  resourceStatusOn,
  retryDelayAfterPlanLoop,
  type ScheduleInput,
  schedulerInputOfCurrentState,
  withSimulatedEvents,
} from "./planner/mod.ts";
export {
  type BlockedUnit,
  type PlacementDecision,
  type PlannedAction,
  type PlannedActionId,
  type PlannedFencing,
  prerequisitesOf,
  type TransitionPlan,
} from "./transition_plan.ts";

export type {
  AgentClassProviderType,
  BanCausedByAgentError,
  LiveMigrationState,
  OperationHistories,
  RecurringOperationState,
  ResourceStateOnNode,
  SchedulerCloneInput,
  SchedulerClusterProperties,
  SchedulerConstraints,
  SchedulerFailCount,
  SchedulerGroupInput,
  SchedulerInput,
  SchedulerNodeInput,
  SchedulerOnFailPolicy,
  SchedulerPrimitiveInput,
  SchedulerResourceInput,
  SchedulerTicketState,
  SimulatedHistoryEntry,
  SimulatedNodeOrFailureEvent,
} from "./input.ts";
export { runScheduler } from "./run.ts";
export {
  allocationScoreLinesOf,
  flawAgainst,
  flawAgainstPromotion,
  glibMergeSort,
} from "./assign/mod.ts";
export { unpackWorkingSet } from "./unpack/mod.ts";
export { schedulerInputAfterPlan } from "./outcome.ts";
export {
  type NodeHealthColorScores,
  nodeHealthColorScoresFor,
  parseScoreText,
  promotionScoreOf,
} from "./score_text.ts";
export { compareVersions, evaluateRule, type RuleEvaluationContext } from "./rule.ts";
export {
  childrenOf,
  type Clone,
  currentNodeOf,
  type GraphAction,
  type Group,
  type NodeScoreComponent,
  OperationHistoryNameIndex,
  type Primitive,
  primitivesOf,
  type Resource,
  resourceAliasInOperationHistory,
  roleRank,
  type SchedulerNode,
  SCORE_NOT_ALLOWED,
  topLevelResourceOf,
  type WorkingSet,
} from "./state/mod.ts";
