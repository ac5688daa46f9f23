/**
 * Feeds this host's watchdog while the daemon is working. If a resource is still running after its
 * stop deadline, feeding ends. The watchdog then resets the host before another node takes over.
 */
import {
  type ClusterConfig,
  type Instant,
  instantAfter,
  type Millis,
  NEVER,
  type WatchdogDeviceStatus,
} from "../../../model/mod.ts";
import type { Effect } from "../effect.ts";

export interface WatchdogFeederInput {
  readonly config: ClusterConfig;
  /** True if a resource should have stopped on this node by now, but has not. */
  readonly overdue: boolean;
  readonly quorum: boolean;
  readonly hadQuorum: boolean;
}

/** How many times the watchdog is fed per timeout, so that one or two late feedings do no harm. */
const FEEDINGS = 4;

export class WatchdogFeeder {
  /**
   * The device's last known state. Null if no watchdog is configured or its state is not known yet.
   */
  report: WatchdogDeviceStatus | null = null;
  #nextAt: Instant;
  #interval: Millis | null = null;
  #isDue = false;

  constructor(now: Instant) {
    this.#nextAt = now;
  }

  get deadline(): Instant {
    return this.#interval === null ? NEVER : this.#nextAt;
  }

  settle({ config, overdue, quorum, hadQuorum }: WatchdogFeederInput, now: Instant): void {
    const { watchdog } = config;
    this.#interval = watchdog === null ? null : watchdog.timeout / FEEDINGS;
    if (watchdog === null) {
      this.report = null;
      this.#nextAt = now;
    }
    if (this.#interval === null || now < this.#nextAt) return;
    this.#nextAt = instantAfter(now, this.#interval);
    const lost = watchdog?.requireQuorum === true && hadQuorum && !quorum;
    this.#isDue = !overdue && !lost;
  }

  drain(): readonly Effect[] {
    const isDue = this.#isDue;
    this.#isDue = false;
    return isDue ? [{ kind: "feedWatchdog" }] : [];
  }
}
