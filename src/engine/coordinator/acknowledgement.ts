/**
 * Decides whether a set of nodes can acknowledge a change. Commands, configuration transactions and
 * lease exemptions all use these rules; see docs/internals/safety.md, "Acknowledgement".
 */
import { hasQuorum, type Membership } from "../membership/mod.ts";
import {
  type ClusterConfig,
  type Instant,
  isTwoNodeCluster,
  type NodeName,
} from "../../model/mod.ts";
import type { Leadership } from "./leadership.ts";

export interface Partition {
  readonly self: NodeName;
  readonly membership: Membership;
  readonly leadership: Leadership;
}

/**
 * True for a majority of the nodes. The arbiter and the two-node rule add votes that store nothing,
 * so a partition that needs them must be unanimous.
 */
export function isQuorum(
  nodes: readonly NodeName[],
  { self, membership, leadership }: Partition,
  now: Instant,
): boolean {
  if (membership.shareOf(nodes) > 1 / 2) return true;
  const connected = [self, ...leadership.members, ...leadership.mutualPeers().map(nameOf)];
  // Only the DC knows that it has the arbiter's vote. Its members infer that from its quorum.
  const hasArbiter = membership.hasArbiter(now) ||
    (leadership.coordinating === null && leadership.quorum.held && membership.hasQuorumLease(now));
  return connected.every((node) => nodes.includes(node)) &&
    hasQuorum(membership.votes(nodes.filter((node) => node !== self), now, hasArbiter));
}

/** True if no later partition can have quorum without one of the nodes. */
export function meetsEveryQuorum(
  nodes: readonly NodeName[],
  membership: Membership,
  config: ClusterConfig,
): boolean {
  return membership.shareOf(nodes) >= (isTwoNodeCluster(config) ? 1 : 1 / 2);
}

const nameOf = ({ name }: { readonly name: NodeName }): NodeName => name;
