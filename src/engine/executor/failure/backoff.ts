/**
 * Exponential back-off after a series of failures.
 *
 * An attempt that disturbs nothing follows the short delay. An attempt that stops a running service
 * follows the long one, so that a lasting fault does not bounce the service between nodes.
 */
import { type Instant, type Millis, since, type WallTime } from "../../../model/mod.ts";

export interface Backoff {
  /** The length of the series. Unlike the fail count, a retry does not reset it. */
  readonly failures: number;
  /** The time of the last failure. */
  readonly at: Instant;
  readonly wall: WallTime;
  /** The health check has since passed on another node, which ends the incident. */
  readonly passedElsewhere: boolean;
}

export const shortDelay = (failures: number): Millis =>
  Math.min(60_000, 2000 * 2 ** (failures - 1));
export const longDelay = (failures: number): Millis =>
  Math.min(3_600_000, 300_000 * 2 ** (failures - 1));

/** Continues the series of failures, or begins a new one if the last failure was long ago. */
export function nextBackoff(last: Backoff | null, wall: WallTime, now: Instant): Backoff {
  const continues = last !== null && since(last.at, now) < 2 * longDelay(last.failures);
  return { failures: continues ? last.failures + 1 : 1, at: now, wall, passedElsewhere: false };
}
