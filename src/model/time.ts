/** Time types. The engine never reads a clock: each input comes with an `Instant`. */

declare const brand: unique symbol;

/** A duration in milliseconds. */
export type Millis = number;

/**
 * A time on this host's boot clock (CLOCK_BOOTTIME), in milliseconds. The clock is monotonic and
 * continues during a suspend. Instants are comparable across daemon restarts within one boot.
 */
export type Instant = number & { readonly [brand]: "Instant" };

/** A wall-clock time in milliseconds since 1970. It is for display, and timeouts do not use it. */
export type WallTime = number;

export const asInstant = (millis: number): Instant => millis as Instant;

/** The instant `millis` after `start`. */
export const instantAfter = (start: Instant, millis: Millis): Instant =>
  (start + millis) as Instant;

/** The time elapsed from `then` to `now`. */
export const millisBetween = (then: Instant, now: Instant): Millis => now - then;

/** An instant that is never reached. */
export const NEVER: Instant = Infinity as Instant;

/** The earliest of the instants, or `NEVER` if there are none. */
export const earliestInstant = (...moments: readonly Instant[]): Instant =>
  Math.min(Infinity, ...moments) as Instant;

/**
 * Formats a duration as in cluster.toml, in the largest unit that divides it: `1500ms`, `2s`, `3m`.
 */
export function formatMillis(millis: Millis): string {
  if (millis >= 3_600_000 && millis % 3_600_000 === 0) return `${millis / 3_600_000}h`;
  if (millis >= 60_000 && millis % 60_000 === 0) return `${millis / 60_000}m`;
  if (millis >= 1000 && millis % 1000 === 0) return `${millis / 1000}s`;
  return `${Math.round(millis)}ms`;
}

/**
 * Converts the engine's monotonic time to wall-clock time, using the most recent offset between the
 * two clocks. The result is used for display and for date rules.
 */
export class WallClock {
  #ahead: Millis = 0;

  note(wall: WallTime, now: Instant): void {
    this.#ahead = wall - now;
  }

  at(now: Instant): WallTime {
    return this.#ahead + now;
  }
}

/** Formats the time of day in UTC, for text that nodes in other time zones also show. */
export const formatUtcTime = (wall: WallTime): string =>
  `${new Date(wall).toISOString().slice(11, 19)} UTC`;

export const formatUtcDateTime = (wall: WallTime): string =>
  `${new Date(wall).toISOString().slice(0, 19).replace("T", " ")} UTC`;

/** Formats a time as ISO 8601 in this host's time zone. */
export function formatLocalTime(wall: WallTime): string {
  const date = new Date(wall);
  const minutes = -date.getTimezoneOffset();
  const local = new Date(wall + minutes * 60_000).toISOString().slice(0, -1);
  const two = (value: number) => String(Math.floor(value)).padStart(2, "0");
  const size = Math.abs(minutes);
  return `${local}${minutes < 0 ? "-" : "+"}${two(size / 60)}:${two(size % 60)}`;
}

/**
 * The length of the lease, as a fraction of deadtime. A node stops its resources if its heartbeats
 * are not acknowledged for this long. The stops must finish in the rest of deadtime, because
 * another node may then take over.
 */
export const LEASE_FRACTION = 0.75;
