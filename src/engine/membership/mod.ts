/**
 * Failure detection, votes and leases. A peer is in one of three states:
 * - `unseen`: no heartbeat has arrived since this node started. The peer is declared dead after
 *   `initdead`.
 * - `alive`: its heartbeats arrive. It is marked `late` after `warntime` without a heartbeat.
 * - `silent`: it has sent no heartbeat for `deadtime`, or has shut down cleanly. It becomes `alive`
 *   again when its heartbeats resume.
 *
 * Each heartbeat acknowledges ("echoes") the last message received from each peer. The
 * acknowledgement grants that peer a lease, measured from when the peer sent the message
 * (`echoedSentAt`). A node needs leases from a majority (`hasQuorumLease`). Without them, it stops
 * its resources before other nodes can declare it dead. The DC relies on this rule in
 * `Absences`. See `src/engine/safety.md`.
 *
 * A two-node cluster has no majority after it loses a node. `IsolationDetector` and
 * `UnverifiedPeerTakeoverDelay` handle the case in which one of the two nodes receives no packets.
 *
 * Invariants:
 * - A peer's new generation is trusted only after `PeerGenerationVerifier` has ruled out a replay.
 * - A message's age is measured from its estimated send time, not its arrival (`message_age.ts`).
 * - A node uses the deadtime of its own configuration.
 * - Time during which this process was paused is not counted as a peer's silence (`discountPause`).
 * - A lease expires before the peer that granted it can declare this node dead.
 */
export { Absences } from "./absences.ts";
export type { PeerReplayCheckResult } from "./identity_check.ts";
export { PEER_CLOCK_FRACTION } from "./lease.ts";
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
export { PeerVersions } from "./peer_versions.ts";
