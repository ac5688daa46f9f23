/**
 * The calls of fence devices that this node has made, for its report. A failure that is the same as
 * an earlier one replaces it, because a device that is broken for a night is called a thousand
 * times. Else the oldest calls are dropped.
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
/** Orders of the present epoch that are remembered. An older one is ignored. */
const REMEMBERED = 1000;

export class Attempts {
  #all: readonly FenceAttempt[];
  /** The latest order, and the serials of its epoch. */
  #latest: InstructionId | null = null;
  readonly #serials = new Set<number>();
  #forgotten = -1;

  /** A call that was under way at the end of this node's last life has ended with it. */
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

  /** Whether this order was taken already, or a later coordinator has given one. */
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

  /** The call with its result; null: it had ended before. */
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

/** The other nodes refuse longer texts. */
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
