/** Computes the plan for a running cluster. `mod.ts` describes the stages. */
import { resourceIdWithoutInstanceNumber } from "../../executor/mod.ts";
import type { UnitName } from "../../../model/mod.ts";
import type { BlockedResourceAction } from "../input.ts";
import { runGeneratorToCompletion, runSchedulerInStages } from "../run.ts";
import type { BlockedUnit, PlannedAction, TransitionPlan } from "../transition_plan.ts";
import {
  removeUnsafePlannedActions,
  type StartBlockedByColocation,
} from "./output/action_filter.ts";
import { ActionReasons } from "./output/action_reasons.ts";
import { findBlockedUnits } from "./output/blocked.ts";
import { isNotificationAction, planChangesNothing } from "./prediction/state_after_plan.ts";
import {
  extraInstancesDuringMoves,
  unitsAllowingMoveOverlap,
  withExtraInstancesAsStopped,
} from "./rules/overlap.ts";
import { deferBlockedCloneInstances, withoutCircularMigrations } from "./rules/corrected_input.ts";
import { isAtBestStateOfPlanLoop, retryDelayAfterPlanLoop } from "./rules/cycles.ts";
import { plannedFencingsOf, unitsBlockedByFencing } from "./rules/fencing.ts";
import { withholdUnsafeActions } from "./output/final_check.ts";
import { unreplacedStops } from "./output/last_copy.ts";
import { reorderMovesToStartBeforeStop } from "./rules/overlap_move.ts";
import { findPlacementsToStopMoveLoop, findStartsUndoneByLaterPlans } from "./rules/stable_plan.ts";
import {
  type LiveClusterSchedulerInput,
  schedulerInputForLiveCluster,
} from "./input/scheduler_input.ts";
import { gratuitousArpActions, withStopsOfSplitBrainCopies } from "./rules/multiple_active.ts";
import { withReportsAdaptedToDcConfig } from "./rules/other_config.ts";
import { unitPlacementsWithScores } from "./output/placements.ts";
import {
  extractPlanFromActionGraph,
  type PendingOperationWaitPredicate,
} from "./output/read_plan.ts";
import { isAwaitingHealthCheck, resourceStatusOn } from "./input/resource_status.ts";
import { withFailCountsHiddenForRetry } from "./rules/retries.ts";
import { independentResources } from "./rules/stateless.ts";
import { type ScheduleInput, unitsByResourceId } from "./input/schedule_input.ts";

/**
 * Plans the actions that bring the cluster to its desired state. The plan is empty if the cluster
 * is already in that state.
 */
export const computePlan = (input: ScheduleInput): TransitionPlan =>
  runGeneratorToCompletion(computePlanInStages(input));

/** Like `computePlan`, but yields between stages, so that the caller can send heartbeats. */
export function* computePlanInStages(input: ScheduleInput): Generator<void, TransitionPlan> {
  const { schedulerInput: _, ...transition } = yield* computeSafetyCheckedPlan(input);
  return transition;
}

interface Plan extends TransitionPlan {
  /**
   * The scheduler input that produced this plan's actions. If the scheduler ran several times, this
   * is the input of the last run.
   */
  readonly schedulerInput: LiveClusterSchedulerInput;
}

/**
 * Computes the plan, pauses it if hb's actions form a loop, and finally withholds any unsafe
 * actions.
 */
export function* computeSafetyCheckedPlan(input: ScheduleInput): Generator<void, Plan> {
  const plan = yield* planKeepingLastCopies(input);
  // `targets` has the destination nodes that earlier plans chose. An empty plan means that those
  // moves are complete. Plan again without `targets`, because better nodes may be available now.
  if (input.targets.length > 0 && planChangesNothing(plan)) {
    return yield* computeSafetyCheckedPlan({ ...input, targets: [] });
  }
  const { schedulerInput } = plan;
  const finished = isAtBestStateOfPlanLoop(input) ? withoutChanges(plan, input) : plan;
  return { ...withholdUnsafeActions(finished, schedulerInput, input), schedulerInput };
}

/** Computes a plan that stops no last copy needlessly (`output/last_copy.ts`). */
function* planKeepingLastCopies(input: ScheduleInput): Generator<void, Plan> {
  const plan = yield* stablePlan(input);
  const { spared = [] } = input;
  const isIn = (actions: readonly PlannedAction[], { id }: PlannedAction): boolean =>
    actions.some((one) => one.id === id);
  const stops = unreplacedStops(plan.actions, input).filter((stop) => !isIn(spared, stop));
  if (stops.length === 0) return plan;
  const units = unitsIn(stops, input);
  const targets = input.targets.filter(({ unit }) => !units.has(unit));
  const other = yield* planKeepingLastCopies({ ...input, targets, spared: [...spared, ...stops] });
  return stops.every((stop) => isIn(other.actions, stop)) ? plan : other;
}

/** Computes a plan, and leaves out the actions that later plans would undo. */
function* stablePlan(input: ScheduleInput): Generator<void, Plan> {
  const first = yield* planInStages(input);
  const staying = yield* findPlacementsToStopMoveLoop(first, input, planInStages);
  const lasting = staying.length === 0 ? input : { ...input, targets: staying };
  let plan = staying.length === 0 ? first : yield* planInStages(lasting);
  let shortLived: readonly BlockedResourceAction[] = [];
  // Remove the starts that a later plan would undo, and plan again until none remain. One pass is
  // not enough, because the new plan may start another clone instance instead of the removed one.
  for (;;) {
    const found = yield* findStartsUndoneByLaterPlans(plan, input, planInStages);
    const more = found.filter((one) => !shortLived.some((known) => isSameAction(one, known)));
    if (more.length === 0) return plan;
    shortLived = [...shortLived, ...more];
    plan = yield* planInStages({ ...lasting, shortLived });
  }
}

