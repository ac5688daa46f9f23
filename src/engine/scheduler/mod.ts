/**
 * The scheduler places resources and plans the actions that move them there. It is pure and follows
 * the rules of Pacemaker 2.1.5.
 *
 *     running cluster ─ planner/ ─┐                                        ┌─ planner/ ─► Transition
 *                                 ├─► SchedulerInput ─► run ─► WorkingSet ─┤
 *     Pacemaker's CIB ─ cib ──────┘                                        └─ simulation ► text, JSON
 *
 * `run.ts` runs these steps on one `WorkingSet`:
 *
 *     unpack/  unpackWorkingSet                 build nodes and resources, with state and failures
 *     act/     clearObsoleteFailcounts          clear expired failures
 *     assign/  unpackPlacementConstraints       attach locations, colocations and tickets to resources
 *     order/   unpackOrderConstraints           turn order constraints into orderings
 *     assign/  applyNonColocationNodeScores     score nodes by locations, stickiness and failures
 *     order/   addInternalConstraints           add orderings inside resources, groups and clones
 *     act/     scheduleActionsForConfigChanges  restart or reload resources whose definition changed
 *     assign/  assignAllResources               choose each resource's node and each instance's role
 *     assign/  avoidInstanceSwaps               in a running cluster, keep identical instances in place
 *     act/     scheduleProbes                   probe resources whose state is unknown
 *     act/     clearOrphanFailcounts            clear the fail counts of removed resources
 *     act/     createResourceActions            create the actions from the current role to the next
 *     run.ts   applyObstacles                   make actions with an obstacle unrunnable
 *     act/     scheduleFencing…                 fence unclean nodes and shut down leaving nodes
 *     order/   resolveAndPropagateOrderings                   turn orderings into edges and propagate flags
 *     order/   selectActionsForPlan             select the required, runnable actions
 *
 * Imports between directories: order ─► assign, act ─► graph ─► state; unpack ─► graph.
 *
 * A `GraphAction` is any action that the cluster could run, in the plan or not. An `Action` is a
 * planned operation on a node of the running cluster, with its prerequisites; `planner/` extracts
 * it.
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
  forecastPlan,
  hasChangeNotCausedByPlan,
  initialScheduleInput,
  inputForRetryAfterPlanLoop,
  isPausedByPlanLoop,
  isWronglyActiveOnSeveralNodes,
  nodeReadinessComparisonKey,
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
  glibMergeSort,
  isLessPreferredThanAssignedNode,
} from "./assign/mod.ts";
export { unpackWorkingSet } from "./unpack/mod.ts";
export { schedulerInputAfterPlan } from "./outcome.ts";
export {
  type NodeHealthColorScores,
  nodeHealthColorScoresFor,
  parseScoreText,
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
