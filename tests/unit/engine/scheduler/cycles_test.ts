/** Only hb's own successful actions form a cycle, and a paused plan is retried with back-off. */
import "../../../support/pure.ts";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { Planner } from "../../../../src/engine/coordinator/planner.ts";
import { instant, later, NEVER, reasonText } from "../../../../src/model/mod.ts";
import {
  isPausedByCycle,
  nextScheduleInput,
  type ScheduleInput,
  type Transition,
} from "../../../../src/engine/scheduler/mod.ts";
import { parseScheduleScenario } from "./story.ts";

const GROUP = "group web: vip nginx prefer n1";
const BASE = parseScheduleScenario([GROUP, "n1:", "n2:"]);

/** The nodes never report the wanted definition of nginx, so every restart calls for another one. */
const stateOf = (...nodes: readonly string[]): ScheduleInput => ({
  ...BASE,
  definitions: Object.fromEntries([["nginx", "unreachable"]]),
  nodes: parseScheduleScenario([GROUP, ...nodes]).nodes,
});
const WHOLE = stateOf("n1: vip nginx", "n2:");
const HALF = stateOf("n1: vip", "n2:");

/** Plans for each state in turn and returns the last plan. */
const planThrough = (
  states: readonly ScheduleInput[],
  planner = new Planner(),
  now = instant(0),
): Transition =>
  states.map((state) => planner.plan([state], () => nextScheduleInput(planner.last, state), now))
    .at(-1) as Transition;

Deno.test("a cycle pauses in the state with the most running resources, and the reason suggests a cleanup", () => {
  assert(planThrough([HALF, WHOLE, HALF]).actions.length > 0);
  const { actions, blocked } = planThrough([WHOLE, HALF, WHOLE]);
  assertEquals(actions, []);
  assertEquals(blocked.map(({ unit, passing }) => [unit as string, passing]), [["web", false]]);
  assertMatch(reasonText(blocked[0]!.reason), /^scheduling cycle: .* 30s\..*hb cleanup web$/);
});

Deno.test("a cycle is detected even if a node's report is briefly missing", () => {
  assert(isPausedByCycle(planThrough([WHOLE, stateOf("n1 silent", "n2:"), HALF, WHOLE])));
});

Deno.test("a lost node, a failure or an unplanned stop is not part of a cycle", () => {
  const gone = stateOf("n1: vip", "n2 offline");
  const pending = stateOf("n1: vip", "n2 pending");
  const failed = stateOf("n1: vip nginx=failed 1", "n2:");
  const released = stateOf("n1:", "n2:");
  for (const between of [[gone], [pending, gone, pending], [failed], [released, HALF]]) {
    assert(planThrough([WHOLE, HALF, ...between, WHOLE]).actions.length > 0);
  }
});

Deno.test("the pause doubles with each retry, and an external change resets it", () => {
  const planner = new Planner();
  let now = instant(0);
  planThrough([WHOLE], planner);
  for (const pause of [30_000, 60_000, 120_000]) {
    assert(isPausedByCycle(planThrough([HALF, WHOLE], planner, now)));
    assert(isPausedByCycle(planThrough([{ ...WHOLE }, WHOLE], planner, later(now, pause - 1))));
    assertEquals(planner.deadline(now), later(now, pause));
    now = later(now, pause);
    assertEquals(planThrough([WHOLE], planner, now).actions[0]?.id, "stop nginx on n1");
    assertEquals(planner.deadline(now), NEVER);
  }
  planThrough([stateOf("n1: vip", "n2 offline"), WHOLE, HALF, WHOLE], planner, now);
  assertEquals(planner.deadline(now), later(now, 30_000));
});

Deno.test("retryNow ends a cycle pause early", () => {
  const planner = new Planner();
  assert(isPausedByCycle(planThrough([WHOLE, HALF, WHOLE], planner)));
  planner.retryNow(instant(0));
  assert(planThrough([WHOLE], planner).actions.length > 0);
});
