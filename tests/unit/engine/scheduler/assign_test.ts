/**
 * Tests the assignment of resources to nodes. The expected scores are those of crm_simulate 2.1.5.
 */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { INFINITY } from "../../../../src/model/mod.ts";
import {
  allocationScoreLinesOf,
  applyNonColocationNodeScores,
  assignAllResources,
  unpackPlacementConstraints,
} from "../../../../src/engine/scheduler/assign/mod.ts";
import type { SchedulerInput } from "../../../../src/engine/scheduler/input.ts";
import { unpackWorkingSet } from "../../../../src/engine/scheduler/unpack/mod.ts";
import type { WorkingSet } from "../../../../src/engine/scheduler/state/working_set.ts";
import { aClone, aColocation, aGroup, aLocation, withConstraints } from "./input_builder.ts";
import { aCluster, aFact, aNode, aPrimitive, DEFAULT_CLUSTER_OPTIONS } from "./small_cluster.ts";

const THREE = [aNode("n1"), aNode("n2"), aNode("n3")];

function assigned(input: SchedulerInput): WorkingSet {
  const working = unpackWorkingSet(input, true);
  unpackPlacementConstraints(working);
  applyNonColocationNodeScores(working);
  assignAllResources(working);
  return working;
}

/** Lists each primitive with its assigned node, as `resource node`. */
const places = (working: WorkingSet): readonly string[] =>
  [...working.byId.values()].filter(({ kind }) => kind === "primitive").map(({ id, assignedTo }) =>
    `${id} ${assignedTo?.name ?? "nowhere"}`
  );

/** Returns the score that a primitive had on each node when the scheduler placed it. */
const scores = (working: WorkingSet, id: string): readonly string[] =>
  allocationScoreLinesOf(working).filter((line) =>
    line.startsWith(`pcmk__primitive_assign: ${id} `)
  )
    .map((line) => line.slice(line.lastIndexOf(" on ") + 4));

Deno.test("resources without preferences are spread evenly, with node names breaking ties", () => {
  const resources = ["a", "b", "c", "d"].map((id) => aPrimitive(id));
  assertEquals(places(assigned(aCluster(THREE, resources, []))), [
    "a n1",
    "b n2",
    "c n3",
    "d n1",
  ]);
});

Deno.test("if C is colocated with B and B with A, C's location scores affect A, scaled only by the C-with-B score", () => {
  const input = withConstraints(
    aCluster(THREE, ["a", "b", "c"].map((id) => aPrimitive(id)), []),
    {
      colocations: [aColocation("c", "b", 1000), aColocation("b", "a", 10_000)],
      locations: [aLocation("c", "n3", 100_000), aLocation("b", "n2", 50_000)],
    },
  );
  const working = assigned(input);
  assertEquals(scores(working, "a"), ["n1: 0", "n2: 500", "n3: 100"]);
  assertEquals(scores(working, "b"), ["n1: 0", "n2: 60000", "n3: 100"]);
  assertEquals(scores(working, "c"), ["n1: 0", "n2: 1000", "n3: 100000"]);
});

Deno.test("a colocation constraint uses a group's first member if the group is the dependent resource, and its last member otherwise", () => {
  const input = withConstraints(
    aCluster(
      THREE,
      [aPrimitive("a"), aGroup("g", ["g1", "g2", "g3"]), aPrimitive("c"), aPrimitive("d")],
      [],
    ),
    {
      colocations: [
        aColocation("g", "a", 10_000),
        aColocation("c", "g", 2000),
        aColocation("d", "g1", 3000),
      ],
      locations: [
        aLocation("c", "n3", 100_000),
        aLocation("g", "n2", 50_000),
        aLocation("d", "n1", 70_000),
      ],
    },
  );
  const working = assigned(input);
  assertEquals(scores(working, "a"), ["n1: 210", "n2: 500", "n3: 0"]);
  assertEquals(scores(working, "g1"), ["n1: 210", "n2: 60000", "n3: 200"]);
  assertEquals(scores(working, "g3"), ["n1: -INFINITY", "n2: 0", "n3: -INFINITY"]);
  assertEquals(places(working), ["a n2", "g1 n2", "g2 n2", "g3 n2", "c n3", "d n1"]);
});

