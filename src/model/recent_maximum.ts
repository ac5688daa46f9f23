/** Tracks the maximum of a value over the last 24 to 48 hours. */
import { type Instant, type Millis, millisBetween, NEVER } from "./time.ts";

const A_DAY: Millis = 86_400_000;

export class RollingMaxDuration {
  #today: Millis = 0;
  #yesterday: Millis = 0;
  #dayBegan: Instant = NEVER;

  note(value: Millis, now: Instant): void {
    this.#rollOver(now);
    this.#today = Math.max(this.#today, value);
  }

  /** Returns the maximum, or 0 if no value was recorded. */
  at(now: Instant): Millis {
    this.#rollOver(now);
    return Math.max(this.#today, this.#yesterday);
  }

  #rollOver(now: Instant): void {
    if (this.#dayBegan === NEVER) this.#dayBegan = now;
    const age = millisBetween(this.#dayBegan, now);
    if (age < A_DAY) return;
    this.#yesterday = age < 2 * A_DAY ? this.#today : 0;
    this.#today = 0;
    this.#dayBegan = now;
  }
}
