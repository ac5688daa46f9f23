/** How long it took from one word to the next, minute by minute. */
import type { Instant, Millis } from "../../model/mod.ts";

const MINUTE: Millis = 60_000;

/** So many minutes are kept. */
const KEPT = 60;

/**
 * The longest silence in each of the last 60 minutes. A silence counts in each minute that it lasts, as
 * long as it was by then. Noting one allocates nothing, since each keepalive does it.
 */
export class RecentGaps {
  /** By minute of the boot clock, modulo 60. 0: nothing was noted. */
  readonly #worst = new Float64Array(KEPT);
  #latest = -Infinity;

  /** Nothing was heard from `start` to `end`. */
  note(start: Instant, end: Instant): void {
    const last = Math.floor(end / MINUTE);
    this.#turnTo(last);
    for (let at = Math.max(Math.floor(start / MINUTE), last - KEPT + 1); at <= last; at++) {
      const slot = slotOf(at);
      const silent = Math.min(end, (at + 1) * MINUTE) - start;
      if (silent > (this.#worst[slot] ?? 0)) this.#worst[slot] = silent;
    }
  }

  /** The oldest minute first, rounded up to milliseconds; 0: nothing was noted in that minute. */
  list(now: Instant): readonly Millis[] {
    const last = Math.floor(now / MINUTE);
    this.#turnTo(last);
    return Array.from(
      { length: KEPT },
      (_, index) => Math.ceil(this.#worst[slotOf(last - KEPT + 1 + index)] ?? 0),
    );
  }

  /** Empties the minutes that have begun since. */
  #turnTo(last: number): void {
    for (let at = Math.max(this.#latest + 1, last - KEPT + 1); at <= last; at++) {
      this.#worst[slotOf(at)] = 0;
    }
    this.#latest = Math.max(this.#latest, last);
  }
}

/** Minutes before the host's start are negative. */
const slotOf = (minute: number): number => ((minute % KEPT) + KEPT) % KEPT;
