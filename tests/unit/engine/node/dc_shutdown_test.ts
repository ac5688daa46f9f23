/** Tests which quorum events the nodes log after a clean shutdown or a restart. */
import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import type { NodeName } from "../../../../src/model/mod.ts";
import { clusterConfig } from "../../../support/cluster_config.ts";
import { Rig, WEB } from "./rig.ts";

const quorumChanges = (rig: Rig, name: NodeName): readonly boolean[] =>
  rig.reports(name).flatMap((event) => event.kind === "quorum" ? [event.held] : []);

/** Begins the shutdown of the DC, and returns the other nodes. */
function stopDc(rig: Rig, members: readonly NodeName[]): readonly NodeName[] {
  const dc = rig.daemons.get(members[0]!)?.node.snapshot(rig.now).coordinator;
  assert(dc);
  rig.sendInput(dc, { kind: "leave" });
  return members.filter((name) => name !== dc);
}

Deno.test("if the DC shuts down cleanly, the remaining nodes log a loss of quorum only if they are no longer a majority", () => {
  const rig = Rig.settled({ nodes: 3, ...WEB });
  const two = stopDc(rig, rig.names);
  rig.run(5000);
  assertEquals(two.map((name) => quorumChanges(rig, name)), [[], []]);
  const one = stopDc(rig, two);
  rig.run(500);
  assertEquals(one.map((name) => quorumChanges(rig, name)), [[false]]);
});

Deno.test("if the DC shuts down cleanly and the remaining nodes cannot elect a new DC, they log a loss of quorum", () => {
  const rig = Rig.settled({ nodes: 3, ...WEB });
  const [first, second] = stopDc(rig, rig.names) as [NodeName, NodeName];
  rig.network.cut(first, second);
  rig.network.cut(second, first);
  rig.run(5000);
  assertEquals([quorumChanges(rig, first), quorumChanges(rig, second)], [[false], [false]]);
});

Deno.test("if a daemon restarts within deadtime, no node logs a loss of quorum", () => {
  for (const nodes of [2, 3]) {
    const rig = Rig.settled({ nodes, ...WEB });
    for (const pause of [200, 700, 1300]) {
      for (const name of rig.names) {
        rig.kill(name);
        rig.run(pause);
        rig.start(name);
        rig.run(5000);
        const losers = rig.names.filter((one) => quorumChanges(rig, one).includes(false));
        assertEquals(losers, [], `${name} of ${nodes} nodes, after ${pause} ms`);
      }
    }
  }
});

Deno.test("if the DC restarts and then receives nothing, its peer logs a loss of quorum", () => {
  const rig = Rig.settled({ nodes: 2, ...WEB });
  const dc = rig.daemons.get(rig.names[0]!)!.node.snapshot(rig.now).coordinator!;
  const peer = rig.names.find((name) => name !== dc)!;
  rig.kill(dc);
  rig.network.cut(peer, dc);
  rig.start(dc);
  rig.run(rig.config.deadtime + 300);
  assertEquals(quorumChanges(rig, peer), [false]);
});

Deno.test("if all nodes start together, none logs a loss of quorum", () => {
  for (let seed = 15; seed < 20; seed++) {
    const rig = new Rig(clusterConfig({ nodes: 2 + seed % 4, ...WEB }), seed);
    for (const name of rig.names.toReversed()) {
      rig.start(name);
      rig.run([0, 1, 3, 20, 150][seed % 5]!);
    }
    rig.run(1500);
    for (const name of rig.names) assertEquals(quorumChanges(rig, name), [true], `seed ${seed}`);
  }
});
