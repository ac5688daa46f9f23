/** A peer's state in this node's failure detector. */
import {
  type ClusterConfig,
  type Event,
  type Instant,
  instantAfter,
  type Millis,
  millisBetween,
  NEVER,
  type NodeName,
  RollingMaxDuration,
} from "../../model/mod.ts";
import type { FullHeartbeatMessage, PeerEcho } from "../wire/mod.ts";
import type { MinObservedPeerClockOffset } from "./message_age.ts";

export type Peer = UnseenPeer | AlivePeer | UnreachablePeer;

/**
 * A peer from which no heartbeat has arrived since this node started. `dead` becomes true when the
 * startup timeout (`initdead`) expires.
 */
export interface UnseenPeer {
  readonly kind: "unseen";
  readonly dead: boolean;
  /**
   * True if the peer is still being added to the cluster. Other nodes do not wait for such a peer's
   * heartbeats, even though it may already run resources.
   */
  readonly isUnexpected?: boolean;
}

/** A peer whose last heartbeat is more recent than deadtime. */
export interface AlivePeer {
  readonly kind: "alive";
  readonly generation: number;
  /**
   * The estimated send time of the peer's latest message, on this node's clock. It is never later
   * than the arrival.
   */
  readonly lastHeartbeatAt: Instant;
  /** Like `lastHeartbeatAt`, but without the kinds of message that carry no echo. */
  readonly lastEchoAt: Instant;
  /** How much this node's own stalls have added to `lastHeartbeatAt`. */
  readonly discount: Millis;
  /** When a datagram last arrived from the peer directly, without a relay. */
  readonly directAt: Instant;
  /**
   * Whether two hosts send messages with this node name and generation, as after the cloning of a
   * virtual machine.
   */
  readonly isCloned: boolean;
  /** The estimated offset between the peer's clock and this node's. */
  readonly offset: MinObservedPeerClockOffset | null;
  /**
   * The start of the current unbroken series of heartbeats from the peer. It is reset if the peer
   * restarts, or is silent for longer than the lease duration.
   */
  readonly aliveSince: Instant;
  /**
   * The start of a grace period of one deadtime, during which the peer in a two-node cluster cannot
   * take over. The period applies even if the peer has never acknowledged a message from this node.
   */
  readonly graceSince: Instant;
  readonly late: boolean;
  /** The latest heartbeat of the peer's current generation. Null if none has arrived yet. */
  readonly keepalive: FullHeartbeatMessage | null;
  /**
   * The sequence number of the latest heartbeat. An older heartbeat that arrives later is ignored.
   */
  readonly keepaliveSeq: number;
  /**
   * The highest sequence number received from the peer, which this node acknowledges in its
   * heartbeats.
   */
  readonly seq: number;
  /**
   * When this node sent the latest message that the peer has acknowledged, or null. The lease that
   * the peer grants is counted from this time. Network delay can therefore shorten the lease, but
   * never extend it.
   */
  readonly echoedSentAt: Instant | null;
  /**
   * Whether the peer receives this node's heartbeats. True if the peer's latest heartbeat
   * acknowledged a recent message from this node. Recent means no older than the lease duration.
   */
  readonly receivesOurHeartbeats: boolean;
  /**
   * When the peer last sent a heartbeat to report that it reaches neither this node nor any ping
   * node. Null if it never has. Only two-node clusters use this.
   */
  readonly isolatedAt: Instant | null;
}

/** A peer that was declared dead after deadtime (`silence`) or that shut down cleanly (`left`). */
export interface UnreachablePeer {
  readonly kind: "silent";
  readonly cause: "silence" | "left";
  readonly generation: number;
  /** The highest sequence number received from the peer. */
  readonly seq: number;
  readonly lastHeartbeatAt: Instant;
  readonly discount: Millis;
  readonly offset: MinObservedPeerClockOffset | null;
  /**
   * The version of the peer's last report, taken from the heartbeat that announced its shutdown.
   * Null if the peer did not shut down cleanly.
   */
  readonly report: number | null;
  /**
   * The start of the last lease that the peer granted to this node before it shut down cleanly.
   * That lease stays valid. Null if the peer was declared dead.
   */
  readonly echoedSentAt: Instant | null;
}

/**
 * Whether the peer is considered offline: declared dead, shut down, or still being added to the
 * cluster.
 */
export const isPeerOffline = (peer: Peer): boolean =>
  peer.kind === "silent" || (peer.kind === "unseen" && (peer.dead || peer.isUnexpected === true));

/**
 * Checks whether the peer's heartbeat is overdue or the peer must be declared dead. If so, returns
 * its new state and the event to log. Returns null if nothing changes.
 */
