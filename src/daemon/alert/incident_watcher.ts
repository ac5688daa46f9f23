/**
 * Sends one alert for each incident from which a service has recovered.
 *
 * The node on which the service recovered sends it, because the DC may be the node that has lost
 * its network. So each node reads the cluster's timeline after it has started a resource, and stays
 * silent if the incident's first recovery was on another node that is still reachable.
 *
 * The outbox records that starts await this examination, so that the next daemon can do it.
 *
 * The time of a recovery does not show that it is new, because a clock step gives old events the
 * times of new ones. So the watcher omits the events from before a step back, and remembers the
 * history line of each recovery that it has reported.
 */
import {
  type AlertConfig,
  type ClusterConfig,
  colocatedUnits,
  type Event,
  type Instant,
  isBinding,
  type Millis,
  millisBetween,
  namesOfUnit,
  type NodeName,
  statelessClonesOf,
  type WallTime,
} from "../../model/mod.ts";
import type { ClusterStatusSnapshot } from "../../engine/node/mod.ts";
import {
  type Alert,
  alertForIncident,
  type ClusterEventTimeline,
  failedServicesOf,
  type IncidentNarrative,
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
/** A failed service that recovers within this time may have had no alert for its condition. */
const BRIEF_FAILURE: Millis = 30_000;
const INTERVAL: Millis = 1000;
/** The error of a peer's timestamp after its conversion to this node's clock. */
const CLOCK_ERROR: Millis = 1000;
/** More incidents than a timeline holds. */
const REMEMBERED = 500;

const STARTS: ReadonlySet<string> = new Set(["start", "promote", "migrate_from"]);

const isStart = (event: Event): boolean =>
  event.kind === "operation" && event.good && STARTS.has(event.action);

/** The names of the services, of the units that need them, and of those groups' other members. */
const affectedBy = (services: readonly string[], config: ClusterConfig): ReadonlySet<string> =>
  new Set(
    colocatedUnits(config, services, "dependents", isBinding).flatMap((unit) => [
      ...namesOfUnit(unit),
      ...statelessClonesOf(config, unit.name).flatMap(({ name, of }) => [name, of]),
    ]),
  );

/** A stateless server's start succeeds even if it only returns errors. */
const isCheckFailing = (name: string, node: NodeName, { units }: ClusterStatusSnapshot): boolean =>
  units.flatMap(({ resources }) => resources).some(({ id, on }) =>
    id === name && on.some((here) => here.node === node && here.check?.state === "failing")
  );

export interface IncidentWatcherHost {
  readonly outbox: Pick<Outbox, "unexaminedSince">;
  readonly now: () => Instant;
  readonly wall: () => WallTime;
  readonly snapshot: () => ClusterStatusSnapshot;
  readonly config: () => ClusterConfig;
  readonly timeline: () => Promise<ClusterEventTimeline>;
  readonly alerts: () => readonly AlertConfig[];
  readonly send: (alert: Alert, targets: readonly AlertConfig[]) => Promise<void>;
}

export class IncidentWatcher {
  /**
   * The local starts that no poll has examined yet. `walls` has the time of the first, and of each
   * that the clock dates before all earlier ones.
   */
  #starts: { readonly walls: WallTime[]; readonly first: Instant; last: Instant } | null = null;
  #reported = new Set<string>();
  readonly #task = new PeriodicTask(() => this.poll(), "the incident alerts");

  constructor(private readonly host: IncidentWatcherHost) {}

  start(): void {
    const since = this.host.outbox.unexaminedSince;
    if (since !== null) this.#noteStart(since);
  }

  onEvent(event: Event): void {
    if (!isStart(event)) return;
    if (!this.host.alerts().some(({ on }) => on.includes("incident"))) return;
    this.host.outbox.unexaminedSince ??= this.host.wall();
    this.#noteStart(this.host.wall());
  }

  #noteStart(wall: WallTime): void {
    const now = this.host.now();
    if (this.#starts === null) this.#task.runAfter(QUIET);
    this.#starts ??= { walls: [], first: now, last: now };
    if (this.#starts.walls.every((earlier) => wall < earlier)) this.#starts.walls.push(wall);
    this.#starts.last = now;
  }

  close(): void {
    this.#task.close();
  }

  /** Returns the delay before the next poll. */
  async poll(): Promise<Millis> {
    if (this.#starts === null) return Infinity;
    const [{ walls, first, last }, now] = [this.#starts, this.host.now()];
    const snapshot = this.host.snapshot();
    const isOver = millisBetween(last, now) >= QUIET && !isAnyResourceBusy(snapshot);
    if (!isOver && millisBetween(first, now) < MAX_WAIT) return INTERVAL;
    this.#starts = null;
    await this.#examine(walls, snapshot);
    return INTERVAL;
  }

  async #examine(walls: readonly WallTime[], snapshot: ClusterStatusSnapshot): Promise<void> {
    const timeline = await this.host.timeline();
    const now = this.host.wall();
    const incidents = walls.flatMap((since) => incidentsSince(since, timeline, now));
    // An address that has moved has not recovered while a service behind it works on no node.
    const failed = failedServicesOf(snapshot, now).map(({ id }) => id);
    const affected = affectedBy(failed, this.host.config());
    for (const { from, summary, line } of incidents) {
      if (this.#reported.has(line)) continue;
      const recoveries = summary.recoveries.filter(({ name, node }) =>
        !affected.has(name) && !isCheckFailing(name, node, snapshot)
      );
      if (recoveries.length === 0 && now - from < BRIEF_FAILURE) {
        walls.forEach((wall) => this.#noteStart(wall));
        continue;
      }
      this.#reported.add(line);
      if (recoveries.length === 0) continue;
      const alert = alertForIncident({ ...summary, recoveries }, from, snapshot);
      void this.host.send(alert, this.host.alerts());
    }
    this.#reported = new Set([...this.#reported].slice(-REMEMBERED));
    this.host.outbox.unexaminedSince = this.#starts?.walls[0] ?? null;
  }
}

interface OwnIncident extends IncidentNarrative {
  /** The history line of the recovery, which no clock step changes. */
  readonly line: string;
}

/** The incidents that this node must report for its starts from `since` on. */
function incidentsSince(
  since: WallTime,
  { self, events: all, sources }: ClusterEventTimeline,
  now: WallTime,
): readonly OwnIncident[] {
  const starts = all.filter(({ node, event }) => node === self && isStart(event));
  const firsts = starts.filter(({ wall }) => Math.abs(wall - since) <= CLOCK_ERROR);
  // If the clock was set back after the start, the incident itself is on the old clock.
  const isOnOldClock = since > now ||
    (firsts.length > 0 && firsts.every((one) => one.isOnOldClock));
  const events = isOnOldClock ? all : all.filter((one) => !one.isOnOldClock);
  const until = isOnOldClock ? since + MAX_WAIT : now;
  const found = narrateIncidents(events, self).flatMap((incident) => {
    const { recoveries, isPlanned } = incident.summary;
    const sender = recoveries.find(({ node }) => sources.some((one) => one.node === node));
    if (isPlanned || sender?.node !== self || isExpired(sender.at, now)) return [];
    if (sender.at < since - CLOCK_ERROR || sender.at > until + CLOCK_ERROR) return [];
    const recovery = events.findLast(({ wall, event }) =>
      wall === sender.at && (event.kind === "serves" || isStart(event))
    );
    return recovery === undefined ? [] : { ...incident, line: recovery.line };
  });
  // The step of a single clock separates the nodes' events, and each part looks like an incident.
  const withStart = found.filter(({ from, to }) =>
    starts.some(({ wall }) => from <= wall && wall <= to)
  );
  return withStart.length > 0 ? withStart : found;
}
