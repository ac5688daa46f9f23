/**
 * Limits how many resource agents run concurrently (Pacemaker: node-action-limit), because they
 * compete for CPU with the daemon and the services.
 *
 * Probes and monitors wait behind all other actions. Built-in agents start no process, so they
 * never wait. A long-running agent is probably waiting and not using the CPU, so it stops counting
 * toward the limit.
 */
import {
  earliestInstant,
  type Instant,
  instantAfter,
  isInProcessAgent,
  type Millis,
  millisBetween,
  NEVER,
} from "../../model/mod.ts";
import type { ResourceAgentOperation } from "./operation.ts";

/**
 * An agent that has run for this long is assumed to be waiting and not using the CPU. It no longer
 * counts toward the limit on concurrent agents.
 */
const MAX_BUSY_TIME: Millis = 2000;

export class OperationQueue {
  readonly #builtIn = new Map<number, ResourceAgentOperation>();
  readonly #orders = new Map<number, ResourceAgentOperation>();
  readonly #monitors = new Map<number, ResourceAgentOperation>();
  /** The start time of each running operation. */
  readonly #begun = new Map<number, Instant>();
  #slotFreeAt: Instant = NEVER;

  submit(operation: ResourceAgentOperation): void {
    const limited = isMonitor(operation) ? this.#monitors : this.#orders;
    (isBuiltIn(operation) ? this.#builtIn : limited).set(operation.id, operation);
  }

  /** Removes a queued operation. @returns false if it has already begun. */
  withdraw(id: number): boolean {
    return [this.#builtIn, this.#orders, this.#monitors].some((queue) => queue.delete(id));
  }

  end(id: number): void {
    this.#begun.delete(id);
  }

  /**
   * Dequeues the operations that may begin now.
   * @param limit the maximum number of concurrent agents.
   */
  begin(limit: number, now: Instant): readonly ResourceAgentOperation[] {
    const free = take(this.#builtIn, Infinity).sort((one, other) =>
      Number(isMonitor(one)) - Number(isMonitor(other))
    );
    let freeSlots = limit - this.#busyStartTimes(now).length;
    const begun: ResourceAgentOperation[] = [];
    for (const queue of [this.#orders, this.#monitors]) {
      const next = take(queue, Math.max(0, freeSlots));
      freeSlots -= next.length;
      begun.push(...next);
    }
    for (const { id } of begun) this.#begun.set(id, now);
    this.#slotFreeAt = this.#orders.size + this.#monitors.size === 0
      ? NEVER
      : instantAfter(earliestInstant(...this.#busyStartTimes(now)), MAX_BUSY_TIME);
    return [...free, ...begun];
  }

  /**
   * The time at which a running operation stops counting toward the concurrency limit, so that a
   * queued one can begin.
   */
  get deadline(): Instant {
    return this.#slotFreeAt;
  }

  #busyStartTimes(now: Instant): readonly Instant[] {
    return [...this.#begun.values()].filter((at) => millisBetween(at, now) < MAX_BUSY_TIME);
  }
}

function take(queue: Map<number, ResourceAgentOperation>, count: number): ResourceAgentOperation[] {
  if (queue.size === 0) return [];
  const taken = queue.values().take(count).toArray();
  for (const { id } of taken) queue.delete(id);
  return taken;
}

const isMonitor = ({ action }: ResourceAgentOperation): boolean =>
  action === "probe" || action === "monitor";

const isBuiltIn = ({ resource, action }: ResourceAgentOperation): boolean =>
  isInProcessAgent(resource.agent) || action === "announce";
