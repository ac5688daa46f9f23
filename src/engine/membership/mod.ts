/**
 * Failure detection, votes and leases.
 *
 *     unseen ──heartbeat──► alive ──warntime──► late ──deadtime──► silent ──heartbeat──► alive
 *        └──initdead──► dead  └──────── clean shutdown ───────────►┘
 *
 * Each heartbeat echoes the last message that its sender received from each peer. The echo grants
 * that peer a lease, which starts when the peer sent the message (`echoedSentAt`). A node without
 * leases from a majority stops its resources (`hasQuorumLease`) before other nodes can declare it
 * dead. `UnreachableNodeEvidenceTracker` is the DC's side of the same rule. See
 * `docs/internals/safety.md`.
 *
 * In a two-node cluster no majority survives the loss of a node. `IsolationDetector` and
 * `UnverifiedPeerTakeoverDelay` handle a node of such a cluster that receives no packets.
 *
 * Invariants
 * - A peer's generation counts only after `PeerGenerationVerifier` has verified it.
 * - A message is dated by its estimated send time, not by its arrival (`message_age.ts`).
 * - A node uses the deadtime of its own configuration.
 * - A pause of this process does not count against its peers (`discountPause`).
 * - A lease expires before the peer that granted it can declare this node dead.
 */
export { UnreachableNodeEvidenceTracker, type UnreachableNodeStopEvidence } from "./absences.ts";
export type { PeerReplayCheckResult } from "./identity_check.ts";
export { SHARED_ARBITER_LEASE_FRACTION } from "./lease.ts";
export { LEASE_FRACTION } from "../../model/mod.ts";
export { Membership } from "./membership.ts";
export {
  type AlivePeer,
  lastHeartbeatOfAlivePeer,
  liveEchoFor,
  type Peer,
  senderReceivesDirectlyFrom,
  type UnreachablePeer,
  type UnseenPeer,
} from "./peer.ts";
export { PingNodeReachabilityTracker } from "./ping_nodes.ts";
export { isTwoNodeCluster } from "../../model/mod.ts";
export { hasQuorum, totalVotesOf, type VoteCount } from "./quorum.ts";
