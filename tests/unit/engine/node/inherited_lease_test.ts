/** Tests that a daemon keeps its lease and the arbiter's vote across a quick restart. */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import type { NodeName } from "../../../../src/model/mod.ts";
import { clusterConfig } from "../../../support/cluster_config.ts";
import { LossyRig } from "./lossy_rig.ts";

const ARBITER = '[arbiter]\nkind = "etcd"\nendpoints = ["http://10.0.0.9:2379"]\nttl = "3s"';

for (const downtime of [50, 300]) {
  Deno.test(`if the active node's daemon restarts within ${downtime} ms during a network partition, it keeps the arbiter's vote`, () => {
    const config = clusterConfig({ nodes: 2, groups: ["web: vip"], more: [ARBITER] });
    const rig = LossyRig.started(config, 5000);
    rig.partition("n1", "n2");
    rig.run(30_000);
    const [activeNode] = rig.activeNodesOf("vip") as [NodeName];
    const found = rig.splitBrainsDuring(() => {
      rig.kill(activeNode);
      rig.run(downtime);
      rig.start(activeNode);
      rig.run(30_000);
    });
    assertEquals([found, rig.activeNodesOf("vip")], [[], [activeNode]]);
  });
}

Deno.test("with wait_for_all, a node that restarts after a clean shutdown starts no resources while its peer is unreachable", () => {
  const config = clusterConfig({
    nodes: 2,
    groups: ["web: vip"],
    cluster: ["wait_for_all = true"],
  });
  const rig = LossyRig.started(config, 4000);
  const [n1, n2] = rig.names as [NodeName, NodeName];
  rig.crash(n2);
  rig.run(5000);
  rig.sendInput(n1, { kind: "leave" });
  rig.run(3000);
  assertEquals(rig.host(n1).runtime.lease, null);
  const found = rig.splitBrainsDuring(() => {
    rig.start(n2);
    rig.run(3000);
    rig.sendRequest(n2, { kind: "fenceConfirm", node: n1 });
    rig.run(30_000);
    rig.partition(n1, n2);
    rig.start(n1);
    rig.run(40_000);
  });
  assertEquals([found, rig.activeNodesOf("vip")], [[], [n2]]);
});

Deno.test("if an isolated daemon restarts and its lease file is missing, it stops its resources before another node takes over", () => {
  const rig = LossyRig.started(clusterConfig({ nodes: 3, groups: ["web: vip"] }), 4000);
  const [activeNode] = rig.activeNodesOf("vip") as [NodeName];
  for (const name of rig.names) if (name !== activeNode) rig.partition(activeNode, name);
  const found = rig.splitBrainsDuring(() => {
    rig.run(1200);
    rig.kill(activeNode);
    rig.host(activeNode).runtime.lease = null;
    rig.run(100);
    rig.start(activeNode);
    rig.run(10_000);
  });
  assertEquals([found, rig.activeNodesOf("vip").length], [[], 1]);
});
