/** What this node knows of a peer by hearing it. */
import {
  type ClusterConfig,
  type Event,
  type Instant,
  later,
  type Millis,
  NEVER,
  type NodeName,
  RecentWorst,
  since,
} from "../../model/mod.ts";
import type { Heartbeat, PeerEcho } from "../wire/mod.ts";
import type { ClockOffset } from "./message_age.ts";

export type Peer = Unseen | Alive | Silent;

/** Not heard since this node started. `dead`: nor within initdead. */
export interface Unseen {
  readonly kind: "unseen";
  readonly dead: boolean;
  /** The node is being added, so no node waits for it. This is no evidence about its resources. */
  readonly isUnexpected?: boolean;
}

/** Heard within deadtime. */
export interface Alive {
  readonly kind: "alive";
  readonly generation: number;
  /** When its latest message was sent, as far as known; never later than it arrived. */
  readonly heardAt: Instant;
  /** When one of its own datagrams last arrived, and not a copy by another node. */
  readonly directAt: Instant;
  /** Two hosts send as this life. */
  readonly twins: boolean;
  /** The difference between its clock and this one. */
  readonly offset: ClockOffset | null;
  /** When it was first heard in this life, or after its last silence. */
  readonly aliveSince: Instant;
  /** Of two nodes: the peer takes nothing over within deadtime from here, even without an echo. */
  readonly graceSince: Instant;
  readonly late: boolean;
  /** The latest keepalive of this life; null: none yet. */
  readonly keepalive: Heartbeat | null;
  /** The sequence number of that keepalive. An older one that arrives later is ignored. */
  readonly keepaliveSeq: number;
  /** The highest sequence number heard. This node echoes it. */
  readonly seq: number;
  /** When this node sent the message that the peer has last echoed; null: none. */
  readonly echoedSentAt: Instant | null;
  /** Whether the echo in its latest keepalive was recent. */
  readonly hearsUs: boolean;
  /** When it sent its last keepalive with `isolated`; null: it has sent none. */
  readonly isolatedAt: Instant | null;
}

/** Dead after a silence, or stopped as planned. Nothing more of that life is believed. */
export interface Silent {
  readonly kind: "silent";
  readonly cause: "silence" | "left";
  readonly generation: number;
  /** The highest sequence number heard. */
  readonly seq: number;
  readonly heardAt: Instant;
  readonly offset: ClockOffset | null;
  /** The last version of its report, from its good-bye. */
  readonly report: number | null;
  /** When the peer last heard this node before it left: that lease still counts. Null: none. */
  readonly echoedSentAt: Instant | null;
}

/** True if no heartbeat is awaited from the peer. */
export const isOff = (peer: Peer): boolean =>
  peer.kind === "silent" || (peer.kind === "unseen" && (peer.dead || peer.isUnexpected === true));

/** The peer's next state if it has become late or dead by now; null: it has not changed. */
export function timeOut(
  node: NodeName,
  peer: Peer,
  { warntime, deadtime, initdead }: Pick<ClusterConfig, "warntime" | "deadtime" | "initdead">,
  startedAt: Instant,
  now: Instant,
): readonly [Peer, Event] | null {
  if (peer.kind !== "alive") {
    if (isOff(peer) || now < later(startedAt, initdead)) return null;
    return [{ kind: "unseen", dead: true }, { kind: "peerDead", node, silent: null }];
  }
  const { heardAt, late, generation, seq, offset } = peer;
  const silent = since(heardAt, now);
  if (now >= later(heardAt, deadtime)) {
    const gone = { kind: "silent", cause: "silence", generation, seq, heardAt } as const;
    return [{ ...gone, offset, echoedSentAt: null, report: null }, {
      kind: "peerDead",
      node,
      silent,
    }];
  }
  if (now < later(heardAt, warntime) || late) return null;
  return [{ ...peer, late: true }, { kind: "peerLate", node, silent }];
}

/** When the peer turns late or dead, if it stays silent. */
export function peerDeadline(peer: Peer, warntime: Millis, deadtime: Millis): Instant {
  if (peer.kind !== "alive") return NEVER;
  return later(peer.heardAt, peer.late ? deadtime : Math.min(warntime, deadtime));
}

/**
 * The state of a new life at its first message. A lease of the life before still counts: the new
 * one takes nothing over before it has listened for deadtime.
 */
export const newlyHeard = (
  before: Peer,
  generation: number,
  heardAt: Instant,
  now: Instant,
  graceSince: Instant = now,
): Alive => ({
  kind: "alive",
  generation,
  heardAt,
  directAt: -Infinity as Instant,
  twins: false,
  offset: null,
  late: false,
  keepalive: null,
  keepaliveSeq: 0,
  aliveSince: now,
  graceSince,
  seq: 0,
  echoedSentAt: before.kind === "unseen" ? null : before.echoedSentAt,
  hearsUs: false,
  isolatedAt: null,
});

export const silenceOf = (peer: Peer, now: Instant): Millis | null =>
  peer.kind === "unseen" ? null : since(peer.heardAt, now);

/** The last keepalive of a peer that is alive; null: there is none. */
export const lastHeartbeat = (peer: Peer): Heartbeat | null =>
  peer.kind === "alive" ? peer.keepalive : null;

/** The life of `name` that the sender counts as alive; undefined: none. */
export const aliveIn = ({ hears }: Heartbeat, name: NodeName): PeerEcho | undefined =>
  hears.find(({ node, alive }) => alive && node === name);

/** Whether the sender hears `name` directly, and not only through another node. */
export const hearsItself = (keepalive: Heartbeat | null, name: NodeName): boolean =>
  keepalive !== null && aliveIn(keepalive, name)?.direct === true;

/** Whether this life has said good-bye. */
export const hasLeft = (peer: Peer, generation: number): boolean =>
  peer.kind === "silent" && peer.cause === "left" && peer.generation === generation;

/** The longest silence of each peer within the last day or two. */
export class LongestSilences {
  readonly #worst = new Map<NodeName, RecentWorst>();

  note(node: NodeName, silent: Millis, now: Instant): void {
    const worst = this.#worst.get(node) ?? new RecentWorst();
    worst.note(silent, now);
    this.#worst.set(node, worst);
  }

  /**
   * A peer is heard again that was taken for dead. If it has spoken all the time, the network was cut, and
   * no deadtime would have been long enough.
   */
  noteReturn(node: NodeName, before: Silent, seq: number, keepalive: Millis, now: Instant): void {
    const silent = since(before.heardAt, now);
    const lost = seq - before.seq - 1;
    if (lost < silent / keepalive / 2) this.note(node, silent, now);
  }

  worst(node: NodeName, now: Instant): Millis {
    return this.#worst.get(node)?.at(now) ?? 0;
  }
}
