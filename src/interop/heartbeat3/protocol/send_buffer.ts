/** Numbers and signs outgoing messages, and keeps them for retransmission. */
import {
  type Instant,
  instantAfter,
  type Millis,
  type NodeName,
  type WallTime,
} from "../../../model/mod.ts";
import type { ParsedAuthkeysFile } from "./authentication.ts";
import { encodeHeartbeat3Datagram, type Heartbeat3DatagramFormat } from "./datagram.ts";
import { buildHeartbeatMessage, type HeartbeatMessage } from "./message.ts";

/**
 * The number of sent messages kept for retransmission. Heartbeat keeps 500, but a receiver never
 * requests more than the latest 250.
 */
const MAX_BUFFERED = 250;

/**
 * The minimum interval between retransmissions of one message (Heartbeat: max_rexmit_delay). It
 * prevents duplicates if several nodes request the message at the same time.
 */
const MIN_RETRANSMIT_INTERVAL: Millis = 240;

/**
 * The hop limit in a message's `ttl` field. Heartbeat uses the number of nodes (two here) plus one;
 * see `hopfudge` in ha.cf.
 */
const HOPS = "3";

export class RetransmissionBuffer {
  #seq = 0;
  readonly #kept = new Map<number, { readonly datagram: Uint8Array; nextAt: Instant | null }>();

  constructor(
    private readonly self: NodeName,
    private readonly generation: number,
    private readonly keys: ParsedAuthkeysFile,
    private readonly form: Heartbeat3DatagramFormat,
  ) {}

  /** Encodes a message with a sequence number, and keeps it for retransmission. */
  write(message: HeartbeatMessage, wall: WallTime): Uint8Array {
    const seq = ++this.#seq;
    const datagram = this.#datagram(message, seq, wall);
    this.#kept.set(seq, { datagram, nextAt: null });
    this.#kept.delete(seq - MAX_BUFFERED);
    return datagram;
  }

  /** Encodes a control message, which has no sequence number and a type that begins with `NS_`. */
  writeUnsequenced(message: HeartbeatMessage, wall: WallTime): Uint8Array {
    return this.#datagram(message, null, wall);
  }

  /**
   * Looks up the message with sequence number `seq` for retransmission. Returns one of:
   * - a list with its datagram;
   * - an empty list, if it was just retransmitted or was never sent;
   * - null, if it is no longer buffered.
   */
  retransmit(seq: number, now: Instant): readonly Uint8Array[] | null {
    if (seq > this.#seq) return [];
    const kept = this.#kept.get(seq);
    if (kept === undefined) return null;
    if (kept.nextAt !== null && now < kept.nextAt) return [];
    kept.nextAt = instantAfter(now, MIN_RETRANSMIT_INTERVAL);
    return [kept.datagram];
  }

  #datagram(message: HeartbeatMessage, seq: number | null, wall: WallTime): Uint8Array {
    const common = buildHeartbeatMessage({
      src: this.self,
      seq: seq === null ? null : seq.toString(16),
      hg: this.generation.toString(16),
      ts: Math.floor(wall / 1000).toString(16),
      ttl: HOPS,
    });
    return encodeHeartbeat3Datagram([...message, ...common], this.form, this.keys);
  }
}
