/**
 * Repeats an asynchronous job. Unlike `setInterval`, it measures each delay from the end of the
 * previous run, so the runs of a slow job do not accumulate. A job only observes or reports, so it
 * runs under the guard, and runs again after it has thrown.
 */
import type { Millis } from "../../model/mod.ts";
import { bootNow } from "./clock.ts";
import { guard } from "./guard.ts";
import { clearTimeout, setTimeout } from "./timers.ts";
import { workQueue } from "./work_queue.ts";

/**
 * Performs one run, and returns the delay before the next, or Infinity to suspend the task. A
 * cancelled run is not interrupted, so it must check `isCancelled` before it publishes a result.
 */
type Job = (isCancelled: () => boolean) => Millis | Promise<Millis>;

const DELAY_AFTER_BUG: Millis = 10_000;
/** Waking an idle process costs more than most jobs, so long delays end on multiples of this. */
const TICK: Millis = 500;

/** Makes a synchronous job wait until the work queue has nothing more urgent. */
export const inBackground = (job: () => Millis): Job => async (isCancelled) =>
  await workQueue.run("background", () => Promise.try(() => isCancelled() ? Infinity : job())) ??
    Infinity;

export class PeriodicTask {
  #timer: ReturnType<typeof setTimeout> | undefined;
  /** Identifies the run in progress. Any other unfinished run has been cancelled. */
  #currentRun: symbol | null = null;
  #isClosed = false;

  /**
   * @param part names the job in the warning about a bug.
   * @param withdraw replaces the last result after the job has thrown. It is needed if that result
   * can claim that something is healthy.
   */
  constructor(
    private readonly job: Job,
    private readonly part: string,
    private readonly withdraw: () => void = () => {},
  ) {}

  /** Starts a run immediately, and cancels the run in progress. */
  runNow(): void {
    clearTimeout(this.#timer);
    if (!this.#isClosed) void this.#run();
  }

  /** Reschedules the next run. Has no effect during a run, whose result sets the next delay. */
  runAfter(delay: Millis): void {
    clearTimeout(this.#timer);
    if (this.#isClosed || this.#currentRun !== null || delay === Infinity) return;
    const now = bootNow();
    const shared = delay < TICK ? delay : Math.round((now + delay) / TICK) * TICK - now;
    this.#timer = setTimeout(() => this.runNow(), shared);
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
    const delay = await guard.runAsync(this.part, () => this.job(isCancelled));
    if (isCancelled()) return;
    this.#currentRun = null;
    this.runAfter(delay ?? DELAY_AFTER_BUG);
    if (delay === undefined) guard.run(this.part, this.withdraw);
  }
}
