/**
 * A queue for the side effects that a state machine requests. The code that runs the state machine
 * collects and performs them.
 */
import type { Event } from "./event.ts";

/** The effect that publishes an event to the log and the status. */
export interface PublishEventEffect {
  readonly kind: "report";
  readonly event: Event;
}

export class EffectQueue<Effect> {
  readonly #waiting: (Effect | PublishEventEffect)[] = [];

  push(...effects: readonly (Effect | PublishEventEffect)[]): void {
    this.#waiting.push(...effects);
  }

  emit(...events: readonly Event[]): void {
    for (const event of events) this.#waiting.push({ kind: "report", event });
  }

  get isEmpty(): boolean {
    return this.#waiting.length === 0;
  }

  every(isMatch: (effect: Effect | PublishEventEffect) => boolean): boolean {
    return this.#waiting.every(isMatch);
  }

  /** Removes and returns all queued effects. */
  drain(): readonly (Effect | PublishEventEffect)[] {
    return this.#waiting.splice(0);
  }
}
