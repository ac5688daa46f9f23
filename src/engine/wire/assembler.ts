/** Puts the parts of long messages together again. */
import type { Envelope } from "./envelope.ts";
import { MAX_ASKED } from "./message.ts";

/** Messages half received at a time from one sender; the oldest is given up for a new one. */
const PENDING_LIMIT = 8;

/** A message is given up after so many requests for its parts. */
const REQUESTS = 20;

type Parts = Map<number, Uint8Array>;

interface Pending {
  /** By their places. */
  readonly have: Parts;
  /** The sequence number of the first. */
  readonly from: number;
  readonly parts: number;
  requests: number;
}

/** The parts of one sender's messages. Parts of one message have consecutive sequence numbers. */
export class Assembler {
  readonly #pending = new Map<string, Pending>();
  /** The sequence number of the first part of the latest message that was whole. */
  #whole = -1;
  /** Parts kept at a time, of all messages. */
  #kept = 0;

  /** @param mostParts that are kept: those of the longest message. */
  constructor(private readonly mostParts: number) {}

  /** The whole body, once its last missing part has come; null until then. */
  add({ generation, seq, part, parts, body }: Envelope): Uint8Array | null {
    if (parts === 1) return body;
    const id = idOf({ generation, seq, part, parts });
    const { have } = this.#pending.get(id) ?? this.#open(id, seq - part, parts);
    if (!have.has(part)) this.#kept += 1;
    // The receiver may use the datagram's buffer again.
    have.set(part, body.slice());
    if (have.size === parts) {
      this.#drop(id);
      this.#whole = Math.max(this.#whole, seq - part);
      return join(have, parts);
    }
    // What is being received now goes last.
    while (this.#kept > this.mostParts) this.#dropOldest();
    return null;
  }

  /** Whether this is missing in a message that is half there. */
  lacks(envelope: Envelope): boolean {
    return this.#pending.get(idOf(envelope))?.have.has(envelope.part) === false;
  }

  /**
   * The sequence numbers of lost parts of the latest message, to be asked for. None: it is whole; null: the
   * parts are still on their way.
   * @param highest the last sequence number that has come.
   */
  lost(highest: number): readonly number[] | null {
    const [id, latest] = [...this.#pending].at(-1) ?? [];
    if (id === undefined || latest === undefined) return [];
    const { from, parts } = latest;
    if (from < this.#whole) return [];
    latest.requests += 1;
    if (latest.requests > REQUESTS) {
      this.#drop(id);
      return [];
    }
    const lost = missingOf(latest, Math.min(parts, highest - from + 1));
    return lost.length === 0 ? null : lost;
  }

  /** The sequence numbers of what has not come of the message that begins with `from`. */
  missing(from: number): readonly number[] {
    const begun = [...this.#pending.values()].find((pending) => pending.from === from);
    return begun === undefined ? [from] : missingOf(begun, begun.parts);
  }

  #open(id: string, from: number, parts: number): Pending {
    if (this.#pending.size >= PENDING_LIMIT) this.#dropOldest();
    const pending: Pending = { have: new Map(), from, parts, requests: 0 };
    this.#pending.set(id, pending);
    return pending;
  }

  #dropOldest(): void {
    const [oldest] = this.#pending.keys();
    this.#drop(oldest as string);
  }

  #drop(id: string): void {
    this.#kept -= this.#pending.get(id)?.have.size ?? 0;
    this.#pending.delete(id);
  }
}

/** Of the first `sent` parts. */
const missingOf = ({ have, from }: Pending, sent: number): readonly number[] =>
  Array.from({ length: sent }, (_, part) => part).filter((part) => !have.has(part))
    .slice(0, MAX_ASKED).map((part) => from + part);

const idOf = ({ generation, seq, part, parts }: Omit<Envelope, "cluster" | "from" | "body">) =>
  `${generation}/${seq - part}/${parts}`;

function join(parts: Parts, count: number): Uint8Array {
  const inOrder = Array.from({ length: count }, (_, place) => parts.get(place) as Uint8Array);
  const whole = new Uint8Array(inOrder.reduce((length, part) => length + part.length, 0));
  let at = 0;
  for (const part of inOrder) {
    whole.set(part, at);
    at += part.length;
  }
  return whole;
}
