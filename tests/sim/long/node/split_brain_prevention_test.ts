/** With three or more nodes, no sequence of link failures causes a split brain. */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { Random } from "../../../../src/base/mod.ts";
import type { NodeName } from "../../../../src/model/mod.ts";
import { clusterConfig } from "../../../support/cluster_config.ts";
import { Rig, WEB } from "../../../unit/engine/node/rig.ts";

/** Returns the resources that ran on two hosts simultaneously while `play` ran. */
function splitBrainsDuring(rig: Rig, play: () => void): readonly string[] {
  const found = new Set<string>();
  rig.afterStep = () => {
    for (const { id } of rig.config.resources) {
      const on = rig.names.filter((name) => rig.host(name).running.has(id));
      if (on.length > 1) found.add(`${id} on ${on.join(" and ")}`);
    }
  };
  play();
  return [...found];
}

/**
 * Runs this scenario on three nodes (the active node, the DC and a third node), and returns any
 * split brains:
 * - The DC loses contact with the active node, and the third node stops receiving the DC's
 *   messages.
 * - After `silence` ms, the third node receives the DC's messages again, but loses contact with the
 *   active node.
 */
function coordinatorComesBack(silence: number): readonly string[] {
  const rig = Rig.settled({ nodes: 3, ...WEB });
  const coordinator = rig.names.find((name) => rig.daemons.get(name)?.node.lastPlan)!;
  const activeNode = rig.names.find((name) => rig.runsOn(name).length > 0)!;
  const third = rig.names.find((name) => name !== coordinator && name !== activeNode);
  if (third === undefined) throw new Error("the active node is the DC");
  return splitBrainsDuring(rig, () => {
    rig.network.cut(activeNode, coordinator);
    for (const name of [activeNode, third]) rig.network.cut(coordinator, name);
    rig.run(silence);
    rig.network.heal();
    for (const name of [coordinator, third]) {
      rig.network.cut(activeNode, name);
      rig.network.cut(name, activeNode);
    }
    rig.run(5000);
  });
}

/**
 * Runs this scenario on three nodes (the active node, the DC and a third node), and returns any
 * split brains:
 * - The third node, and later the DC, stop receiving the active node's heartbeats.
 * - After another `silence` ms, the third node receives them again.
 * - At that moment the DC stops receiving messages from the third node, so it keeps that node's
 *   outdated report.
 */
function memberRegainsActiveNode(silence: number): readonly string[] {
  const rig = Rig.settled({ nodes: 3, ...WEB });
  const coordinator = rig.names.find((name) => rig.daemons.get(name)?.node.lastPlan)!;
  const activeNode = rig.names.find((name) => rig.runsOn(name).length > 0)!;
  const third = rig.names.find((name) => name !== coordinator && name !== activeNode);
  if (third === undefined) throw new Error("the active node is the DC");
  return splitBrainsDuring(rig, () => {
    rig.network.cut(activeNode, third);
    rig.run(5000);
    rig.network.cut(activeNode, coordinator);
    rig.run(silence);
    rig.network.heal();
    for (const name of [activeNode, third]) rig.network.cut(name, coordinator);
    rig.run(5000);
  });
}

/** Breaks and restores single link directions at random, many times within one deadtime. */
function flapLinks(seed: number): readonly string[] {
  const random = new Random(seed);
  const rig = new Rig(clusterConfig({ nodes: random.pick([3, 3, 4, 5]), ...WEB }), seed);
  for (const name of rig.names) rig.start(name);
  rig.run(3000);
  return splitBrainsDuring(rig, () => {
    for (let change = 0; change < 12; change += 1) {
      if (random.chance(0.5)) rig.network.heal();
      for (const from of rig.names) {
        for (const to of rig.names) if (random.chance(0.35)) rig.network.cut(from, to);
      }
      rig.run(random.between(50, 1800));
    }
  });
}

Deno.test("if an isolated DC regains contact with a standby node but not with the active node, no split brain occurs", () => {
  for (let silence = 100; silence <= 2000; silence += 100) {
    assertEquals(coordinatorComesBack(silence), [], `after ${silence} ms`);
  }
});

Deno.test("an outdated report from a third node that the active node is dead does not make the DC cause a split brain", () => {
  for (let silence = 100; silence <= 2000; silence += 100) {
    assertEquals(memberRegainsActiveNode(silence), [], `after ${silence} ms`);
  }
});

Deno.test("links that flap in one direction never cause a split brain", () => {
  const found = [77, 616, 1024, 1187];
  for (const seed of [...Array.from({ length: 30 }, (_, index) => index + 1), ...found]) {
    assertEquals(flapLinks(seed), [], `seed ${seed}`);
  }
});

/**
 * Runs this scenario on three nodes, and returns any split brains:
 * - n1, the active node, shuts down.
 * - While n3 is in a network partition, n1 starts again and takes the resources back.
 * - n2's daemon restarts, and loses its in-memory record of n1's return. It then forms a majority
 *   with n3.
 */
function returnDuringPartition(outage: number): readonly string[] {
  const rig = Rig.settled({ nodes: 3, ...WEB, cluster: ["auto_failback = true"] });
  const [n1, n2, n3] = rig.names as [NodeName, NodeName, NodeName];
  rig.sendInput(n1, { kind: "leave" });
  rig.run(2000);
  return splitBrainsDuring(rig, () => {
    for (const name of [n1, n2]) {
      rig.network.cut(n3, name);
      rig.network.cut(name, n3);
    }
    rig.run(1500);
    rig.start(n1);
    rig.until(() => rig.runsOn(n1).length === 2, 10_000);
    assertEquals(rig.runsOn(n1), ["vip", "nginx"]);
    rig.network.heal();
    for (const name of [n2, n3]) rig.network.cut(n1, name);
    rig.kill(n2);
    rig.run(100);
    rig.start(n2);
    rig.run(outage);
    rig.network.heal();
    rig.run(5000);
  });
}

Deno.test("if a node shuts down and restarts during a network partition, a peer that missed the restart causes no split brain", () => {
  for (const outage of [100, 200, 300, 400, 500, 600]) {
    assertEquals(returnDuringPartition(outage), [], `unreachable for ${outage} ms`);
  }
});

Deno.test("with no_quorum = ignore, the last of three nodes runs all resources", () => {
  const cluster = ['no_quorum = "ignore"'];
  const rig = Rig.settled({ nodes: 3, ...WEB, groups: ["web: vip nginx prefer n2"], cluster });
  const [last, ...others] = rig.names;
  others.forEach((name) => rig.crash(name));
  rig.run(10_000);
  assertEquals(rig.runsOn(last!), ["vip", "nginx"]);
});
