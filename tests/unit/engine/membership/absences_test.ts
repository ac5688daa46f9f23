/** Tests which heartbeats of the members prove to the DC, n1, that n2 runs nothing. */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { AbsentNodes } from "../../../../src/engine/coordinator/absent_nodes.ts";
import { peerTakeoverTimerStart } from "../../../../src/engine/membership/lease.ts";
import { Absences } from "../../../../src/engine/membership/absences.ts";
import { Membership } from "../../../../src/engine/membership/mod.ts";
import type { FullHeartbeatMessage } from "../../../../src/engine/wire/mod.ts";
import { asInstant, type NodeName } from "../../../../src/model/mod.ts";
import { clusterConfig, nodes } from "../../../support/cluster_config.ts";
import { DEADTIME, ETH0, keepalive, LEASE, received } from "./membership_cluster.ts";

const [N1, N2, ...MEMBERS] = nodes(5) as [NodeName, NodeName, ...NodeName[]];

interface MemberView {
  /** How long the members have been listening. */
  readonly listening?: number;
  /** The generation of n2 whose heartbeats the first member receives. */
  readonly generation?: number;
  /** The age of the DC's message that the members echo. */
  readonly age?: number;
  readonly hasReports?: boolean;
}

/** Returns the DC's evidence one `deadtime` after n2's last heartbeat. */
function evidenceAfter(
  phase: "ready" | "left",
  { listening = DEADTIME, generation, age = 0, hasReports = true }: MemberView = {},
) {
  const membership = new Membership(clusterConfig({ nodes: 5 }), N1, 1, asInstant(0), null);
  const receive = (from: NodeName, message: FullHeartbeatMessage, at: number) =>
    membership.receive(received({ from, generation: 1, seq: 1, message }, at), ETH0, asInstant(at));
  receive(N2, keepalive([], phase), 0);
  const now = asInstant(DEADTIME);
  membership.noteSent(1, asInstant(now - age));
  const echo = { node: N1, generation: 1, seq: 1, alive: true, direct: true, twins: false };
  for (const member of MEMBERS) {
    const ofN2 = generation && member === MEMBERS[0] ? [{ ...echo, node: N2, generation }] : [];
    receive(member, keepalive([echo, ...ofN2], "ready", listening), now);
  }
  membership.tick(now);
  const absences = new Absences(membership);
  absences.settle(MEMBERS, true, now);
  const coordinating = { epoch: {}, hasQuorum: true };
  const leadership = { coordinating, coordinator: N1, members: MEMBERS, hasMajority: true };
  const reports = { currentOf: () => hasReports ? {} : null };
  const absent = new AbsentNodes(membership, reports as never, leadership as never);
  absent.settle(now);
  return {
    hasRecord: absent.hasRecordOf(N2),
    isLeaseExpired: absences.isLeaseExpired(N2),
    isShutdownFinal: absences.isShutdownFinal(N2, now),
  };
}

Deno.test("a node is not absent if one member has just seen it return", () => {
  assertEquals(evidenceAfter("ready", { generation: 1 }).isLeaseExpired, true);
  assertEquals(evidenceAfter("ready", { generation: 2 }).isLeaseExpired, false);
});

Deno.test("a member confirms an absence only after it has listened for deadtime", () => {
  assertEquals(evidenceAfter("ready").isLeaseExpired, true);
  assertEquals(evidenceAfter("ready", { listening: LEASE }).isLeaseExpired, false);
});

Deno.test("a member confirms a shutdown only after it has listened for deadtime", () => {
  assertEquals(evidenceAfter("left").isShutdownFinal, true);
  assertEquals(evidenceAfter("left", { listening: LEASE }).isShutdownFinal, false);
});

Deno.test("a confirmation counts only if it is younger than an eighth of deadtime", () => {
  assertEquals(evidenceAfter("ready", { age: 0.12 * DEADTIME }).isLeaseExpired, true);
  assertEquals(evidenceAfter("ready", { age: 0.13 * DEADTIME }).isLeaseExpired, false);
});

Deno.test("the DC acts on an absence only after it has read the reports of a quorum", () => {
  assertEquals(evidenceAfter("ready").hasRecord, true);
  assertEquals(evidenceAfter("ready", { hasReports: false }).hasRecord, false);
});

Deno.test("a peer's grace period is safe if its clock is 5% fast and this node's is 5% slow", () => {
  const peer = { echoedSentAt: 0, graceSince: 0, isolatedAt: null, keepalive: { grace: 1050 } };
  const start = peerTakeoverTimerStart(peer as never);
  assertEquals([start > 0, start <= 950], [true, true]);
});
