/**
 * Contains bugs in code that only observes or reports.
 *
 * An exception normally ends the daemon, because its state can no longer be trusted. That is wrong
 * for a warning: its input is whatever the host contains, and all nodes read the same reports, so
 * one bug could end every daemon. Guarded code must never change the state of membership, fencing
 * or resource operations.
 */
import { describeBug } from "./bug.ts";

/**
 * A part's bug is listed until the part has not thrown for this many milliseconds. One success
 * proves little, because the next input may differ. Every periodic part runs again within this time.
 */
const LISTED_FOR = 15 * 60_000;

export interface CaughtBug {
  /** The guarded code, as a noun phrase such as "the stray scan". */
  readonly part: string;
  readonly error: string;
}

export class Guard {
  readonly #caught = new Map<string, { readonly bug: CaughtBug; readonly until: number }>();

  /** @param onBug is called when a part's bug enters `bugs`, and not for its repetitions. */
  constructor(
    private readonly now: () => number,
    public onBug: (bug: CaughtBug, thrown: unknown) => void,
  ) {}

  /** The first bug of each part that has thrown recently. */
  get bugs(): readonly CaughtBug[] {
    const now = this.now();
    return [...this.#caught.values()].filter(({ until }) => now < until).map(({ bug }) => bug);
  }

  /** Returns undefined if `work` throws. The caller must then withdraw any healthy result. */
  run<Value>(part: string, work: () => Value): Value | undefined {
    try {
      return work();
    } catch (thrown) {
      return void this.note(part, thrown);
    }
  }

  protected note(part: string, thrown: unknown): void {
    const listed = this.bugs.find((bug) => bug.part === part);
    const bug = listed ?? { part, error: describeBug(thrown) };
    if (listed === undefined) this.onBug(bug, thrown);
    this.#caught.set(part, { bug, until: this.now() + LISTED_FOR });
  }
}
