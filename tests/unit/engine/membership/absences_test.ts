/** Tests which heartbeats of the members prove to the DC, n1, that n2 runs nothing. */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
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
}

/** Returns the DC's evidence one `deadtime` after n2's last heartbeat. */
function evidenceAfter(
  phase: "ready" | "left",
  { listening = DEADTIME, generation }: MemberView = {},
) {
  const membership = new Membership(clusterConfig({ nodes: 5 }), N1, 1, asInstant(0), null);
  const receive = (from: NodeName, message: FullHeartbeatMessage, at: number) =>
    membership.receive(received({ from, generation: 1, seq: 1, message }, at), ETH0, asInstant(at));
  receive(N2, keepalive([], phase), 0);
  const now = asInstant(DEADTIME);
  membership.noteSent(1, now);
  const echo = { node: N1, generation: 1, seq: 1, alive: true, direct: true, twins: false };
  for (const member of MEMBERS) {
    const ofN2 = generation && member === MEMBERS[0] ? [{ ...echo, node: N2, generation }] : [];
    receive(member, keepalive([echo, ...ofN2], "ready", listening), now);
  }
  membership.tick(now);
  const absences = new Absences(membership);
  absences.settle(MEMBERS, true, now);
  return {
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
