/**
 * Two nodes, one of which receives no packets. Every test checks continuously that there is no
 * split brain.
 */
import "../../../support/pure.ts";
import { assert, assertEquals, assertLessOrEqual, assertStringIncludes } from "@std/assert";
import type { NodeName } from "../../../../src/model/mod.ts";
import { nodes } from "../../../support/cluster_config.ts";
import { Rig, WEB } from "../../../unit/engine/node/rig.ts";

const [N1, N2] = nodes(2) as [NodeName, NodeName];
const DEADTIME = 2000;
const LONG = 15_000;
const PING = '[[ping]]\naddress = "10.0.0.1"';
const RARE_PING = `${PING}\ninterval = "30s"`;
const FENCE = '[[fence]]\nname = "power"\nagent = "fence_first"\nmonitor = "off"';

const active = (rig: Rig): readonly NodeName[] =>
  rig.names.filter((name) => rig.runsOn(name).length > 0);

function pair(...more: readonly string[]): Rig {
  const rig = Rig.settled({ nodes: 2, ...WEB, more });
  assertEquals(active(rig), [N1]);
  rig.afterStep = () => assert(active(rig).length < 2, "split brain");
  return rig;
}

function losePing(rig: Rig, ...names: readonly NodeName[]): void {
  for (const name of names) rig.external.unreachablePings.add(`10.0.0.1<${name}`);
}

function dropInput(rig: Rig, name: NodeName): void {
  rig.network.cut(name === N1 ? N2 : N1, name);
  losePing(rig, name);
}

function repair(rig: Rig): void {
  rig.network.heal();
  rig.external.repair();
}

function reboot(rig: Rig, name: NodeName): void {
  rig.crash(name);
  rig.run(500);
  rig.start(name);
}

function keepsServing(rig: Rig, name: NodeName): void {
  assertEquals(rig.until(() => rig.runsOn(name).length < 2, LONG), null, "service interrupted");
}

/** Runs until `name` has taken over, and returns how long that took. */
function takesOver(rig: Rig, name: NodeName, within: number = LONG): number {
  const took = rig.until(() => rig.runsOn(name).length === 2, within);
  assert(took !== null, `${name} did not take over`);
  return took;
}

const warnings = (rig: Rig, name: NodeName): string =>
  rig.daemons.get(name)?.node.snapshot(rig.now).warnings.join("\n") ?? "";

const SETUPS = { "a ping node": [PING], "rare pings": [RARE_PING], fencing: [PING, FENCE] };

for (const [setup, more] of Object.entries(SETUPS)) {
  Deno.test(`with ${setup}, the active node keeps its resources if the standby receives no packets`, () => {
    const rig = pair(...more);
    dropInput(rig, N2);
    keepsServing(rig, N1);
    assertStringIncludes(warnings(rig, N2), "Node isolated: this node reaches neither n1 nor");
    assertStringIncludes(warnings(rig, N1), "Peer isolated: n2");
    repair(rig);
    keepsServing(rig, N1);
    assertEquals(warnings(rig, N1) + warnings(rig, N2), "");
    assertEquals(rig.names.flatMap((name) => rig.effects(name, "runFence")), []);
  });

  Deno.test(`with ${setup}, the standby takes over if the active node receives no packets`, () => {
    const rig = pair(...more);
    dropInput(rig, N1);
    takesOver(rig, N2, DEADTIME + 200);
    keepsServing(rig, N2);
  });
}

Deno.test("if one of two nodes receives no packets, its peer keeps quorum, regardless of which node is the DC", () => {
  for (const [isolated, peer] of [[N1, N2], [N2, N1]] as const) {
    const rig = pair(PING);
    dropInput(rig, isolated);
    rig.run(2 * DEADTIME);
    assertEquals(rig.reports(peer).filter(({ kind }) => kind === "quorum"), []);
  }
});

Deno.test("if the active node is disconnected from the network, it stops its resources before the standby takes over", () => {
  const rig = pair(PING);
  dropInput(rig, N1);
  rig.network.cut(N1, N2);
  takesOver(rig, N2, DEADTIME + 200);
});

Deno.test("the active node keeps its resources if the standby stops receiving packets long after it lost contact with the ping node", () => {
  const rig = pair(PING);
  losePing(rig, N2);
  rig.run(LONG);
  dropInput(rig, N2);
  keepsServing(rig, N1);
});

Deno.test("the active node keeps its resources if either daemon restarts while the standby receives no packets", () => {
  const rig = pair(PING);
  dropInput(rig, N2);
  for (const name of rig.names) {
    keepsServing(rig, N1);
    rig.kill(name);
    rig.run(100);
    rig.start(name);
  }
  keepsServing(rig, N1);
});

Deno.test("a node that receives no packets after its boot starts no resources, and does not prevent its peer from starting them", () => {
  const rig = pair(PING);
  dropInput(rig, N2);
  reboot(rig, N2);
  keepsServing(rig, N1);
  reboot(rig, N1);
  takesOver(rig, N1);
});

