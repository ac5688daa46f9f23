/**
 * Records the peer that was offline when a third vote was added to a two-node cluster.
 *
 * hb changes the quorum configuration by joint consensus, as in Raft. That method assumes that an
 * offline node cannot have quorum under the old configuration. In a two-node cluster, however, each
 * node can have quorum alone. A split brain is therefore possible until the offline peer has
 * activated the new configuration.
 */
import * as v from "valibot";
import { lastHeartbeatOfAlivePeer } from "../membership/mod.ts";
import { brandedNameSchema, type Instant, type NodeName, safetyPolicyOf } from "../../model/mod.ts";
import { ReplicatedJsonRegister } from "./register.ts";
import type { ConfigTransactionReplica } from "./replica.ts";

const TWO_NODE_PEER = new ReplicatedJsonRegister(
  "twoNodePeer",
  v.nullable(brandedNameSchema<NodeName>()),
);

export const outdatedTwoNodePeerWarning = (peer: NodeName): string =>
  `Split brain possible: ${peer} still has the two-node configuration, so it can start resources ` +
  `alone if it boots in a network partition. Start hb on ${peer} while it can reach the cluster`;

export class OutdatedTwoNodePeerTracker {
  /**
   * The name of the other node if the active configuration is a two-node cluster without a third
   * vote. Otherwise null.
   */
  #peer: NodeName | null;

  constructor(private readonly replica: ConfigTransactionReplica) {
    this.#peer = this.#currentPeer();
  }

  /**
   * The peer that may still use the old two-node configuration, or null. Such a peer was offline
   * when a third vote was added to the cluster.
   */
  get outdated(): NodeName | null {
    const { settings, parts: { self, change: { active: { config, order } } } } = this.replica;
    const node = TWO_NODE_PEER.read(settings);
    return node !== null && node !== self && order.includes(node) &&
        !safetyPolicyOf(config).allowsSurvivor
      ? node
      : null;
  }

  settle(now: Instant): void {
    const { replica } = this;
    const former = this.#peer;
    this.#peer = this.#currentPeer();
    if (former !== null && this.#peer === null && !replica.onlinePeers.includes(former)) {
      replica.publish(TWO_NODE_PEER, former, now);
    }
    const { outdated } = this;
    if (outdated === null) return;
    const { membership, change } = replica.parts;
    const active = lastHeartbeatOfAlivePeer(membership.peer(outdated))?.terms?.inForce;
    if (active === change.heartbeatFields.terms?.inForce) replica.publish(TWO_NODE_PEER, null, now);
  }

  #currentPeer(): NodeName | null {
    const { self, change: { active: { config, order } } } = this.replica.parts;
    return safetyPolicyOf(config).allowsSurvivor
      ? order.find((node) => node !== self) ?? null
      : null;
  }
}
