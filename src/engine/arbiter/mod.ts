/**
 * Acquires and renews the arbiter's vote, which is comparable to the vote of Corosync's quorum
 * device. The vote is a lease in a consensus store (etcd).
 *
 * While the node wants the vote, `ArbiterLease` produces `ArbiterRequest` values. The daemon sends
 * each to etcd and returns an `ArbiterResponse`, which determines how long the vote counts.
 *
 * At most one node holds the vote, even if nodes pause or messages are lost, delayed or duplicated.
 * These rules ensure that:
 * - A node counts the vote for ¾ of `ttl` on its local clock, measured from when it sent the
 *   successful request.
 * - A node that sees a lease expire waits a whole `ttl` before it acquires the vote. The store must
 *   be linearizable, but its clock does not matter.
 * - Each acquire and release is a compare-and-swap on the last revision that the node has seen.
 * - `ArbiterLease` never counts a vote that it has begun to release.
 * - `ArbiterLease` never counts a vote that another run of the daemon acquired. The `membership`
 *   module handles a lease inherited from the previous run.
 */
export { ArbiterLease, type ArbiterLeaseStatus } from "./arbiter_lease.ts";
export type {
  ArbiterClient,
  ArbiterRequest,
  ArbiterResponse,
  ArbiterVoteState,
} from "./arbiter_request.ts";
