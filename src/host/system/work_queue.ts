/**
 * Shares the engine's thread between heartbeats and work that grows with the number of resources.
 *
 * Promises do not yield to timers or sockets, so 1,000 operations that begin together would block
 * the thread until the last one ends. This queue runs tasks in short slices and sleeps between them.
 * A task that finds the queue idle runs without a timer.
 */
import { type AgentAction, type Instant, type Millis, since } from "../../model/mod.ts";
import { bootNow } from "./clock.ts";

/**
 * Highest first. Stops lead because a node that has lost quorum has a deadline for them. Results
 * follow the operations, so that the engine receives many in one step. They cannot starve, because
 * a resource has no further operation until the engine has its result. `remove` and `add` are the
 * batches of addresses that precede the stops and starts of virtual IPs, and `review` reads the
 * interfaces after a change.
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
/** A real sleep, because Linux throttles a real-time thread that uses 95% of a processor. */
const PAUSE: Millis = 1;

/** If `beforeSlice` takes longer, the process may have stalled after the engine's decision. */
const STALLED: Millis = 100;

export class WorkQueue {
  /**
   * Runs before each slice. The daemon wakes an overdue engine here, so that after a stall the engine
   * cancels queued starts before they run.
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
    queueMicrotask(() => this.#work(since(this.#idleSince, this.now()) >= PAUSE));
  }

  /** Resolves to null as soon as `signal` is aborted, unless the task has begun. */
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
        if (since(before, this.now()) > STALLED) this.beforeSlice();
        this.#sliceBegan = this.now();
      }
      while (since(this.#sliceBegan, this.now()) < SLICE) {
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

export function priorityOf(action: AgentAction): WorkPriority {
  if (action === "stop" || action === "demote") return "stop";
  return action === "monitor" || action === "probe" ? "monitor" : "change";
}
