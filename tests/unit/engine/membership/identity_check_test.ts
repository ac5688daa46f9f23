/** Tests the check that a peer's messages come from a live daemon, and are not replays. */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { asInstant, asNodeName } from "../../../../src/model/mod.ts";
import type { FullHeartbeatMessage, PeerEcho } from "../../../../src/engine/wire/mod.ts";
import { PeerGenerationVerifier } from "../../../../src/engine/membership/identity_check.ts";
import { type AlivePeer, newAlivePeer, type Peer } from "../../../../src/engine/membership/peer.ts";
import { keepalive, LEASE, received } from "./membership_cluster.ts";

const N1 = asNodeName("n1");
const N2 = asNodeName("n2");
const N3 = asNodeName("n3");
const OWN = 7;
const UNSEEN: Peer = { kind: "unseen", dead: false };

/** Creates the replay check for node n1 in generation 7. n1 has sent datagram 10 at time 1000. */
function newCheck(): PeerGenerationVerifier {
  const identity = new PeerGenerationVerifier(N1, OWN);
  identity.noteSent(10, asInstant(1000));
  return identity;
}

const echo = (seq: number, generation = OWN) => [{
  node: N1,
  generation,
  seq,
  alive: false,
  direct: true,
  twins: false,
}];

interface Scenario {
  readonly at?: number;
  readonly from?: typeof N2;
  readonly generation?: number;
  readonly known?: Peer;
  readonly others?: readonly Peer[];
  readonly fields?: Partial<FullHeartbeatMessage>;
}

function isVerified(
  identity: PeerGenerationVerifier,
  { at = 1100, from = N2, generation = 3, known = UNSEEN, others = [], fields = {} }: Scenario = {},
): boolean {
  const message = { ...keepalive(echo(10)), ...fields };
  const datagram: ReturnType<typeof received> = {
    ...received({ from, generation, seq: 5, message }, at),
    verified: false,
  };
  const peers = new Map([[from, known], ...others.map((peer) => [N3, peer] as const)]);
  return identity.check(datagram, peers, LEASE, asInstant(at)).accepted;
}

const alive = (generation: number): Peer =>
  newAlivePeer(UNSEEN, generation, asInstant(900), asInstant(900));

Deno.test("a node accepts a restarted peer only if the peer's heartbeat acknowledges a message that the node sent recently", () => {
  assertEquals(isVerified(newCheck()), true);
  assertEquals(isVerified(newCheck(), { fields: { hears: [] } }), false, "no echo");
  assertEquals(
    isVerified(newCheck(), { fields: { hears: echo(10, OWN - 1) } }),
    false,
    "an echo of an earlier generation",
  );
  assertEquals(
    isVerified(newCheck(), { fields: { hears: echo(11) } }),
    false,
    "an echo of an unsent message",
  );
  assertEquals(isVerified(newCheck(), { at: 1000 + LEASE }), true);
  assertEquals(isVerified(newCheck(), { at: 1001 + LEASE }), false, "that was too long ago");
});

Deno.test("if a peer's heartbeats may be replays, a node acknowledges only the highest and most recently received generations, for a limited time", () => {
  const identity = newCheck();
  for (const generation of [5, 9, 4, 3, 2]) {
    isVerified(identity, { generation, fields: { hears: [] } });
  }
  assertEquals(identity.latest(), [[N2, 9]]);
  assertEquals(identity.unverifiedEchoes().map(({ generation, alive }) => [generation, alive]), [
    [9, false],
    [2, false],
    [3, false],
  ]);
  identity.tick(2000, asInstant(3100));
  assertEquals(identity.unverifiedEchoes(), [], "not for ever");
});

Deno.test("if a peer restarts before it is declared dead, its new heartbeats are accepted only if they name its previous generation", () => {
  assertEquals(isVerified(newCheck(), { known: alive(2) }), false);
  assertEquals(isVerified(newCheck(), { known: alive(2), fields: { succeeds: 2 } }), true);
  assertEquals(isVerified(newCheck(), { known: alive(2), fields: { succeeds: 1 } }), false);
  const withoutEcho = { succeeds: 2, hears: [] };
  assertEquals(
    isVerified(newCheck(), { known: alive(2), fields: withoutEcho }),
    true,
    "without an echo",
  );
  assertEquals(
    isVerified(newCheck(), { fields: withoutEcho }),
    false,
    "the predecessor is unknown",
  );
});

Deno.test("if a peer restarts twice, the acknowledgement that proved its first restart is not accepted for its second restart", () => {
  const identity = newCheck();
  assertEquals(isVerified(identity, { at: 1100 }), true);
  assertEquals(isVerified(identity, { at: 1200, generation: 2 }), false);
  identity.noteSent(11, asInstant(1150));
  assertEquals(
    isVerified(identity, { at: 1200, generation: 4, fields: { hears: echo(11) } }),
    true,
  );
});