Deno.test("if an isolated standby regains contact with only the ping node, it delays its takeover to avoid a split brain", () => {
  const rig = pair(PING);
  dropInput(rig, N2);
  keepsServing(rig, N1);
  rig.external.repair();
  rig.run(1200);
  assertStringIncludes(warnings(rig, N2), "Takeover held back: this node was isolated");
  takesOver(rig, N2);
});

Deno.test("if a network outage lasts less than half of deadtime, the active node keeps its resources", () => {
  const rig = pair(PING);
  for (const name of rig.names) dropInput(rig, name);
  rig.run(DEADTIME * 0.45);
  repair(rig);
  keepsServing(rig, N1);
});

Deno.test("configured ping nodes do not delay a failover, even if neither cluster node can reach them", () => {
  for (const [ping, lostFor] of [[PING, 0], [RARE_PING, 0], [PING, 2500], [PING, LONG]] as const) {
    const rig = pair(ping);
    if (lostFor > 0) losePing(rig, N1, N2);
    rig.run(lostFor);
    // Only an overdue reply is repeated, and only until deadping.
    assertLessOrEqual(rig.effects(N2, "ping").length, lostFor > 0 ? 36 : 0);
    rig.crash(N1);
    const hasBegun = () =>
      rig.effects(N2, "runAgent").some(({ operation }) => operation.action === "start");
    assertEquals(hasBegun(), false);
    assertLessOrEqual(rig.until(hasBegun, LONG) ?? Infinity, DEADTIME + 2);
    takesOver(rig, N2, 150);
  }
});

Deno.test("if a ping node becomes unreachable after a failover, the new active node keeps its resources", () => {
  const rig = pair(PING);
  rig.crash(N1);
  takesOver(rig, N2);
  losePing(rig, N2);
  keepsServing(rig, N2);
});

Deno.test("if the peer and the ping node fail together, the remaining node takes over only after hb fence confirm", () => {
  const rig = pair(PING);
  rig.crash(N1);
  losePing(rig, N2);
  rig.run(LONG);
  assertEquals(active(rig), []);
  assertEquals(rig.sendRequest(N2, { kind: "fenceConfirm", node: N1 }), null);
  takesOver(rig, N2);
  keepsServing(rig, N2);
});

Deno.test("a rebooted standby does not take over while the active node still sends heartbeats, even if the active node receives none", () => {
  const rig = pair();
  dropInput(rig, N1);
  keepsServing(rig, N1);
  reboot(rig, N2);
  keepsServing(rig, N1);
  assertStringIncludes(warnings(rig, N2), "Takeover held back: n1 sends heartbeats");
  rig.crash(N1);
  takesOver(rig, N2, DEADTIME + 150);
  assertEquals(warnings(rig, N2), "");
});

Deno.test("if the standby receives no heartbeats, it takes over without split brain even if the active node's daemon restarts meanwhile", () => {
  const rig = pair();
  dropInput(rig, N2);
  rig.run(DEADTIME * 0.4);
  rig.kill(N1);
  rig.start(N1);
  takesOver(rig, N2);
});

/**
 * Blocks all packets to n1 and records the heartbeats that n1 sends meanwhile. Returns a function
 * that replays them to n2 in a loop.
 */
function record(rig: Rig): (duration: number) => void {
  dropInput(rig, N1);
  rig.run(LONG);
  repair(rig);
  const recording = rig.effects(N1, "send").filter(({ messageKind }) =>
    messageKind === "keepalive"
  );
  const [link] = rig.config.links;
  let next = 0;
  return (duration) => {
    for (let time = 0; time < duration; time += 200) {
      const sent = recording[next++ % recording.length];
      assert(sent !== undefined && link !== undefined);
      rig.sendInput(N2, { kind: "datagram", link: link.name, bytes: sent.datagram });
      rig.run(200);
    }
  };
}

Deno.test("replayed heartbeats from the peer's earlier generation do not delay a failover", () => {
  const rig = pair();
  const replay = record(rig);
  rig.kill(N1);
  rig.start(N1);
  rig.run(LONG);
  assertEquals(active(rig), [N1]);
  rig.crash(N1);
  replay(DEADTIME + 200);
  assertEquals(active(rig), [N2]);
});

for (const isConfirmed of [false, true]) {
  const end = isConfirmed ? "an operator confirms" : "the recording repeats";
  Deno.test(`replayed heartbeats of a crashed peer keep a rebooted node from taking over only until ${end}`, () => {
    const rig = pair();
    const replay = record(rig);
    rig.crash(N1);
    reboot(rig, N2);
    replay(7000);
    assertEquals(active(rig), []);
    if (isConfirmed) assertEquals(rig.sendRequest(N2, { kind: "fenceConfirm", node: N1 }), null);
    replay(isConfirmed ? 1000 : LONG);
    assertEquals(active(rig), [N2]);
  });
}

Deno.test("replayed heartbeats of a crashed peer do not stop the surviving node's resources", () => {
  const rig = pair();
  const replay = record(rig);
  rig.crash(N1);
  reboot(rig, N2);
  takesOver(rig, N2);
  rig.afterStep = () => assertEquals(rig.runsOn(N2).length, 2);
  replay(LONG);
});
