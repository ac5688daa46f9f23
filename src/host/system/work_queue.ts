/**
 * Shares the engine's thread between heartbeats and work that grows with the number of resources.
 *
 * Promises do not yield to timers or sockets, so 1,000 operations that begin together would block
 * the thread until the last one ends. This queue runs tasks in short slices and sleeps between
 * them. A task that finds the queue idle runs without a timer.
 */
import { type AgentAction, type Instant, type Millis, millisBetween } from "../../model/mod.ts";
import { bootNow } from "./clock.ts";

/**
 * The work queue's priorities, highest first.
 *
 * - `remove` and `add` change virtual IPs in batches. They run before the stop and start operations
 *   of those resources.
 * - `stop` is high because a node that has lost quorum must stop its resources by a deadline.
 * - `review` reads the network interfaces after a change.
 * - `result` delivers operation results to the engine. It is low so that results accumulate into
 *   batches. Results cannot starve, because each resource's next operation waits for its previous
 *   result.
 */
const PRIORITIES = [
  "remove",
  "stop",
  "add",
  "review",
  "change",
  "monitor",
  "result",
  "background",
] as const;
export type WorkPriority = typeof PRIORITIES[number];

const SLICE: Millis = 10;
/**
 * The sleep between two 10 ms time slices of work. It is needed because Linux throttles a real-time
 * thread that uses 95% of a processor.
 */
const PAUSE: Millis = 1;

/**
 * If a call of the `beforeSlice` hook takes longer than this, the hook is called again. The process
 * may have been paused during the call, after the hook had already run the engine.
 */
const STALLED: Millis = 100;

export class WorkQueue {
  /**
   * A hook that runs before each 10 ms time slice of work. The daemon uses it to run the engine if
   * the engine's timer is overdue. After the process has stalled, this lets the engine cancel
   * queued resource starts before they run.
   */
  beforeSlice: () => void = () => {};
  readonly #tasks = new Map(PRIORITIES.map((priority) => [priority, new Set<() => void>()]));
  #isScheduled = false;
  #sliceBegan = -Infinity as Instant;
  #idleSince = -Infinity as Instant;

  constructor(
    private readonly now: () => Instant = bootNow,
    private readonly sleep: (resume: () => void, time: Millis) => void = (resume, time) =>
      void setTimeout(resume, time),
  ) {}

  /**
   * Queues a task, which never runs synchronously. A task that is already queued keeps its
   * position.
   */
  add(priority: WorkPriority, task: () => void): void {
    this.#tasks.get(priority)?.add(task);
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    queueMicrotask(() => this.#work(millisBetween(this.#idleSince, this.now()) >= PAUSE));
  }

  /**
   * Queues a task and resolves to its result. Resolves to null instead if `signal` is aborted
   * before the task begins.
   */
  run<Value>(
    priority: WorkPriority,
    task: () => Promise<Value>,
    signal?: AbortSignal,
  ): Promise<Value | null> {
    return new Promise((resolve) => {
      if (signal?.aborted) return resolve(null);
      const cancel = (): void => {
        if (this.#tasks.get(priority)?.delete(begin)) resolve(null);
      };
      const begin = (): void => resolve(task());
      signal?.addEventListener("abort", cancel);
      this.add(priority, begin);
    });
  }

  #work(isNewSlice: boolean): void {
    try {
      if (isNewSlice) {
        const before = this.now();
        this.beforeSlice();
        if (millisBetween(before, this.now()) > STALLED) this.beforeSlice();
        this.#sliceBegan = this.now();
      }
      while (millisBetween(this.#sliceBegan, this.now()) < SLICE) {
        const tasks = this.#mostUrgent();
        const [task] = tasks ?? [];
        if (task === undefined) break;
        tasks?.delete(task);
        task();
      }
    } finally {
      this.#isScheduled = this.#mostUrgent() !== undefined;
      if (this.#isScheduled) this.sleep(() => this.#work(true), PAUSE);
      else this.#idleSince = this.now();
    }
  }

  #mostUrgent(): Set<() => void> | undefined {
    return this.#tasks.values().find(({ size }) => size > 0);
  }
}

export const workQueue: WorkQueue = new WorkQueue();

export function workPriorityOfAction(action: AgentAction): WorkPriority {
  if (action === "stop" || action === "demote") return "stop";
  return action === "monitor" || action === "probe" ? "monitor" : "change";
}
