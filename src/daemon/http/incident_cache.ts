/**
 * Caches the latest incident for the status page. A refresh has to fetch the peers' events, so it
 * happens only while the page is viewed. More viewers do not cause more refreshes.
 */
import { describeBug } from "../../base/mod.ts";
import type { Instant, Millis } from "../../model/mod.ts";
import {
  type ClusterEventTimeline,
  type LatestIncidentSummary,
  summarizeLatestIncident,
} from "../../views/status/mod.ts";
import { bootNow, wallNow } from "../../host/system/clock.ts";
import { awaitWithTimeout } from "../../host/system/time_limit.ts";

const REFRESH_AFTER: Millis = 5000;
/**
 * A cached incident that is older than this is not shown, because a later incident may have
 * occurred.
 */
const MAX_AGE: Millis = 30_000;
/** The longest time that a page request waits for a refresh. */
const MAX_WAIT: Millis = 500;

export class IncidentCache {
  #incident: LatestIncidentSummary | null = null;
  #refreshedAt = -Infinity as Instant;
  #refreshing: Promise<void> | null = null;

  constructor(
    private readonly timeline: () => Promise<ClusterEventTimeline>,
    private readonly now: () => Instant = bootNow,
  ) {}

  /**
   * Returns the cached incident without waiting, or null if it has expired. Starts a background
   * refresh if one is due.
   */
  peek(): LatestIncidentSummary | null {
    const age = this.now() - this.#refreshedAt;
    if (age >= REFRESH_AFTER) this.#refreshing ??= this.#refresh();
    return age < MAX_AGE ? this.#incident : null;
  }

  async get(): Promise<LatestIncidentSummary | null> {
    this.peek();
    if (this.#refreshing !== null) await awaitWithTimeout(MAX_WAIT, this.#refreshing);
    return this.peek();
  }

  async #refresh(): Promise<void> {
    this.#incident = await this.timeline().then(summarizeLatestIncident).catch(unreadable);
    this.#refreshedAt = this.now();
    this.#refreshing = null;
  }
}

/**
 * Returns a placeholder incident that shows the error, because a damaged event history must not
 * crash the daemon.
 */
const unreadable = (error: unknown): LatestIncidentSummary => ({
  from: wallNow(),
  cause: `Cannot summarize the event history: ${describeBug(error)}`,
  actions: [],
  downtime: [],
  missing: [],
});
