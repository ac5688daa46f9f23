/** Computes the plan for a running cluster. `mod.ts` describes the stages. */
import { baseOf } from "../../executor/mod.ts";
import type { UnitName } from "../../../model/mod.ts";
import type { Obstacle } from "../input.ts";
import { drain, runInStages } from "../run.ts";
import type { Action, Blocked, Transition } from "../transition_plan.ts";
import { filterActions, type Separated } from "./output/action_filter.ts";
import { ActionReasons } from "./output/action_reasons.ts";
import { blockedUnits } from "./output/blocked.ts";
import { isIdle, isNotice } from "./prediction/state_after_plan.ts";
import { copiesIn, overlappingUnits, withoutCopies } from "./rules/overlap.ts";
import { withoutCircularMigrations, withoutWaitingInstances } from "./rules/corrected_input.ts";
import { isBestOfCycle, retryDelay } from "./rules/cycles.ts";
import { blockedByFencing, fencesOf } from "./rules/fencing.ts";
import { finalCheck } from "./output/final_check.ts";
import { withHandOvers } from "./rules/overlap_move.ts";
import { shortLivedIn, targetsToStay } from "./rules/stable_plan.ts";
import { type LiveInput, liveInput } from "./input/scheduler_input.ts";
import { announcements, withDuplicateStops } from "./rules/multiple_active.ts";
import { withTranslatedReports } from "./rules/other_config.ts";
import { placementsOf } from "./output/placements.ts";
import { type IsBusy, readPlan } from "./output/read_plan.ts";
import { isAwaitingCheck, statusOn } from "./input/resource_status.ts";
import { withRetries } from "./rules/retries.ts";
import { type ScheduleInput, unitsByMember } from "./input/schedule_input.ts";
import { runAvoidingUnready } from "./rules/unready_nodes.ts";

/**
 * Plans the actions that bring the cluster to its wanted state. The plan is empty if it is already
 * there.
 */
export const schedule = (input: ScheduleInput): Transition => drain(scheduleInStages(input));

/** Like `schedule`, but yields between stages, so that the caller can send heartbeats. */
export function* scheduleInStages(input: ScheduleInput): Generator<void, Transition> {
  const { schedulerInput: _, ...transition } = yield* checkedPlan(input);
  return transition;
}

interface Plan extends Transition {
  /** The input of the scheduler run that produced the actions, with all corrections. */
  readonly schedulerInput: LiveInput;
}

/** Runs all stages of planning, including cycle detection and the final check. */
export function* checkedPlan(input: ScheduleInput): Generator<void, Plan> {
  const plan = yield* lastingPlan(input);
  // All targets have been reached, so choose the best nodes again.
  if (input.targets.length > 0 && isIdle(plan)) {
    return yield* checkedPlan({ ...input, targets: [] });
  }
  const { schedulerInput } = plan;
  const finished = isBestOfCycle(input) ? withoutChanges(plan, input) : plan;
  return { ...finalCheck(finished, schedulerInput, input), schedulerInput };
}

/** A plan without the actions that later plans would undo. */
function* lastingPlan(input: ScheduleInput): Generator<void, Plan> {
  const first = yield* planInStages(input);
  const staying = yield* targetsToStay(first, input, planInStages);
  const lasting = staying.length === 0 ? input : { ...input, targets: staying };
  let plan = staying.length === 0 ? first : yield* planInStages(lasting);
  let shortLived: readonly Obstacle[] = [];
  // Repeat, because after one clone instance is withheld, the next plan may start another instead.
  for (;;) {
    const found = yield* shortLivedIn(plan, input, planInStages);
    const more = found.filter((one) => !shortLived.some((known) => isSameAction(one, known)));
    if (more.length === 0) return plan;
    shortLived = [...shortLived, ...more];
    plan = yield* planInStages({ ...lasting, shortLived });
  }
}

const isSameAction = (one: Obstacle, other: Obstacle): boolean =>
  one.resource === other.resource && one.task === other.task && one.node === other.node;

