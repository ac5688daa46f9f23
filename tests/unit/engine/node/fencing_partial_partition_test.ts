/**
 * Tests fencing when the DC cannot reach a node but other members can. The DC must not treat that
 * node as down while any member receives its heartbeats.
 */
import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import { asNodeName, type NodeName } from "../../../../src/model/mod.ts";
import { Rig, WEB } from "./rig.ts";

const [N1, N2, N3, N4, N5] = ["n1", "n2", "n3", "n4", "n5"].map(asNodeName) as [
  NodeName,
  NodeName,
  NodeName,
  NodeName,
  NodeName,
];

/**
 * Returns a five-node cluster in which n2 runs the resources but cannot reach n1 or n4. Either n1
 * or n4 becomes the DC.
 */
function partlyPartitioned(requireQuorum: boolean): Rig {
  const rig = Rig.settled({
    nodes: 5,
    ...WEB,
    groups: ["web: vip nginx prefer n2"],
    more: [
      `[watchdog]\ndevice = "/dev/watchdog"\ntimeout = "2s"\nrequire_quorum = ${requireQuorum}`,
      '[[fence]]\nname = "dog"\nagent = "watchdog"',
    ],
  });
  cutFromN2(rig, [N1, N4]);
  rig.run(20_000);
  return rig;
}

function cutFromN2(rig: Rig, names: readonly NodeName[]): void {
  for (const name of names) {
    rig.network.cut(name, N2);
    rig.network.cut(N2, name);
  }
}

/**
 * Returns the resources that run on n2 and another host simultaneously during the next `length` ms.
 */
function splitBrainsDuring(rig: Rig, length: number): readonly string[] {
  const found = new Set<string>();
  rig.afterStep = () => {
    for (const id of rig.runsOn(N2)) {
      if (rig.names.some((name) => name !== N2 && rig.runsOn(name).includes(id))) found.add(id);
    }
  };
  rig.run(length);
  return [...found];
}

const coordinatorOf = (rig: Rig): NodeName =>
  rig.names.find((name) => rig.daemons.get(name)?.node.lastPlan)!;

for (const requireQuorum of [true, false]) {
  Deno.test(`watchdog fencing causes no split brain if some members still receive heartbeats from the node being fenced (require_quorum = ${requireQuorum})`, () => {
    const rig = partlyPartitioned(requireQuorum);
    rig.sendRequest(N1, { kind: "fence", node: N2, action: "off" });
    assertEquals(splitBrainsDuring(rig, 10_000), []);
    cutFromN2(rig, [N3, N5]);
    assertEquals(splitBrainsDuring(rig, 15_000), []);
    // By now n2 has stopped its resources or was reset, and another node has taken over.
    assertEquals(rig.runsOn(N2), []);
    assertEquals(rig.names.filter((name) => rig.runsOn(name).length > 0).length, 1);
  });
}

Deno.test("hb fence confirm is refused if any member still receives heartbeats from the node to be confirmed off", () => {
  const rig = partlyPartitioned(false);
  for (const name of [N1, N4]) {
    const problem = rig.sendRequest(name, { kind: "fenceConfirm", node: N2 });
    assert(problem?.includes("it is still sending heartbeats"), `${name}: ${problem}`);
  }
  assertEquals(splitBrainsDuring(rig, 10_000), []);
});

Deno.test("if an administrator wrongly runs hb fence confirm for a node that some members still reach, no split brain occurs", () => {
  const rig = partlyPartitioned(false);
  // The DC receives the fence confirmation while it is cut off from n3 and n5, the only nodes that
  // still reach n2.
  const coordinator = coordinatorOf(rig);
  for (const name of [N3, N5]) rig.network.cut(name, coordinator);
  rig.run(3000);
  rig.sendRequest(coordinator, { kind: "fenceConfirm", node: N2 });
  rig.network.heal();
  cutFromN2(rig, [N1, N4]);
  assertEquals(splitBrainsDuring(rig, 10_000), []);
});

Deno.test("if a hung node feeds its watchdog once more just before the timeout, watchdog fencing still prevents a split brain", () => {
  const rig = Rig.settled({
    nodes: 3,
    ...WEB,
    groups: ["web: vip nginx prefer n2"],
    more: ['[watchdog]\ntimeout = "8s"', '[[fence]]\nname = "dog"\nagent = "watchdog"'],
  });
  const daemon = rig.daemons.get(N2)!;
  rig.daemons.delete(N2);
  rig.run(rig.host(N2).resetAt! - rig.now - 100);
  rig.external.feed(N2, daemon);
  cutFromN2(rig, [N1, N3]);
  assertEquals(splitBrainsDuring(rig, 20_000), []);
  assertEquals([...rig.runsOn(N1), ...rig.runsOn(N3)], ["vip", "nginx"]);
});

for (const fencing of [[], ['[[fence]]\nname = "operator"\nagent = "manual"']]) {
  const variant = fencing.length === 0 ? "without fencing" : "with fencing";
  Deno.test(`if a node boots after a peer has crashed, it still accepts hb fence confirm for that peer (${variant})`, () => {
    const rig = Rig.settled({ nodes: 3, ...WEB, more: fencing });
    for (const name of [N1, N2]) rig.crash(name);
    rig.run(5000);
    rig.start(N1);
    rig.run(rig.config.initdead + 5000);
    assertEquals(rig.sendRequest(N1, { kind: "fenceConfirm", node: N2 }), null);
    rig.run(5000);
    for (const name of [N1, N3]) {
      const { nodes } = rig.daemons.get(name)!.node.snapshot(rig.now);
      assertEquals(nodes.find((node) => node.name === N2)?.stopEvidence, "fenced", name);
    }
    assertEquals([...rig.runsOn(N1), ...rig.runsOn(N3)], ["vip", "nginx"]);
  });
}
