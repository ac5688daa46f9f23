/** Time in the engine: an `Instant` comes with every input, never from a clock. */

declare const brand: unique symbol;

/** A length of time in milliseconds. */
export type Millis = number;

/**
 * A moment on this host's boot clock (CLOCK_BOOTTIME), in milliseconds. The clock never goes back, and goes on
 * while the host is suspended. Moments can be compared over restarts of the daemon within one boot.
 */
export type Instant = number & { readonly [brand]: "Instant" };

/** A moment on the wall clock, in milliseconds since 1970. People read it; decisions do not use it. */
export type WallTime = number;

export const instant = (millis: number): Instant => millis as Instant;

/** The moment that lies `millis` after `start`. */
export const later = (start: Instant, millis: Millis): Instant => (start + millis) as Instant;

/** How long ago `then` was at `now`. */
export const since = (then: Instant, now: Instant): Millis => now - then;

/** A moment that never comes. */
export const NEVER: Instant = Infinity as Instant;

/** The earliest of some moments; `NEVER` of none. */
export const earliest = (...moments: readonly Instant[]): Instant =>
  Math.min(Infinity, ...moments) as Instant;

/** A length of time as cluster.toml writes it, in the largest unit that fits: `1500ms`, `2s`, `3m`. */
export function formatMillis(millis: Millis): string {
  if (millis >= 3_600_000 && millis % 3_600_000 === 0) return `${millis / 3_600_000}h`;
  if (millis >= 60_000 && millis % 60_000 === 0) return `${millis / 60_000}m`;
  if (millis >= 1000 && millis % 1000 === 0) return `${millis / 1000}s`;
  return `${Math.round(millis)}ms`;
}

/** The time of day, as this node was last told: for people to read, and for rules on dates. */
export class WallClock {
  #ahead: Millis = 0;

  note(wall: WallTime, now: Instant): void {
    this.#ahead = wall - now;
  }

  at(now: Instant): WallTime {
    return this.#ahead + now;
  }
}

/** The time of day, for text that nodes in other time zones also show. */
export const formatUtcTime = (wall: WallTime): string =>
  `${new Date(wall).toISOString().slice(11, 19)} UTC`;

/** ISO 8601 in this host's zone, which is what the reader's watch shows. */
export function formatLocalTime(wall: WallTime): string {
  const date = new Date(wall);
  const minutes = -date.getTimezoneOffset();
  const local = new Date(wall + minutes * 60_000).toISOString().slice(0, -1);
  const two = (value: number) => String(Math.floor(value)).padStart(2, "0");
  const size = Math.abs(minutes);
  return `${local}${minutes < 0 ? "-" : "+"}${two(size / 60)}:${two(size % 60)}`;
}

/**
 * A node that receives no acknowledgement for this fraction of deadtime stops its resources. It has the
 * rest of deadtime to do so before another node may take over.
 */
export const LEASE_PART = 0.75;
