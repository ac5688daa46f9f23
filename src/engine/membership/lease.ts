/** A peer's lease: until when the peer surely counts this node as alive, by this node's clock. */
import { earliest, type Instant, later, type Millis, since } from "../../model/mod.ts";
import { type Alive, isOff, type Peer } from "./peer.ts";

/** The part of the arbiter's lease that others are told: clocks may differ by a tenth. */
export const LENT_PART = 0.88;

export interface LeaseTerms {
  /** How long a lease lasts after the peer heard this node. */
  readonly lease: Millis;
  /**
   * What the peer had granted to this node's last life. It counts until the peer hears this one.
   */
  readonly first: Instant;
  /** A time in the past, for peers that grant nothing. */
  readonly none: Instant;
}

/** The end of the peer's lease for this node. */
export function leaseOf(peer: Peer, { lease, first, none }: LeaseTerms): Instant {
  switch (peer.kind) {
    case "alive":
      if (peer.echoedSentAt !== null) return later(peer.echoedSentAt, lease);
      // The saved lease may be without end, because this peer was off then.
      return earliest(first, later(peer.aliveSince, lease));
    case "unseen":
      return peer.dead ? none : first;
    case "silent":
      // A peer that has left takes nothing over before its next life has listened for deadtime.
      return peer.echoedSentAt === null ? none : later(peer.echoedSentAt, lease);
  }
}

/** Of two nodes: the other one may be alive and take over, because it does not hear this one. */
export function mayTakeOver(peer: Peer, { lease, first }: LeaseTerms, now: Instant): boolean {
  if (peer.kind === "unseen") return !isOff(peer) && now > first;
  if (peer.kind !== "alive") return false;
  const echoedSentAt = heardUsSince(peer);
  // A silent peer may be off. A peer that sends on, and does not hear this node, is deaf to it.
  const isDeaf = since(echoedSentAt, peer.heardAt) > lease * DEAF_PART;
  return isDeaf && since(echoedSentAt, now) > lease;
}

/** A peer is deaf if it has sent for this part of a lease since it last heard this node. */
const DEAF_PART = 2 / 3;

/**
 * When the peer last heard this node. After a silence the time starts anew, because the peer's
 * messages may have been under way since before. A keepalive with `isolated` counts like an echo:
 * both rule out a takeover for one deadtime.
 */
export const heardUsSince = ({ echoedSentAt, graceSince, isolatedAt }: Alive): Instant =>
  Math.max(echoedSentAt ?? 0, graceSince, isolatedAt ?? 0) as Instant;

/** Of two nodes: until when an isolated peer leaves the quorum to this node; null: it does not. */
export function isolationLease(peer: Peer, lease: Millis): Instant | null {
  if (peer.kind !== "alive" || peer.isolatedAt === null) return null;
  return peer.keepalive?.isolated === true ? later(peer.isolatedAt, lease) : null;
}

/** Votes that surely count for this node until a time. */
export interface Grant {
  readonly votes: number;
  readonly until: Instant;
}

/** Until when the grants are more than half of all votes; null: they are not. */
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
