/** A rate limiter with a burst allowance. Callers that exceed the rate wait. */
import { type Instant, later, type Millis, since } from "../../model/mod.ts";
import { bootNow } from "../../host/system/clock.ts";

export class Throttle {
  readonly #apart: Millis;
  readonly #burst: Millis;
  /** The time of the last reserved slot, if slots were evenly spaced. */
  #next: Instant | null = null;

  /** @param burst the number of calls that may pass without delay after an idle period. */
  constructor(perSecond: number, burst: number) {
    this.#apart = 1000 / perSecond;
    this.#burst = burst * this.#apart;
  }

  /** Reserves the next slot, and returns how long to wait for it. */
  take(now: Instant): Millis {
    const earliest = later(now, -this.#burst);
    const turn = later(
      this.#next === null || this.#next < earliest ? earliest : this.#next,
      this.#apart,
    );
    this.#next = turn;
    return Math.max(0, since(now, turn));
  }

  /** Reserves the next slot, and resolves when it is due. */
  async turn(): Promise<void> {
    const wait = this.take(bootNow());
    if (wait > 0) await new Promise((resolve) => setTimeout(resolve, Math.ceil(wait)));
  }
}
