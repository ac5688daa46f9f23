/** This node's messages: numbered, signed, and kept for nodes that have lost them. */
import {
  type Instant,
  later,
  type Millis,
  type NodeName,
  type WallTime,
} from "../../../model/mod.ts";
import type { AuthKeys } from "./authentication.ts";
import { type MessageForm, writeDatagram } from "./datagram.ts";
import { type HeartbeatMessage, messageOf } from "./message.ts";

/** Heartbeat keeps 500 messages, and asks for none older than 250. */
const KEPT = 250;

/** The pause between repeats: several nodes may ask for them (Heartbeat: max_rexmit_delay). */
const AGAIN_AFTER: Millis = 240;

/** Two nodes, and one hop more (ha.cf: hopfudge). */
const HOPS = "3";

export class Outgoing {
  #seq = 0;
  readonly #kept = new Map<number, { readonly datagram: Uint8Array; nextAt: Instant | null }>();

  constructor(
    private readonly self: NodeName,
    private readonly generation: number,
    private readonly keys: AuthKeys,
    private readonly form: MessageForm,
  ) {}

  /** A message that must arrive: nodes that have lost it ask for it. */
  write(message: HeartbeatMessage, wall: WallTime): Uint8Array {
    const seq = ++this.#seq;
    const datagram = this.#datagram(message, seq, wall);
    this.#kept.set(seq, { datagram, nextAt: null });
    this.#kept.delete(seq - KEPT);
    return datagram;
  }

  /** A message of the protocol itself. It has no number, and its type begins with `NS_`. */
  writeLoose(message: HeartbeatMessage, wall: WallTime): Uint8Array {
    return this.#datagram(message, null, wall);
  }

  /** Null: the message is not kept any more. Empty: it was just sent again, or never existed. */
  again(seq: number, now: Instant): readonly Uint8Array[] | null {
    if (seq > this.#seq) return [];
    const kept = this.#kept.get(seq);
    if (kept === undefined) return null;
    if (kept.nextAt !== null && now < kept.nextAt) return [];
    kept.nextAt = later(now, AGAIN_AFTER);
    return [kept.datagram];
  }

  #datagram(message: HeartbeatMessage, seq: number | null, wall: WallTime): Uint8Array {
    const common = messageOf({
      src: this.self,
      seq: seq === null ? null : seq.toString(16),
      hg: this.generation.toString(16),
      ts: Math.floor(wall / 1000).toString(16),
      ttl: HOPS,
    });
    return writeDatagram([...message, ...common], this.form, this.keys);
  }
}
