/**
 * Tests the quorum override, with which an administrator allows a minority of the nodes to run the
 * resources.
 */
import "../../../support/pure.ts";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { asNodeName, type NodeName } from "../../../../src/model/mod.ts";
import { clusterConfig, type ClusterShape } from "../../../support/cluster_config.ts";
import { LossyRig } from "./lossy_rig.ts";

const [N1, N2, N3] = [asNodeName("n1"), asNodeName("n2"), asNodeName("n3")];
const [N4, N5] = [asNodeName("n4"), asNodeName("n5")];
const FENCE = '[[fence]]\nname = "pdu"\nagent = "fence_test"\nmonitor = "off"';
const ARBITER = '[arbiter]\nkind = "etcd"\nendpoints = ["http://10.0.0.9:2379"]';
const THREE: ClusterShape = { nodes: 3 };
const WITNESS: ClusterShape = { nodes: 3, node: { n3: ["witness = true"] } };
const WITH_ARBITER: ClusterShape = { nodes: 2, more: [ARBITER] };

/**
 * Returns a cluster in which all hosts have lost power, the arbiter is unreachable, and only the
 * nodes in `returning` have booted again.
 */
function afterPowerLoss(shape: ClusterShape, returning = [N1], uptime = 2100): LossyRig {
  const rig = LossyRig.started(clusterConfig({ groups: ["web: vip nginx"], ...shape }), 5000);
  for (const name of rig.names) {
    rig.crash(name);
    rig.external.arbiter.unreachableFrom.add(name);
  }
  rig.run(20_000);
  for (const name of returning) rig.start(name);
  rig.run(uptime);
  rig.steps.length = 0;
  return rig;
}

const absent = (rig: LossyRig): NodeName[] => rig.names.filter((name) => !rig.daemons.has(name));

const override = (rig: LossyRig, nodes = absent(rig), on = N1): string | null =>
  rig.sendRequest(on, { kind: "overrideQuorum", nodes });

function overridden(shape: ClusterShape, returning = [N1]): LossyRig {
  const rig = afterPowerLoss(shape, returning);
  assertEquals(override(rig), null);
  rig.run(1000);
  assertEquals(rig.activeNodesOf("nginx").length, 1);
  rig.steps.length = 0;
  return rig;
}

const quorumOf = (rig: LossyRig, name = N1) => rig.daemons.get(name)!.node.snapshot(rig.now).quorum;

function assertUndisturbed(rig: LossyRig): void {
  const actions = rig.names.flatMap((name) => rig.effects(name, "runAgent"))
    .map(({ operation }) => operation.action);
  assertEquals(actions.filter((action) => action === "stop" || action === "start"), []);
  assertEquals(rig.activeNodesOf("nginx").length, 1);
}

function restart(rig: LossyRig, name = N1): void {
  rig.kill(name);
  rig.run(300);
  rig.start(name);
}

const SHAPES = { "three nodes": THREE, "a witness": WITNESS, "an arbiter": WITH_ARBITER };

for (const [name, base] of Object.entries(SHAPES)) {
  const variants: Readonly<Record<string, ClusterShape>> = {
    "no fencing": base,
    "fencing": { ...base, more: [...base.more ?? [], FENCE] },
    "wait_for_all": { ...base, cluster: ["wait_for_all = true"] },
  };
  for (const [variant, shape] of Object.entries(variants)) {
    Deno.test(`a quorum override survives daemon restarts and ends when a majority returns: ${name}, ${variant}`, () => {
      const rig = overridden(shape);
      for (const pause of [500, 3000, 20_000]) {
        restart(rig);
        rig.run(pause);
      }
      assertEquals(quorumOf(rig), {
        held: true,
        votes: 1,
        of: 3,
        waitsFor: [],
        override: { proxy: N1, nodes: absent(rig) },
      });
      rig.start(N2);
      rig.run(10_000);
      assertEquals(quorumOf(rig), { held: true, votes: 2, of: 3, waitsFor: [] });
      assertUndisturbed(rig);
      assertEquals(rig.effects(N1, "runFence"), []);
    });
  }
}

