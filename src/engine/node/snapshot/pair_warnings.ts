/** Explains in the status why a node of a two-node cluster does not take over. */
import { lastHeartbeatOfAlivePeer, type Membership } from "../../membership/mod.ts";
import type { NodeName } from "../../../model/mod.ts";

export const twoNodeNoTakeoverWarnings = (membership: Membership): readonly string[] =>
  membership.names.flatMap((peer) => warningAbout(peer, membership) ?? []);

function warningAbout(peer: NodeName, membership: Membership): string | null {
  const { isolation, takeoverHold } = membership;
  const confirm = `If ${peer} is powered off, run: hb fence confirm ${peer}`;
  if (takeoverHold.nodes.includes(peer)) {
    return `Takeover held back: ${peer} sends heartbeats but does not receive them, and may be ` +
      `running resources. Check the network and the firewall on ${peer}. ${confirm}`;
  }
  if (isolation.isIsolated) {
    return `Node isolated: this node reaches neither ${peer} nor a ping node, so it has no ` +
      `quorum and does not take over. Check the network and the firewall on this node. ${confirm}`;
  }
  if (isolation.needsPeer && !membership.isMutual(peer)) {
    return "Takeover held back: this node was isolated and waits one deadtime for " +
      `${peer} to stop its resources`;
  }
  if (lastHeartbeatOfAlivePeer(membership.peer(peer))?.isolated !== true) return null;
  return `Peer isolated: ${peer} reaches neither this node nor a ping node, so it cannot take ` +
    `over. Check the network and the firewall on ${peer}`;
}
