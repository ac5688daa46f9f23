/** Tests that a plan does not turn back after it has been partly executed. */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { computePlan } from "../../../../src/engine/scheduler/mod.ts";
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
  const input = parseScheduleScenario(["resource a", "resource b", "n1 standby: a b", "n2", "n3"]);
  for (const first of [0, 1]) {
    const starts = new Set<string>();
    executeUntilIdle(input, [first], {
      beforePlan: (state) => state,
      planned: ({ actions }) =>
        actions.forEach(({ kind, id }) => kind === "start" && starts.add(id)),
    });
    assertEquals([...starts].sort(), ["start a on n2", "start b on n3"]);
  }
});
