import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import fc from "fast-check";
import { Membership } from "../../../../src/engine/membership/mod.ts";
import {
  asInstant,
  asLinkName,
  asNodeName,
  type InheritedLease,
  NEVER,
} from "../../../../src/model/mod.ts";
import type { FullHeartbeatMessage, ReceivedDatagram } from "../../../../src/engine/wire/mod.ts";
import { clusterConfig } from "../../../support/cluster_config.ts";
import { ETH0, keepalive, LEASE, received } from "./membership_cluster.ts";

const ETH1 = asLinkName("bcast:eth1");
const N1 = asNodeName("n1");
const N2 = asNodeName("n2");
const N3 = asNodeName("n3");
const CONFIG = clusterConfig({ nodes: 3, interfaces: ["eth0", "eth1"] });
const GENERATION = 7;

/** The `Membership` of n1, started at time 0, with helpers that deliver messages from n2. */
class MembershipHarness {
  readonly membership: Membership;

  constructor(left: InheritedLease | null = null) {
    this.membership = new Membership(CONFIG, N1, GENERATION, asInstant(0), left);
  }

  receive(
    at: number,
    seq: number,
    message: FullHeartbeatMessage | null = null,
    more: Partial<ReceivedDatagram> = {},
  ) {
    const datagram = { ...received({ from: N2, generation: 1, seq, message }, at), ...more };
    return this.membership.receive(datagram, ETH0, asInstant(at))?.map(summarize);
  }

  tick(at: number) {
    return this.membership.tick(asInstant(at)).map(summarize);
  }

  get peer() {
    return this.membership.peer(N2);
  }
}

const summarize = (event: { readonly kind: string; readonly node?: string | null }): string =>
  `${event.kind} ${event.node ?? ""}`.trim();

const echo = (seq: number, generation = GENERATION) =>
  keepalive([{ node: N1, generation, seq, alive: true, direct: true, twins: false }]);

Deno.test("a peer becomes late exactly at warntime and dead exactly at deadtime", () => {
  const node = new MembershipHarness();
  assertEquals(node.receive(100, 1), ["link n2", "peerAlive n2"]);
  assertEquals(node.tick(1099), []);
  assertEquals(node.tick(1100), ["peerLate n2"]);
  assertEquals(node.tick(1101), []);
  assertEquals(node.tick(2099), []);
  assertEquals(node.tick(2100), ["peerDead n2", "link n2"]);
  assertEquals(node.peer, {
    kind: "silent",
    cause: "silence",
    discount: 0,
    echoedSentAt: null,
    generation: 1,
    seq: 1,
    lastHeartbeatAt: asInstant(100),
    offset: { least: 0, notedAt: asInstant(100) },
    report: null,
  });
});

Deno.test("if a heartbeat arrives from an overdue peer, the node reports the peer as recovered and records the heartbeat gap", () => {
  const node = new MembershipHarness();
  node.receive(0, 1);
  node.tick(1500);
  assertEquals(node.receive(1600, 2), ["peerRecovered n2"]);
  assertEquals(node.receive(1700, 3), []);
  assertEquals(node.membership.longestGap(N2, asInstant(1700)), 1600);
});

Deno.test("a peer's longest heartbeat gap counts stalls of that peer, but not packet loss", () => {
  const worstOf = (seq: number) => {
    const node = new MembershipHarness();
    node.receive(0, 1);
    node.tick(2000);
    node.receive(3000, seq);
    return node.membership.longestGap(N2, asInstant(3000));
  };
  assertEquals(worstOf(2), 3000, "the peer stalled");
  assertEquals(worstOf(16), 0, "fourteen keepalives were lost");
});

Deno.test("a peer that was never seen is declared dead only after initdead", () => {
  const node = new MembershipHarness();
  assertEquals(node.tick(4999), []);
  assertEquals(node.membership.off(N2), false);
  assertEquals(node.tick(5000), ["peerDead n2", "peerDead n3"]);
  assertEquals(node.membership.off(N2), true);
});

Deno.test("a peer that announces its shutdown is offline immediately, and stays offline until its daemon restarts", () => {
  const node = new MembershipHarness();
  node.receive(0, 1);
  assertEquals(node.receive(100, 2, keepalive([], "left")), ["peerLeft n2"]);
  assertEquals(node.receive(200, 3, keepalive([])), []);
  assertEquals(node.membership.off(N2), true);
  assertEquals(node.receive(300, 1, null, { generation: 2 }), ["link n2", "peerAlive n2"]);
  assertEquals(node.membership.off(N2), false);
});