/** Computes a single plan, without checking that the sequence of plans converges. */
function* planInStages(reported: ScheduleInput): Generator<void, Plan> {
  const known = withTranslatedReports(reported);
  const overlapping = overlappingUnits(known);
  const copies = copiesIn(known, overlapping);
  const input = withRetries(withoutCopies(known, copies));
  const unrestricted = liveInput(input);
  yield;
  const [live, first] = yield* runAvoidingUnready(unrestricted, input);
  let [told, working] = [live, first];
  for (const withoutFlaw of [withoutWaitingInstances, withoutCircularMigrations]) {
    yield;
    const corrected = withoutFlaw(working, told);
    if (corrected === null) continue;
    told = corrected;
    working = yield* runInStages(corrected, true);
  }
  yield;
  const placements = placementsOf(working, input);
  const reasons = new ActionReasons(input, placements);
  const read = readPlan(working, busyIn(known), (action) => reasons.of(action));
  const planned = withDuplicateStops(read.actions, input);
  const { actions: filtered, blocked, separated } = filterActions(
    planned,
    read.stalled,
    live,
    input,
  );
  const actions = withHandOvers(filtered, overlapping, copies, known, working);
  return {
    fences: fencesOf(working, live, input),
    actions: [...actions, ...announcements(actions, input)],
    blocked: onePerUnit(withSeparated(
      [
        // Use the uncorrected plan, because a corrected one lacks the waiting starts and their
        // reasons.
        ...blockedUnits(first, live, input, placements, actions),
        ...blockedByFencing(read.postponed, live, input),
        ...blocked,
      ],
      separated,
      unitsIn(actions, input),
    )),
    placements,
    schedulerInput: told,
  };
}

function unitsIn(actions: readonly Action[], input: ScheduleInput): ReadonlySet<UnitName> {
  const unitOf = unitsByMember(input);
  return new Set(actions.flatMap(({ resource }) => unitOf.get(baseOf(resource))?.name ?? []));
}

const busyIn = ({ nodes }: ScheduleInput): IsBusy => (id, name, wanted) => {
  const node = nodes.find((one) => one.name === name);
  if (node === undefined || !statusOn(node, { id }).busy) return false;
  return (wanted !== "stop" && wanted !== "demote") || !isAwaitingCheck(node, id);
};

/**
 * Adds the units that a colocation blocks. Each block is temporary only if the other unit's block
 * is, or if the plan changes that unit.
 */
const withSeparated = (
  blocked: readonly Blocked[],
  separated: readonly Separated[],
  changing: ReadonlySet<UnitName>,
): readonly Blocked[] =>
  separated.reduce<readonly Blocked[]>((all, { unit, from, reason }) => {
    const passing = all.find((one) => one.unit === from)?.passing ?? changing.has(from);
    return [...all, { unit, reason, passing }];
  }, blocked);

/** Keeps only the first reason of each unit. */
const onePerUnit = (blocked: readonly Blocked[]): readonly Blocked[] =>
  [...new Map(blocked.toReversed().map((one) => [one.unit, one])).values()].toReversed();

/** While the plan is paused, a block that waits for other units to change becomes permanent. */
const withoutHope = (blocked: Blocked): Blocked =>
  ["nowhere", "unrunnable", "alone", "together"].includes(blocked.reason.kind)
    ? { ...blocked, passing: false }
    : blocked;

/** Pauses a cycle: no action of the plan begins. */
function withoutChanges(plan: Transition, input: ScheduleInput): Transition {
  const changes = plan.actions.filter((action) => !isNotice(action));
  const staying = [...unitsIn(changes, input)].map((unit): Blocked => ({
    unit,
    reason: { kind: "cycle", unit, retryAfter: retryDelay(input) },
    passing: false,
  }));
  return {
    ...plan,
    actions: plan.actions.filter(({ kind, after }) => kind === "announce" && after.length === 0),
    // The cycle reasons take precedence, because the plan's own reasons assume that its actions
    // run.
    blocked: onePerUnit([...staying, ...plan.blocked.map(withoutHope)]),
  };
}
