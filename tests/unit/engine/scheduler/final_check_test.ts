/**
 * Tests that the planner's final safety check removes unsafe actions from deliberately corrupted
 * plans.
 */
import "../../../support/pure.ts";
import { assertEquals, assertStrictEquals } from "@std/assert";
import { asNodeName } from "../../../../src/model/mod.ts";
import { withholdUnsafeActions } from "../../../../src/engine/scheduler/planner/output/final_check.ts";
import { reactionContextOf } from "../../../../src/engine/scheduler/planner/input/problem_of.ts";
import {
  computePlan,
  type PlannedAction,
  type ScheduleInput,
} from "../../../../src/engine/scheduler/mod.ts";
import { parseScheduleScenario } from "./schedule_scenario.ts";
import { planViolations } from "./verify.ts";

const cluster = (...lines: readonly string[]): ScheduleInput =>
  parseScheduleScenario(["group web: vip nginx prefer n2", ...lines]);

const IDLE = cluster("n1:", "n2:");
const MOVING = cluster("n1 standby: vip nginx", "n2:");

/**
 * Passes an unsafe list of actions through the planner's final safety check. Returns the ids of the
 * actions that remain. Asserts that the check blocks the plan as unsafe, and that exactly one
 * violation is reported.
 */
function remaining(actions: readonly PlannedAction[], input: ScheduleInput): readonly string[] {
  const plan = { actions, fences: [], blocked: [], placements: [] };
  const checked = withholdUnsafeActions(plan, reactionContextOf(input), input);
  assertEquals(checked.blocked.map(({ reason }) => reason.kind), ["unsafePlan"]);
  assertEquals(planViolations(checked, input).length, 1);
  return checked.actions.map(({ id }) => id);
}

Deno.test("the planner's final safety check returns a safe plan unchanged", () => {
  const plan = computePlan(MOVING);
  assertEquals(plan.actions.length, 4);
  assertStrictEquals(
    withholdUnsafeActions(plan, reactionContextOf(MOVING), MOVING),
    plan,
  );
});

Deno.test("if a plan starts a resource without waiting for its stop elsewhere, the final safety check removes the start and dependent actions", () => {
  const actions = computePlan(MOVING).actions
    .map((action) => action.id === "start vip on n2" ? { ...action, after: [] } : action);
  assertEquals(remaining(actions, MOVING), ["stop nginx on n1", "stop vip on n1"]);
});

Deno.test("a start is removed from the plan if another node may be running the resource", () => {
  const peers = ["n1: vip", "n1: vip=unknown", "n1: vip=busy start", "n1 silent", "n1 unclean"];
  for (const peer of peers) {
    assertEquals(remaining(computePlan(IDLE).actions, cluster("fencing", peer, "n2:")), [], peer);
  }
});

Deno.test("if a plan starts one resource on two nodes, both starts are removed", () => {
  const { actions } = computePlan(IDLE);
  const second = { ...actions[0]!, id: "start vip on n1", node: asNodeName("n1") };
  assertEquals(remaining([...actions, second], IDLE), []);
});