Deno.test("a connection counts as two-way only if the peer acknowledges a recent message from the daemon's current generation", () => {
  const node = new MembershipHarness();
  node.membership.noteSent(10, asInstant(1000));
  node.receive(1001, 1, keepalive([]));
  assertEquals(node.membership.isMutual(N2), false, "no echo");
  node.receive(1002, 2, echo(10, GENERATION - 1));
  assertEquals(node.membership.isMutual(N2), false, "an echo of an earlier generation");
  node.receive(1003, 3, echo(11));
  assertEquals(node.membership.isMutual(N2), false, "an echo of an unsent message");
  node.receive(1004, 4, echo(10));
  assertEquals(node.membership.isMutual(N2), true);
  assertEquals(node.receive(1000 + LEASE, 5, echo(10)), []);
  assertEquals(node.receive(1001 + LEASE, 6, echo(10)), ["notHeard n2"]);
  assertEquals(node.membership.isMutual(N2), false, "that was too long ago");
});

Deno.test("with three nodes, one peer's acknowledgement renews the lease from the time at which the acknowledged message was sent", () => {
  const node = new MembershipHarness();
  node.membership.noteSent(10, asInstant(1000));
  node.receive(2000, 1, echo(10));
  assertEquals(node.membership.hasQuorumLease(asInstant(1000 + LEASE)), true);
  assertEquals(node.membership.hasQuorumLease(asInstant(1001 + LEASE)), false);
});

Deno.test("a node's lease ends early if a restarted peer has run for a whole lease duration without acknowledging the node", () => {
  const node = new MembershipHarness();
  node.membership.noteSent(10, asInstant(1000));
  node.receive(1001, 1, echo(10));
  const next = { from: N2, generation: 2, seq: 1 };
  const receiveFromSuccessor = (seq: number, listening: number, at: number) =>
    node.membership.receive(
      received({ ...next, seq, message: keepalive([], "starting", listening) }, at),
      ETH1,
      asInstant(at),
    );
  receiveFromSuccessor(1, 10, 1300);
  assertEquals(node.membership.hasQuorumLease(asInstant(1000 + LEASE)), true);
  assertEquals(node.membership.hasQuorumLease(asInstant(1001 + LEASE)), false);
  // Simulate a pause of this host that also stopped its clock, so that its lease still appears
  // valid. The restarted peer, however, reports that it has run for a whole lease without
  // acknowledging this node. The lease must therefore count as expired.
  receiveFromSuccessor(2, LEASE, 1400);
  assertEquals(node.membership.hasQuorumLease(asInstant(1400)), false);
});

Deno.test("a heartbeat that arrives after a newer one is ignored", () => {
  const node = new MembershipHarness();
  node.membership.noteSent(10, asInstant(1000));
  node.receive(1002, 8, echo(10));
  node.receive(1003, 7, keepalive([], "left"));
  assertEquals(node.membership.isMutual(N2), true);
});

Deno.test("a late duplicate datagram on another link marks that link as up, but does not keep the peer alive", () => {
  const node = new MembershipHarness();
  node.receive(0, 1);
  const fields = { from: N2, generation: 1, seq: 1, message: null };
  const copy = { ...received(fields, null), first: false };
  const events = node.membership.receive(copy, ETH1, asInstant(1900));
  assertEquals(events?.map(summarize), ["link n2"]);
  assertEquals(node.tick(2000), ["peerDead n2", "link n2"]);
  node.membership.receive({ ...copy, seq: 0 }, ETH1, asInstant(2100));
  assertEquals(node.membership.off(N2), true, "a replay does not revive a dead peer");
});

Deno.test("if a node is paused, it does not count the pause as time without heartbeats from its peers", () => {
  const node = new MembershipHarness();
  node.receive(0, 1);
  node.membership.discountPause(3000, asInstant(3100));
  assertEquals(node.tick(3100), []);
  assertEquals(node.tick(3999), []);
  assertEquals(node.tick(4000), ["peerLate n2"]);
  node.membership.discountPause(9000, asInstant(4100));
  assertEquals(
    node.peer.kind === "alive" && node.peer.lastHeartbeatAt,
    asInstant(4100),
    "not later than now",
  );
});

Deno.test("a node's lease expires even while the node is paused", () => {
  const node = new MembershipHarness();
  node.membership.noteSent(10, asInstant(0));
  node.receive(1, 1, echo(10));
  node.membership.discountPause(5000, asInstant(5001));
  assertEquals(node.membership.hasQuorumLease(asInstant(5001)), false);
});

Deno.test("after a node resumes from a long pause, it waits for initdead before it declares its peers dead", () => {
  const node = new MembershipHarness();
  node.receive(0, 1);
  node.membership.resetAfterPause(asInstant(9000));
  assertEquals(node.peer, { kind: "unseen", dead: false });
  assertEquals(node.membership.hasInitdeadPassed(asInstant(13_999)), false);
  assertEquals(node.tick(13_999).filter((event) => event.startsWith("peer")), []);
  assertEquals(node.tick(14_000), ["peerDead n2", "peerDead n3"]);
});

