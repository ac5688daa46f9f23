/** Tests the placements and node scores that the status shows. */
import { assertEquals } from "@std/assert";
import { computePlan } from "../../../../src/engine/scheduler/mod.ts";
import type { NodeName } from "../../../../src/model/mod.ts";
import { parseScheduleScenario } from "./schedule_scenario.ts";

Deno.test('the score breakdown does not mistake a location constraint named "move" for the result of hb move', () => {
  const scenario = parseScheduleScenario(["resource web", "n1: web", "n2:"]);
  const { placements } = computePlan({
    ...scenario,
    config: {
      ...scenario.config,
      locations: [{
        id: "move",
        resource: "web",
        where: { kind: "node", node: "n1" as NodeName, score: 5 },
        role: null,
        discovery: "always",
      }],
    },
  });
  const parts = placements[0]?.candidates.find(({ node }) => node as string === "n1")?.parts;
  assertEquals(parts?.filter(({ name }) => name === "move"), [{
    kind: "other",
    name: "move",
    score: 5,
  }]);
});

Deno.test("if the active node's interface loses carrier, the virtual IP moves only if another node has carrier", () => {
  const scenario = parseScheduleScenario(["group web: vip nginx", "n1: vip nginx", "n2:"]);
  const placeWithout = (...withoutCarrier: readonly string[]) =>
    computePlan({
      ...scenario,
      nodes: scenario.nodes.map((node) =>
        withoutCarrier.includes(node.name) ? { ...node, attributes: { "cable-vip": "out" } } : node
      ),
    }).placements[0]?.node as string | null | undefined;
  assertEquals(placeWithout(), "n1");
  assertEquals(placeWithout("n1"), "n2");
  assertEquals(placeWithout("n2"), "n1");
  assertEquals(placeWithout("n1", "n2"), "n1");
});

Deno.test("a virtual IP prefers a node that has a default route, and ranks a node without carrier last", () => {
  const scenario = parseScheduleScenario(["group web: vip nginx", "n1: vip nginx", "n2:"]);
  const placeWith = (...attributes: readonly Record<string, string>[]) =>
    computePlan({
      ...scenario,
      nodes: scenario.nodes.map((node, index) => ({
        ...node,
        attributes: attributes[index] ?? {},
      })),
    }).placements[0]?.node as string | null | undefined;
  const [noRoute, noCarrier] = [{ "route-vip": "out" }, { "cable-vip": "out" }];
  assertEquals(placeWith(noRoute, {}), "n2");
  assertEquals(placeWith(noRoute, noRoute), "n1");
  assertEquals(placeWith(noRoute, noCarrier), "n1");
  assertEquals(placeWith(noCarrier, noRoute), "n2");
});
