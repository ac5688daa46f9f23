/** Runs the scheduler's stages in order. */
import { formatReasonClause } from "../../model/mod.ts";
import type { SchedulerInput } from "./input.ts";
import type { WorkingSet } from "./state/mod.ts";
import { unpackWorkingSet } from "./unpack/mod.ts";
import {
  clearObsoleteFailcounts,
  clearOrphanFailcounts,
  createResourceActions,
  scheduleActionsForConfigChanges,
  scheduleFencingAndShutdowns,
  scheduleProbes,
} from "./act/mod.ts";
import {
  applyNonColocationNodeScores,
  assignAllResources,
  avoidInstanceSwaps,
  unpackPlacementConstraints,
} from "./assign/mod.ts";
import {
  addInternalConstraints,
  resolveAndPropagateOrderings,
  selectActionsForPlan,
  unpackOrderConstraints,
} from "./order/mod.ts";

/**
 * Runs the scheduler and returns its final state. The plan consists of the actions that have
 * `inPlan` set. If `explain` is true, the result also records how each score was computed.
 */
export function runScheduler(input: SchedulerInput, explain = false): WorkingSet {
  return runGeneratorToCompletion(runSchedulerInStages(input, explain));
}

/** Runs the scheduler and yields between stages, so that a daemon can send heartbeats. */
export function* runSchedulerInStages(
  input: SchedulerInput,
  explain = false,
): Generator<void, WorkingSet> {
  const working = unpackWorkingSet(input, explain);
  yield;
  clearObsoleteFailcounts(working);
  unpackPlacementConstraints(working);
  unpackOrderConstraints(working);
  applyNonColocationNodeScores(working);
  yield;
  addInternalConstraints(working);
  yield;
  scheduleActionsForConfigChanges(working);
  yield;
  assignAllResources(working);
  if (input.ensureConvergence) avoidInstanceSwaps(working);
  yield;
  scheduleProbes(working);
  yield;
  clearOrphanFailcounts(working);
  for (const resource of working.resources) createResourceActions(working, resource);
  applyObstacles(working);
  scheduleFencingAndShutdowns(working);
  yield;
  resolveAndPropagateOrderings(working);
  yield;
  selectActionsForPlan(working);
  return working;
}

/** Runs a staged computation to its end without pausing. */
export function runGeneratorToCompletion<Result>(stages: Generator<void, Result>): Result {
  for (;;) {
    const { done, value } = stages.next();
    if (done) return value;
  }
}

/**
 * Marks the starts and promotions that the scheduler's input forbids (`input.obstacles`) as
 * unrunnable. The ordering stage later blocks the actions that depend on them.
 */
function applyObstacles({ input, byId }: WorkingSet): void {
  const held = Map.groupBy(input.obstacles ?? [], ({ task, resource }) => `${task} ${resource}`);
  if (held.size === 0) return;
  for (const { kind, id, baseId, unique, actions } of byId.values()) {
    if (kind !== "primitive") continue;
    for (const action of actions) {
      if (action.optional) continue;
      const obstacle = held.get(`${action.task} ${unique ? id : baseId}`)?.find(({ node }) =>
        node === null || node === action.node?.name
      );
      if (obstacle === undefined) continue;
      action.runnable = false;
      action.reason = formatReasonClause(obstacle.reason);
    }
  }
}
