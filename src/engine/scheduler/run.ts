/** One run of the scheduler: its stages, in their order. */
import { reasonText } from "../../model/mod.ts";
import type { SchedulerInput } from "./input.ts";
import type { WorkingSet } from "./state/mod.ts";
import { unpack } from "./unpack/mod.ts";
import {
  applyConfigChanges,
  clearFailcounts,
  clearPastFailures,
  createActions,
  scheduleFencingAndShutdowns,
  scheduleProbes,
} from "./act/mod.ts";
import { applyNodeCriteria, assignAll, keepAlikeInPlace, unpackPlacement } from "./assign/mod.ts";
import { applyOrderings, internalConstraints, markPlan, unpackOrders } from "./order/mod.ts";

/** All actions; those that are `inPlan` are the plan. `explain`: with the parts of scores. */
export function run(input: SchedulerInput, explain = false): WorkingSet {
  return drain(runInStages(input, explain));
}

/** The same, one stage at a time, for a daemon that has keepalives to send in between. */
export function* runInStages(input: SchedulerInput, explain = false): Generator<void, WorkingSet> {
  const working = unpack(input, explain);
  yield;
  clearPastFailures(working);
  unpackPlacement(working);
  unpackOrders(working);
  applyNodeCriteria(working);
  yield;
  internalConstraints(working);
  yield;
  applyConfigChanges(working);
  yield;
  assignAll(working);
  if (input.comesToRest) keepAlikeInPlace(working);
  yield;
  scheduleProbes(working);
  yield;
  clearFailcounts(working);
  for (const resource of working.resources) createActions(working, resource);
  holdUp(working);
  scheduleFencingAndShutdowns(working);
  yield;
  applyOrderings(working);
  yield;
  markPlan(working);
  return working;
}

/** Runs all stages at once. */
export function drain<Result>(stages: Generator<void, Result>): Result {
  for (;;) {
    const { done, value } = stages.next();
    if (done) return value;
  }
}

/** An action with an obstacle cannot be done, nor can the actions that need it. */
function holdUp({ input, byId }: WorkingSet): void {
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
      action.reason = reasonText(obstacle.reason);
    }
  }
}
