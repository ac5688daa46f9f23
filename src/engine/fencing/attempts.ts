/**
 * Keeps the history of this node's fence device calls, which it reports to the DC. If the history
 * is full, the oldest calls are dropped. A repeated failure replaces its earlier entry, so that a
 * broken device does not flood the history.
 */
import {
  compareEpochs,
  type DispatchedActionId,
  type FenceAttempt,
  MAX_SENT_EXPLANATION_LENGTH,
  type Millis,
  truncateWithEllipsis,
} from "../../model/mod.ts";

const MAX_ATTEMPTS = 24;
/**
 * How many serial numbers of fence requests are remembered, so that a resent request is not
 * executed twice. A request older than all remembered ones is ignored.
 */
const MAX_SERIALS = 1000;

export class FenceAttemptHistory {
  #all: readonly FenceAttempt[];
  /**
   * The ID of the latest fence request that this node has received. `#serials` holds the serial
   * numbers of the requests received in that request's epoch.
   */
  #latest: DispatchedActionId | null = null;
  readonly #serials = new Set<number>();
  #forgotten = -1;

  /**
   * Restores the saved history of fence device calls. Calls that were running when the previous
   * daemon process exited count as failed.
   */
  constructor(saved: readonly FenceAttempt[]) {
    this.#all = saved.slice(-MAX_ATTEMPTS).map((attempt) =>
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

  /** The recorded fence device calls, oldest first. */
  get all(): readonly FenceAttempt[] {
    return this.#all;
  }

  /**
   * True if the fence request should be ignored: it was already received, or a request from a later
   * epoch has arrived.
   */
  knows({ epoch, serial }: DispatchedActionId): boolean {
    const order = compareEpochs(epoch, this.#latest?.epoch ?? null);
    return order < 0 || order === 0 && (serial <= this.#forgotten || this.#serials.has(serial));
  }

  #remember(id: DispatchedActionId): void {
    const order = compareEpochs(id.epoch, this.#latest?.epoch ?? null);
    if (order < 0) return;
    if (order > 0) {
      this.#serials.clear();
      this.#forgotten = -1;
    }
    this.#latest = id;
    this.#serials.add(id.serial);
    if (this.#serials.size <= MAX_SERIALS) return;
    this.#forgotten = Math.min(...this.#serials);
    this.#serials.delete(this.#forgotten);
  }

  begin(attempt: FenceAttempt): void {
    this.#remember(attempt.id);
    this.#all = [...this.#all, clipped(attempt)];
    const oldest = this.#all.find(({ state }) => state !== "underWay");
    if (this.#all.length > MAX_ATTEMPTS) this.#all = this.#all.filter((each) => each !== oldest);
  }

  /**
   * Records the result of a fence device call and returns the updated attempt. Null if the call had
   * already ended.
   */
  end(
    id: DispatchedActionId,
    state: "done" | "failed",
    why: string,
    took: Millis,
    wasOff?: true,
  ): FenceAttempt | null {
    const before = this.#all.find((attempt) =>
      attempt.state === "underWay" && isSameDispatchedActionId(attempt.id, id)
    );
    if (before === undefined) return null;
    const ended = clipped({ ...before, state, why, took, ...wasOff && { wasOff } });
    this.#all = this.#all.filter((each) => !isSameFailure(each, ended))
      .map((each) => each === before ? ended : each);
    return ended;
  }
}

/** Truncates the attempt's `why` and `because` texts to the length that peers accept. */
const clipped = (attempt: FenceAttempt): FenceAttempt => ({
  ...attempt,
  why: truncateWithEllipsis(attempt.why, MAX_SENT_EXPLANATION_LENGTH),
  because: truncateWithEllipsis(attempt.because, MAX_SENT_EXPLANATION_LENGTH),
});

const isSameFailure = (one: FenceAttempt, other: FenceAttempt): boolean =>
  one.state === "failed" && other.state === "failed" && one.why === other.why &&
  one.device === other.device && one.target === other.target && one.action === other.action;

export const isSameDispatchedActionId = (
  one: DispatchedActionId,
  other: DispatchedActionId,
): boolean => one.serial === other.serial && compareEpochs(one.epoch, other.epoch) === 0;
