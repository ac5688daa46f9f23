/** Explains in the status why a node of a two-node cluster does not take over. */
import { lastHeartbeatOfAlivePeer, type Membership } from "../../membership/mod.ts";
import { type Condition, conditionOf, type NodeName } from "../../../model/mod.ts";

export const twoNodeNoTakeoverWarnings = (
  self: NodeName,
  membership: Membership,
): readonly Condition[] =>
  membership.names.flatMap((peer) => warningAbout(peer, self, membership) ?? []);

function warningAbout(peer: NodeName, self: NodeName, membership: Membership): Condition | null {
  const { isolation, takeoverHold } = membership;
  const confirm = `If ${peer} is powered off, run: hb fence confirm ${peer}`;
  if (takeoverHold.nodes.includes(peer)) {
    return conditionOf(
      "takeover_held",
      `Takeover held back: ${peer} sends heartbeats but does not receive them, and may be ` +
        `running resources. Check the network and the firewall on ${peer}. ${confirm}`,
      { node: peer },
    );
  }
  if (isolation.isIsolated) {
    return conditionOf(
      "node_isolated",
      `Node isolated: this node reaches neither ${peer} nor a ping node, so it has no ` +
        `quorum and does not take over. Check the network and the firewall on this node. ${confirm}`,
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
