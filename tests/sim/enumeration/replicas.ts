/**
 * The data of a replicated service, a client that keeps writing to its primary, and its agent.
 *
 * - `pgsql` replicates synchronously. The primary acknowledges a write without a replica only after
 *   its agent has marked that replica as stale, in a permanent node attribute. A replica that can
 *   read its mark has a negative promotion score.
 * - `redis` replicates asynchronously. Its agent marks nothing, and every score is positive.
 *
 * A replica that reaches the primary copies its data instantly, and discards its own.
 */
import {
  type AgentAction,
  type Instant,
  instantAfter,
  type Millis,
  type NodeName,
  type ResourceId,
} from "../../../src/model/mod.ts";
import { DATA, DEADTIME } from "./shapes.ts";
import type { SimulatedSite } from "./site.ts";

const WRITE_INTERVAL: Millis = 250;
/** `wal_sender_timeout`: a primary notices a network partition only after this time. */
const SENDER_TIMEOUT: Millis = DEADTIME;
const MARK = "data-status";
/** The negative score is finite, so that a preference which hb adds could outweigh it. */
const SCORES = { primary: 1000, streaming: 100, started: 1, stale: -1000 } as const;

/** A write, and through `previous` the history before it. */
interface Write {
  readonly previous: Write | undefined;
}

function historyOf(last: Write | undefined): ReadonlySet<Write> {
  const writes = new Set<Write>();
  for (let write = last; write !== undefined; write = write.previous) writes.add(write);
  return writes;
}

export class Replicas {
  /** The hosts whose replication link has failed. Their heartbeats are not affected. */
  readonly lagging = new Set<NodeName>();
  /** Called after each attempt of the client to write to a primary. */
  onWrite: (primary: NodeName) => void = () => {};
  readonly #disks = new Map<NodeName, Write | undefined>();
  readonly #scores = new Map<NodeName, number>();
  /** The replicas for which a synchronous primary no longer waits. */
  readonly #detached = new Set<NodeName>();
  readonly #streamedAt = new Map<NodeName, Instant>();
  #acknowledged: Write | undefined;
  #promotedLast: NodeName | undefined;

  constructor(private readonly site: SimulatedSite) {
    if (site.stack.includes(DATA)) this.#write();
  }

  get isSynchronous(): boolean {
    return this.site.shape.service === "pgsql";
  }

  /** The primary that the client and the replicas use: after a split brain, the newer one. */
  get #primary(): NodeName | undefined {
    const primaries = this.site.holders(DATA);
    return primaries.find((name) => name === this.#promotedLast) ?? primaries[0];
  }

  /** The number of acknowledged writes that the host's disk lacks. */
  missingOn(name: NodeName): number {
    return historyOf(this.#acknowledged).difference(historyOf(this.#disks.get(name))).size;
  }

  /** True if the last promotion score that an agent set for the node is negative. */
  isExcluded(name: NodeName): boolean {
    return (this.#scores.get(name) ?? 0) < 0;
  }

  runsOn(name: NodeName): boolean {
    return this.site.cluster.host(name).running.has(DATA);
  }

  /** Completes an action of the agent. `id` is the resource's name in the node's configuration. */
  afterAction(name: NodeName, action: AgentAction, id: ResourceId): void {
    if (!this.runsOn(name)) {
      if (action === "stop") this.#setScore(name, name, id, null);
      return;
    }
    const isPrimary = this.site.holders(DATA).includes(name);
    if (isPrimary && action === "promote") {
      this.#promotedLast = name;
      this.#acknowledged = this.#disks.get(name);
      this.#detached.clear();
    }
    this.#replicate();
    if (isPrimary && this.isSynchronous) this.#markReplicas(name, id);
    this.#setScore(name, name, id, isPrimary ? SCORES.primary : this.#replicaScore(name, action));
  }

  #replicaScore(name: NodeName, action: AgentAction): number {
    if (this.isSynchronous) return this.#marksOn(name).has(name) ? SCORES.stale : SCORES.streaming;
    if (action === "demote" || this.#streams(name)) return SCORES.streaming;
    return action === "start" ? SCORES.started : this.#scores.get(name) ?? SCORES.started;
  }

  #markReplicas(primary: NodeName, id: ResourceId): void {
    const marks = this.#marksOn(primary);
    for (const name of this.site.runners) {
      const silence = this.site.cluster.now - (this.#streamedAt.get(name) ?? -Infinity);
      const isCut = name !== primary && [primary, name].some((one) => this.site.isolated.has(one));
      if (isCut && silence < SENDER_TIMEOUT) continue;
      const isStale = name !== primary && !this.#streams(name);
      if (isStale && marks.has(name)) this.#detached.add(name);
      else this.#detached.delete(name);
      if (isStale === marks.has(name)) continue;
      this.#setAttribute(primary, name, MARK, isStale ? "stale" : "current", "forever");
      if (this.runsOn(name) && [primary, name].every((one) => this.site.connected.includes(one))) {
        this.#setScore(primary, name, id, isStale ? SCORES.stale : SCORES.streaming);
      }
    }
  }

  /** The nodes that are marked as stale, as far as the daemon on `reader` knows. */
  #marksOn(reader: NodeName): ReadonlySet<NodeName> {
    const nodes = this.site.statusOn(reader)?.nodes ?? [];
    const marked = nodes.filter(({ attributes }) => attributes.permanent[MARK] === "stale");
    return new Set(marked.map(({ name }) => name));
  }

  #setScore(at: NodeName, node: NodeName, id: ResourceId, score: number | null): void {
    if (score !== null) this.#scores.set(node, score);
    this.#setAttribute(at, node, `master-${id}`, score?.toString() ?? null, "reboot");
  }

  #setAttribute(
    at: NodeName,
    node: NodeName,
    name: string,
    value: string | null,
    scope: "reboot" | "forever",
  ): void {
    const { cluster } = this.site;
    const daemon = cluster.daemons.get(at);
    if (daemon === undefined) return;
    const request = { kind: "attribute", node, name, value, scope, fromAgent: true } as const;
    cluster.deliver(at, daemon, { kind: "request", id: 0, request, wall: cluster.now });
  }

  #streams(name: NodeName): boolean {
    const { site } = this;
    const primary = this.#primary;
    return primary !== undefined && this.runsOn(name) && !site.holders(DATA).includes(name) &&
      ![primary, name].some((one) => site.isolated.has(one) || this.lagging.has(one));
  }

  #replicate(): void {
    const primary = this.#primary;
    if (primary === undefined) return;
    for (const name of this.site.runners) {
      if (!this.#streams(name)) continue;
      this.#disks.set(name, this.#disks.get(primary));
      this.#streamedAt.set(name, this.site.cluster.now);
    }
  }

  #write(): void {
    const { cluster, runners } = this.site;
    cluster.at(instantAfter(cluster.now, WRITE_INTERVAL), () => this.#write());
    const primary = this.#primary;
    if (primary === undefined) return;
    const write: Write = { previous: this.#disks.get(primary) };
    this.#disks.set(primary, write);
    this.#replicate();
    const waits = this.isSynchronous &&
      runners.some((name) => this.#disks.get(name) !== write && !this.#detached.has(name));
    if (!waits) this.#acknowledged = write;
    this.onWrite(primary);
  }
}