export function applyPeerTimeouts(
  node: NodeName,
  peer: Peer,
  { warntime, deadtime, initdead }: Pick<ClusterConfig, "warntime" | "deadtime" | "initdead">,
  startedAt: Instant,
  now: Instant,
): readonly [Peer, Event] | null {
  if (peer.kind !== "alive") {
    if (isPeerOffline(peer) || now < instantAfter(startedAt, initdead)) return null;
    return [{ kind: "unseen", dead: true }, { kind: "peerDead", node, silent: null }];
  }
  const { lastHeartbeatAt, late, generation, seq, offset, discount } = peer;
  const silent = millisBetween(lastHeartbeatAt, now);
  if (now >= instantAfter(lastHeartbeatAt, deadtime)) {
    const gone = { kind: "silent", cause: "silence", generation, seq, discount } as const;
    return [
      { ...gone, lastHeartbeatAt, offset, echoedSentAt: null, report: null },
      { kind: "peerDead", node, silent },
    ];
  }
  if (now < instantAfter(lastHeartbeatAt, warntime) || late) return null;
  return [{ ...peer, late: true }, { kind: "peerLate", node, silent }];
}

/**
 * Returns when the peer's next timeout expires if no heartbeat arrives: first `warntime`, then
 * `deadtime`.
 */
export function nextPeerLateOrDeadInstant(peer: Peer, warntime: Millis, deadtime: Millis): Instant {
  if (peer.kind !== "alive") return NEVER;
  return instantAfter(peer.lastHeartbeatAt, peer.late ? deadtime : Math.min(warntime, deadtime));
}

/**
 * Builds a peer's state when the first message from its newly started daemon arrives. A lease that
 * the peer granted to this node before the restart stays valid. This is safe, because a restarted
 * peer waits for deadtime before it takes over resources.
 */
export const newAlivePeer = (
  before: Peer,
  generation: number,
  lastHeartbeatAt: Instant,
  now: Instant,
  graceSince: Instant = now,
): AlivePeer => ({
  kind: "alive",
  generation,
  lastHeartbeatAt,
  lastEchoAt: lastHeartbeatAt,
  discount: 0,
  directAt: -Infinity as Instant,
  isCloned: false,
  offset: null,
  late: false,
  keepalive: null,
  keepaliveSeq: 0,
  aliveSince: now,
  graceSince,
  seq: 0,
  echoedSentAt: before.kind === "unseen" ? null : before.echoedSentAt,
  receivesOurHeartbeats: false,
  isolatedAt: null,
});

export const millisSinceHeartbeatFromPeer = (peer: Peer, now: Instant): Millis | null =>
  peer.kind === "unseen" ? null : millisBetween(peer.lastHeartbeatAt, now);

/** The peer's last heartbeat. Null if it is not alive or has sent none. */
export const lastHeartbeatOfAlivePeer = (peer: Peer): FullHeartbeatMessage | null =>
  peer.kind === "alive" ? peer.keepalive : null;

/**
 * A heartbeat has entries that acknowledge messages from other nodes. Returns the entry for node
 * `name`, or undefined if the sender does not consider that node alive.
 */
export const liveEchoFor = (
  { hears }: FullHeartbeatMessage,
  name: NodeName,
): PeerEcho | undefined => hears.find(({ node, alive }) => alive && node === name);

/** Whether the heartbeat's sender receives datagrams from `name` directly, without a relay. */
export const senderReceivesDirectlyFrom = (
  keepalive: FullHeartbeatMessage | null,
  name: NodeName,
): boolean => keepalive !== null && liveEchoFor(keepalive, name)?.direct === true;

/** Whether the peer, in this generation, has sent the heartbeat that announces its shutdown. */
export const hasPeerSentFinalHeartbeat = (peer: Peer, generation: number): boolean =>
  peer.kind === "silent" && peer.cause === "left" && peer.generation === generation;

/** Tracks the longest gap between each peer's heartbeats in the last one to two days. */
export class LongestHeartbeatGapTracker {
  readonly #worst = new Map<NodeName, RollingMaxDuration>();

  note(node: NodeName, silent: Millis, now: Instant): void {
    const worst = this.#worst.get(node) ?? new RollingMaxDuration();
    worst.note(silent, now);
    this.#worst.set(node, worst);
  }

  /**
   * Records how long a peer sent no heartbeats, after it was wrongly declared dead. Nothing is
   * recorded if the sequence numbers show that the peer kept sending. That indicates a network
   * partition, and not a deadtime that is too short.
   */
  noteReturn(
    node: NodeName,
    before: UnreachablePeer,
    seq: number,
    keepalive: Millis,
    now: Instant,
  ): void {
    const silent = millisBetween(before.lastHeartbeatAt, now);
    const lost = seq - before.seq - 1;
    if (lost < silent / keepalive / 2) this.note(node, silent, now);
  }

  worst(node: NodeName, now: Instant): Millis {
    return this.#worst.get(node)?.at(now) ?? 0;
  }
}
