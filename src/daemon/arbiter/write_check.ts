/**
 * Periodically tests a write to the etcd arbiter. Acquiring the arbiter's vote needs a write, but
 * an idle cluster only reads from etcd and would not notice that writes fail.
 */
import type { ArbiterConfig, Millis } from "../../model/mod.ts";
import { type ArbiterWriteTestResult, describeUnwritableArbiter } from "../../views/status/mod.ts";
import { EtcdArbiterVoteClient } from "./etcd.ts";
import { clearTimeout, setTimeout } from "../../host/system/timers.ts";

const CHECK_EVERY: Millis = 60_000;

/**
 * The delay before a failed test write is retried. It is longer than an etcd leader election, so
 * that one election cannot fail two tests in a row.
 */
const RETRY_AFTER: Millis = 5000;

const FAILURES_REPORTED = 2;

export class ArbiterWriteChecker {
  #store: EtcdArbiterVoteClient | null = null;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #result: ArbiterWriteTestResult | null = null;

  constructor(
    private readonly log: (level: "info" | "warning", text: string) => void,
    private readonly every: Millis = CHECK_EVERY,
  ) {}

  /**
   * The result of the last test write to etcd. Null if there is no arbiter, it is unreachable, or
   * the first test has not finished.
   */
  get result(): ArbiterWriteTestResult | null {
    return this.#result;
  }

  /**
   * Applies a new arbiter configuration and immediately starts a test write to etcd. `result` keeps
   * its old value until that write ends.
   */
  configure(config: ArbiterConfig | null): void {
    void this.close();
    if (config === null) {
      this.#result = null;
      return;
    }
    this.#store = new EtcdArbiterVoteClient(config);
    void this.#check(this.#store, 1);
  }

  async close(): Promise<void> {
    clearTimeout(this.#timer);
    const store = this.#store;
    this.#store = null;
    await store?.close();
  }

  async #check(store: EtcdArbiterVoteClient, attempt: number): Promise<void> {
    const result = await store.checkWrite();
    if (store !== this.#store) return;
    const isRefused = result !== null && result.problem !== null;
    if (!isRefused || attempt >= FAILURES_REPORTED) this.#record(result);
    const pause = result?.problem === null ? this.every : Math.min(this.every, RETRY_AFTER);
    this.#timer = setTimeout(() => void this.#check(store, isRefused ? attempt + 1 : 1), pause);
  }

  #record(result: ArbiterWriteTestResult | null): void {
    const hadProblem = (this.#result?.problem ?? null) !== null;
    this.#result = result;
    // Log only when etcd changes between writable and unwritable. A null result means that etcd is
    // unreachable, which is reported elsewhere.
    if (result === null || hadProblem === (result.problem !== null)) return;
    if (result.problem === null) this.log("info", "Arbiter writable again");
    else this.log("warning", describeUnwritableArbiter(result.problem));
  }
}
