/**
 * Distinguishes a rate limit that hb's own requests exceed from a server that rejects everyone.
 *
 * Both respond with status 429, and neither is a reason for a restart. After such a response hb
 * pauses its requests, which lifts a limit. If even the longest pause does not, hb warns.
 */
import {
  type HealthCheckResult,
  type Instant,
  instantAfter,
  type Millis,
} from "../../../model/mod.ts";

const PAUSES: readonly Millis[] = [2000, 5000, 15_000];

const LASTING: HealthCheckResult = {
  verdict: "unknown",
  cause: "setup",
  detail: "HTTP status 429 even after a pause, so clients may be rejected too. Exempt hb from " +
    "the rate limit, or add 429 to the check's status",
};

export class RateLimit {
  #rejections = 0;
  #pause: { readonly until: Instant; readonly result: HealthCheckResult } | null = null;

  /** The result that stands during a pause. Null if the next request is due. */
  resultAt(now: Instant): HealthCheckResult | null {
    return this.#pause !== null && now < this.#pause.until ? this.#pause.result : null;
  }

  /** Notes the result of a request, and returns the result to report. */
  note(response: HealthCheckResult, now: Instant): HealthCheckResult {
    if (response.verdict !== "passed" || !response.isLimited) {
      [this.#rejections, this.#pause] = [0, null];
      return response;
    }
    const pause = PAUSES[this.#rejections++];
    const result = pause === undefined ? LASTING : response;
    this.#pause = { until: instantAfter(now, pause ?? Math.max(...PAUSES)), result };
    return result;
  }
}
