/**
 * The arbiter's vote: a lease in a consensus store, comparable to corosync's quorum device.
 *
 *     want ─► ArbiterLease ─► ArbiterRequest ─► (daemon: etcd) ─► ArbiterResponse ─► until
 *
 * These rules keep the vote on one node despite pauses and lost, delayed or duplicated messages:
 * - The vote counts for ¾ `ttl` on the local clock, from when the successful request was sent.
 * - A node that sees a lease expire waits a whole `ttl` before it acquires the vote. The store must
 *   be linearizable, but its clock does not matter.
 * - Each acquire and release is a compare-and-swap on the last revision seen.
 * - `ArbiterLease` never counts a vote that it has begun to release or that another generation
 *   acquired. `membership` accounts for a lease inherited from the previous generation.
 */
export { ArbiterLease, type ArbiterLeaseStatus } from "./arbiter_lease.ts";
export type {
  ArbiterClient,
  ArbiterRequest,
  ArbiterResponse,
  ArbiterVoteState,
} from "./arbiter_request.ts";
