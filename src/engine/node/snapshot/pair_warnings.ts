/** Explains in the status why a node of a two-node cluster does not, or would not, take over. */
import { lastHeartbeatOfAlivePeer, type Membership } from "../../membership/mod.ts";
import {
  type ClusterConfig,
  type Condition,
  conditionOf,
  needsStopProof,
  type NodeName,
  safetyPolicyOf,
} from "../../../model/mod.ts";

export const twoNodeNoTakeoverWarnings = (
  self: NodeName,
  membership: Membership,
): readonly Condition[] =>
  membership.names.flatMap((peer) => warningAbout(peer, self, membership) ?? []);

/** The last of two nodes forgets at its reboot that its peer is off (`node_entries.ts`). */
export function lastNodeNotices(
  self: NodeName,
  membership: Membership,
  config: ClusterConfig,
): readonly Condition[] {
  const [peer, another] = membership.names;
  const { waitForAll } = config;
  const { distrustsUnheard, fences } = safetyPolicyOf(config);
  const needsPeer = waitForAll || (distrustsUnheard && needsStopProof(config));
  if (!needsPeer || peer === undefined || another !== undefined) return [];
  if (membership.takeoverHold.nodes.includes(peer)) return [];
  if (membership.peer(peer).kind === "alive" || membership.waitsFor.length > 0) return [];
  const until = waitForAll
    ? `until ${peer} returns`
    : fences
    ? `until ${peer} returns or is fenced`
    : `that must run once until ${peer} returns`;
  return [
    conditionOf(
      "peer_needed_after_reboot",
      `Peer needed after a reboot: if ${self} reboots while ${peer} is offline, it starts no ` +
        `resource ${until}. If ${peer} ` +
        `stays powered off, run after the reboot: hb fence confirm ${peer}`,
      { node: self },
    ),
  ];
}

function warningAbout(peer: NodeName, self: NodeName, membership: Membership): Condition | null {
  const { isolation, takeoverHold } = membership;
  if (takeoverHold.nodes.includes(peer)) {
    return conditionOf(
      "takeover_held",
      `Takeover held back: ${peer} sends heartbeats but does not receive them, and may be ` +
        `running resources. Check the network and the firewall on ${peer}`,
      { node: peer },
    );
  }
  if (isolation.isIsolated) {
    return conditionOf(
      "node_isolated",
      `Node isolated: this node reaches neither ${peer} nor a ping node, so it has no ` +
        `quorum and does not take over. Check the network and the firewall on this node. ` +
        `If ${peer} is powered off, run: hb fence confirm ${peer}`,
      { node: self },
    );
  }
  if (isolation.needsPeer && !membership.isMutual(peer)) {
    return conditionOf(
      "takeover_held",
      "Takeover held back: this node was isolated and waits one deadtime for " +
        `${peer} to stop its resources`,
      { node: peer },
    );
  }
  if (lastHeartbeatOfAlivePeer(membership.peer(peer))?.isolated !== true) return null;
  return conditionOf(
    "node_isolated",
    `Peer isolated: ${peer} reaches neither this node nor a ping node, so it cannot take ` +
      `over. Check the network and the firewall on ${peer}`,
    { node: peer },
  );
}
