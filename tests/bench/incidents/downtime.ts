/** Derives a client's downtime from the times of its successful responses. */
import type { ProbeResponse } from "../../../src/cli/demo/lab/probe.ts";

/** A shorter pause between two responses is jitter. The client sends a request every 10 ms. */
const MIN_GAP = 100;
/** A busy machine causes shorter gaps continually. They count, but do not postpone the recovery. */
const MIN_OUTAGE = 1000;

export interface Downtime {
  /** The sum of all gaps, so that a service that moves twice is charged twice. */
  readonly total: number;
  /**
   * The end of the last outage, or `from` if there was none. It equals `now` while the service is
   * down.
   */
  readonly servedSince: number;
}

/** Measures from `from` to `now`. Time in which the client itself was stalled does not count. */
export function downtimeOf(answers: readonly ProbeResponse[], from: number, now: number): Downtime {
  let previous = { at: from, stood: answers.findLast(({ at }) => at < from)?.stood ?? 0 };
  let total = 0;
  let servedSince = from;
  const end = { at: now, stood: answers.at(-1)?.stood ?? 0 };
  for (const next of [...answers.filter(({ at }) => at >= from), end]) {
    const gap = next.at - previous.at - (next.stood - previous.stood);
    if (gap >= MIN_GAP) total += gap;
    if (gap >= MIN_OUTAGE) servedSince = next.at;
    previous = next;
  }
  return { total, servedSince };
}
