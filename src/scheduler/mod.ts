/**
 * The scheduler: where each resource is to run, and what is to be done about it. It is pure, and
 * judges as Pacemaker 2.1.5 does.
 *
 *     running cluster ─ live/ ─┐                                        ┌─ live/ ─────► Transition
 *                              ├─► SchedulerInput ─► run ─► WorkingSet ─┤
 *     Pacemaker's CIB ─ cib ───┘                                        └─ simulation ► text, JSON
 *
 * `run.ts` goes through these stages. All work on one `WorkingSet`:
 *
 *     unpack/  unpack               nodes, trees of resources; what runs where, and what has failed
 *     act/     clearPastFailures    failures that have expired are forgotten
 *     assign/  unpackPlacement      locations, colocations, tickets ─► on the resources they name
 *     order/   unpackOrders         order constraints ─► orderings
 *     assign/  applyNodeCriteria    locations, stickiness, failures ─► scores for nodes
 *     order/   internalConstraints  orderings inside resources, groups and clones
 *     act/     applyConfigChanges   changed definitions ─► restarts, reloads
 *     assign/  assignAll            scores ─► a node for each resource, a role for each instance
 *     assign/  keepAlikeInPlace     in a running cluster: instances do not change places
 *     act/     scheduleProbes       what is not known yet is asked
 *     act/     clearFailcounts      failures of resources that are configured no more
 *     act/     createActions        starts, stops, …: from what is to what is to be
 *     run.ts   holdUp               what has an obstacle cannot be done now
 *     act/     scheduleFencing…     unclean nodes are fenced, leaving ones shut down
 *     order/   applyOrderings       orderings ─► edges; actions become required or impossible
 *     order/   markPlan             required actions that can be done are the plan
 *
 * Folders import only downwards: order ─► assign, act ─► graph ─► state; unpack ─► graph.
 *
 * Two things are called action. The stages work on `GraphAction`s: all that the cluster could do,
 * in the plan or not. An `Action` is an order for a node of the running cluster, with all that it
 * waits for; `live/` reads it from the plan.
 *
 * Invariants: each plan is made from all that is known, and only its targets outlast it
 * (`nextInput`). A resource that runs well moves only to a node where it then stays. Nothing starts
 * where it may still run elsewhere; `live/final_check.ts` verifies that on the finished plan.
 * `blocked` has the reason for everything that is not done. The order of nodes and resources in the
 * input decides only ties. `tests/scheduler/verify.ts` checks plans by these rules.
 *
 * Comments name the function of Pacemaker that does the same, e.g. `pcmk__create_graph`.
 */
export {
  describedState,
  firstInput,
  forecast,
  hasChangedOutside,
  holdersOf,
  type Instance,
  instancesIn,
  isMultipleActive,
  isPaused,
  type MadePlan,
  nextInput,
  retried,
  retryDelay,
  schedule,
  type ScheduleInput,
  scheduleInStages,
  suppose,
  tiedTo,
} from "./live/mod.ts";
export {
  type Action,
  type ActionId,
  allBefore,
  type Blocked,
  type FenceNeed,
  type Placement,
  type Transition,
} from "./transition_plan.ts";

export type {
  AgentName,
  Ban,
  CloneInput,
  ClusterOptions,
  Constraints,
  FailureInput,
  GroupInput,
  Histories,
  HistoryStep,
  MigrationFact,
  NodeInput,
  PrimitiveInput,
  Reaction,
  RecurringFact,
  ResourceFact,
  ResourceInput,
  SchedulerInput,
  Supposition,
  TicketInput,
} from "./input.ts";
export { run as runScheduler } from "./run.ts";
export { allocationScores, mergeSorted } from "./assign/mod.ts";
export { unpack } from "./unpack/mod.ts";
export { afterPlan } from "./outcome.ts";
export { type HealthScores, healthScores, readScore } from "./score_text.ts";
export { compareVersions, holds, type RuleContext } from "./rule.ts";
export {
  ABSENT,
  activeNode,
  childrenOf,
  type Clone,
  type GraphAction,
  type Group,
  HistoryNames,
  type Primitive,
  primitivesOf,
  rank,
  recordedName,
  type Resource,
  type SchedulerNode,
  type ScorePart,
  topOf,
  type WorkingSet,
} from "./state/mod.ts";
