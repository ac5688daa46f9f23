/** Tracks when the engine must next be woken, and which component needs that. */
import { earliestInstant, type Instant, NEVER } from "../../model/mod.ts";

/** Maps each component's name to a function that returns its next deadline. */
export type DeadlineGettersByComponent = Readonly<Record<string, () => Instant>>;

export class ComponentDeadlines {
  constructor(private readonly parts: DeadlineGettersByComponent) {}

  /** The earliest deadline of any component. */
  get next(): Instant {
    return this.except([]);
  }

  /** The earliest deadline of the named components. */
  of(names: readonly string[]): Instant {
    return earliestInstant(...names.map((name) => this.parts[name]?.() ?? NEVER));
  }

  /** The earliest deadline of all components except the named ones. */
  except(names: readonly string[]): Instant {
    return this.of(Object.keys(this.parts).filter((name) => !names.includes(name)));
  }

  /** The name of the component with the earliest deadline, or null if none has a deadline. */
  get nextPart(): string | null {
    const { next } = this;
    if (next === NEVER) return null;
    return Object.keys(this.parts).find((name) => this.of([name]) === next) ?? null;
  }
}
