/** A rate limiter with a burst allowance. Callers that exceed the rate wait. */
import { type Instant, instantAfter, type Millis, millisBetween } from "../../model/mod.ts";
import { bootNow } from "../../host/system/clock.ts";

export class BlockingRateLimiter {
  readonly #apart: Millis;
  readonly #burst: Millis;
  /**
   * The time slot of the most recent call. A call waits until its slot. Slots are spaced evenly to
   * enforce the rate limit.
   */
  #next: Instant | null = null;

  /** @param burst the number of calls that may pass without delay after an idle period. */
  constructor(perSecond: number, burst: number) {
    this.#apart = 1000 / perSecond;
    this.#burst = burst * this.#apart;
  }

  /** Counts one call against the rate limit, and returns how long that call must wait. */
  take(now: Instant): Millis {
    const earliest = instantAfter(now, -this.#burst);
    const turn = instantAfter(
      this.#next === null || this.#next < earliest ? earliest : this.#next,
      this.#apart,
    );
    this.#next = turn;
    return Math.max(0, millisBetween(now, turn));
  }

  /** Counts one call against the rate limit, and resolves when the call may proceed. */
  async turn(): Promise<void> {
    const wait = this.take(bootNow());
    if (wait > 0) await new Promise((resolve) => setTimeout(resolve, Math.ceil(wait)));
  }
}