Deno.test("a resource moves only if another node's score exceeds its stickiness", () => {
  const at = (stickiness: number) =>
    places(assigned(withConstraints(
      aCluster(THREE, [aPrimitive("a", { stickiness })], [aFact("a", "n2")]),
      { locations: [aLocation("a", "n3", 100)] },
    )));
  assertEquals(at(99), ["a n3"]);
  assertEquals(at(100), ["a n2"]);
});

Deno.test("anonymous clone instances stay on their current nodes, one per node", () => {
  const input = aCluster(THREE, [aClone("c", aPrimitive("r"), { cloneMax: 2 })], [
    aFact("r", "n3"),
    aFact("r", "n2"),
  ]);
  assertEquals(places(assigned(input)), ["r:0 n3", "r:1 n2"]);
});

Deno.test("the scheduler promotes the clone instance with a positive promotion score, and no instance if all scores are negative or missing", () => {
  const promotable = aClone("c", aPrimitive("r"), { promotable: true });
  const roles = (attribute: readonly [string, string] | null) => {
    const attributes = new Map(attribute === null ? [] : [attribute]);
    const nodes = [aNode("n1"), aNode("n2", { attributes })];
    const facts = [aFact("r", "n1"), aFact("r", "n2")];
    const working = assigned(aCluster(nodes, [promotable], facts));
    return ["r:0", "r:1"].map((id) => working.byId.get(id)?.nextRole);
  };
  assertEquals(roles(["master-r", "5"]), ["unpromoted", "promoted"]);
  assertEquals(roles(["master-r", "-5"]), ["unpromoted", "unpromoted"]);
  assertEquals(roles(null), ["unpromoted", "unpromoted"]);
});

Deno.test("a resource is banned from a node when its fail count reaches migration-threshold, until the failures expire", () => {
  const at = (count: number, last: number | null) =>
    places(assigned(
      aCluster(
        THREE,
        [aPrimitive("a", { migrationThreshold: 3, failureTimeout: 60_000, stickiness: 10 })],
        [aFact("a", "n2")],
        { failures: [{ resource: "a", node: "n2", operation: null, count, last }] },
      ),
    ));
  assertEquals(at(2, null), ["a n2"]);
  assertEquals(at(3, null), ["a n1"]);
  assertEquals(at(3, 1_000_000 - 61), ["a n2"]);
});

Deno.test("utilization-based placement picks a node that also has capacity for the resources that must be colocated", () => {
  const nodes = [
    aNode("n1", { utilization: new Map([["cpu", 2]]) }),
    aNode("n2", { utilization: new Map([["cpu", 4]]) }),
  ];
  const utilization = new Map([["cpu", 2]]);
  const resources = ["a", "b"].map((id) => aPrimitive(id, {}, [], { utilization }));
  const input = withConstraints(
    aCluster(nodes, resources, [], {
      options: { ...DEFAULT_CLUSTER_OPTIONS, placementStrategy: "utilization" },
    }),
    { colocations: [aColocation("b", "a", INFINITY)] },
  );
  assertEquals(places(assigned(input)), ["a n2", "b n2"]);
});

Deno.test("the scheduler records how much each constraint and stickiness add to a resource's score on a node", () => {
  const working = assigned(withConstraints(
    aCluster(THREE, [aPrimitive("a", { stickiness: 7 }), aPrimitive("b")], [aFact("a", "n2")]),
    {
      locations: [aLocation("a", "n1", 100)],
      colocations: [aColocation("b", "a", 5)],
    },
  ));
  assertEquals(working.byId.get("a")?.parts, [
    { node: "n1", name: "location a-on-n1", score: 100 },
    { node: "n2", name: "stickiness", score: 7 },
  ]);
  assertEquals(working.byId.get("b")?.parts, [{
    node: "n1",
    name: "colocation b-with-a",
    score: 5,
  }]);
});

