/**
 * Tests two resources that compete for a node's capacity. If the DC replans while a plan is only
 * partly executed, both plans must give the capacity to the same resource.
 */
import { assertEquals } from "@std/assert";
import { computePlan } from "../../../../src/engine/scheduler/mod.ts";
import { unitsOf } from "../../../../src/model/mod.ts";
import { planViolations } from "./verify.ts";
import { parseScheduleScenario } from "./schedule_scenario.ts";

/** The actions for `fresh` and `big`. Each node has the capacity for only one of them. */
function ids(...lines: readonly string[]): readonly string[] {
  const scenario = parseScheduleScenario(["resource fresh", "resource big", ...lines]);
  const config = {
    ...scenario.config,
    options: { ...scenario.config.options, placementStrategy: "balanced" as const },
    nodes: scenario.config.nodes.map((node) => ({ ...node, utilization: { cpu: 1 } })),
    resources: scenario.config.resources.map((one) => ({ ...one, utilization: { cpu: 1 } })),
  };
  const input = { ...scenario, config, units: unitsOf(config) };
  const transition = computePlan(input);
  assertEquals(planViolations(transition, input), []);
  return transition.actions.map(({ id, after }) => [id, ...after].join(" after "));
}

Deno.test("if a resource was stopped to free a node's capacity for another resource, the next plan does not start it again", () => {
  assertEquals(ids("priority fresh 1", "n1: big"), [
    "stop big on n1",
    "start fresh on n1 after stop big on n1",
  ]);
  assertEquals(ids("priority fresh 1", "n1", "last big n1"), ["start fresh on n1"]);
});

Deno.test("a resource keeps its capacity against one of equal priority, also while it restarts", () => {
  assertEquals(ids("n1: big"), []);
  assertEquals(ids("n1", "last big n1"), ["start big on n1"]);
});

Deno.test("a move takes the capacity of another resource, which changes places with it", () => {
  assertEquals(ids("n1: big", "n2: fresh", "move fresh n1").slice(2), [
    "start fresh on n1 after stop fresh on n2 after stop big on n1",
    "start big on n2 after stop big on n1 after stop fresh on n2",
  ]);
});
