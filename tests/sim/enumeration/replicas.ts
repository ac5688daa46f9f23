/**
 * The data of a replicated service, and a client that keeps writing to its primary. A replica that
 * reaches the primary copies its data instantly, and discards its own.
 */
import {
  type DataCopy,
  dataCopy,
  instantAfter,
  lineageOf,
  type Millis,
  type NodeName,
} from "../../../src/model/mod.ts";
import type { DatabaseAgent } from "./database_agent.ts";
import { PgsqlAgent } from "./pgsql_agent.ts";
import { RedisAgent } from "./redis_agent.ts";
import { DATA } from "./shapes.ts";
import type { SimulatedSite } from "./site.ts";

const WRITE_INTERVAL: Millis = 250;

/** A write, and through `previous` the history before it. */
export interface Write {
  readonly previous: Write | undefined;
  readonly copy: DataCopy;
  isAcknowledged: boolean;
}

const NEW_DATABASE = dataCopy({ history: "0", end: 0 });

function nextCopy(last: DataCopy, history: string): DataCopy {
  const end = (lineageOf(last)[0]?.end ?? 0) + 1;
  return dataCopy({ history, end }, lineageOf(last).filter((one) => one.history !== history));
}

function historyOf(last: Write | undefined): ReadonlySet<Write> {
  const writes = new Set<Write>();
  for (let write = last; write !== undefined; write = write.previous) writes.add(write);
  return writes;
}

export class Replicas {
  /** The hosts whose replication link has failed. Their heartbeats are not affected. */
  readonly lagging = new Set<NodeName>();
  /** The replicas whose link works, but never gets through its backlog. */
  readonly slow = new Set<NodeName>();
  /** The last write of each instance. */
  readonly data = new Map<NodeName, Write | undefined>();
  readonly agent: DatabaseAgent;
  /** Called after each attempt of the client to write to a primary. */
  onWrite: (primary: NodeName) => void = () => {};
  /** The node of the latest promotion. */
  lastPrimary: NodeName | undefined;
  /** The acknowledged writes that the promoted instances lacked. */
  lostWrites = 0;
  /** The node of each promotion. Its place in the list names the history. */
  readonly #promotions: NodeName[] = [];
  #acknowledged: Write | undefined;

  constructor(private readonly site: SimulatedSite) {
    this.agent = new (this.isSynchronous ? PgsqlAgent : RedisAgent)(site, this);
    if (site.stack.includes(DATA)) this.#write();
  }

  get isSynchronous(): boolean {
    return this.site.shape.service === "pgsql";
  }

  /** The primary that the client and the replicas use: after a split brain, the newer one. */
  get primary(): NodeName | undefined {
    const primaries = this.site.holders(DATA).filter((name) => this.agent.acceptsWrites(name));
    return primaries.find((name) => name === this.lastPrimary) ?? primaries[0];
  }

  /** The number of acknowledged writes since the last promotion that the instance lacks. */
  missingOn(name: NodeName): number {
    return historyOf(this.#acknowledged).difference(historyOf(this.data.get(name))).size;
  }

  /** The writes that `name` has and `other` lacks. */
  onlyOn(name: NodeName, other: NodeName): readonly Write[] {
    return [...historyOf(this.data.get(name)).difference(historyOf(this.data.get(other)))];
  }

  copyOn(name: NodeName): DataCopy {
    return this.data.get(name)?.copy ?? NEW_DATABASE;
  }

  /** Replaces the node's data with a backup that lacks the last three writes. */
  restore(name: NodeName): void {
    this.data.set(name, this.data.get(name)?.previous?.previous?.previous);
  }

  runsOn(name: NodeName): boolean {
    return this.site.cluster.host(name).running.has(DATA);
  }

  streams(name: NodeName): boolean {
    const { site, primary } = this;
    return primary !== undefined && this.runsOn(name) && !site.holders(DATA).includes(name) &&
      ![primary, name].some((one) => site.isolated.has(one) || this.lagging.has(one));
  }

  onPromotion(name: NodeName): void {
    this.lastPrimary = name;
    this.#promotions.push(name);
    this.lostWrites += this.missingOn(name);
    this.#acknowledged = this.data.get(name);
    // PostgreSQL begins its timeline with a record of its own.
    if (this.isSynchronous) this.#append(name);
  }

  replicate(): void {
    const { primary } = this;
    if (primary === undefined) return;
    for (const name of this.site.runners.filter((one) => this.streams(one))) {
      if (!this.slow.has(name)) this.data.set(name, this.data.get(primary));
      this.agent.onCopy(name);
    }
  }

  #append(primary: NodeName): Write {
    const copy = nextCopy(this.copyOn(primary), `${this.#promotions.lastIndexOf(primary) + 1}`);
    const write: Write = { previous: this.data.get(primary), copy, isAcknowledged: false };
    this.data.set(primary, write);
    return write;
  }

  #write(): void {
    const { cluster } = this.site;
    cluster.at(instantAfter(cluster.now, WRITE_INTERVAL), () => this.#write());
    const { primary } = this;
    if (primary === undefined) return;
    const write = this.#append(primary);
    this.replicate();
    const standby = this.agent.awaitedBy(primary);
    write.isAcknowledged = standby === undefined || this.data.get(standby) === write;
    if (write.isAcknowledged) this.#acknowledged = write;
    this.onWrite(primary);
  }
}