Deno.test("if more clone instances run than clone-max allows, the extra instance stops and the remaining instances stay on their nodes", () => {
  const facts = ["n1", "n2", "n3"].map((node) => aFact("r", node));
  const input = aCluster(THREE, [aClone("c", aPrimitive("r"), { cloneMax: 2 })], facts);
  assertEquals(places(assigned(input)), ["r:0 n1", "r:1 n2", "r:2 nowhere"]);
});

Deno.test("a resource colocated with the promoted role is placed on the promoted instance's node", () => {
  const nodes = [aNode("n1"), aNode("n2", { attributes: new Map([["master-r", "5"]]) })];
  const promotable = aClone("c", aPrimitive("r"), { promotable: true });
  const input = withConstraints(
    aCluster(nodes, [promotable, aPrimitive("ip")], [aFact("r", "n1"), aFact("r", "n2")]),
    { colocations: [aColocation("ip", "c", INFINITY, { withRole: "promoted" })] },
  );
  assertEquals(places(assigned(input)), ["r:0 n1", "r:1 n2", "ip n2"]);
});

Deno.test("an optional anti-colocation is ignored if it would leave a resource without a node, but a mandatory one is enforced", () => {
  const at = (score: number) =>
    places(assigned(withConstraints(
      aCluster([aNode("n1")], [aPrimitive("a"), aPrimitive("b")], []),
      { colocations: [aColocation("b", "a", score)] },
    )));
  assertEquals(at(-1000), ["a n1", "b n1"]);
  assertEquals(at(-INFINITY), ["a n1", "b nowhere"]);
});

Deno.test("with exclusive resource-discovery, a resource runs only on a node that the constraint names", () => {
  const input = withConstraints(aCluster(THREE, [aPrimitive("a")], []), {
    locations: [aLocation("a", "n2", 0, { discovery: "exclusive" })],
  });
  assertEquals(places(assigned(input)), ["a n2"]);
});

Deno.test("a resource leaves a node whose health is red, unless it has allow-unhealthy-nodes", () => {
  const nodes = [aNode("n1", { attributes: new Map([["#health-disk", "red"]]) }), aNode("n2")];
  const nodeHealth = { ...DEFAULT_CLUSTER_OPTIONS.nodeHealth, strategy: "migrate-on-red" as const };
  const at = (allowUnhealthyNodes: boolean) =>
    places(assigned(aCluster(
      nodes,
      [aPrimitive("a", { allowUnhealthyNodes, stickiness: 1 })],
      [aFact("a", "n1")],
      { options: { ...DEFAULT_CLUSTER_OPTIONS, nodeHealth } },
    )));
  assertEquals(at(false), ["a n2"]);
  assertEquals(at(true), ["a n1"]);
});

Deno.test("in an asymmetric cluster, a resource runs only where a location constraint allows it", () => {
  const asymmetric = { ...DEFAULT_CLUSTER_OPTIONS, symmetric: false };
  const input = withConstraints(
    aCluster(THREE, [aPrimitive("a"), aPrimitive("b")], [], { options: asymmetric }),
    { locations: [aLocation("a", "n3", 0)] },
  );
  assertEquals(places(assigned(input)), ["a n3", "b nowhere"]);
});

Deno.test("assignment finishes and places all of thirty mutually anti-colocated resources", () => {
  const ids = Array.from({ length: 30 }, (_, index) => `r${index}`);
  const input = withConstraints(aCluster(THREE, ids.map((id) => aPrimitive(id)), []), {
    colocations: ids.flatMap((id, index) =>
      ids.slice(0, index).map((other) => aColocation(id, other, -10))
    ),
  });
  assertEquals(places(assigned(input)).filter((place) => place.endsWith("nowhere")), []);
});
