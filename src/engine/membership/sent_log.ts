/**
 * Records when this node sent each of its recent datagrams. When a peer acknowledges a datagram,
 * this node's lease is counted from the local time at which it was sent.
 *
 * The log has a fixed size, so consecutive datagrams with the same send time share one entry.
 * Otherwise a few long reports could evict a heartbeat's entry before the acknowledgement arrives,
 * and the node would lose its lease.
 */
import type { Instant } from "../../model/mod.ts";

const SIZE = 4096;

export class SentDatagramLog {
  /**
   * Three parallel ring buffers. Each entry is a range of sequence numbers and the time at which
   * they were sent.
   */
  readonly #first = new Float64Array(SIZE);
  readonly #last = new Float64Array(SIZE);
  readonly #at = new Float64Array(SIZE);
  #entries = 0;

  /** The last sequence number that was sent. */
  get last(): number {
    return this.#entries === 0 ? 0 : this.#last[(this.#entries - 1) % SIZE] ?? 0;
  }

  /** Records a sent datagram. `seq` must be greater than all earlier ones. */
  note(seq: number, at: Instant): void {
    const extendsLast = this.#entries > 0 && seq === this.last + 1 &&
      at === this.#at[(this.#entries - 1) % SIZE];
    if (!extendsLast) this.#first[this.#entries++ % SIZE] = seq;
    const index = (this.#entries - 1) % SIZE;
    this.#last[index] = seq;
    this.#at[index] = at;
  }

  /**
   * When the datagram with this sequence number was sent. Null if it was never sent or is too old
   * to be in the log.
   */
  sentAt(seq: number): Instant | null {
    for (let entry = this.#entries - 1; entry >= Math.max(0, this.#entries - SIZE); entry -= 1) {
      const index = entry % SIZE;
      if (seq > (this.#last[index] ?? 0)) return null;
      if (seq >= (this.#first[index] ?? 0)) return this.#at[index] as Instant;
    }
    return null;
  }
}
