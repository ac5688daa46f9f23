/**
 * Finds a service that fails some attempts, but too few in a row to fail its check.
 *
 * A shared backend causes them on all nodes, and then a move does not help. With equal rates, the
 * chance that one node gets `LEAD` errors before its peer gets one is 1 in 4,096.
 */
import type { Instant } from "../../../model/mod.ts";
import type { PeerErrors } from "./check_peers.ts";

/** The number of recent attempts that count. */
const WINDOW = 120;
const LEAD = 12;
/** This many errors warn even if the peers are no better: nearly one attempt in five. */
const FREQUENT = 22;
/** This many passes in a row end the fault. */
const RECOVERY = 24;

export class ErrorRate {
  #attempts = 0;
  #errors: { readonly attempt: number; readonly at: Instant }[] = [];
  #isFlaky = false;
  #isFrequent = false;
  #lastError = "";

  /** The last error, while errors are frequent. */
  get frequentError(): string | undefined {
    return this.#isFrequent ? this.#lastError : undefined;
  }

  get isFlaky(): boolean {
    return this.#isFlaky;
  }

  /** The recent errors, rounded down to a power of two so that the report rarely changes. */
  get count(): number {
    return 2 ** Math.floor(Math.log2(this.#errors.length));
  }

  /**
   * @param error null if the attempt had none.
   * @param peers null if no other node tests the service.
   */
  add(error: string | null, peers: Iterable<PeerErrors> | null, now: Instant): void {
    const attempt = this.#attempts += 1;
    const errors = this.#errors;
    if (error !== null) errors.push({ attempt, at: now });
    this.#lastError = error ?? this.#lastError;
    if (errors[0]?.attempt === attempt - WINDOW) errors.shift();
    const isRecent = attempt - (errors.at(-1)?.attempt ?? 0) < RECOVERY;
    // Only an error begins a fault. The lower limit for an existing one keeps it from flapping.
    const lasts = (exists: boolean, isReached: (share: number) => boolean): boolean =>
      (exists || error !== null) && isRecent && isReached(exists ? 0.5 : 1);
    const isFrequent = (share: number): boolean => errors.length >= share * FREQUENT;
    const isWorse = (share: number): boolean =>
      [...peers ?? []].some(({ count, since }) =>
        errors.filter(({ at }) => at >= since).length >= share * LEAD + 5 * count
      );
    this.#isFrequent = lasts(this.#isFrequent, isFrequent);
    this.#isFlaky = lasts(this.#isFlaky, peers === null ? isFrequent : isWorse);
  }
}
