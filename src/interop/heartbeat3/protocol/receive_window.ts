/**
 * Tracks one sender's generation and sequence numbers, to detect duplicates and lost messages and
 * to decide when to acknowledge.
 */
import { type Instant, instantAfter, type Millis } from "../../../model/mod.ts";

/**
 * The delays for retransmission requests. The first request waits briefly, because the missing
 * message may only have been reordered. Further requests follow at the same interval as in
 * Heartbeat.
 */
const FIRST_REQUEST: Millis = 100;
const NEXT_REQUEST: Millis = 250;

/**
 * The largest gap in sequence numbers for which retransmission is requested. After a larger gap,
 * the missing messages are skipped. Source: Heartbeat's FLOWCONTROL_LIMIT.
 */
const MAX_MISSING = 250;

/**
 * Acknowledge every tenth message, as Heartbeat does. A Heartbeat node blocks its client programs
 * if its messages stay unacknowledged.
 */
const ACKNOWLEDGE_EVERY = 10;

/**
 * The classification of a received message: `again` is a duplicate, and `replay` is from an earlier
 * generation of the sender.
 */
export type ReceivedMessageKind = "new" | "again" | "replay";

export class ReceiveWindow {
  #generation = 0;
  /** The highest sequence number received, or 0 before the first message. */
  #last = 0;
  /** The time of the next retransmission request for each missing sequence number. */
  readonly #missing = new Map<number, Instant>();
  #acknowledged = 0;

  get generation(): number {
    return this.#generation;
  }

  /**
   * Records a received message and classifies it as new, duplicate or replayed. A message without a
   * `generation` counts as part of the sender's current generation.
   */
  note(generation: number | null, seq: number, now: Instant): ReceivedMessageKind {
    if (generation !== null && generation < this.#generation) return "replay";
    const isNewGeneration = generation !== null && generation > this.#generation;
    if (isNewGeneration || this.#last === 0 || seq > this.#last + MAX_MISSING) {
      this.#generation = generation ?? this.#generation;
      this.#missing.clear();
      this.#last = seq;
      this.#acknowledged = seq - seq % ACKNOWLEDGE_EVERY;
      return "new";
    }
    if (seq <= this.#last) return this.#missing.delete(seq) ? "new" : "again";
    for (let lost = this.#last + 1; lost < seq; lost++) {
      this.#missing.set(lost, instantAfter(now, FIRST_REQUEST));
    }
    this.#last = seq;
    return "new";
  }

  /** Stops requesting a message that the sender no longer has. */
  giveUp(seq: number): void {
    this.#missing.delete(seq);
  }

  /** Returns the missing sequence numbers to request now, and schedules their next request. */
  requests(now: Instant): readonly number[] {
    const due = [...this.#missing].filter(([, at]) => at <= now).map(([seq]) => seq);
    for (const seq of due) this.#missing.set(seq, instantAfter(now, NEXT_REQUEST));
    return due;
  }

  /** Returns the sequence number for a cumulative acknowledgement, or null if none is due. */
  acknowledgement(): number | null {
    const whole = this.#missing.size === 0 ? this.#last : Math.min(...this.#missing.keys()) - 1;
    if (whole - this.#acknowledged < ACKNOWLEDGE_EVERY) return null;
    return this.#acknowledged = whole;
  }

  /** When the next retransmission request is due, or null if no message is missing. */
  deadline(): Instant | null {
    return this.#missing.size === 0 ? null : Math.min(...this.#missing.values()) as Instant;
  }
}
