/**
 * Tests the detection of planning loops: hb's actions succeed, but return the cluster to an earlier
 * state. hb then pauses the plan and retries it with back-off.
 */
import "../../../support/pure.ts";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { Planner } from "../../../../src/engine/coordinator/planner.ts";
import { asInstant, formatReasonClause, instantAfter, NEVER } from "../../../../src/model/mod.ts";
import {
  isPausedByPlanLoop,
  plannerInputForNextPlan,
  type ScheduleInput,
  type TransitionPlan,
} from "../../../../src/engine/scheduler/mod.ts";
import { parseScheduleScenario } from "./schedule_scenario.ts";

const GROUP = "group web: vip nginx prefer n1";
const BASE = parseScheduleScenario([GROUP, "n1:", "n2:"]);

/**
 * Builds a cluster state in which nginx always appears to run with an outdated configuration. The
 * planner therefore restarts nginx again after every restart.
 */
const stateOf = (...nodes: readonly string[]): ScheduleInput => ({
  ...BASE,
  definitions: Object.fromEntries([["nginx", "unreachable"]]),
  nodes: parseScheduleScenario([GROUP, ...nodes]).nodes,
});
const WHOLE = stateOf("n1: vip nginx", "n2:");
const HALF = stateOf("n1: vip", "n2:");

/** Computes a plan for each cluster state in turn, and returns the last plan. */
const planThrough = (
  states: readonly ScheduleInput[],
  planner = new Planner(),
  now = asInstant(0),
): TransitionPlan =>
  states.map((state) =>
    planner.plan([state], () => plannerInputForNextPlan(planner.last, state), now)
  )
    .at(-1) as TransitionPlan;

Deno.test("the planner pauses a scheduling loop in the state with the most running resources, and suggests hb cleanup", () => {
  assert(planThrough([HALF, WHOLE, HALF]).actions.length > 0);
  const { actions, blocked } = planThrough([WHOLE, HALF, WHOLE]);
  assertEquals(actions, []);
  assertEquals(blocked.map(({ unit, passing }) => [unit as string, passing]), [["web", false]]);
  assertMatch(
    formatReasonClause(blocked[0]!.reason),
    /^scheduling cycle: .* 30s\..*hb cleanup web$/,
  );
});

Deno.test("a loop of repeating plans is detected even if a node's report is briefly missing", () => {
  assert(isPausedByPlanLoop(planThrough([WHOLE, stateOf("n1 silent", "n2:"), HALF, WHOLE])));
});

Deno.test("the planner reports no scheduling loop if a cluster state repeats because of a lost node, a failure or an unplanned stop", () => {
  const gone = stateOf("n1: vip", "n2 offline");
  const pending = stateOf("n1: vip", "n2 pending");
  const failed = stateOf("n1: vip nginx=failed 1", "n2:");
  const released = stateOf("n1:", "n2:");
  for (const between of [[gone], [pending, gone, pending], [failed], [released, HALF]]) {
    assert(planThrough([WHOLE, HALF, ...between, WHOLE]).actions.length > 0);
  }
});

Deno.test("if the plans keep forming a loop, the planner's pause doubles with each retry, and resets when a node goes offline", () => {
  const planner = new Planner();
  let now = asInstant(0);
  planThrough([WHOLE], planner);
  for (const pause of [30_000, 60_000, 120_000]) {
    assert(isPausedByPlanLoop(planThrough([HALF, WHOLE], planner, now)));
    assert(
      isPausedByPlanLoop(
        planThrough([{ ...WHOLE }, WHOLE], planner, instantAfter(now, pause - 1)),
      ),
    );
    assertEquals(planner.deadline(now), instantAfter(now, pause));
    now = instantAfter(now, pause);
    assertEquals(planThrough([WHOLE], planner, now).actions[0]?.id, "stop nginx on n1");
    assertEquals(planner.deadline(now), NEVER);
  }
  planThrough([stateOf("n1: vip", "n2 offline"), WHOLE, HALF, WHOLE], planner, now);
  assertEquals(planner.deadline(now), instantAfter(now, 30_000));
});

Deno.test("Planner.retryNow resumes planning that was paused because the plans kept repeating", () => {
  const planner = new Planner();
  assert(isPausedByPlanLoop(planThrough([WHOLE, HALF, WHOLE], planner)));
  planner.retryNow(asInstant(0));
  assert(planThrough([WHOLE], planner).actions.length > 0);
});

Deno.test("a state that repeats after an order to an unreachable node is no scheduling loop", () => {
  const starting = stateOf("n1: vip nginx=busy start", "n2:");
  const unreachable = stateOf("n1 silent", "n2:");
  assert(isPausedByPlanLoop(planThrough([WHOLE, HALF, starting, WHOLE])));
  assert(!isPausedByPlanLoop(planThrough([WHOLE, HALF, starting, unreachable, WHOLE])));
});

Deno.test("a scheduling loop is detected even if the restarting agent sets its promotion score", () => {
  const isDetectedWith = (attribute: string) => {
    const nodes = WHOLE.nodes.with(0, { ...WHOLE.nodes[0]!, attributes: { [attribute]: "5" } });
    return isPausedByPlanLoop(planThrough([{ ...WHOLE, nodes }, HALF, { ...WHOLE, nodes }]));
  };
  assertEquals([isDetectedWith("master-nginx"), isDetectedWith("site")], [true, false]);
});

Deno.test("a promotion score that changes and returns is no scheduling loop, and hides none", () => {
  const scored = (score: string, state = stateOf("n1: vip nginx=busy notify", "n2:")) => ({
    ...state,
    nodes: state.nodes.with(0, { ...state.nodes[0]!, attributes: { "master-nginx": score } }),
  });
  const flap = [scored("100"), scored("-INFINITY"), scored("100", WHOLE)];
  assertEquals(
    [flap, [HALF, ...flap], [...flap, HALF, ...flap]]
      .map((states) => isPausedByPlanLoop(planThrough(states))),
    [false, false, true],
  );
});
