/**
 * The messages of one node by generation and sequence number: which are new, which are lost, and
 * which are to be acknowledged.
 */
import { type Instant, later, type Millis } from "../../../model/mod.ts";

/**
 * The pause before the first request for a lost message, because messages overtake each other. Then
 * Heartbeat's own pause.
 */
const FIRST_REQUEST: Millis = 100;
const NEXT_REQUEST: Millis = 250;

/** A larger gap is never filled, and the count begins anew (Heartbeat: FLOWCONTROL_LIMIT). */
const MAX_MISSING = 250;

/** Heartbeat acknowledges each tenth message. Without acknowledgements it stops its clients. */
const ACKNOWLEDGE_EVERY = 10;

/** `replay`: of an earlier life. `again`: received before. */
export type Novelty = "new" | "again" | "replay";

export class Incoming {
  #generation = 0;
  /** The highest number heard; 0: none. */
  #last = 0;
  /** When to ask for each lost message. */
  readonly #missing = new Map<number, Instant>();
  #acknowledged = 0;

  get generation(): number {
    return this.#generation;
  }

  /** @param generation null: the message has none, and counts for the present life. */
  note(generation: number | null, seq: number, now: Instant): Novelty {
    if (generation !== null && generation < this.#generation) return "replay";
    const isNewLife = generation !== null && generation > this.#generation;
    if (isNewLife || this.#last === 0 || seq > this.#last + MAX_MISSING) {
      this.#generation = generation ?? this.#generation;
      this.#missing.clear();
      this.#last = seq;
      this.#acknowledged = seq - seq % ACKNOWLEDGE_EVERY;
      return "new";
    }
    if (seq <= this.#last) return this.#missing.delete(seq) ? "new" : "again";
    for (let lost = this.#last + 1; lost < seq; lost++) {
      this.#missing.set(lost, later(now, FIRST_REQUEST));
    }
    this.#last = seq;
    return "new";
  }

  /** The sender does not have the message any more. */
  giveUp(seq: number): void {
    this.#missing.delete(seq);
  }

  /** The lost messages that are to be asked for now. */
  requests(now: Instant): readonly number[] {
    const due = [...this.#missing].filter(([, at]) => at <= now).map(([seq]) => seq);
    for (const seq of due) this.#missing.set(seq, later(now, NEXT_REQUEST));
    return due;
  }

  /** The number up to which all messages are here, if it is time to acknowledge it; else null. */
  acknowledgement(): number | null {
    const whole = this.#missing.size === 0 ? this.#last : Math.min(...this.#missing.keys()) - 1;
    if (whole - this.#acknowledged < ACKNOWLEDGE_EVERY) return null;
    return this.#acknowledged = whole;
  }

  /** When the next request is due; null: nothing is lost. */
  deadline(): Instant | null {
    return this.#missing.size === 0 ? null : Math.min(...this.#missing.values()) as Instant;
  }
}
