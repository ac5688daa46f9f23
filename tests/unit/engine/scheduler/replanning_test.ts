/** Tests that a plan does not turn back after it has been partly executed. */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { computePlan, plannerInputForNextPlan } from "../../../../src/engine/scheduler/mod.ts";
import { asNodeName } from "../../../../src/model/mod.ts";
import { executeUntilIdle } from "./execute_plans.ts";
import { parseScheduleScenario } from "./schedule_scenario.ts";
import { tableInput } from "./table_input.ts";

Deno.test("a partly started group is as sticky as the whole group", () => {
  const members = ["fs", "db"];
  const nodeWith = (score: number) => {
    const input = tableInput(
      {
        resource: members.map((name) => ({ name, stickiness: 100 })),
        group: [{ name: "stack", members }],
        location: [{ resource: "stack", node: "n2", score }],
      },
      { has: { fs: { state: "started" } } },
      {},
    );
    const lastHolders = Object.fromEntries(members.map((id) => [id, asNodeName("n1")]));
    return computePlan({ ...input, lastHolders }).placements[0]?.node as string;
  };
  assertEquals([nodeWith(150), nodeWith(250)], ["n1", "n2"]);
});

Deno.test("resources that leave a node keep their destinations, whichever stops first", () => {
  const resources = ["resource a", "resource b", "resource c"];
  const input = parseScheduleScenario([...resources, "n1 standby: a b c", "n2", "n3"]);
  for (const first of [0, 1, 2]) {
    const starts = new Set<string>();
    executeUntilIdle(input, [first], {
      beforePlan: (state) => state,
      planned: ({ actions }) =>
        actions.forEach(({ kind, id }) => kind === "start" && starts.add(id)),
    });
    assertEquals([...starts].sort(), ["start a on n2", "start b on n3", "start c on n2"]);
  }
});

Deno.test("a destination chosen while a node's daemon restarts does not move what that node runs", () => {
  const resources = ["resource mail prefer n1", "resource web", "threshold web 1"];
  const input = parseScheduleScenario([...resources, "n1 silent", "n2: web=failed 1"]);
  const back = parseScheduleScenario([...resources, "n1: mail", "n2: web=failed 1"]);
  const last = { input, transition: computePlan(input) };
  const { actions } = computePlan(plannerInputForNextPlan(last, { ...input, nodes: back.nodes }));
  assertEquals(actions.map(({ id }) => id), ["stop web on n2", "start web on n1"]);
});
