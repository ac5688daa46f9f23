/** Computes the plan for a running cluster. `mod.ts` describes the stages. */
import type { StopPurpose, UnitName } from "../../../model/mod.ts";
import type { Problem } from "../problem.ts";
import { finished, solveInStages } from "../solve.ts";
import { indexBy, nameOf, type Schedule, type Step } from "../terms.ts";
import {
  type BlockedUnit,
  formatActionId,
  type PlannedAction,
  type PlannedFencing,
  type TransitionPlan,
  type UnitTargets,
} from "../transition_plan.ts";
import { problemInStages, reactionContextOf } from "./input/problem_of.ts";
import type { ScheduleInput } from "./input/schedule_input.ts";
import { blockedUnits } from "./output/blocked.ts";
import { withholdUnsafeActions } from "./output/final_check.ts";
import { placementOf } from "./output/placements.ts";
import { purposesOf } from "./output/stop_purposes.ts";
import { isAtBestStateOfPlanLoop, retryDelayAfterPlanLoop } from "./rules/cycles.ts";
import { evenSplitDelay, noCarrierDelay } from "./rules/fencing.ts";
import { withReportsAdaptedToDcConfig } from "./rules/other_config.ts";

/** Plans the actions that bring the cluster to its desired state. */
export const computePlan = (input: ScheduleInput): TransitionPlan =>
  finished(computePlanInStages(input));

/** Like `computePlan`, but yields between stages, so that the caller can send heartbeats. */
export function* computePlanInStages(reported: ScheduleInput): Generator<void, TransitionPlan> {
  const input = withReportsAdaptedToDcConfig(reported);
  const context = reactionContextOf(input);
  const problem = yield* problemInStages(input, context);
  let schedule = yield* solveInStages(problem);
  // The targets are reached, and better nodes may be available now.
  if (problem.targets.size > 0 && !schedule.steps.some(changesState)) {
    schedule = yield* solveInStages({ ...problem, targets: new Set() } satisfies Problem);
  }
  yield;
  const servicesOf = indexBy(schedule.services, ({ unit }) => unit.name as string);
  const placements = input.units.map(({ name }) => placementOf(servicesOf(name), schedule, input));
  yield;
  const plan: TransitionPlan = {
    actions: actionsOf(schedule, purposesOf(schedule, input.config)),
    fences: fencingsOf(schedule, input),
    blocked: blockedUnits(schedule, servicesOf, placements, input),
    placements,
    targets: targetsOf(schedule, input),
  };
  const due = isAtBestStateOfPlanLoop(input) ? paused(plan, schedule, input) : plan;
  return withholdUnsafeActions(due, context, reported);
}

const changesState = ({ task }: Step): boolean => task !== "notify" && task !== "announce";

const changingUnits = ({ steps }: Schedule): ReadonlySet<UnitName> =>
  new Set(steps.filter(changesState).map(({ copy }) => copy.service.unit.name));

function idOf({ task, copy, meta }: Step): string {
  const kind = task === "notify"
    ? `notify ${meta["notify_type"]}-${meta["notify_operation"]}`
    : task;
  return formatActionId(kind as Step["task"], copy.id, copy.host.name);
}

export function actionsOf(
  { steps }: Schedule,
  purposes?: ReadonlyMap<Step, StopPurpose>,
): readonly PlannedAction[] {
  return steps.filter(({ isUnderWay }) => !isUnderWay).map((step) => {
    const purpose = purposes?.get(step);
    const { task, copy: { id, host, seen }, after, meta, reason } = step;
    const interrupts = seen.isInterruptible && (task === "stop" || task === "demote");
    return {
      id: idOf(step),
      kind: task,
      resource: id,
      node: host.name,
      after: after.filter(({ isUnderWay }) => !isUnderWay).map(idOf),
      waits: seen.busy !== undefined && !interrupts,
      meta,
      because: reason,
      ...purpose && { purpose },
    };
  });
}

const fencingsOf = ({ fences }: Schedule, input: ScheduleInput): readonly PlannedFencing[] =>
  fences.flatMap(({ host, reason, delay, after }) =>
    input.nodes.filter(({ name }) => name === host.name).map((node) => ({
      node: node.name,
      action: input.config.fencing.action,
      because: reason,
      delay: (delay || evenSplitDelay(node, input)) + noCarrierDelay(node, input),
      waits: after.length > 0,
    }))
  );

/** A unit keeps its targets until the whole cluster has arrived. */
function targetsOf(schedule: Schedule, input: ScheduleInput): readonly UnitTargets[] | undefined {
  const changing = changingUnits(schedule);
  if (changing.size === 0) return undefined;
  const chosen = indexBy(schedule.chosen, ({ service }) => service.unit.name);
  const earlier = schedule.problem.targets.size === 0 ? [] : input.targets.map(({ unit }) => unit);
  const waiting = schedule.deferred.map(({ copy }) => copy.service.unit.name);
  return [...new Set([...earlier, ...changing, ...waiting])]
    .map((unit) => ({ unit, copies: chosen(unit).map(nameOf) }));
}

/** Pauses a plan whose actions keep returning the cluster to an earlier state. */
function paused(plan: TransitionPlan, schedule: Schedule, input: ScheduleInput): TransitionPlan {
  const retryAfter = retryDelayAfterPlanLoop(input);
  const looping = changingUnits(schedule);
  // Nothing changes during the pause, so a wait for another resource lasts.
  const waitsForOthers = ({ reason }: BlockedUnit): boolean =>
    ["nowhere", "unrunnable", "alone"].includes(reason.kind);
  return {
    ...plan,
    targets: undefined,
    actions: plan.actions.filter(({ kind, after }) => kind === "announce" && after.length === 0),
    blocked: [
      ...[...looping].map((unit): BlockedUnit => (
        { unit, reason: { kind: "cycle", unit, retryAfter }, passing: false }
      )),
      ...plan.blocked.filter(({ unit }) => !looping.has(unit))
        .map((one) => waitsForOthers(one) ? { ...one, passing: false } : one),
    ],
  };
}
