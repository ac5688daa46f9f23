/**
 * When this host's watchdog is fed: while the engine runs. It is not fed once this node should have released
 * all resources and has not. Then the others may take over, and the watchdog resets this host before.
 */
import {
  type ClusterConfig,
  type Instant,
  later,
  type Millis,
  NEVER,
  type WatchdogReport,
} from "../../../model/mod.ts";
import type { Effect } from "../effect.ts";

export interface WatchdogFeedingView {
  readonly config: ClusterConfig;
  /** A resource should have been stopped here by now, and has not been. */
  readonly overdue: boolean;
  readonly quorum: boolean;
  readonly hadQuorum: boolean;
}

/** Times within one timeout, so that one or two late steps do no harm. */
const FEEDINGS = 4;

export class WatchdogFeeding {
  /** The device's last known state; null: no watchdog is configured, or it is not known yet. */
  report: WatchdogReport | null = null;
  #nextAt: Instant;
  #interval: Millis | null = null;
  #isDue = false;

  constructor(now: Instant) {
    this.#nextAt = now;
  }

  get deadline(): Instant {
    return this.#interval === null ? NEVER : this.#nextAt;
  }

  settle({ config, overdue, quorum, hadQuorum }: WatchdogFeedingView, now: Instant): void {
    const { watchdog } = config;
    this.#interval = watchdog === null ? null : watchdog.timeout / FEEDINGS;
    if (watchdog === null) {
      this.report = null;
      this.#nextAt = now;
    }
    if (this.#interval === null || now < this.#nextAt) return;
    this.#nextAt = later(now, this.#interval);
    const lost = watchdog?.requireQuorum === true && hadQuorum && !quorum;
    this.#isDue = !overdue && !lost;
  }

  drain(): readonly Effect[] {
    const isDue = this.#isDue;
    this.#isDue = false;
    return isDue ? [{ kind: "feedWatchdog" }] : [];
  }
}
