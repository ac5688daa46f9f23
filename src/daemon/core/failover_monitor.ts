/**
 * Checks in the background whether a failover would succeed (failover readiness), and emits an
 * event when the result changes.
 */
import { describeBug } from "../../base/mod.ts";
import { type Event, type Millis, millisBetween } from "../../model/mod.ts";
import type { FailoverInput } from "../../engine/node/mod.ts";
import { bootNow } from "../../host/system/clock.ts";
import { workQueue } from "../../host/system/work_queue.ts";
import { clearTimeout, setTimeout } from "../../host/system/timers.ts";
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

export interface FailoverReadinessMonitorCallbacks {
  readonly input: () => FailoverInput;
  /**
   * Emits an event when the prediction of whether a failover would succeed changes. It is called
   * only on the DC, so that the cluster sends each alert once.
   */
  readonly report: (event: Event) => void;
  readonly warn: (text: string) => void;
}

export class FailoverReadinessMonitor {
  #tracker = new FailoverTracker();
  #timer: ReturnType<typeof setTimeout> | undefined;
  #isClosed = false;
  #lastBug: string | null = null;

  constructor(
    private readonly self: string,
    private readonly host: FailoverReadinessMonitorCallbacks,
  ) {}

  get view(): FailoverReadinessView | null {
    return this.#tracker.view;
  }

  start(): void {
    this.#schedule(POLL_INTERVAL);
  }

  /**
   * Immediately rechecks whether a failover would succeed, so that `hb status` reflects the last
   * command. It does nothing in a large cluster.
   */
  refresh(): void {
    const input = this.host.input();
    const { resources, nodes } = input.cluster.config;
    if (resources.length * nodes.length > MAX_IMMEDIATE_SIZE) return;
    while (this.#advance(input));
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }

  #schedule(delay: Millis): void {
    this.#timer = setTimeout(() => workQueue.add("background", () => this.#poll()), delay);
  }

  #poll(): void {
    if (this.#isClosed) return;
    const began = bootNow();
    const input = this.host.input();
    if (this.#advance(input)) return this.#schedule(PAUSE_FACTOR * millisBetween(began, bootNow()));
    this.#schedule(POLL_INTERVAL);
    const event = this.#tracker.takeEvent(began);
    if (event !== null && input.cluster.coordinator === this.self) this.host.report(event);
  }

  /**
   * Runs one step of the check of whether a failover would succeed. Returns true if more steps
   * remain. It catches exceptions, because every node checks the same state and a bug would crash
   * all nodes.
   */
  #advance(input: FailoverInput): boolean {
    try {
      return this.#tracker.advance(input, bootNow());
    } catch (error) {
      this.#tracker = new FailoverTracker();
      const bug = describeBug(error);
      if (bug !== this.#lastBug) {
        this.host.warn(`Cannot assess failover readiness: ${bug}. Please report this bug`);
      }
      this.#lastBug = bug;
      return false;
    }
  }
}
