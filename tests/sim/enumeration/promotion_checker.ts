/**
 * Checks that hb never promotes a replica that has missed acknowledged writes, if the agent has
 * marked it or the cluster saw it away, unless an administrator has accepted the loss.
 *
 * Asynchronous replication can still lose the writes that hb cannot know to be missing: those made
 * while only the replication link was down, by a primary that was cut off, or before the cluster
 * could detect the replica's failure.
 */
import type { Instant, Millis, NodeName } from "../../../src/model/mod.ts";
import { Violation } from "../checks/violation.ts";
import type { Excuse, Obstacle } from "./exemptions.ts";
import { DATA, DEADTIME, MONITOR_INTERVAL } from "./shapes.ts";
import type { SimulatedSite } from "./site.ts";

/** The time that hb gets to record a failure after it could first detect it. */
const MARGIN: Millis = 1500;
/** The manual's delay until a replica is current, if its node or the primary is new. */
const CATCH_UP: Millis = 10_000;

export class PromotionChecker {
  /** The replicas that were stopped or absent at a write and are not yet eligible, and since when. */
  readonly #away = new Map<NodeName, Instant>();
  /** The replicas that were away for long enough that the cluster knows it. */
  readonly #knownAway = new Set<NodeName>();
  /** The nodes that have left the cluster since the last write, and may have missed a primary. */
  readonly #interrupted = new Set<NodeName>();
  /** The returning replicas to which `CATCH_UP` applies, and since when. */
  readonly #catchingUp = new Map<NodeName, Instant>();
  #promotedAt = -Infinity;

  constructor(
    private readonly site: SimulatedSite,
    private readonly accepted: Set<NodeName>,
    private readonly excuse: Excuse,
  ) {
    site.replicas.onWrite = (primary) => this.#onWrite(primary);
  }

  onColdStart(name: NodeName): void {
    this.#interrupted.add(name);
  }

  beforePromotion(name: NodeName): void {
    const { replicas, cluster } = this.site;
    this.#promotedAt = cluster.now;
    if (replicas.isExcluded(name)) {
      throw new Violation(`stale: ${name} promotes ${DATA} despite a negative promotion score`);
    }
    const missing = replicas.missingOn(name);
    if (missing === 0) return;
    if (this.accepted.has(name)) return this.excuse("lost writes: accepted by the administrator");
    if (replicas.isSynchronous || this.#knownAway.has(name)) {
      throw new Violation(`stale: ${name} promotes ${DATA} without ${missing} acknowledged writes`);
    }
    this.excuse("lost writes: asynchronous replication");
  }

  /** Returns the reason why hb need not promote this replica, or null if it has none. */
  obstacleOn(name: NodeName): Obstacle | null {
    const { replicas, stack, absent, runners } = this.site;
    if (!stack.includes(DATA)) return null;
    if (replicas.isExcluded(name)) return "stale replica";
    if (this.accepted.has(name)) return null;
    if (this.#away.has(name)) return "stale replica";
    if (this.#catchingUp.has(name)) return "replica catches up";
    return this.#interrupted.has(name) && absent.some((other) => runners.includes(other))
      ? "absent replica may be newer"
      : null;
  }

  #onWrite(primary: NodeName): void {
    const { connected, runners, replicas, cluster: { now } } = this.site;
    if (!connected.includes(primary)) return;
    this.accepted.clear();
    for (const name of runners) {
      const isOnline = connected.includes(name);
      if (
        this.#away.has(name) && (!isOnline || now - this.#promotedAt < MARGIN)
      ) this.#catchingUp.set(name, now);
      if (name === primary || now - (this.#catchingUp.get(name) ?? now) > CATCH_UP + MARGIN) {
        this.#catchingUp.delete(name);
      }
      if (isOnline && replicas.runsOn(name)) {
        for (const set of [this.#knownAway, this.#interrupted]) set.delete(name);
        if (!replicas.isExcluded(name)) this.#away.delete(name);
        continue;
      }
      const since = this.#away.get(name) ?? now;
      this.#away.set(name, since);
      const detection = isOnline ? MONITOR_INTERVAL : DEADTIME;
      if (now - since > detection + MARGIN) this.#knownAway.add(name);
    }
  }
}
