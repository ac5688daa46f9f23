/**
 * Tests two resources that compete for a node's capacity. If the DC replans while a plan is only
 * partly executed, both plans must give the capacity to the same resource.
 */
import { assertEquals } from "@std/assert";
import { computePlan, type ScheduleInput } from "../../../../src/engine/scheduler/mod.ts";
import { planViolations } from "./verify.ts";
import { parseScheduleScenario } from "./schedule_scenario.ts";

/**
 * Returns a scheduler input with the resources `big`, `fresh` and `chat`. Each node has capacity
 * for `big` or for `fresh`, but not for both. An anti-colocation between `chat` and `fresh` makes
 * the scheduler place `fresh` first.
 */
function crowded(...lines: readonly string[]): ScheduleInput {
  const scenario = parseScheduleScenario([
    "resource chat",
    "resource big",
    "resource fresh",
    ...lines,
  ]);
  const { config } = scenario;
  return {
    ...scenario,
    config: {
      ...config,
      options: { ...config.options, placementStrategy: "balanced" },
      nodes: config.nodes.map((node) => ({ ...node, utilization: { cpu: 1 } })),
      resources: config.resources.map((one) => ({
        ...one,
        utilization: { cpu: one.id as string === "chat" ? 0 : 1 },
      })),
      colocations: [{
        id: "apart",
        resource: "chat",
        with: "fresh",
        score: -1_000_000,
        resourceRole: null,
        withRole: null,
        nodeAttribute: "#uname",
        influence: null,
      }],
    },
  };
}

const ids = (input: ScheduleInput): readonly string[] => {
  const transition = computePlan(input);
  assertEquals(planViolations(transition, input), []);
  return transition.actions.map(({ id }) => id);
};

Deno.test("if a resource was stopped to free a node's capacity for another resource, the next plan does not start it again", () => {
  const whole = ids(crowded("n1: chat big"));
  assertEquals(whole.toSorted(), ["start fresh on n1", "stop big on n1", "stop chat on n1"]);
  const rest = ids(crowded("n1: big", "last chat n1", "last big n1"));
  assertEquals(rest.toSorted(), ["start fresh on n1", "stop big on n1"]);
});
