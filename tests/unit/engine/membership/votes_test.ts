/** Tests quorum and leases with unequal votes, an arbiter and `wait_for_all`. */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { hasQuorum, Membership } from "../../../../src/engine/membership/mod.ts";
import {
  asInstant,
  asNodeName,
  type ClusterConfig,
  type InheritedLease,
} from "../../../../src/model/mod.ts";
import type { DcPartitionStatus } from "../../../../src/engine/wire/mod.ts";
import { ETH0, keepalive, LEASE, received } from "./membership_cluster.ts";
import { configWithVotes } from "./voters.ts";

const N1 = asNodeName("n1");
const N2 = asNodeName("n2");
const N3 = asNodeName("n3");

const ECHO = { node: N1, generation: 7, alive: true, direct: true, twins: false };

/** The `Membership` of n1, with helpers that deliver its peers' acknowledgements. */
class Voter {
  readonly membership: Membership;
  #seq = 0;

  constructor(config: ClusterConfig, left: InheritedLease | null = null) {
    this.membership = new Membership(config, N1, 7, asInstant(0), left);
  }

  /**
   * Sends a message from n1, and delivers a heartbeat from the peer `from` that acknowledges it.
   */
  echoFrom(
    from: typeof N2,
    at: number,
    leads: DcPartitionStatus | null = null,
    lent: number | null = null,
  ): void {
    const seq = this.#seq += 1;
    this.membership.noteSent(seq, asInstant(at));
    const message = { ...keepalive([{ ...ECHO, seq }]), leads, lent };
    this.membership.receive(
      received({ from, generation: 1, seq, message }, at),
      ETH0,
      asInstant(at),
    );
  }

  hasQuorum(members: readonly (typeof N2)[], at: number): boolean {
    return hasQuorum(this.membership.votes(members, asInstant(at)));
  }

  /**
   * Returns the last millisecond, up to `until`, at which n1 holds a lease from a majority. Returns
   * null if it never does.
   */
  leaseEnd(until: number): number | null {
    let last: number | null = null;
    for (let at = 0; at <= until; at += 1) {
      if (this.membership.hasQuorumLease(asInstant(at))) last = at;
    }
    return last;
  }
}

Deno.test("a node with more than half of all votes has quorum alone", () => {
  const one = new Voter(configWithVotes([3, 1, 1]));
  assertEquals(one.hasQuorum([], 0), true);
  assertEquals(one.membership.hasQuorumLease(asInstant(1e9)), true);
});

Deno.test("a node with zero votes keeps its lease as long as peers with a majority of votes acknowledge its heartbeats", () => {
  const one = new Voter(configWithVotes([0, 1, 2]));
  one.echoFrom(N3, 1000);
  one.echoFrom(N2, 2000);
  assertEquals(one.hasQuorum([N2], 2000), false);
  assertEquals(one.hasQuorum([N3], 2000), true);
  assertEquals(one.leaseEnd(5000), 1000 + LEASE, "n2 alone has one of three votes");
});

Deno.test("a node's lease ends when its unexpired acknowledgements no longer give it a majority of votes", () => {
  const one = new Voter(configWithVotes([1, 1, 1, 2]));
  one.echoFrom(N2, 1000);
  one.echoFrom(asNodeName("n4"), 1200);
  one.echoFrom(N3, 1400);
  assertEquals(one.leaseEnd(5000), 1200 + LEASE);
});

Deno.test("a peer that has the arbiter's vote extends this node's lease until the vote expires, by at most one lease period", () => {
  // Three nodes and the arbiter have four votes, so two nodes are not a majority.
  for (const [lent, until] of [[null, 0], [700, 1700], [9000, 1000 + LEASE]] as const) {
    const one = new Voter(configWithVotes([1, 1, 1], true));
    one.echoFrom(N2, 1000, null, lent);
    assertEquals(one.leaseEnd(5000), until);
    assertEquals(one.hasQuorum([N2], 1000), false, "it is not this node's own");
  }
  const alone = new Voter(configWithVotes([1, 1, 1], true));
  alone.echoFrom(N2, 1000, null, 700);
  alone.echoFrom(N2, 1100);
  assertEquals(alone.leaseEnd(5000), 0, "a withdrawn loan no longer counts");
});

Deno.test("of two nodes with unequal votes, the one with fewer loses quorum when its peer fails", () => {
  const small = new Voter(configWithVotes([1, 2]));
  small.echoFrom(N2, 1000);
  assertEquals(small.leaseEnd(20_000), 1000 + LEASE);
  small.membership.tick(asInstant(20_000));
  assertEquals(small.membership.off(N2), true);
  assertEquals(small.hasQuorum([], 20_000), false);
});