Deno.test("if two hosts use the same node name, a peer reports the duplicate once, after it knows that both are alive", () => {
  const identity = newCheck();
  isVerified(identity, { known: alive(2), at: 1100 });
  assertEquals(identity.reportDuplicate(N2, asInstant(1050)), [], "the first may have gone since");
  assertEquals(identity.reportDuplicate(N2, asInstant(1150)), [
    { kind: "sameName", node: N2, generation: 3 },
  ]);
  assertEquals(identity.reportDuplicate(N2, asInstant(1200)), []);
});

Deno.test("if a peer acknowledges a message that this node never sent, this node detects that it was restored from a VM snapshot", () => {
  for (const [peerEcho, isRolledBack] of [[echo(10), false], [echo(11), true]] as const) {
    const identity = newCheck();
    identity.detectRollback(keepalive(peerEcho));
    assertEquals(identity.isRolledBack, isRolledBack);
  }
  const admission = newCheck();
  admission.detectRollback(keepalive(echo(10).map((one) => ({ ...one, twins: true }))));
  assertEquals(admission.isRolledBack, true);
  admission.begin(OWN + 1);
  assertEquals(admission.isRolledBack, false);
});

Deno.test("if a node receives another host's heartbeat under its own name, it reports a duplicate name for a limited time", () => {
  const identity = newCheck();
  assertEquals(identity.hasDuplicate(2000, asInstant(1100)), false);
  assertEquals(isVerified(identity, { from: N1, generation: 8 }), false);
  assertEquals(identity.hasDuplicate(2000, asInstant(3000)), true);
  assertEquals(identity.hasDuplicate(2000, asInstant(3200)), false);
});

/**
 * Builds n1's record of a third node, n3, whose heartbeat confirms that n2 is alive. That heartbeat
 * acknowledges message 5 from generation 3 of n2.
 */
const vouching = (echoFields: Partial<PeerEcho> = {}, known: Partial<AlivePeer> = {}): Peer => ({
  ...newAlivePeer(UNSEEN, 1, asInstant(1000), asInstant(1000)),
  receivesOurHeartbeats: true,
  keepalive: keepalive([
    { node: N2, generation: 3, seq: 5, alive: true, direct: true, twins: false, ...echoFields },
  ]),
  ...known,
});

Deno.test("if a third node confirms that a peer is alive, a node accepts that peer's heartbeat even without an acknowledgement in it", () => {
  const withoutEcho = (other: Peer, rest: Scenario = {}) =>
    isVerified(newCheck(), { others: [other], fields: { hears: [] }, ...rest });
  assertEquals(withoutEcho(vouching()), true);
  assertEquals(
    withoutEcho(vouching({ seq: 6 })),
    false,
    "an older message than the peer has received",
  );
  assertEquals(withoutEcho(vouching({ generation: 4 })), false, "another generation");
  assertEquals(withoutEcho(vouching({ alive: false })), false, "the peer has not verified it");
  assertEquals(withoutEcho(vouching({ twins: true })), false, "the peer has detected a clone");
  assertEquals(
    withoutEcho(vouching({}, { receivesOurHeartbeats: false })),
    false,
    "the peer itself may be a replay",
  );
  assertEquals(withoutEcho(vouching(), { at: 1001 + LEASE }), false, "the peer is unreachable");
  assertEquals(withoutEcho(vouching(), { known: alive(2) }), false, "another generation is alive");
});

Deno.test("a node does not treat a replay of its own old heartbeat as a second host with the same name", () => {
  const identity = newCheck();
  const others = [vouching({ node: N1 })];
  isVerified(identity, { from: N1, others, fields: { hears: [] } });
  assertEquals(identity.hasDuplicate(2000, asInstant(1100)), false);
});

Deno.test("a node still knows the send times of earlier messages after it has sent 20,000 datagrams in bursts", () => {
  const identity = newCheck();
  for (let seq = 11; seq <= 20_010; seq += 1) {
    identity.noteSent(seq, asInstant(1001 + Math.floor((seq - 11) / 500)));
  }
  const dated = [9, 10, 11, 510, 511, 20_010, 20_011]
    .map((seq) => identity.echoedSentAtOf(keepalive(echo(seq))));
  assertEquals(dated, [null, 1000, 1001, 1001, 1002, 1040, null]);
});

Deno.test("a node remembers the send times of only its last 4,096 messages", () => {
  const identity = newCheck();
  for (let seq = 11; seq <= 10_000; seq += 1) identity.noteSent(seq, asInstant(1000 + seq));
  const dated = [10, 5904, 5905, 10_000].map((seq) =>
    identity.echoedSentAtOf(keepalive(echo(seq)))
  );
  assertEquals(dated, [null, null, 6905, 11_000]);
});

Deno.test("a node detects its snapshot rollback even from an unverified peer's heartbeat", () => {
  const identity = newCheck();
  assertEquals(isVerified(identity, { fields: { hears: echo(11) } }), false);
  assertEquals(identity.isRolledBack, true);
});
