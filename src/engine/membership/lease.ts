/**
 * Lease arithmetic. A lease from a peer is the time, on this node's clock, until which that peer
 * cannot declare this node dead.
 */
import { earliest, type Instant, later, type Millis, since } from "../../model/mod.ts";
import { type Alive, isOff, type Peer } from "./peer.ts";

/**
 * A node lends only this fraction of its remaining arbiter lease, because clock rates may differ by
 * 10%.
 */
export const LENT_PART = 0.88;

export interface LeaseTerms {
  /** The duration of a lease, from when this node sent the echoed message. */
  readonly lease: Millis;
  /**
   * The end of the lease inherited from the previous generation. It applies until the peer echoes
   * this generation.
   */
  readonly first: Instant;
  /** A time in the past, used for peers that grant no lease. */
  readonly none: Instant;
}

/** The time at which the lease from this peer expires. */
export function leaseOf(peer: Peer, { lease, first, none }: LeaseTerms): Instant {
  switch (peer.kind) {
    case "alive":
      if (peer.echoedSentAt !== null) return later(peer.echoedSentAt, lease);
      // The inherited lease can be unlimited if this peer was offline when it was saved.
      return earliest(first, later(peer.aliveSince, lease));
    case "unseen":
      return peer.dead ? none : first;
    case "silent":
      // After a clean shutdown, the peer's next generation listens for deadtime before it takes
      // over.
      return peer.echoedSentAt === null ? none : later(peer.echoedSentAt, lease);
  }
}

/**
 * In a two-node cluster, whether the peer may be running and about to take over, because it does
 * not receive this node's heartbeats.
 */
export function mayTakeOver(peer: Peer, { lease, first }: LeaseTerms, now: Instant): boolean {
  if (peer.kind === "unseen") return !isOff(peer) && now > first;
  if (peer.kind !== "alive") return false;
  const echoedSentAt = heardUsSince(peer);
  // A peer that sends nothing may be off. One that keeps sending without a new echo is behind a
  // one-way link.
  const isDeaf = since(echoedSentAt, peer.heardAt) > lease * DEAF_PART;
  return isDeaf && since(echoedSentAt, now) > lease;
}

/**
 * A link counts as one-way once the peer has kept sending for this fraction of a lease without a
 * new echo.
 */
const DEAF_PART = 2 / 3;

/**
 * The time from which the peer of a two-node cluster cannot take over for one deadtime. It is the
 * latest of the echoed send time, the peer's last `isolated` heartbeat, and the start of its grace
 * period. The grace period restarts after a gap in the peer's heartbeats, because they may have
 * been in transit since before the gap.
 */
export const heardUsSince = ({ echoedSentAt, graceSince, isolatedAt }: Alive): Instant =>
  Math.max(echoedSentAt ?? 0, graceSince, isolatedAt ?? 0) as Instant;

/**
 * In a two-node cluster, the end of the lease that an isolated peer grants. Null if the peer is not
 * isolated.
 */
export function isolationLease(peer: Peer, lease: Millis): Instant | null {
  if (peer.kind !== "alive" || peer.isolatedAt === null) return null;
  return peer.keepalive?.isolated === true ? later(peer.isolatedAt, lease) : null;
}

/** Votes that count for this node until a given time. */
export interface Grant {
  readonly votes: number;
  readonly until: Instant;
}

/**
 * The time until which the grants add up to more than half of `total` votes. Null if they never do.
 */
export function majorityUntil(grants: readonly Grant[], of: number): Instant | null {
  let sum = 0;
  for (const { votes, until } of grants.toSorted(byLength)) {
    sum += votes;
    if (sum * 2 > of) return until;
  }
  return null;
}

const byLength = (one: Grant, other: Grant): number =>
  one.until === other.until ? 0 : other.until - one.until;
