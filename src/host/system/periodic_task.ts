/**
 * Repeats an asynchronous job. Unlike `setInterval`, it measures each delay from the end of the
 * previous run, so the runs of a slow job do not accumulate.
 */
import type { Millis } from "../../model/mod.ts";
import { clearTimeout, setTimeout } from "./timers.ts";

/**
 * Performs one run, and returns the delay before the next, or Infinity to suspend the task. A
 * cancelled run is not interrupted, so it must check `isCancelled` before it publishes a result.
 */
type Job = (isCancelled: () => boolean) => Promise<Millis>;

export class PeriodicTask {
  #timer: ReturnType<typeof setTimeout> | undefined;
  /** Identifies the run in progress. Any other unfinished run has been cancelled. */
  #currentRun: symbol | null = null;
  #isClosed = false;

  constructor(private readonly job: Job) {}

  /** Starts a run immediately, and cancels the run in progress. */
  runNow(): void {
    clearTimeout(this.#timer);
    if (!this.#isClosed) void this.#run();
  }

  /** Reschedules the next run. Has no effect during a run, whose result sets the next delay. */
  runAfter(delay: Millis): void {
    clearTimeout(this.#timer);
    if (this.#isClosed || this.#currentRun !== null || delay === Infinity) return;
    this.#timer = setTimeout(() => this.runNow(), delay);
  }

  /** Cancels the run in progress, and stops the task permanently. */
  close(): void {
    this.#isClosed = true;
    this.#currentRun = null;
    clearTimeout(this.#timer);
  }

  async #run(): Promise<void> {
    const run = Symbol();
    this.#currentRun = run;
    const isCancelled = (): boolean => this.#currentRun !== run;
    const delay = await this.job(isCancelled);
    if (isCancelled()) return;
    this.#currentRun = null;
    this.runAfter(delay);
  }
}
