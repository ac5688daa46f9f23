/** Reassembles fragmented messages. */
import type { DatagramEnvelope } from "./envelope.ts";
import { MAX_DATAGRAMS_PER_RESEND_REQUEST } from "./message.ts";

/** The maximum number of incomplete messages from one sender. A new one evicts the oldest. */
const PENDING_LIMIT = 8;

/** An incomplete message is dropped after this many retransmission requests. */
const MAX_RETRANSMIT_REQUESTS = 20;

type Parts = Map<number, Uint8Array>;

interface Pending {
  /** The received fragments, by index. */
  readonly have: Parts;
  /** The sequence number of the first fragment. */
  readonly from: number;
  readonly parts: number;
  requests: number;
}

/**
 * Reassembles one sender's messages. The fragments of a message have consecutive sequence numbers.
 */
export class FragmentAssembler {
  readonly #pending = new Map<string, Pending>();
  /** The first sequence number of the latest complete message. */
  #latestComplete = -1;
  /** The number of buffered fragments, over all messages. */
  #buffered = 0;

  /**
   * @param maxParts the maximum number of fragments to buffer. It is just enough for the longest
   * allowed message.
   */
  constructor(private readonly maxParts: number) {}

  /** Adds a fragment. Returns the message's body if it is now complete, otherwise null. */
  add({ generation, seq, part, parts, body }: DatagramEnvelope): Uint8Array | null {
    if (parts === 1) return body;
    const id = idOf({ generation, seq, part, parts });
    const { have } = this.#pending.get(id) ?? this.#open(id, seq - part, parts);
    if (!have.has(part)) this.#buffered += 1;
    // Copy the fragment, because the caller may reuse the datagram's buffer.
    have.set(part, body.slice());
    if (have.size === parts) {
      this.#drop(id);
      this.#latestComplete = Math.max(this.#latestComplete, seq - part);
      return join(have, parts);
    }
    // The oldest messages are evicted first, so the newest can complete.
    while (this.#buffered > this.maxParts) this.#dropOldest();
    return null;
  }

  /** Whether this fragment is missing from an incomplete message. */
  lacks(envelope: DatagramEnvelope): boolean {
    return this.#pending.get(idOf(envelope))?.have.has(envelope.part) === false;
  }

  /**
   * Returns the sequence numbers of the fragments to request again. Only the latest incomplete
   * message is considered. The list is empty if there is nothing to request. The result is null if
   * the missing fragments may still be in transit.
   * @param highest the highest sequence number received.
   */
  lost(highest: number): readonly number[] | null {
    const [id, latest] = [...this.#pending].at(-1) ?? [];
    if (id === undefined || latest === undefined) return [];
    const { from, parts } = latest;
    if (from < this.#latestComplete) return [];
    latest.requests += 1;
    if (latest.requests > MAX_RETRANSMIT_REQUESTS) {
      this.#drop(id);
      return [];
    }
    const lost = missingOf(latest, Math.min(parts, highest - from + 1));
    return lost.length === 0 ? null : lost;
  }

  /**
   * Returns the sequence numbers of a message's missing fragments. `from` is the sequence number of
   * the message's first fragment.
   */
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
    this.#buffered -= this.#pending.get(id)?.have.size ?? 0;
    this.#pending.delete(id);
  }
}

/**
 * Returns the sequence numbers of a message's missing fragments. `sent` is the number of its
 * fragments that are known to have been sent.
 */
const missingOf = ({ have, from }: Pending, sent: number): readonly number[] =>
  Array.from({ length: sent }, (_, part) => part).filter((part) => !have.has(part))
    .slice(0, MAX_DATAGRAMS_PER_RESEND_REQUEST).map((part) => from + part);

const idOf = (
  { generation, seq, part, parts }: Omit<DatagramEnvelope, "cluster" | "from" | "body">,
) => `${generation}/${seq - part}/${parts}`;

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
