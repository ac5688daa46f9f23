/**
 * Runs this node as a member of a Heartbeat 3 cluster that uses haresources.
 *
 * `HeartbeatReliableChannel` turns datagrams into messages. From these,
 * `Heartbeat3PeerLivenessTracker` determines whether the peer is alive, is dead or has left. The
 * takeover protocol decides which groups this node must run, and `HaresourcesGroupReconciler`
 * starts and stops them through the `Executor`.
 *
 * `Heartbeat3MemberEngine` replaces hb's native engine. It has the same inputs, effects and
 * snapshot, so the daemon is unchanged. It uses none of hb's quorum or lease logic and gives only
 * Heartbeat's weaker guarantees. See `src/protocol-versions.md`.
 *
 * Invariants
 * - The module is pure: no clock, no I/O.
 * - A group starts on this node only after the peer has stopped it, has shut down, or has sent no
 *   heartbeat for its deadtime.
 * - A failed stop is retried until it succeeds. Only then is the peer notified.
 * - A node announces its shutdown only after its resources have stopped.
 */
export { Heartbeat3MemberEngine, type Heartbeat3MemberEngineOptions } from "./heartbeat_member.ts";
