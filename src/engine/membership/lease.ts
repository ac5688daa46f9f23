/**
 * Computes when leases expire. Each peer grants this node a lease: a period during which that peer
 * cannot declare this node dead. Times are measured on this node's clock.
 */
import {
  earliestInstant,
  type Instant,
  instantAfter,
  type Millis,
  millisBetween,
} from "../../model/mod.ts";
import { type AlivePeer, isPeerOffline, type Peer } from "./peer.ts";

/** The part of a duration on one node's clock that another may rely on, if rates differ by 10%. */
export const PEER_CLOCK_FRACTION = 0.88;

export interface PeerLeaseTiming {
  /**
   * The duration of a lease. Each acknowledgement from a peer renews the lease, counted from the
   * time at which this node sent the acknowledged message.
   */
  readonly lease: Millis;
  /**
   * The end of the lease inherited from this node's previous daemon process. The inherited lease
   * applies until the peer acknowledges a message from the current process.
   */
  readonly inheritedUntil: Instant;
  /** The lease expiry time to use for a peer that grants no lease. It lies in the past. */
  readonly none: Instant;
}

/** The time at which the lease from this peer expires. */
export function peerLeaseEnd(
  peer: Peer,
  { lease, inheritedUntil, none }: PeerLeaseTiming,
): Instant {
  switch (peer.kind) {
    case "alive":
      if (peer.echoedSentAt !== null) return instantAfter(peer.echoedSentAt, lease);
      // The peer has acknowledged nothing yet, so use the lease inherited from the previous daemon
      // process. That lease may have no expiry if the peer was offline when it was saved. Therefore
      // cap it at one lease duration after the peer came online.
      return earliestInstant(inheritedUntil, instantAfter(peer.aliveSince, lease));
    case "unseen":
      return peer.dead ? none : inheritedUntil;
    case "silent":
      // A lease from a peer stays valid after that peer shuts down cleanly. If the peer restarts,
      // it waits for `deadtime` before it takes over.
      return peer.echoedSentAt === null ? none : instantAfter(peer.echoedSentAt, lease);
  }
}

/**
 * Returns true if the peer in a two-node cluster may be about to take over. This risk exists if the
 * peer may be running but does not receive this node's heartbeats.
 */
export function peerMayTakeOver(
  peer: Peer,
  { lease, inheritedUntil }: PeerLeaseTiming,
  now: Instant,
): boolean {
  if (peer.kind === "unseen") return !isPeerOffline(peer) && now > inheritedUntil;
  if (peer.kind !== "alive") return false;
  const echoedSentAt = peerTakeoverTimerStart(peer);
  // A peer that sends no heartbeats may be powered off, so that alone does not indicate a takeover.
  // The danger is a peer that still sends heartbeats but acknowledges no new message. Such a peer
  // is running and cannot receive from this node.
  const isOneWay = millisBetween(echoedSentAt, peer.lastEchoAt) > lease * ONE_WAY_FRACTION;
  return isOneWay && millisBetween(echoedSentAt, now) > lease;
}

/**
 * The threshold for detecting a one-way link, as a fraction of the lease duration. A link is
 * one-way if the peer sends heartbeats for this long without acknowledging any new message from
 * this node.
 */
const ONE_WAY_FRACTION = 2 / 3;

/**
 * In a two-node cluster, the peer waits for `deadtime` before it takes over. Returns the earliest
 * time at which that wait can have begun. This is the latest of:
 * - the time at which this node sent the last message that the peer acknowledged, plus the `grace`
 *   in the peer's heartbeat;
 * - the time of the peer's last heartbeat with the `isolated` flag;
 * - `graceSince`, the start of a grace period in which the peer cannot take over.
 *
 * A gap in the peer's heartbeats restarts the grace period, because the heartbeats after the gap
 * may be old ones that were delayed in transit.
 */
export const peerTakeoverTimerStart = (
  { echoedSentAt, graceSince, isolatedAt, keepalive }: AlivePeer,
): Instant =>
  Math.max(
    echoedSentAt === null ? 0 : echoedSentAt + (keepalive?.grace ?? 0) * PEER_CLOCK_FRACTION,
    graceSince,
    isolatedAt ?? 0,
  ) as Instant;

/**
 * Returns the end of the lease that this node gets from an isolated peer in a two-node cluster.
 * Returns null unless the peer's heartbeat has the `isolated` flag.
 */
export function endOfLeaseFromIsolatedPeer(peer: Peer, lease: Millis): Instant | null {
  if (peer.kind !== "alive" || peer.isolatedAt === null) return null;
  return peer.keepalive?.isolated === true ? instantAfter(peer.isolatedAt, lease) : null;
}

/** Votes that count for this node until a given time. */
export interface VotesWithExpiryTime {
  readonly votes: number;
  readonly until: Instant;
}

/**
 * Returns the time until which the unexpired votes in `grants` are more than half of `total`.
 * Returns null if all of them together are not a majority.
 */
export function majorityLeaseEndOf(
  grants: readonly VotesWithExpiryTime[],
  total: number,
): Instant | null {
  let sum = 0;
  for (const { votes, until } of grants.toSorted(byLatestExpiry)) {
    sum += votes;
    if (sum * 2 > total) return until;
  }
  return null;
}

const byLatestExpiry = (one: VotesWithExpiryTime, other: VotesWithExpiryTime): number =>
  one.until === other.until ? 0 : other.until - one.until;
