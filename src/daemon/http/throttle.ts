/** Limits how often something happens in a second. What is too early waits. */
import { type Instant, later, type Millis, since } from "../../model/mod.ts";
import { bootNow } from "../../host/system/clock.ts";

export class Throttle {
  readonly #apart: Millis;
  readonly #burst: Millis;
  /** When the next turn would be at an even pace. */
  #next: Instant | null = null;

  /** @param burst how many may come at once after a pause. */
  constructor(perSecond: number, burst: number) {
    this.#apart = 1000 / perSecond;
    this.#burst = burst * this.#apart;
  }

  /** Takes the next turn. @returns how long to wait for it. */
  take(now: Instant): Millis {
    const earliest = later(now, -this.#burst);
    const turn = later(
      this.#next === null || this.#next < earliest ? earliest : this.#next,
      this.#apart,
    );
    this.#next = turn;
    return Math.max(0, since(now, turn));
  }

  /** Takes the next turn, and resolves when it has come. */
  async turn(): Promise<void> {
    const wait = this.take(bootNow());
    if (wait > 0) await new Promise((resolve) => setTimeout(resolve, Math.ceil(wait)));
  }
}