Deno.test("a minority does not gain quorum when an administrator confirms that all other nodes are fenced", () => {
  const rig = afterPowerLoss(THREE);
  for (const node of [N2, N3]) {
    assertEquals(rig.sendRequest(N1, { kind: "fenceConfirm", node }), null);
  }
  rig.run(20_000);
  assertEquals(rig.runsOn(N1), []);
  assertEquals(quorumOf(rig), { held: false, votes: 1, of: 3, waitsFor: [] });
});

Deno.test("to override quorum, an administrator must list every unreachable node, except a witness whose vote is not needed", () => {
  assertMatch(override(afterPowerLoss(THREE), [N2]) ?? "", /must also name n3/);
  const rig = afterPowerLoss({ ...WITNESS, cluster: ["wait_for_all = true"] });
  assertMatch(override(rig, [N3]) ?? "", /must also name n2/);
  assertEquals(override(rig, [N2]), null);
  rig.run(1000);
  assertEquals(rig.activeNodesOf("nginx"), [N1]);
  const heavy = afterPowerLoss({ nodes: 3, node: { n3: ["witness = true", "votes = 2"] } });
  assertMatch(override(heavy, [N2]) ?? "", /must also name n3/);
});

Deno.test("hb refuses to override quorum if a node that the administrator lists as powered off may still be running", () => {
  assertMatch(override(afterPowerLoss(THREE, [N1], 500)) ?? "", /repeat the command in 2 s/);
  const five = afterPowerLoss({ nodes: 5 }, [N1, N2]);
  assertMatch(override(five, [N2, N3, N4, N5]) ?? "", /n2 is not powered off/);

  const oneWay = afterPowerLoss(THREE);
  oneWay.network.cut(N1, N2);
  oneWay.start(N2);
  oneWay.run(3000);
  assertMatch(override(oneWay, [N2, N3]) ?? "", /n2 .* sends heartbeats but does not receive/);

  const split = afterPowerLoss(WITH_ARBITER, [N2]);
  split.external.arbiter.repair();
  split.run(20_000);
  split.partition(N1, N2);
  split.start(N1);
  split.run(10_000);
  assertMatch(override(split, [N2]) ?? "", /n2 has the arbiter's vote/);
  for (const rig of [five, oneWay, split]) {
    rig.run(10_000);
    assertEquals(rig.runsOn(N1), []);
  }
});

Deno.test("if an administrator overrode quorum while the arbiter was down, the override ends when the arbiter is reachable again", () => {
  const rig = overridden(WITH_ARBITER);
  rig.external.arbiter.repair();
  rig.run(20_000);
  assertEquals(quorumOf(rig).override, undefined);
  assertUndisturbed(rig);
});

Deno.test("when returning nodes end a quorum override, the active node keeps its resources even if it receives their heartbeats late", () => {
  const rig = overridden({ nodes: 5, groups: ["web: vip nginx prefer n2"] }, [N1, N2]);
  rig.loses = (from, to) => from !== N1 && to === N2;
  for (const name of absent(rig)) rig.start(name);
  rig.run(800);
  assertEquals([quorumOf(rig).override, rig.activeNodesOf("nginx")], [undefined, [N2]]);
  rig.loses = () => false;
  rig.run(5000);
  assertUndisturbed(rig);
});

Deno.test("if a node with a quorum override regains a majority and then loses it, the override does not apply again", () => {
  const rig = overridden(THREE);
  rig.start(N2);
  rig.run(1000);
  const doubles = rig.splitBrainsDuring(() => {
    for (const peer of [N2, N3]) rig.partition(N1, peer);
    restart(rig);
    rig.start(N3);
    rig.run(20_000);
  });
  assertEquals([doubles, rig.runsOn(N1), rig.activeNodesOf("nginx").length], [[], [], 1]);
});

Deno.test("if a node returns but the cluster still lacks a majority, the quorum override stays active for the remaining missing nodes", () => {
  const rig = overridden({ nodes: 5 });
  rig.start(N2);
  rig.run(3000);
  assertEquals(quorumOf(rig, N2).override, { proxy: N1, nodes: [N3, N4, N5] });
  rig.crash(N2);
  rig.run(10_000);
  assertEquals(quorumOf(rig).override, { proxy: N1, nodes: [N3, N4, N5] });
  assertUndisturbed(rig);
});

Deno.test("if the node with a quorum override reboots, shuts down cleanly or stalls for a long time, it loses quorum", () => {
  const ends: readonly ((rig: LossyRig) => void)[] = [
    (rig) => rig.crash(N1),
    (rig) => rig.sendInput(N1, { kind: "leave" }),
    (rig) => rig.pause(N1),
  ];
  for (const end of ends) {
    const rig = overridden(THREE);
    end(rig);
    rig.run(6000);
    rig.resume(N1);
    rig.start(N1);
    rig.run(20_000);
    assertEquals([rig.runsOn(N1), quorumOf(rig).held], [[], false]);
  }
});

Deno.test("if a node is partitioned from the node that has the quorum override, it loses quorum and its resources fail over", () => {
  for (const isConcurrent of [false, true]) {
    const rig = afterPowerLoss({ nodes: 5, groups: ["web: vip nginx prefer n2"] }, [N1, N2]);
    assertEquals(override(rig), null);
    if (isConcurrent) assertEquals(override(rig, absent(rig), N2), null);
    rig.run(3000);
    assertEquals(rig.activeNodesOf("nginx"), [N2]);
    rig.steps.length = 0;
    for (const name of [N1, N2]) {
      restart(rig, name);
      rig.run(10_000);
    }
    assertUndisturbed(rig);
    const doubles = rig.splitBrainsDuring(() => {
      rig.partition(N1, N2);
      rig.run(20_000);
    });
    assertEquals([doubles, rig.activeNodesOf("nginx"), quorumOf(rig, N2).held], [[], [N1], false]);
  }
});

Deno.test("a node keeps its resources without reaching the DC, as long as it reaches the node that has the quorum override", () => {
  const rig = afterPowerLoss({ nodes: 7, groups: ["web: vip prefer n2"] }, [N1, N2, N3], 6000);
  assertEquals(override(rig, absent(rig), N3), null);
  rig.run(3000);
  assertEquals([rig.leader, rig.activeNodesOf("vip")], [N1, [N2]]);
  const doubles = rig.splitBrainsDuring(() => {
    rig.loses = (from, to) => [from, to].includes(N1) && [from, to].includes(N2);
    rig.run(20_000);
  });
  assertEquals([doubles, rig.activeNodesOf("vip")], [[], [N2]]);
});

Deno.test("if a node with a quorum override reconnects to a majority, it gives up the override and the split brain ends", () => {
  const rig = overridden(THREE);
  const repairs = [N2, N3].map((peer) => rig.partition(N1, peer));
  for (const name of [N2, N3]) rig.start(name);
  rig.run(10_000);
  assertEquals(rig.activeNodesOf("nginx").length, 2);
  for (const repair of repairs) repair();
  rig.run(5000);
  assertEquals([rig.activeNodesOf("nginx").length, quorumOf(rig).override], [1, undefined]);
  assert(rig.reports(N1).some((event) => event.kind === "quorumOverride" && !event.nodes.length));
});

Deno.test("with two nodes and wait_for_all, a quorum override gives one node quorum with only its own vote", () => {
  const rig = overridden({ nodes: 2, cluster: ["wait_for_all = true"], more: [FENCE] });
  assertEquals(quorumOf(rig), { held: true, votes: 1, of: 2, waitsFor: [] });
});
