/**
 * Tests permanent link failures. A connected majority must elect a DC and run all resources, even
 * if some nodes communicate only through other nodes. A single failed link must have no effect.
 */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import type { NodeName } from "../../../../src/model/mod.ts";
import { clusterConfig } from "../../../support/cluster_config.ts";
import { LossyRig } from "../../../unit/engine/node/lossy_rig.ts";

const started = (nodes: number) =>
  LossyRig.started(
    clusterConfig({ nodes, groups: ["web: vip"], defaults: ['monitor = "1s"'] }),
    4000,
  );

const LINKS = [["n1", "n2"], ["n1", "n3"], ["n2", "n3"]] as const;

for (const [one, other] of LINKS) {
  for (const witness of [false, true]) {
    const what = witness ? "two nodes and a witness n3" : "three nodes";
    Deno.test(`a cluster of ${what} starts the resource on exactly one node even if ${one} and ${other} cannot reach each other`, () => {
      const shape = { nodes: 3, groups: ["web: vip"] };
      const node = { n3: ["witness = true"] };
      const rig = new LossyRig(clusterConfig(witness ? { ...shape, node } : shape), 1);
      rig.partition(one, other);
      for (const name of rig.names) rig.start(name);
      rig.run(60_000);
      assertEquals(rig.activeNodesOf("vip").length, 1);
    });
  }

  Deno.test(`if the link between ${one} and ${other} fails, no resource moves, and hb still restarts a resource that fails`, () => {
    const rig = started(3);
    rig.steps.length = 0;
    rig.partition(one, other);
    rig.run(20_000);
    const done = rig.names.flatMap((name) => rig.effects(name, "runAgent"))
      .map(({ operation }) => operation.action);
    assertEquals(done.filter((action) => action !== "monitor"), []);
    const [activeNode] = rig.activeNodesOf("vip") as [NodeName];
    rig.host(activeNode).running.clear();
    rig.run(5000);
    assertEquals(rig.activeNodesOf("vip").length, 1);
  });
}

for (const [nodes, ways] of [[4, "both"], [4, "one"], [5, "both"]] as const) {
  Deno.test(`with ${nodes} nodes, there is no split brain if the DC is the active node and reaches only one peer (${ways}-way link failures)`, () => {
    const rig = started(nodes);
    const coordinator = rig.leader;
    rig.place("web", coordinator);
    const [, ...others] = rig.names.filter((name) => name !== coordinator);
    for (const name of others) {
      if (ways === "both") rig.partition(coordinator, name);
      else rig.network.cut(coordinator, name);
    }
    assertEquals(rig.splitBrainsDuring(() => rig.run(60_000)), []);
    assertEquals(rig.activeNodesOf("vip").length, 1);
  });
}

Deno.test("a node can be put in standby even if it has no direct link to the DC", () => {
  const rig = started(3);
  const coordinator = rig.leader;
  const activeNode = rig.names.find((name) => name !== coordinator)!;
  rig.place("web", activeNode);
  rig.partition(coordinator, activeNode);
  rig.run(10_000);
  rig.sendRequest(activeNode, { kind: "standby", node: activeNode, on: true });
  rig.run(5000);
  const on = rig.activeNodesOf("vip");
  assertEquals([on.length, on.includes(activeNode)], [1, false]);
});

Deno.test("if a node can send but not receive, its resource moves to another node without a split brain", () => {
  const rig = started(3);
  const coordinator = rig.leader;
  const activeNode = rig.names.find((name) => name !== coordinator)!;
  rig.place("web", activeNode);
  for (const name of rig.names) if (name !== activeNode) rig.network.cut(name, activeNode);
  assertEquals(rig.splitBrainsDuring(() => rig.run(30_000)), []);
  const on = rig.activeNodesOf("vip");
  assertEquals([on.length, on.includes(activeNode)], [1, false]);
});

Deno.test("in a four-node cluster, a failed resource is restarted no matter which of its node's links are broken", () => {
  const ways = ["n1", "n3", "n4"].flatMap((other) => [["n2", other], [other, "n2"]] as const);
  for (let broken = 1; broken < 2 ** ways.length; broken += 1) {
    const cut = ways.filter((_, index) => (broken >> index) % 2 === 1);
    const rig = started(4);
    rig.place("web", "n2" as NodeName);
    for (const [from, to] of cut) rig.network.cut(from, to);
    rig.run(8000);
    for (const { running } of rig.hosts.values()) running.clear();
    rig.run(6000);
    assertEquals(
      rig.activeNodesOf("vip").length,
      1,
      `cut ${cut.map((way) => way.join(">")).join(" ")}`,
    );
  }
});
