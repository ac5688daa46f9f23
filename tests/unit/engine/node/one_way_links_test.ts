/** Tests what a node concludes if some or all messages are lost in one direction. */
import "../../../support/pure.ts";
import { assertEquals, assertNotEquals } from "@std/assert";
import type { NodeName } from "../../../../src/model/mod.ts";
import { clusterConfig, type ClusterShape, nodes } from "../../../support/cluster_config.ts";
import { LossyRig } from "./lossy_rig.ts";

const [N1, N2, N3, N4] = nodes(4) as [NodeName, NodeName, NodeName, NodeName];
const ARBITER = ['[arbiter]\nkind = "etcd"\nendpoints = ["http://192.0.2.1:2379"]\nttl = "3s"'];

/** Returns a cluster in which n2 runs the only resource. */
function started(shape: ClusterShape): LossyRig {
  const config = clusterConfig({
    groups: ["web: vip prefer n2"],
    defaults: ['monitor = "1s"'],
    ...shape,
  });
  const rig = LossyRig.started(config, 4000);
  assertEquals(rig.activeNodesOf("vip"), [N2]);
  return rig;
}

/** The peer's resources as the observer knows them, or null if they are unknown. */
const resourcesOf = (rig: LossyRig, peer: NodeName, observer: NodeName) =>
  rig.daemons.get(observer)!.node.clusterState(rig.now).nodes.find(({ name }) => name === peer)!
    .resources;

Deno.test("a node that receives from one peer and sends to another still gets its orders", () => {
  const rig = started({ nodes: 4 });
  rig.network.cut(N1, N2);
  rig.network.cut(N3, N2);
  rig.network.cut(N2, N4);
  rig.run(4000);
  for (const { running } of rig.hosts.values()) running.clear();
  rig.run(4000);
  assertEquals(rig.activeNodesOf("vip").length, 1);
});

Deno.test("a node that cannot receive repeats a lost report, so that its resource fails over", () => {
  const rig = started({ nodes: 3 });
  for (const peer of [N1, N3]) rig.network.cut(peer, N2);
  rig.loses = (from, _, message) => from === N2 && message?.kind === "report";
  rig.run(5000);
  assertEquals(rig.activeNodesOf("vip"), []);
  rig.loses = () => false;
  rig.run(3000);
  assertEquals(rig.activeNodesOf("vip").length, 1);
});

Deno.test("the DC does not trust the report of a node that follows another DC", () => {
  const rig = started({ nodes: 3, cluster: ['no_quorum = "ignore"'] });
  assertNotEquals(resourcesOf(rig, N2, N1), null);
  for (const peer of [N2, N3]) rig.network.cut(N1, peer);
  rig.run(5000);
  assertEquals(resourcesOf(rig, N2, N1), null);
});

Deno.test("a new DC does not trust a report that was made under the previous DC", () => {
  const rig = started({ nodes: 3 });
  assertEquals(rig.leader, N1);
  rig.loses = (_from, _to, message) => message?.kind === "report";
  rig.crashPermanently(N1);
  rig.run(3000);
  assertEquals(rig.daemons.get(N3)!.node.snapshot(rig.now).coordinator, N2);
  assertEquals(resourcesOf(rig, N3, N2), null);
  rig.loses = () => false;
  rig.run(1000);
  assertNotEquals(resourcesOf(rig, N3, N2), null);
});

Deno.test("the DC needs no report from a returning witness", () => {
  const rig = started({ nodes: 5, node: { n4: ["witness = true"] } });
  rig.loses = (from, _, message) => from === N4 && message?.kind === "report";
  rig.crash(N4);
  rig.run(3000);
  rig.start(N4);
  rig.run(1000);
  assertEquals(resourcesOf(rig, N4, N1), {});
});

Deno.test("an idle node requests the arbiter's vote if its peer can only send", () => {
  const rig = started({ nodes: 2, more: ARBITER });
  rig.external.arbiter.unreachableFrom.add(N2);
  rig.network.cut(N1, N2);
  rig.run(8000);
  assertEquals(rig.activeNodesOf("vip"), [N1]);
});

Deno.test("a node releases the arbiter's vote once it cannot make a majority", () => {
  const rig = started({ nodes: 3, more: ARBITER });
  rig.crashPermanently(N3);
  rig.run(5000);
  const { arbiter } = rig.external;
  assertEquals(arbiter.holder, N2);
  rig.network.cut(N1, N2);
  rig.run(10_000);
  assertEquals(arbiter.holder, null);
});
