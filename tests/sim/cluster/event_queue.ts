/** The simulator's event queue: a binary heap ordered by time, and then by insertion order. */
import { type Instant, NEVER } from "../../../src/model/mod.ts";

export interface QueuedEvent {
  readonly at: Instant;
  readonly order: number;
  readonly run: () => void;
}

export class EventQueue {
  readonly #heap: QueuedEvent[] = [];
  #order = 0;

  add(at: Instant, run: () => void): void {
    this.#order += 1;
    const queued = { at, order: this.#order, run };
    let hole = this.#heap.push(queued) - 1;
    while (hole > 0) {
      const parent = (hole - 1) >> 1;
      const above = this.#heap[parent] as QueuedEvent;
      if (isBefore(above, queued)) break;
      this.#heap[hole] = above;
      hole = parent;
    }
    this.#heap[hole] = queued;
  }

  /** The time of the next event, or `NEVER` if the queue is empty. */
  get nextAt(): Instant {
    return this.#heap[0]?.at ?? NEVER;
  }

  /** Removes and returns the next event. The queue must not be empty. */
  take(): QueuedEvent {
    const first = this.#heap[0] as QueuedEvent;
    const last = this.#heap.pop() as QueuedEvent;
    if (this.#heap.length > 0) this.#sink(last);
    return first;
  }

  #sink(queued: QueuedEvent): void {
    const heap = this.#heap;
    let hole = 0;
    for (let child = 1; child < heap.length; child = 2 * hole + 1) {
      const right = heap[child + 1];
      if (right !== undefined && isBefore(right, heap[child] as QueuedEvent)) child += 1;
      const least = heap[child] as QueuedEvent;
      if (isBefore(queued, least)) break;
      heap[hole] = least;
      hole = child;
    }
    heap[hole] = queued;
  }
}

const isBefore = (one: QueuedEvent, other: QueuedEvent): boolean =>
  one.at < other.at || (one.at === other.at && one.order < other.order);
