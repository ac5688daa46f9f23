/**
 * Decides whether enough nodes have acknowledged a change. The same rules apply to commands, to
 * configuration changes, and to the list of resources that a node may keep running without a lease.
 * See src/engine/safety.md, "Acknowledgement".
 */
import { hasQuorum, type Membership } from "../membership/mod.ts";
import {
  type ClusterConfig,
  type Instant,
  type NodeName,
  safetyPolicyOf,
} from "../../model/mod.ts";
import type { Leadership } from "./leadership.ts";

export interface ClusterPartitionState {
  readonly self: NodeName;
  readonly membership: Membership;
  readonly leadership: Leadership;
}

/**
 * Whether a change is safely stored once `nodes` have acknowledged it.
 *
 * A majority of all nodes is always enough. Fewer nodes are enough only if they have quorum and
 * include every connected node. This can happen with an arbiter or in a two-node cluster. The
 * stricter rule is needed because the extra vote in those cases stores no copy of the change.
 */
export function isAcknowledgementQuorum(
  nodes: readonly NodeName[],
  { self, membership, leadership }: ClusterPartitionState,
  now: Instant,
): boolean {
  if (membership.shareOf(nodes) > 1 / 2) return true;
  const connected = [self, ...leadership.members, ...leadership.mutualPeers().map(nameOf)];
  // Only the DC knows whether this partition has the arbiter's vote. The other nodes assume that it
  // does if the DC reports quorum.
  const hasArbiter = membership.hasArbiter(now) ||
    (leadership.coordinating === null && leadership.quorum.held && membership.hasQuorumLease(now));
  return connected.every((node) => nodes.includes(node)) &&
    hasQuorum(membership.votes(nodes.filter((node) => node !== self), now, hasArbiter));
}

/** Whether every possible quorum includes at least one of `nodes`. */
export function intersectsEveryQuorum(
  nodes: readonly NodeName[],
  membership: Membership,
  config: ClusterConfig,
): boolean {
  return membership.shareOf(nodes) >= (safetyPolicyOf(config).allowsSurvivor ? 1 : 1 / 2);
}

const nameOf = ({ name }: { readonly name: NodeName }): NodeName => name;
