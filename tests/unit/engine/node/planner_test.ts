/**
 * Tests the timing of the planner. It must run once for each operation result. For a large cluster,
 * it must compute the plan in steps, between heartbeats.
 */
import "../../../support/pure.ts";
import { assert, assertEquals, assertStrictEquals } from "@std/assert";
import { Planner } from "../../../../src/engine/coordinator/planner.ts";
import {
  asInstant,
  asNodeName,
  asUnitName,
  instantAfter,
  NEVER,
} from "../../../../src/model/mod.ts";
import type { Node } from "../../../../src/engine/node/mod.ts";
import { computePlan, type TransitionPlan } from "../../../../src/engine/scheduler/mod.ts";
import { parseScheduleScenario } from "../scheduler/schedule_scenario.ts";
import { Rig, WEB } from "./rig.ts";

const NOW = asInstant(1000);
const LONG_AFTER = instantAfter(NOW, 1000);
const SMALL = parseScheduleScenario(["resource vip prefer n1", "n1:", "n2:"]);
const MEDIUM = parseScheduleScenario([
  ...Array.from({ length: 50 }, (_, index) => `resource r${index}`),
  "n1:",
  "n2:",
]);
const LARGE = parseScheduleScenario([
  ...Array.from({ length: 1000 }, (_, index) => `resource r${index}`),
  "n1:",
  "n2:",
]);

function finish(
  planner: Planner,
  basis: readonly unknown[],
): { plan: TransitionPlan; steps: number } {
  for (let steps = 1; steps < 100; steps += 1) {
    const plan = planner.continuePlanning(LONG_AFTER)
      ? null
      : planner.plan(basis, () => LARGE, LONG_AFTER);
    if (plan !== null) return { plan, steps };
  }
  throw new Error("the plan is never finished");
}

Deno.test("a small plan is computed immediately, and is reused while its input is unchanged", () => {
  const planner = new Planner();
  const plan = planner.plan([1], () => SMALL, NOW);
  assertEquals(plan, computePlan(SMALL));
  assertStrictEquals(planner.plan([1], () => SMALL, NOW), plan);
  assert(planner.plan([2], () => SMALL, LONG_AFTER) !== plan);
});

Deno.test("a large plan is computed in several parts, with the same result as in one pass", () => {
  const planner = new Planner();
  const { plan, steps } = finish(planner, [1]);
  assert(steps > 5, `${steps} steps`);
  assertEquals(planner.deadline(LONG_AFTER), NEVER);
  assertEquals(plan, computePlan(LARGE));
});

Deno.test("if the input changes while a large plan is being computed, the planner finishes that plan and then computes another", () => {
  const planner = new Planner();
  assertEquals(planner.plan([1], () => LARGE, NOW), null);
  assertEquals(planner.deadline(NOW), instantAfter(NOW, 1));
  while (planner.continuePlanning(NOW));
  assertEquals(planner.plan([2], () => LARGE, NOW), computePlan(LARGE));
  const due = planner.deadline(NOW);
  assert(due > NOW && due < NEVER);
  assert(planner.continuePlanning(NOW));
});

Deno.test("if quorum changes while a large plan is being computed, the planner starts over, but only a limited number of times", () => {
  const planner = new Planner();
  const gone = (round: number) => ({ ...LARGE, quorum: round % 2 === 0 });
  assertEquals(planner.plan([0], () => gone(0), NOW), null);
  for (let round = 1; round < 5; round += 1) {
    while (planner.continuePlanning(NOW));
    assertEquals(planner.plan([round], () => gone(round), NOW), null);
  }
  while (planner.continuePlanning(NOW));
  assert(planner.plan([5], () => gone(5), NOW) !== null);
});

Deno.test("if the planner's input changes and then changes back, the planner reuses the previous plan", () => {
  const planner = new Planner();
  const { plan } = finish(planner, [1]);
  assertEquals(planner.plan([2], () => LARGE, instantAfter(LONG_AFTER, 1000)), null);
  while (planner.continuePlanning(instantAfter(LONG_AFTER, 1000)));
  assertStrictEquals(planner.plan([1], () => LARGE, instantAfter(LONG_AFTER, 1000)), plan);
  assertEquals(planner.deadline(LONG_AFTER), NEVER);
});

Deno.test("if several changes arrive within a few milliseconds after a plan, the planner computes one new plan for all of them", () => {
  const planner = new Planner();
  const plan = planner.plan([1], () => MEDIUM, NOW);
  assertEquals(planner.plan([2], () => MEDIUM, instantAfter(NOW, 1)), null);
  assertEquals(planner.plan([3], () => MEDIUM, instantAfter(NOW, 4)), null);
  const due = planner.deadline(instantAfter(NOW, 4));
  assertEquals(due, instantAfter(NOW, 5));
  assert(planner.plan([3], () => MEDIUM, due) !== plan);
  assertEquals(planner.deadline(due), NEVER);
});

Deno.test("a single change after a quiet period is planned immediately", () => {
  const planner = new Planner();
  planner.plan([1], () => MEDIUM, NOW);
  assert(planner.plan([2], () => MEDIUM, instantAfter(NOW, 5)) !== null);
});

Deno.test("in a small cluster, the planner computes a new plan immediately after every change", () => {
  const planner = new Planner();
  planner.plan([1], () => SMALL, NOW);
  assert(planner.plan([2], () => SMALL, NOW) !== null);
});

Deno.test("if the cluster state changes continuously, the planner limits how often it computes a new plan", () => {
  const planner = new Planner();
  let plans = 0;
  let last: TransitionPlan | null = null;
  for (let time = 0; time < 2000; time += 1) {
    const plan = planner.plan([time], () => MEDIUM, instantAfter(NOW, time));
    if (plan !== null && plan !== last) plans += 1;
    last = plan ?? last;
  }
  // The planner is rate-limited: after an initial burst of plans, it computes one plan every 25 ms.
  assert(plans > 80 && plans < 110, `${plans} plans`);
});

Deno.test("the DC computes a new plan after each operation result, but not when an operation begins", () => {
  const rig = Rig.settled({ nodes: 2, ...WEB });
  const [coordinator] = [...rig.daemons.values()].filter(({ node }) => node.lastPlan !== null);
  const made = new Set<Node["lastPlan"]>();
  rig.sendRequest(asNodeName("n1"), {
    kind: "move",
    unit: asUnitName("web"),
    to: asNodeName("n2"),
  });
  rig.until(() => {
    made.add(coordinator?.node.lastPlan ?? null);
    return false;
  }, 1000);
  assertEquals(rig.runsOn(asNodeName("n2")), ["vip", "nginx"]);
  // One plan each for the move request, two stops, two starts and the completed move.
  assertEquals(made.size, 6);
});