const isSameAction = (one: BlockedResourceAction, other: BlockedResourceAction): boolean =>
  one.resource === other.resource && one.task === other.task && one.node === other.node;

/** Computes one plan. It does not check whether later plans would undo its actions. */
function* planInStages(reported: ScheduleInput): Generator<void, Plan> {
  const known = withReportsAdaptedToDcConfig(reported);
  const overlapping = unitsAllowingMoveOverlap(known);
  const copies = extraInstancesDuringMoves(known, overlapping);
  const input = withFailCountsHiddenForRetry(withExtraInstancesAsStopped(known, copies));
  const live = schedulerInputForLiveCluster(input);
  yield;
  const first = yield* runSchedulerInStages(live, true);
  let [finalInput, working] = [live, first];
  for (const correctInput of [deferBlockedCloneInstances, withoutCircularMigrations]) {
    yield;
    const corrected = correctInput(working, finalInput);
    if (corrected === null) continue;
    finalInput = corrected;
    working = yield* runSchedulerInStages(corrected, true);
  }
  yield;
  const placements = unitPlacementsWithScores(working, input);
  const reasons = new ActionReasons(input, working, placements);
  const read = extractPlanFromActionGraph(
    working,
    busyIn(known),
    (action) => reasons.of(action),
    independentResources(input),
  );
  const planned = withStopsOfSplitBrainCopies(read.actions, input);
  const { actions: filtered, blocked, separated } = removeUnsafePlannedActions(
    planned,
    read.stalled,
    live,
    input,
  );
  const actions = reorderMovesToStartBeforeStop(filtered, overlapping, copies, known, working);
  return {
    fences: plannedFencingsOf(working, live, input),
    actions: [...actions, ...gratuitousArpActions(actions, input)],
    blocked: onePerUnit(withColocationBlocks(
      [
        // Take the reasons why resources are blocked from the scheduler's first run. Later runs
        // omit the blocked starts, so they cannot explain them.
        ...findBlockedUnits(first, live, input, placements, actions),
        ...unitsBlockedByFencing(read.postponed, live, input),
        ...blocked,
      ],
      separated,
      unitsIn(actions, input),
    )),
    placements,
    schedulerInput: finalInput,
  };
}

function unitsIn(actions: readonly PlannedAction[], input: ScheduleInput): ReadonlySet<UnitName> {
  const unitOf = unitsByResourceId(input);
  return new Set(
    actions.flatMap(({ resource }) =>
      unitOf.get(resourceIdWithoutInstanceNumber(resource))?.name ?? []
    ),
  );
}

const busyIn = ({ nodes }: ScheduleInput): PendingOperationWaitPredicate => (id, name, wanted) => {
  const node = nodes.find((one) => one.name === name);
  if (node === undefined || !resourceStatusOn(node, { id }).busy) return false;
  return (wanted !== "stop" && wanted !== "demote") || !isAwaitingHealthCheck(node, id);
};

/**
 * Adds to `blocked` the resources, groups and clones that cannot start because of a colocation.
 * Such a block counts as temporary in two cases:
 * - The colocation's other resource is itself blocked temporarily.
 * - The other resource is not blocked, and the plan has actions for it.
 */
const withColocationBlocks = (
  blocked: readonly BlockedUnit[],
  separated: readonly StartBlockedByColocation[],
  changing: ReadonlySet<UnitName>,
): readonly BlockedUnit[] =>
  separated.reduce<readonly BlockedUnit[]>((all, { unit, from, reason }) => {
    const passing = all.find((one) => one.unit === from)?.passing ?? changing.has(from);
    return [...all, { unit, reason, passing }];
  }, blocked);

/** Keeps only the first blocking reason for each resource, group or clone. */
const onePerUnit = (blocked: readonly BlockedUnit[]): readonly BlockedUnit[] =>
  [...new Map(blocked.toReversed().map((one) => [one.unit, one])).values()].toReversed();

/**
 * Marks a resource, group or clone as permanently blocked if it is waiting for other resources to
 * change. This applies while hb has paused a looping plan, because no resource changes during the
 * pause.
 */
const asPermanentBlock = (blocked: BlockedUnit): BlockedUnit =>
  ["nowhere", "unrunnable", "alone", "together"].includes(blocked.reason.kind)
    ? { ...blocked, passing: false }
    : blocked;

/**
 * Pauses a looping plan, whose actions keep returning the cluster to an earlier state. Removes all
 * actions except gratuitous ARP, and reports the affected resources as blocked.
 */
function withoutChanges(plan: TransitionPlan, input: ScheduleInput): TransitionPlan {
  const changes = plan.actions.filter((action) => !isNotificationAction(action));
  const staying = [...unitsIn(changes, input)].map((unit): BlockedUnit => ({
    unit,
    reason: { kind: "cycle", unit, retryAfter: retryDelayAfterPlanLoop(input) },
    passing: false,
  }));
  return {
    ...plan,
    actions: plan.actions.filter(({ kind, after }) => kind === "announce" && after.length === 0),
    // Only the first reason is kept for each blocked resource, so list the planning loop
    // (`staying`) first. The other reasons could mislead, because they assume that the plan's
    // actions run.
    blocked: onePerUnit([...staying, ...plan.blocked.map(asPermanentBlock)]),
  };
}
