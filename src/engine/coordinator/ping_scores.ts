/**
 * Counts how many ping targets each node can reach, and delays changes to these counts (dampening).
 *
 * Nodes detect a dead ping target at slightly different times, so their counts differ briefly. That
 * must not move resources. New counts therefore take effect only after all counts have been stable
 * for `deadtime`.
 */
import {
  type ClusterConfig,
  type Instant,
  instantAfter,
  NEVER,
  type NodeName,
  type NodeReport,
} from "../../model/mod.ts";

type Pings = NodeReport["pings"];
type Config = Pick<ClusterConfig, "pings" | "deadtime">;

export class DampenedPingCounts {
  readonly #reported = new Map<NodeName, Pings>();
  #settled: ReadonlyMap<NodeName, number | null> = new Map();
  /**
   * The time at which the newly reported ping results take effect. `NEVER` if no change is pending.
   */
  #settlesAt: Instant = NEVER;

  constructor(private config: Config) {}

  configure(config: Config, now: Instant): void {
    this.config = config;
    this.#settlesAt = instantAfter(now, config.deadtime);
  }

  /** Records the ping results from a node's latest report. */
  note(node: NodeName, pings: Pings, now: Instant): void {
    const before = this.#reported.get(node);
    this.#reported.set(node, pings);
    if (before !== undefined && sameAnswers(before, pings)) return;
    this.#settlesAt = instantAfter(now, this.config.deadtime);
  }

  /** Removes a node that has left. This does not restart the dampening timer. */
  forget(node: NodeName): void {
    this.#reported.delete(node);
  }

  /** Applies the latest ping results if no node's results have changed for `deadtime`. */
  tick(now: Instant): void {
    if (now < this.#settlesAt) return;
    this.#settlesAt = NEVER;
    this.#settled = new Map([...this.#reported].map(([node, pings]) => [node, this.#count(pings)]));
  }

  /** The time at which `tick` must be called next. */
  deadline(): Instant {
    return this.#settlesAt;
  }

  /** The number of ping nodes that the node reaches. Null if it is unknown or not stable yet. */
  of(node: NodeName): number | null {
    return this.#reported.has(node) ? this.#settled.get(node) ?? null : null;
  }

  /**
   * Counts the ping targets that are reachable. Returns null if any target has neither replied nor
   * timed out yet (`deadping`).
   */
  #count(pings: Pings): number | null {
    const known = this.config.pings.map(({ name }) => pings[name]);
    return known.includes(undefined) ? null : known.filter((reached) => reached).length;
  }
}

function sameAnswers(one: Pings, other: Pings): boolean {
  const text = (pings: Pings) => JSON.stringify(Object.entries(pings).toSorted());
  return one === other || text(one) === text(other);
}
