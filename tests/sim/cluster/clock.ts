/** A host's boot clock. It starts at an arbitrary value, drifts, and can pause or jump forward. */
import { asInstant, type Instant, type Millis } from "../../../src/model/mod.ts";

export class HostClock {
  /** The clock's value at the simulation time `#since`. */
  #reading = 0;
  #since = 0;

  /** @param rate the speed of this clock relative to simulation time. */
  constructor(readonly rate: number = 1) {}

  at(moment: Instant): Instant {
    return asInstant(this.#reading + (moment - this.#since) * this.rate);
  }

  /**
   * Returns the simulation time at which the clock will show `reading`, unless it pauses or jumps.
   */
  momentOf(reading: Instant): Instant {
    return asInstant(this.#since + (reading - this.#reading) / this.rate);
  }

  /** Sets the clock for a new boot. Its values are unrelated to those of the previous boot. */
  restart(reading: number, moment: Instant): void {
    this.#reading = reading;
    this.#since = moment;
  }

  /** Accounts for a pause of the virtual machine, during which the clock did not advance. */
  pauseFor(length: Millis): void {
    this.#since += length;
  }

  /** Moves the clock forward. A boot clock never goes back. */
  jump(by: Millis): void {
    this.#reading += by;
  }
}
