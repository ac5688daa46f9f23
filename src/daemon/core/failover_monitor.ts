/**
 * Checks in the background whether a failover would succeed (failover readiness), and emits an
 * event when the result changes.
 */
import { type Event, type Millis, millisBetween } from "../../model/mod.ts";
import type { FailoverInput } from "../../engine/node/mod.ts";
import { bootNow } from "../../host/system/clock.ts";
import { guard } from "../../host/system/guard.ts";
import { inBackground, PeriodicTask } from "../../host/system/periodic_task.ts";
import { type FailoverReadinessView, FailoverTracker } from "../../engine/failover/mod.ts";

const POLL_INTERVAL: Millis = 1000;
/**
 * The background check of whether a failover would succeed runs in steps. After each step, it
 * pauses for this multiple of the step's duration. It thus uses at most a fifth of one CPU.
 */
const PAUSE_FACTOR = 4;
/**
 * Up to this cluster size (resources times nodes), the check of whether a failover would succeed
 * runs synchronously. It then takes a few milliseconds.
 */
const MAX_IMMEDIATE_SIZE = 100;
const PART = "the failover prediction";

export interface FailoverReadinessMonitorCallbacks {
  readonly input: () => FailoverInput;
  /** Receives the prediction about once a second, unless a new one is being computed. */
  readonly settled: (view: FailoverReadinessView | null) => void;
  /**
   * Emits an event when the prediction of whether a failover would succeed changes. It is called
   * only on the DC, so that the cluster sends each alert once.
   */
  readonly report: (event: Event) => void;
}

export class FailoverReadinessMonitor {
  #tracker = new FailoverTracker();
  readonly #task = new PeriodicTask(inBackground(() => this.#poll()), PART, () => this.#reset());

  constructor(
    private readonly self: string,
    private readonly host: FailoverReadinessMonitorCallbacks,
  ) {}

  get view(): FailoverReadinessView | null {
    return this.#tracker.view;
  }

  start(): void {
    this.#task.runAfter(POLL_INTERVAL);
  }

  /**
   * Immediately rechecks whether a failover would succeed, so that `hb status` reflects the last
   * command. It does nothing in a large cluster.
   */
  refresh(): void {
    const isDone = guard.run(PART, () => {
      const input = this.host.input();
      const { resources, nodes } = input.cluster.config;
      const isSmall = resources.length * nodes.length <= MAX_IMMEDIATE_SIZE;
      while (isSmall && this.#tracker.advance(input, bootNow()));
      return true;
    });
    if (!isDone) this.#reset();
  }

  close(): void {
    this.#task.close();
  }

  #poll(): Millis {
    const began = bootNow();
    const input = this.host.input();
    if (this.#tracker.advance(input, bootNow())) {
      return PAUSE_FACTOR * millisBetween(began, bootNow());
    }
    this.host.settled(this.#tracker.view);
    const event = this.#tracker.takeEvent(began);
    if (event !== null && input.cluster.coordinator === this.self) this.host.report(event);
    return POLL_INTERVAL;
  }

  #reset(): void {
    this.#tracker = new FailoverTracker();
  }
}
