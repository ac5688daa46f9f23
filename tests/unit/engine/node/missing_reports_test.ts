/** Tests a cluster whose network passes heartbeats but drops large packets, such as reports. */
import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import { asNodeName, type NodeName } from "../../../../src/model/mod.ts";
import { clusterConfig } from "../../../support/cluster_config.ts";
import { LossyRig } from "./lossy_rig.ts";

const [N1, N2, N3] = [asNodeName("n1"), asNodeName("n2"), asNodeName("n3")];
const RESOURCES = [..."abcdef"];

/** Starts three nodes with a limited MTU on the given paths. */
function started(mtu: number, ...paths: readonly (readonly [NodeName, NodeName])[]): LossyRig {
  const rig = new LossyRig(clusterConfig({ nodes: 3, alone: RESOURCES }));
  for (const [from, to] of paths) rig.network.limitMtu(from, to, mtu);
  for (const name of rig.names) rig.start(name);
  return rig;
}

const instances = (rig: LossyRig): readonly number[] =>
  RESOURCES.map((id) => rig.activeNodesOf(id).length);
const warnings = (rig: LossyRig, name: NodeName): readonly string[] =>
  rig.daemons.get(name)!.node.snapshot(rig.now).warnings;
const epoch = (rig: LossyRig): number | undefined =>
  rig.daemons.get(N1)!.node.snapshot(rig.now).epoch?.counter;

Deno.test("if the network's MTU is 1280, the cluster starts its resources without a warning", () => {
  const rig = started(1280, [N1, N3], [N2, N3], [N3, N1], [N3, N2]);
  rig.run(8000);
  assertEquals(instances(rig), [1, 1, 1, 1, 1, 1]);
  assertEquals(rig.names.flatMap((name) => warnings(rig, name)), []);
});

Deno.test("if a node's reports do not reach the DC, every node shows a warning until the reports arrive", () => {
  const rig = started(1000, [N3, N1], [N3, N2]);
  rig.run(3000);
  const before = epoch(rig);
  assertEquals(warnings(rig, N1), []);
  rig.run(10_000);
  for (const name of rig.names) {
    const shown = warnings(rig, name);
    assert(shown.some((text) => /n1 receives .* from n3,.*MTU/.test(text)), `${name}: ${shown}`);
  }
  const logged = rig.reports(N1).filter(({ kind }) => kind === "reportsMissing");
  assertEquals(logged, [{ kind: "reportsMissing", node: N3, mtu: 1280 }]);
  assert(epoch(rig)! <= before! + 1, "the DC changes at most once");
  rig.network.heal();
  rig.run(3000);
  assertEquals(rig.names.flatMap((name) => warnings(rig, name)), []);
  assertEquals(instances(rig), [1, 1, 1, 1, 1, 1]);
});

Deno.test("if the DC does not receive its peers' reports, a node that does receive them becomes the DC and starts the resources", () => {
  // Elect the DC while the third node is off. Maintenance mode keeps the DC from starting any
  // resources.
  const rig = new LossyRig(clusterConfig({ nodes: 3, alone: RESOURCES }));
  for (const name of [N1, N2]) rig.start(name);
  rig.sendRequest(N1, { kind: "maintenance", node: null, on: true });
  rig.run(8000);
  const dc = rig.leader;
  for (const name of rig.names) rig.network.limitMtu(name, dc, 1000);
  rig.start(N3);
  rig.run(1000);
  rig.sendRequest(dc, { kind: "maintenance", node: null, on: false });
  rig.run(2000);
  assertEquals([rig.leader, instances(rig)], [dc, [0, 0, 0, 0, 0, 0]]);
  assertEquals(rig.splitBrainsDuring(() => rig.run(6000)), []);
  assertEquals(instances(rig), [1, 1, 1, 1, 1, 1]);
  const settled = epoch(rig);
  rig.run(12_000);
  assertEquals(epoch(rig), settled);
});

Deno.test("if every node is missing some peer's reports, no new DC is elected and no resource starts", () => {
  const rig = started(1000, [N1, N3], [N2, N3], [N3, N1], [N3, N2]);
  rig.run(3000);
  const before = epoch(rig);
  rig.run(12_000);
  assertEquals([epoch(rig), instances(rig)], [before, [0, 0, 0, 0, 0, 0]]);
});