Deno.test("after a node resumes from a long pause, it still marks links as down if they carry no heartbeats", () => {
  const node = new MembershipHarness();
  node.receive(0, 1);
  node.membership.resetAfterPause(asInstant(1000));
  node.tick(2000);
  assertEquals(node.membership.links.of(N2, asInstant(2000)).map(({ up }) => up), [false, false]);
});

Deno.test("if one link carries no heartbeats for deadtime, only that link is marked as down", () => {
  const node = new MembershipHarness();
  node.receive(0, 1);
  const other = received({ from: N2, generation: 1, seq: 2, message: null }, 1500);
  node.membership.receive(other, ETH1, asInstant(1500));
  assertEquals(node.tick(1999), []);
  assertEquals(node.tick(2000), ["link n2"]);
  assertEquals(node.membership.links.of(N2, asInstant(2000)).map(({ up }) => up), [false, true]);
});

Deno.test("a node allows for a serial link's transmission delay only if no network link to the peer is up", () => {
  const node = new MembershipHarness();
  const line = asLinkName("serial:ttyS0");
  const devices = { [N1]: "/dev/ttyS0", [N2]: "/dev/ttyS0" };
  const serial = { kind: "serial", name: line, devices, baud: 20_000 } as const;
  node.membership.configure({ ...CONFIG, links: [...CONFIG.links, serial] });
  const delay = () => node.membership.links.delay(N2);
  assertEquals(delay(), 0);
  node.membership.receive(
    received({ from: N2, generation: 1, seq: 1, message: null }, 0),
    line,
    asInstant(0),
  );
  assertEquals(delay(), 1000);
  node.receive(10, 2);
  assertEquals(delay(), 0);
});

Deno.test("after a configuration change, a node discards its membership state for removed peers and keeps it for remaining peers", () => {
  const node = new MembershipHarness();
  node.receive(0, 1);
  node.membership.configure(clusterConfig({ nodes: 2 }));
  assertEquals(node.membership.names, [N2]);
  assertEquals(node.peer.kind, "alive");
  node.membership.configure(CONFIG);
  assertEquals(node.membership.peer(N3), { kind: "unseen", dead: false });
  assertEquals(node.membership.off(N3), false, "the node may have joined the other nodes long ago");
  node.membership.expectNoHeartbeats([N3]);
  assertEquals(node.membership.off(N3), true);
});

Deno.test("if deadtime changes, the recorded longest gap between a peer's heartbeats is reset", () => {
  const node = new MembershipHarness();
  node.receive(0, 1);
  node.receive(900, 2);
  assertEquals(node.membership.longestGap(N2, asInstant(900)), 900);
  node.membership.configure({ ...CONFIG, deadtime: 800, warntime: 400 });
  assertEquals(node.membership.longestGap(N2, asInstant(900)), 0);
});

Deno.test("the membership timer always advances its deadline when it fires, so it cannot cause a busy loop", async () => {
  const arrivalTime = fc.double({ min: 0, max: 5000, noNaN: true });
  await fc.assert(fc.property(fc.array(arrivalTime, { minLength: 1, maxLength: 8 }), (moments) => {
    const node = new MembershipHarness();
    moments.toSorted((a, b) => a - b).forEach((at, index) => {
      node.membership.noteSent(index, asInstant(at));
      node.receive(at, index, echo(index));
    });
    for (let turn = 0; turn < 20; turn += 1) {
      const at = node.membership.deadline();
      if (at === Infinity) return;
      node.tick(at);
      assert(node.membership.deadline() > at, `still due at ${at}`);
    }
    throw new Error("the deadlines do not end");
  }));
});

Deno.test("a restarted daemon inherits the remaining lease time, limited to one lease duration", () => {
  const leases = [
    [asInstant(300), 300],
    [asInstant(1500), 1500],
    [null, 0],
    // The next two leases expire far in the future. This happens if the lease file is damaged, or
    // if the previous daemon had quorum without any peer.
    [asInstant(1e15), 1500],
    [NEVER, 1500],
  ] as const;
  for (const [until, end] of leases) {
    const peers = until === null ? {} : { [N2]: until, [N3]: until };
    const left = until === null
      ? null
      : { generation: 6, peers, arbiter: null, lent: null, heard: {} };
    const { membership } = new MembershipHarness(left);
    assertEquals(membership.hasQuorumLease(asInstant(end)), true);
    assertEquals(membership.hasQuorumLease(asInstant(end + 1)), false);
  }
});
