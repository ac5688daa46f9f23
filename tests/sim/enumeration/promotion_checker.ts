/**
 * Checks that hb never promotes a replica that has missed acknowledged writes, if the agent has
 * marked it or the cluster saw it away, unless an administrator has accepted the loss. The same
 * applies to an instance that lost writes with its process while a current replica kept them.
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
/** The manual's delay until a replica is current. */
const CATCH_UP: Millis = 10_000;

export class PromotionChecker {
  /** The replicas that were stopped or absent at a write and are not yet eligible, and since when. */
  readonly #away = new Map<NodeName, Instant>();
  /** The replicas that were away for long enough that the cluster knows it. */
  readonly #knownAway = new Set<NodeName>();
  /** The nodes that have left the cluster since the last write, and may have missed a primary. */
  readonly #interrupted = new Set<NodeName>();
  /** The instances that have started since the last write. */
  readonly #restarted = new Set<NodeName>();
  /** The returning replicas to which `CATCH_UP` applies, and since when. */
  readonly #catchingUp = new Map<NodeName, Instant>();
  /** One of two nodes that wrote last, in a partition. Its record counts once it is back. */
  #loner: NodeName | undefined;

  constructor(
    private readonly site: SimulatedSite,
    private readonly accepted: Set<NodeName>,
    private readonly excuse: Excuse,
  ) {
    site.replicas.onWrite = (primary) => this.#onWrite(primary);
  }

  beforeStart(name: NodeName): void {
    const { replicas, cluster } = this.site;
    this.#restarted.add(name);
    if (replicas.primary !== undefined) this.#catchingUp.set(name, cluster.now);
  }

  onColdStart(name: NodeName): void {
    this.#interrupted.add(name);
    this.restartCatchUp();
  }

  /** The time to catch up begins again with a new primary, or a new daemon on the primary's node. */
  restartCatchUp(): void {
    for (const name of this.#catchingUp.keys()) this.#catchingUp.set(name, this.site.cluster.now);
  }

  beforePromotion(name: NodeName): void {
    const { replicas } = this.site;
    this.restartCatchUp();
    if (replicas.agent.isExcluded(name)) {
      throw new Violation(`stale: ${name} promotes ${DATA} despite a negative promotion score`);
    }
    const missing = replicas.missingOn(name);
    if (missing === 0) return;
    if (this.accepted.has(name)) return this.excuse("lost writes: accepted by the administrator");
    if (replicas.isSynchronous || this.#knownAway.has(name) || this.#isSurvived(name)) {
      throw new Violation(`stale: ${name} promotes ${DATA} without ${missing} acknowledged writes`);
    }
    this.excuse("lost writes: asynchronous replication");
  }

  /** Returns the reason why hb need not promote this replica, or null if it has none. */
  obstacleOn(name: NodeName): Obstacle | null {
    const { replicas, stack, absent, connected, runners } = this.site;
    if (!stack.includes(DATA)) return null;
    const refusal = replicas.agent.obstacleOn(name);
    if (refusal !== null || this.accepted.has(name)) return refusal;
    // The mark of a synchronous replica is exact, so nothing else may keep it back.
    if (!replicas.isSynchronous) {
      if (this.#away.has(name) || this.#isSurvived(name)) return "stale replica";
      const isAbandoned = connected.some((one) => one !== name && one === this.#loner);
      if (isAbandoned && replicas.missingOn(name) > 0) return "stale replica";
      if (this.#catchingUp.has(name)) return "replica catches up";
    }
    const { lastPrimary } = replicas;
    const { witness } = this.site.shape;
    if (replicas.isSynchronous && witness !== null && this.site.isFull(witness)) {
      if (absent.some((one) => runners.includes(one))) return "witness cannot save";
    }
    if (lastPrimary !== name && absent.some((one) => one === lastPrimary)) {
      if (this.#restarted.has(name)) return "absent replica may be newer";
    }
    return this.#interrupted.has(name) && absent.some((other) => runners.includes(other))
      ? "absent replica may be newer"
      : null;
  }

  /** Once hb has seen a primary fail beside a current replica, it must remember that. */
  afterAction(name: NodeName): void {
    const { replicas, cluster } = this.site;
    if (name !== replicas.lastPrimary || !this.#isSurvived(name)) return;
    this.#away.set(name, cluster.now);
    this.#knownAway.add(name);
  }

  /** True if a current replica still has writes that the instance lost with its process. */
  #isSurvived(name: NodeName): boolean {
    const { replicas, replicas: { agent }, connected } = this.site;
    return agent.hasLostData(name) && connected.includes(name) &&
      connected.some((one) =>
        replicas.runsOn(one) && !agent.hasLostData(one) &&
        ![this.#away, this.#catchingUp, this.#restarted, this.#interrupted].some((some) =>
          some.has(one)
        )
      );
  }

  #onWrite(primary: NodeName): void {
    const { connected, runners, replicas, cluster: { now } } = this.site;
    if (this.site.isUp(primary) && runners.length === 2) this.#loner = primary;
    if (!connected.includes(primary) || !this.site.hasVotes) return;
    this.#loner = undefined;
    this.accepted.clear();
    this.#restarted.clear();
    for (const name of runners) {
      const isOnline = connected.includes(name);
      // A quick restart of a daemon leaves its replica current.
      const isBrief = replicas.runsOn(name) && !this.#knownAway.has(name) &&
        !this.#interrupted.has(name) && now - (this.#away.get(name) ?? now) < MARGIN;
      if (this.#away.has(name) && !isBrief) this.#catchingUp.set(name, now);
      if (name === primary || now - (this.#catchingUp.get(name) ?? now) > CATCH_UP + MARGIN) {
        this.#catchingUp.delete(name);
      }
      if (isOnline && replicas.runsOn(name)) {
        for (const set of [this.#knownAway, this.#interrupted, this.#away]) set.delete(name);
        continue;
      }
      const since = this.#away.get(name) ?? now;
      this.#away.set(name, since);
      const detection = isOnline ? MONITOR_INTERVAL : DEADTIME;
      if (now - since > detection + MARGIN) this.#knownAway.add(name);
    }
  }
}
