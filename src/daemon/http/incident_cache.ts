/**
 * Caches the latest incident for the status page. A refresh has to fetch the peers' events, so it
 * happens only while the page is viewed. More viewers do not cause more refreshes.
 */
import type { Instant, Millis } from "../../model/mod.ts";
import {
  type ClusterEventTimeline,
  type LatestIncidentSummary,
  summarizeLatestIncident,
} from "../../views/status/mod.ts";
import { bootNow, wallNow } from "../../host/system/clock.ts";
import { guard } from "../../host/system/guard.ts";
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
    const incident = await guard.runAsync(
      "the incident summary",
      async () => summarizeLatestIncident(await this.timeline()),
    );
    this.#incident = incident === undefined ? unreadable() : incident;
    this.#refreshedAt = this.now();
    this.#refreshing = null;
  }
}

/** A placeholder, because an absent summary would mean that no incident occurred. */
const unreadable = (): LatestIncidentSummary => ({
  from: wallNow(),
  to: wallNow(),
  cause: "Cannot summarize the event history because of an internal error",
  actions: [],
  downtime: [],
  isPlanned: false,
  recoveries: [],
  failed: [],
  missing: [],
});
