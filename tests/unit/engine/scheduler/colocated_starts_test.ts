/**
 * Tests that a colocated resource does not start until the resource that it is colocated with can
 * start.
 */
import { assertEquals } from "@std/assert";
import { formatReasonClause, INFINITY } from "../../../../src/model/mod.ts";
import { computePlan, type ScheduleInput } from "../../../../src/engine/scheduler/mod.ts";
import { planViolations } from "./verify.ts";
import { parseScheduleScenario } from "./schedule_scenario.ts";

/** A cluster in which the cache has a mandatory colocation with the group web. */
function tied(...lines: readonly string[]): ScheduleInput {
  const scenario = parseScheduleScenario(["group web: vip nginx", "resource cache", ...lines]);
  return {
    ...scenario,
    config: {
      ...scenario.config,
      colocations: [{
        id: "cache-with-web",
        resource: "cache",
        with: "web",
        score: INFINITY,
        resourceRole: null,
        withRole: null,
        nodeAttribute: "#uname",
        influence: null,
      }],
    },
  };
}

function planOf(input: ScheduleInput) {
  const transition = computePlan(input);
  assertEquals(planViolations(transition, input), []);
  const { actions, blocked } = transition;
  return {
    starts: actions.flatMap(({ kind, id }) => kind === "start" ? id : []),
    blocked: blocked.map(({ unit, reason, passing }) =>
      `${unit}: ${formatReasonClause(reason)}${passing ? " …" : ""}`
    ),
    unsureOf: blocked.flatMap(({ reason }) =>
      reason.kind === "unknown" ? reason.node as string : []
    ),
  };
}

Deno.test("a resource colocated with a group starts on the group's node", () => {
  const { starts, blocked } = planOf(tied("n1", "n2"));
  assertEquals(starts.toSorted(), ["start cache on n1", "start nginx on n1", "start vip on n1"]);
  assertEquals(blocked, []);
});

Deno.test("a resource colocated with a group does not start on a node until the group's first member has been probed there", () => {
  assertEquals(planOf(tied("n1: vip=unknown", "n2 standby")), {
    starts: [],
    blocked: [
      "web: the state of vip on n1 is not known yet …",
      "cache: cache waits until web runs on n1 …",
    ],
    unsureOf: ["n1"],
  });
});

Deno.test("a resource colocated with a group does not start while that group is still stopping on another node", () => {
  assertEquals(planOf(tied("n1", "n2 standby: vip=busy stop")).starts, []);
});

Deno.test("if a group fails to stop, the plan does not start a colocated resource and does not call the block temporary", () => {
  const { starts, blocked } = planOf(tied("n1", "n2 standby: vip=stopFailed INFINITY"));
  assertEquals(starts, []);
  assertEquals(blocked.every((one) => !one.endsWith("…")), true);
});

Deno.test("a resource does not start beside an anti-colocated group that cannot leave yet", () => {
  const startsWith = (nginx: string) => {
    const input = tied(`n1: vip ${nginx}`, "stop web");
    const colocations = input.config.colocations.map((one) => ({ ...one, score: -INFINITY }));
    return planOf({ ...input, config: { ...input.config, colocations } }).starts;
  };
  assertEquals(startsWith("nginx=stopFailed INFINITY"), []);
  assertEquals(startsWith("nginx"), ["start cache on n1"]);
});
