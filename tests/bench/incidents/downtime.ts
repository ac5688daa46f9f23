/** Derives a client's downtime from the times of its successful responses. */
import type { Answer } from "./client.ts";

/**
 * The shortest gap between two responses, in milliseconds, that counts as downtime. Shorter gaps
 * are jitter; the client sends a request every 30 ms.
 */
const MIN_GAP = 100;
/**
 * The shortest gap between two responses that counts as an outage, in milliseconds. Shorter gaps
 * are common on a busy machine. They can add to the total downtime, but do not delay the time at
 * which the service counts as recovered.
 */
const MIN_OUTAGE = 1000;

export interface Downtime {
  /**
   * The sum of all gaps between responses, so that both interruptions count if a service moves
   * twice.
   */
  readonly total: number;
  /**
   * The time at which the last outage ended, or the start of the measurement if there was no
   * outage. It is the current time while the service is down.
   */
  readonly servedSince: number;
}

/** Returns the client's downtime between the times `from` and `now`. */
export function downtimeOf(answers: readonly Answer[], from: number, now: number): Downtime {
  let previous = from;
  let total = 0;
  let servedSince = from;
  for (const next of [...answers.map(({ at }) => at).filter((at) => at >= from), now]) {
    const gap = next - previous;
    if (gap >= MIN_GAP) total += gap;
    if (gap >= MIN_OUTAGE) servedSince = next;
    previous = next;
  }
  return { total, servedSince };
}
