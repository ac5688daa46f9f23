/**
 * A cold start with wait_for_all: no resource starts until all nodes have been online at the same
 * time.
 */
import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import type { NodeName } from "../../../../src/model/mod.ts";
import { clusterConfig, nodes } from "../../../support/cluster_config.ts";
import { Rig, WEB } from "./rig.ts";

const [N1, N2, N3] = nodes(3) as [NodeName, NodeName, NodeName];
const rigOf = (count: number) =>
  new Rig(clusterConfig({ nodes: count, cluster: ["wait_for_all = true"], ...WEB }));

const running = (rig: Rig) => rig.names.filter((name) => rig.runsOn(name).length > 0);
const waitsFor = (rig: Rig, name: NodeName) =>
  rig.daemons.get(name)?.node.snapshot(rig.now).quorum.waitsFor;

Deno.test("with wait_for_all, two of three nodes start no resources until the third node joins, even after initdead", () => {
  const rig = rigOf(3);
  rig.start(N1);
  rig.start(N2);
  rig.run(30_000);
  assertEquals(running(rig), []);
  assertEquals(waitsFor(rig, N1), [N3]);
  rig.start(N3);
  assert(rig.until(() => running(rig).length === 1, 3000) !== null);
  assertEquals(waitsFor(rig, N1), []);
});

Deno.test("with wait_for_all, a node starts no resources until its peer has joined, but takes over if the peer crashes later", () => {
  const rig = rigOf(2);
  rig.start(N2);
  rig.run(30_000);
  assertEquals(running(rig), []);
  rig.start(N1);
  rig.run(3000);
  assertEquals(running(rig), [N1]);
  rig.crash(N1);
  rig.run(4000);
  assertEquals(running(rig), [N2]);
});

Deno.test("a rebooted node forms a quorum with a running peer without waiting for the third node", () => {
  const rig = rigOf(3);
  for (const name of rig.names) rig.start(name);
  rig.run(3000);
  rig.crash(N3);
  rig.run(4000);
  rig.crash(N1);
  rig.run(4000);
  rig.start(N1);
  assert(rig.until(() => running(rig).length === 1, 4000) !== null, "nothing runs");
  assertEquals(waitsFor(rig, N1), []);
});

Deno.test("with wait_for_all, the last surviving node keeps its quorum and resources after its daemon restarts", () => {
  const rig = rigOf(2);
  for (const name of rig.names) rig.start(name);
  rig.run(3000);
  rig.crash(N1);
  rig.run(4000);
  rig.kill(N2);
  rig.run(500);
  rig.start(N2);
  rig.run(10_000);
  assertEquals(running(rig), [N2]);
  assertEquals(rig.daemons.get(N2)?.node.snapshot(rig.now).quorum.held, true);
});

Deno.test("the last of two nodes has a notice exactly if it would need its peer after a reboot", () => {
  const FENCING = ['[[fence]]\nname = "power"\nagent = "fence_first"\nmonitor = "off"'];
  const shapes = [
    { nodes: 2 },
    { nodes: 2, cluster: ["wait_for_all = true"] },
    { nodes: 2, more: FENCING },
  ];
  for (const shape of shapes) {
    const rig = Rig.settled({ ...WEB, ...shape });
    const hasNotice = () =>
      rig.daemons.get(N1)!.node.snapshot(rig.now).conditions!
        .some(({ code }) => code === "peer_needed_after_reboot");
    assert(!hasNotice());
    rig.sendInput(N2, { kind: "leave" });
    rig.run(10_000);
    const predicted = hasNotice();
    assertEquals(rig.daemons.get(N1)!.node.snapshot(rig.now).warnings, []);
    rig.crashPermanently(N2);
    rig.crash(N1);
    rig.start(N1);
    rig.run(60_000);
    assertEquals([predicted, hasNotice()], [running(rig).length === 0, false]);
  }
});
