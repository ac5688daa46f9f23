/**
 * Exponential back-off for retrying a resource after repeated failures.
 *
 * There are two delays. The short one applies if the retry interrupts no running service. The long
 * one applies if the retry must stop a running service. This keeps a persistent fault from moving
 * the service back and forth between nodes.
 */
import { type Instant, type Millis, millisBetween, type WallTime } from "../../../model/mod.ts";

export interface RetryBackoff {
  /**
   * The number of failures since the back-off began. A retry resets the fail count, but not this
   * number.
   */
  readonly failures: number;
  /** The time of the last failure. */
  readonly at: Instant;
  readonly wall: WallTime;
  /**
   * True if the resource's health check has passed on another node since this failure. hb then uses
   * the short back-off delay, instead of the long one, before it retries on this node.
   */
  readonly passedElsewhere: boolean;
}

export const nonDisruptiveRetryDelay = (failures: number): Millis =>
  Math.min(60_000, 2000 * 2 ** (failures - 1));
export const disruptiveRetryDelay = (failures: number): Millis =>
  Math.min(3_600_000, 300_000 * 2 ** (failures - 1));

/** The back-off's number of failures, or 0 if the last one was long ago. */
export const recentFailures = (last: RetryBackoff | null, now: Instant): number =>
  last !== null && millisBetween(last.at, now) < 2 * disruptiveRetryDelay(last.failures)
    ? last.failures
    : 0;

export function backoffAfterFailure(
  last: RetryBackoff | null,
  wall: WallTime,
  now: Instant,
): RetryBackoff {
  return { failures: recentFailures(last, now) + 1, at: now, wall, passedElsewhere: false };
}
