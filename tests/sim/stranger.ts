/**
 * Decodes the datagrams of all nodes for tests, whatever their recipient and without replay
 * protection.
 */
import type { Keys, NodeName } from "../../src/model/mod.ts";
import { keepaliveOf, type Whole } from "../../src/engine/wire/beat.ts";
import { decodeMessage, LEVELS, type Message, openEnvelope } from "../../src/engine/wire/mod.ts";
import { readRelayed } from "../../src/engine/wire/relayed.ts";
import { KEYS } from "./cluster.ts";

export interface Overheard {
  readonly from: NodeName;
  /**
   * Null if the message still lacks fragments, or is a short heartbeat whose full heartbeat was not
   * seen.
   */
  readonly message: Message | null;
}

export class Stranger {
  readonly #parts = new Map<string, Uint8Array[]>();
  /**
   * The full heartbeats that short ones may refer to, by sender, generation and first sequence
   * number.
   */
  readonly #wholes = new Map<string, Whole>();

  constructor(private readonly keys: Keys = KEYS) {}

  /** Decodes a datagram. Returns null if it is not a valid message of a node. */
  read(datagram: Uint8Array): Overheard | null {
    const opened = openEnvelope(readRelayed(datagram).datagram, "test", this.keys);
    if (!opened.ok) return null;
    const { from, generation, seq, part, parts, body } = opened.value;
    const life = `${from} ${generation}`;
    const id = `${life} ${seq - part}`;
    const have = this.#parts.get(id) ?? [];
    have[part] = body;
    this.#parts.set(id, have);
    if (Object.keys(have).length < parts) return { from, message: null };
    const letter = decodeMessage(Uint8Array.from(have.flatMap((one) => [...one])), LEVELS);
    if (!letter.ok) return null;
    const { at, message } = letter.value;
    if (message.kind === "beat") {
      const whole = this.#wholes.get(`${life} ${message.as}`);
      return { from, message: whole === undefined ? null : keepaliveOf(message, whole) };
    }
    if (message.kind === "keepalive") {
      this.#wholes.set(id, { seq: seq - part, at, keepalive: message });
    }
    return { from, message };
  }
}
