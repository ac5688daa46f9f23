/** When an engine wants to be woken, and which of its parts asks for that. */
import { earliest, type Instant, NEVER } from "../../model/mod.ts";

/** By the part's name the moment at which it has something to do though nothing else happens. */
export type DeadlineOf = Readonly<Record<string, () => Instant>>;

export class Deadlines {
  constructor(private readonly parts: DeadlineOf) {}

  /** The earliest of all. */
  get next(): Instant {
    return this.besides([]);
  }

  /** The earliest of these parts. */
  of(names: readonly string[]): Instant {
    return earliest(...names.map((name) => this.parts[name]?.() ?? NEVER));
  }

  /** The earliest of all others. */
  besides(names: readonly string[]): Instant {
    return this.of(Object.keys(this.parts).filter((name) => !names.includes(name)));
  }

  /** The part that has the earliest; null: no part wants to be woken. */
  get nextPart(): string | null {
    const { next } = this;
    if (next === NEVER) return null;
    return Object.keys(this.parts).find((name) => this.of([name]) === next) ?? null;
  }
}
