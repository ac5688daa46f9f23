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
/** Without a peer, this many errors warn: nearly one attempt in five. */
const ALONE = 22;
/** This many passes in a row end the fault. */
const RECOVERY = 24;

export class ErrorRate {
  #attempts = 0;
  #errors: { readonly attempt: number; readonly at: Instant }[] = [];
  #isFlaky = false;

  get isFlaky(): boolean {
    return this.#isFlaky;
  }

  /** The recent errors, rounded down to a power of two so that the report rarely changes. */
  get count(): number {
    return 2 ** Math.floor(Math.log2(this.#errors.length));
  }

  /** @param peers null if no other node tests the service. */
  add(isError: boolean, peers: Iterable<PeerErrors> | null, now: Instant): void {
    const attempt = this.#attempts += 1;
    const errors = this.#errors;
    if (isError) errors.push({ attempt, at: now });
    if (errors[0]?.attempt === attempt - WINDOW) errors.shift();
    if (!isError && !this.#isFlaky) return;
    // The lower limit for an existing fault keeps it from flapping.
    const share = this.#isFlaky ? 0.5 : 1;
    const isWorse = peers === null
      ? errors.length >= share * ALONE
      : [...peers].some(({ count, since }) =>
        errors.filter(({ at }) => at >= since).length >= share * LEAD + 5 * count
      );
    this.#isFlaky = isWorse && attempt - (errors.at(-1)?.attempt ?? 0) < RECOVERY;
  }
}
