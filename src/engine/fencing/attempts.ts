/**
 * The history of this node's fence device calls, for its report. A repeated failure replaces the
 * identical earlier one, because a device that is broken overnight is called a thousand times.
 * Beyond the size limit, the oldest calls are dropped.
 */
import {
  clip,
  compareEpochs,
  type FenceAttempt,
  type InstructionId,
  MAX_REASON,
  type Millis,
} from "../../model/mod.ts";

const KEPT = 24;
/**
 * The number of serials of the current epoch that are remembered to detect duplicates. Older orders
 * are ignored.
 */
const REMEMBERED = 1000;

export class Attempts {
  #all: readonly FenceAttempt[];
  /** The ID of the latest order. `#serials` holds the serials received in its epoch. */
  #latest: InstructionId | null = null;
  readonly #serials = new Set<number>();
  #forgotten = -1;

  /**
   * Restores the saved history. Calls that were running when the previous generation exited count
   * as failed.
   */
  constructor(saved: readonly FenceAttempt[]) {
    this.#all = saved.slice(-KEPT).map((attempt) =>
      attempt.state === "underWay"
        ? {
          ...clipped(attempt),
          state: "failed",
          why: "the daemon on this node exited during the call",
        }
        : clipped(attempt)
    );
    for (const { id } of this.#all) this.#remember(id);
  }

  /** Oldest first. */
  get all(): readonly FenceAttempt[] {
    return this.#all;
  }

  /** Whether the order is a duplicate, or comes from an earlier epoch than the latest order. */
  knows({ epoch, serial }: InstructionId): boolean {
    const order = compareEpochs(epoch, this.#latest?.epoch ?? null);
    return order < 0 || order === 0 && (serial <= this.#forgotten || this.#serials.has(serial));
  }

  #remember(id: InstructionId): void {
    const order = compareEpochs(id.epoch, this.#latest?.epoch ?? null);
    if (order < 0) return;
    if (order > 0) {
      this.#serials.clear();
      this.#forgotten = -1;
    }
    this.#latest = id;
    this.#serials.add(id.serial);
    if (this.#serials.size <= REMEMBERED) return;
    this.#forgotten = Math.min(...this.#serials);
    this.#serials.delete(this.#forgotten);
  }

  begin(attempt: FenceAttempt): void {
    this.#remember(attempt.id);
    this.#all = [...this.#all, clipped(attempt)];
    const oldest = this.#all.find(({ state }) => state !== "underWay");
    if (this.#all.length > KEPT) this.#all = this.#all.filter((each) => each !== oldest);
  }

  /** Records the result of a call and returns its entry. Null if the call had already ended. */
  end(
    id: InstructionId,
    state: "done" | "failed",
    why: string,
    took: Millis,
  ): FenceAttempt | null {
    const before = this.#all.find((attempt) =>
      attempt.state === "underWay" && isSameOrder(attempt.id, id)
    );
    if (before === undefined) return null;
    const ended = clipped({ ...before, state, why, took });
    this.#all = this.#all.filter((each) => !saysTheSame(each, ended))
      .map((each) => each === before ? ended : each);
    return ended;
  }
}

/** Truncates the texts to the length that peers accept. */
const clipped = (attempt: FenceAttempt): FenceAttempt => ({
  ...attempt,
  why: clip(attempt.why, MAX_REASON),
  because: clip(attempt.because, MAX_REASON),
});

const saysTheSame = (one: FenceAttempt, other: FenceAttempt): boolean =>
  one.state === "failed" && other.state === "failed" && one.why === other.why &&
  one.device === other.device && one.target === other.target && one.action === other.action;

export const isSameOrder = (one: InstructionId, other: InstructionId): boolean =>
  one.serial === other.serial && compareEpochs(one.epoch, other.epoch) === 0;