Deno.test("with an arbiter, the survivor of two nodes has quorum only while it has the arbiter's vote", () => {
  const one = new Voter(configWithVotes([1, 1], true));
  one.echoFrom(N2, 1000);
  assertEquals(
    one.hasQuorum([N2], 1000),
    true,
    "the nodes reach each other, so the arbiter may be down",
  );
  one.membership.tick(asInstant(4000));
  assertEquals(one.membership.off(N2), true);
  assertEquals(one.hasQuorum([], 4000), false);
  one.membership.setArbiter(asInstant(6000));
  assertEquals(one.hasQuorum([], 6000), true);
  assertEquals(one.hasQuorum([], 6001), false);
  assertEquals(one.leaseEnd(9000), 6000);
  one.membership.setArbiter(null);
  assertEquals(one.membership.hasQuorumLease(asInstant(4000)), false);
});

Deno.test("a node sets its membership timer to fire as soon as the arbiter's vote expires", () => {
  const one = new Voter(configWithVotes([1, 1], true));
  one.membership.setArbiter(asInstant(700));
  one.membership.tick(asInstant(600));
  assertEquals(one.membership.deadline(), asInstant(701));
  one.membership.tick(asInstant(701));
  assertEquals(one.membership.deadline() > 701, true);
});

Deno.test("the arbiter's vote stops counting when the arbiter is removed from the configuration", () => {
  const one = new Voter(configWithVotes([1, 1, 1], true));
  one.membership.setArbiter(asInstant(9000));
  one.membership.configure(configWithVotes([1, 1, 1]));
  assertEquals(one.membership.votes([], asInstant(1)), { here: 1, of: 3, survivor: false });
});

const WAIT_FOR_ALL = { waitForAll: true };

Deno.test("with wait_for_all, a node has no quorum until all nodes have been online together", () => {
  const one = new Voter(configWithVotes([1, 1, 1], false, WAIT_FOR_ALL));
  assertEquals(one.membership.waitsFor, [N2, N3]);
  one.echoFrom(N2, 100);
  assertEquals(one.membership.waitsFor, [N3]);
  assertEquals(one.hasQuorum([N2], 100), false);
  one.echoFrom(N3, 200);
  assertEquals(one.membership.waitsFor, []);
  one.membership.tick(asInstant(4000));
  assertEquals(one.membership.waitsFor, [], "once is enough");
  assertEquals(one.hasQuorum([N2], 4000), true);
});

Deno.test("with wait_for_all, a node that starts without its only peer has no quorum even after initdead", () => {
  const one = new Voter(configWithVotes([1, 1], false, WAIT_FOR_ALL));
  one.membership.tick(asInstant(6000));
  assertEquals(one.membership.off(N2), true);
  assertEquals(one.hasQuorum([], 6000), false);
  assertEquals(one.membership.hasQuorumLease(asInstant(6000)), false);
});

Deno.test("with wait_for_all, a heartbeat from a DC that has quorum ends the wait for missing nodes", () => {
  const one = new Voter(configWithVotes([1, 1, 1], false, WAIT_FOR_ALL));
  one.echoFrom(N2, 100, { members: [N2], quorum: false });
  assertEquals(one.membership.waitsFor, [N3]);
  one.echoFrom(N2, 200, { members: [N2, N3], quorum: true });
  assertEquals(one.membership.waitsFor, []);
});

Deno.test("with wait_for_all, a restarted daemon waits for its peer only if the lease from before the restart has expired", () => {
  const config = configWithVotes([1, 1], false, WAIT_FOR_ALL);
  const left = (until: number) => ({
    generation: 6,
    peers: { [N2]: asInstant(until) },
    arbiter: null,
    lent: null,
    heard: {},
  });
  assertEquals(new Voter(config, left(300)).membership.waitsFor, []);
  assertEquals(new Voter(config, left(-1)).membership.waitsFor, [N2]);
});

Deno.test("with wait_for_all, a daemon that is still waiting for a node saves no lease for use after a restart", () => {
  const one = new Voter(configWithVotes([1, 1, 1], false, WAIT_FOR_ALL));
  one.echoFrom(N2, 100);
  assertEquals(one.membership.inheritableLease, {
    generation: 7,
    peers: {},
    arbiter: null,
    lent: null,
    heard: { [N2]: { generation: 1, seq: 1 } },
  });
});

Deno.test("with wait_for_all, a node whose daemon was paused for a long time waits for its peer again", () => {
  const one = new Voter(configWithVotes([1, 1], false, WAIT_FOR_ALL));
  one.echoFrom(N2, 100);
  assertEquals(one.membership.waitsFor, []);
  one.membership.resetAfterPause(asInstant(60_000));
  assertEquals(one.membership.waitsFor, [N2]);
});

Deno.test("if wait_for_all is turned off in the configuration, a node stops waiting for its missing peer", () => {
  const one = new Voter(configWithVotes([1, 1], false, WAIT_FOR_ALL));
  one.membership.configure(configWithVotes([1, 1]));
  assertEquals(one.membership.waitsFor, []);
});
