/** Per-minute statistics of the gaps between heartbeats. */
import type { Instant, Millis } from "../../model/mod.ts";

const MINUTE: Millis = 60_000;

const MINUTES_KEPT = 60;

/**
 * Records the longest gap between heartbeats in each of the last 60 minutes. A gap that spans
 * several minutes counts in each of them, with the length that it had reached by then. This code
 * runs for every heartbeat, so it avoids allocating memory.
 */
export class RecentHeartbeatGaps {
  /**
   * The longest heartbeat gap of each minute, or 0 if none was recorded. This ring buffer is
   * indexed by the minutes since boot, modulo 60.
   */
  readonly #worst = new Float64Array(MINUTES_KEPT);
  #latest = -Infinity;

  /** Records that no heartbeat arrived from `start` to `end`. */
  note(start: Instant, end: Instant): void {
    const last = Math.floor(end / MINUTE);
    this.#advanceTo(last);
    for (let at = Math.max(Math.floor(start / MINUTE), last - MINUTES_KEPT + 1); at <= last; at++) {
      const slot = slotOf(at);
      const gap = Math.min(end, (at + 1) * MINUTE) - start;
      if (gap > (this.#worst[slot] ?? 0)) this.#worst[slot] = gap;
    }
  }

  /**
   * The gaps in whole milliseconds, oldest minute first. 0 means that nothing was recorded in that
   * minute.
   */
  list(now: Instant): readonly Millis[] {
    const last = Math.floor(now / MINUTE);
    this.#advanceTo(last);
    return Array.from(
      { length: MINUTES_KEPT },
      (_, index) => Math.ceil(this.#worst[slotOf(last - MINUTES_KEPT + 1 + index)] ?? 0),
    );
  }

  /**
   * Advances the ring buffer, and clears the slots of the minutes that have begun since the last
   * call.
   */
  #advanceTo(last: number): void {
    for (let at = Math.max(this.#latest + 1, last - MINUTES_KEPT + 1); at <= last; at++) {
      this.#worst[slotOf(at)] = 0;
    }
    this.#latest = Math.max(this.#latest, last);
  }
}

/** The ring buffer index of a minute. `minute` is negative for times before the host booted. */
const slotOf = (minute: number): number => ((minute % MINUTES_KEPT) + MINUTES_KEPT) % MINUTES_KEPT;
