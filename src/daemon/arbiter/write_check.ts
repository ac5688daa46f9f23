/**
 * Periodically tests a write to the etcd arbiter. Acquiring the arbiter's vote needs a write, but
 * an idle cluster only reads from etcd and would not notice that writes fail.
 */
import type { ArbiterConfig, Millis } from "../../model/mod.ts";
import { type ArbiterWriteTestResult, describeUnwritableArbiter } from "../../views/status/mod.ts";
import { EtcdArbiterVoteClient } from "./etcd.ts";
import { PeriodicTask } from "../../host/system/periodic_task.ts";

const CHECK_EVERY: Millis = 60_000;

/**
 * The delay before a failed test write is retried. It is longer than an etcd leader election, so
 * that one election cannot fail two tests in a row.
 */
const RETRY_AFTER: Millis = 5000;

const FAILURES_REPORTED = 2;

export class ArbiterWriteChecker {
  #store: EtcdArbiterVoteClient | null = null;
  readonly #task = new PeriodicTask(
    (isCancelled) => this.#check(isCancelled),
    "the arbiter's write test",
    () => this.#record(null),
  );
  #consecutiveFailures = 0;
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
    void this.#store?.close();
    this.#store = config === null ? null : new EtcdArbiterVoteClient(config);
    if (config === null) this.#result = null;
    this.#consecutiveFailures = 0;
    this.#task.runNow();
  }

  async close(): Promise<void> {
    this.#task.close();
    const store = this.#store;
    this.#store = null;
    await store?.close();
  }

  async #check(isCancelled: () => boolean): Promise<Millis> {
    if (this.#store === null) return Infinity;
    const result = await this.#store.checkWrite();
    if (isCancelled()) return Infinity;
    const isRefused = result !== null && result.problem !== null;
    this.#consecutiveFailures = isRefused ? this.#consecutiveFailures + 1 : 0;
    if (!isRefused || this.#consecutiveFailures >= FAILURES_REPORTED) this.#record(result);
    return result?.problem === null ? this.every : Math.min(this.every, RETRY_AFTER);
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
