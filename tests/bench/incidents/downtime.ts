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

/**
 * Returns the client's downtime between the times `from` and `now`. A gap in which no request
 * failed does not count, because a busy machine also delays responses and the client itself.
 */
export function downtimeOf(answers: readonly Answer[], from: number, now: number): Downtime {
  const answered = new Set(answers.map(({ request }) => request));
  let previous = { at: from, request: answers.findLast(({ at }) => at < from)?.request ?? -1 };
  let total = 0;
  let servedSince = from;
  for (const next of answers.filter(({ at }) => at >= from)) {
    const gap = next.at - previous.at;
    let request = previous.request + 1;
    while (request < next.request && answered.has(request)) request += 1;
    if (gap >= MIN_GAP && request < next.request) total += gap;
    if (gap >= MIN_OUTAGE) servedSince = next.at;
    previous = next;
  }
  return { total, servedSince: now - previous.at >= MIN_OUTAGE ? now : servedSince };
}
