/** Derives a client's downtime from the times of its successful responses. */
import type { HttpPollSample } from "../../../src/cli/demo/lab/probe.ts";

/**
 * The shortest gap between two responses, in milliseconds, that counts as downtime. Shorter gaps
 * are jitter; the client sends a request every 10 ms.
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

/**
 * Returns the client's downtime between the times `from` and `now`. Time in which the client itself
 * was stalled does not count.
 */
export function downtimeOf(
  answers: readonly HttpPollSample[],
  from: number,
  now: number,
): Downtime {
  let previous = { at: from, stalledFor: answers.findLast(({ at }) => at < from)?.stalledFor ?? 0 };
  let total = 0;
  let servedSince = from;
  const end = { at: now, stalledFor: answers.at(-1)?.stalledFor ?? 0 };
  for (const next of [...answers.filter(({ at }) => at >= from), end]) {
    const gap = next.at - previous.at - (next.stalledFor - previous.stalledFor);
    if (gap >= MIN_GAP) total += gap;
    if (gap >= MIN_OUTAGE) servedSince = next.at;
    previous = next;
  }
  return { total, servedSince };
}
