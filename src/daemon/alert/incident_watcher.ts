/**
 * Sends one alert for each incident from which a service has recovered.
 *
 * The node on which the service recovered sends it, because the DC may be the node that has lost
 * its network. So each node reads the cluster's timeline after it has started a resource, and stays
 * silent if the incident's first recovery was on another node that is still reachable.
 *
 * The outbox records that starts await this examination, so that the next daemon can do it.
 */
import {
  type AlertConfig,
  type Event,
  type Instant,
  type Millis,
  millisBetween,
  type WallTime,
} from "../../model/mod.ts";
import type { ClusterStatusSnapshot } from "../../engine/node/mod.ts";
import {
  type Alert,
  alertForIncident,
  type ClusterEventTimeline,
  isAnyResourceBusy,
  narrateIncidents,
} from "../../views/status/mod.ts";
import { PeriodicTask } from "../../host/system/periodic_task.ts";
import { isExpired } from "./backlog.ts";
import type { Outbox } from "./outbox.ts";

/** An incident is over if no resource has started here for this long, and none is busy. */
const QUIET: Millis = 3000;
/** A resource that restarts in a loop, or starts slowly, delays the alert at most this long. */
const MAX_WAIT: Millis = 120_000;
const INTERVAL: Millis = 1000;
/** The error of a peer's timestamp after its conversion to this node's clock. */
const CLOCK_ERROR: Millis = 1000;

const STARTS: ReadonlySet<string> = new Set(["start", "promote", "migrate_from"]);

export interface IncidentWatcherHost {
  readonly outbox: Pick<Outbox, "unexaminedSince">;
  readonly now: () => Instant;
  readonly wall: () => WallTime;
  readonly snapshot: () => ClusterStatusSnapshot;
  readonly timeline: () => Promise<ClusterEventTimeline>;
  readonly alerts: () => readonly AlertConfig[];
  readonly send: (alert: Alert, targets: readonly AlertConfig[]) => Promise<void>;
}

export class IncidentWatcher {
  /** The local starts that no poll has examined yet. `wall` is the time of the first. */
  #starts: { readonly wall: WallTime; readonly first: Instant; last: Instant } | null = null;
  readonly #task = new PeriodicTask(() => this.poll(), "the incident alerts");

  constructor(private readonly host: IncidentWatcherHost) {}

  start(): void {
    const since = this.host.outbox.unexaminedSince;
    if (since !== null) this.#noteStart(since);
  }

  onEvent(event: Event): void {
    if (event.kind !== "operation" || !event.good || !STARTS.has(event.action)) return;
    if (!this.host.alerts().some(({ on }) => on.includes("incident"))) return;
    this.host.outbox.unexaminedSince ??= this.host.wall();
    this.#noteStart(this.host.wall());
  }

  #noteStart(wall: WallTime): void {
    const now = this.host.now();
    if (this.#starts === null) this.#task.runAfter(QUIET);
    this.#starts ??= { wall, first: now, last: now };
    this.#starts.last = now;
  }

  close(): void {
    this.#task.close();
  }

  /** Returns the delay before the next poll. */
  async poll(): Promise<Millis> {
    if (this.#starts === null) return Infinity;
    const [{ wall, first, last }, now] = [this.#starts, this.host.now()];
    const snapshot = this.host.snapshot();
    const isOver = millisBetween(last, now) >= QUIET && !isAnyResourceBusy(snapshot);
    if (!isOver && millisBetween(first, now) < MAX_WAIT) return INTERVAL;
    this.#starts = null;
    await this.#examine(wall, snapshot);
    return INTERVAL;
  }

  async #examine(since: WallTime, snapshot: ClusterStatusSnapshot): Promise<void> {
    const { self, events, sources } = await this.host.timeline();
    for (const { from, summary } of narrateIncidents(events, self)) {
      const sender = summary.recoveries.find(({ node }) =>
        sources.some((one) => one.node === node)
      );
      if (summary.isPlanned || sender?.node !== self || sender.at < since - CLOCK_ERROR) continue;
      if (isExpired(sender.at, this.host.wall())) continue;
      void this.host.send(alertForIncident(summary, from, snapshot), this.host.alerts());
    }
    this.host.outbox.unexaminedSince = this.#starts?.wall ?? null;
  }
}
