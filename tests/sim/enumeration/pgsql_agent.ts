/**
 * PostgreSQL under `ocf:heartbeat:pgsql` with `rep_mode = "sync"`, and hb's automatic rejoin.
 *
 * The primary waits for one standby, and its monitors and notifications mark each node in a permanent attribute. A
 * promotion creates a lock file, which prevents a start. A demotion stops the server, and removes
 * that file only if no standby runs. Without a primary, the standbys elect the newest one.
 */
import type { RawAgentRunResult } from "../../../src/engine/executor/mod.ts";
import {
  type AgentAction,
  type Instant,
  instantAfter,
  type Millis,
  type NodeName,
  type ResourceId,
} from "../../../src/model/mod.ts";
import { promotedNodesOf } from "../../../src/views/status/mod.ts";
import { Violation } from "../checks/violation.ts";
import { DatabaseAgent } from "./database_agent.ts";
import type { Obstacle } from "./exemptions.ts";
import { DATA, DEADTIME } from "./shapes.ts";

/** `wal_sender_timeout` */
const SENDER_TIMEOUT: Millis = 3 * DEADTIME;
/** The agent reads a mark back as soon as hb has replied. */
const REPLY_TIME: Millis = 20;
const PROMOTE_TIMEOUT: Millis = DEADTIME;
const DUTY_INTERVAL: Millis = 2000;
/** The number of monitors without a primary before a standby may be promoted. */
const ELECTION = 2;
/** The negative score is finite, so that a preference which hb adds could outweigh it. */
const SCORES = { primary: 1000, synchronous: 100, unfit: -1000 } as const;
const LOCKED = "ocf-exit-reason:PGSQL.lock exists";

type Mark = "LATEST" | "STREAMING|SYNC" | "STREAMING|ASYNC" | "DISCONNECT";

const isFit = (mark: string | undefined): boolean =>
  mark === undefined || mark === "LATEST" || mark === "STREAMING|SYNC";

export class PgsqlAgent extends DatabaseAgent {
  readonly #locked = new Set<NodeName>();
  /** The synchronous standby of each primary. */
  readonly #standbys = new Map<NodeName, NodeName>();
  readonly #streamedAt = new Map<NodeName, Instant>();
  readonly #rounds = new Map<NodeName, number>();
  /** The last mark that any agent has set. */
  readonly #marks = new Map<NodeName, Mark>();
  /** The servers that have replicated or been promoted since their start. */
  readonly #live = new Set<NodeName>();
  /** The new primaries whose agent has yet to mark the other nodes. They accept no write. */
  readonly #promoting = new Set<NodeName>();
  #hasDuties = false;

  override beforeAction(name: NodeName, action: AgentAction): RawAgentRunResult | null {
    const { site, replicas } = this;
    if (!replicas.runsOn(name)) this.#live.delete(name);
    if (action === "start" && this.#locked.has(name)) {
      return { kind: "exited", status: 1, output: LOCKED, notes: [] };
    }
    if (action === "monitor" && this.#locked.has(name) && !replicas.runsOn(name)) {
      return { kind: "exited", status: 7, output: "", notes: [], isLocked: true };
    }
    const isLast = site.connected.every((one) => one === name || !replicas.runsOn(one));
    const demotes = action === "demote" && !site.cluster.host(name).agentFaultOf(action, DATA);
    if (!demotes) return null;
    if (isLast && replicas.runsOn(name)) this.#locked.delete(name);
    for (const set of ["promoted", "running"] as const) site.cluster.host(name)[set].delete(DATA);
    site.cluster.onLoss(name, DATA);
    return { kind: "exited", status: 0, output: "", notes: [] };
  }

  override afterAction(name: NodeName, action: AgentAction, id: ResourceId): void {
    const { replicas } = this;
    const isPrimary = this.site.holders(DATA).includes(name);
    if (isPrimary && action === "promote") this.#promote(name, id);
    replicas.replicate();
    if (isPrimary) {
      this.setScore(name, name, id, SCORES.primary);
      if (["monitor", "probe", "notify"].includes(action)) this.#markStandbys(name, id);
    } else if (action === "monitor") {
      if (replicas.runsOn(name)) this.#elect(name, id);
    } else if (action !== "notify") {
      this.#rounds.delete(name);
      if (action !== "probe" || replicas.runsOn(name)) this.setScore(name, name, id, SCORES.unfit);
    }
    this.#reportFacts(name, id, isPrimary);
  }

  /** Stands in for the daemon's probe, which runs after each action. */
  #reportFacts(name: NodeName, id: ResourceId, isPrimary: boolean): void {
    const { replicas, site: { cluster } } = this;
    const [standby, daemon] = [this.#standbys.get(name), cluster.daemons.get(name)];
    const synchronized = standby && replicas.missingOn(standby) === 0 ? [standby] : [];
    const data = { copy: replicas.copyOn(name), isLive: isPrimary || this.#live.has(name) };
    const facts = {
      [id]: { ...data, ...isPrimary && { isPrimary, synchronized, awaited: standby } },
    };
    if (daemon) cluster.deliver(name, daemon, { kind: "databases", facts });
  }

  override onCopy(name: NodeName): void {
    this.#live.add(name);
    this.#streamedAt.set(name, this.site.cluster.now);
  }

  override onReset(): void {
    this.#streamedAt.clear();
  }

  override awaitedBy(primary: NodeName): NodeName | undefined {
    return this.#standbys.get(primary);
  }

  override finish(
    name: NodeName,
    outcome: RawAgentRunResult,
    end: (result: RawAgentRunResult) => void,
    waited: Millis = 0,
  ): void {
    const { cluster } = this.site;
    if (!this.#promoting.has(name) || !this.site.holders(DATA).includes(name)) return end(outcome);
    if (waited < PROMOTE_TIMEOUT) {
      const again = (): void => this.finish(name, outcome, end, waited + REPLY_TIME);
      return cluster.at(instantAfter(cluster.now, REPLY_TIME), again);
    }
    cluster.host(name).promoted.delete(DATA);
    end({ kind: "exited", status: 1, output: "", notes: [] });
  }

  override acceptsWrites(primary: NodeName): boolean {
    return !this.#promoting.has(primary);
  }

  override obstacleOn(name: NodeName): Obstacle | null {
    if (this.#isOutranked(name)) return "stale replica";
    const isAlone = this.#marks.get(name) === "LATEST" &&
      this.site.runners.every((one) =>
        one === name || !isFit(this.#marks.get(one)) || this.#hasBacklog(one) ||
        this.#isOutranked(one)
      );
    if (this.#locked.has(name) && !this.replicas.runsOn(name) && !isAlone) return "lock file";
    return isFit(this.#marks.get(name)) && !this.#hasBacklog(name) ? null : "stale replica";
  }

  /** A server that has restarted may have been restored, so any copy with more data excludes it. */
  #isOutranked(name: NodeName): boolean {
    const { site, replicas } = this;
    return !(this.#live.has(name) && replicas.runsOn(name)) &&
      site.connected.some((one) =>
        replicas.onlyOn(one, name).length > 0 && replicas.onlyOn(name, one).length === 0
      );
  }

  #hasBacklog(name: NodeName): boolean {
    return this.#marks.get(name) === "STREAMING|SYNC" && this.replicas.missingOn(name) > 0;
  }

  /** `hb accept-data-loss` deletes the mark. */
  override onAcceptedLoss(name: NodeName): void {
    this.#marks.delete(name);
  }

  #promote(name: NodeName, id: ResourceId): void {
    const { site, site: { cluster } } = this;
    this.#promoting.add(name);
    const marks = this.#marksOn(name, id);
    const others = site.runners.filter((one) => one !== name);
    if (!others.every((one) => this.#mark(name, one, id, "DISCONNECT", marks))) {
      return cluster.at(instantAfter(cluster.now, REPLY_TIME), () => {
        if (site.holders(DATA).includes(name)) this.#promote(name, id);
      });
    }
    this.#promoting.delete(name);
    this.replicas.onPromotion(name);
    this.#locked.add(name);
    this.#standbys.delete(name);
    this.#streamedAt.clear();
    this.#mark(name, name, id, "LATEST", marks);
    if (!this.#hasDuties) this.#performDuties();
  }

  #markStandbys(primary: NodeName, id: ResourceId, isReadBack = false): void {
    const { site, replicas } = this;
    if (this.#promoting.has(primary)) return;
    const marks = this.#marksOn(primary, id);
    this.#mark(primary, primary, id, "LATEST", marks);
    for (const name of site.runners.filter((one) => one !== primary)) {
      const isSilent = !site.cluster.host(name).powered ||
        [primary, name].some((one) => site.isolated.has(one) || replicas.lagging.has(one));
      const silence = site.cluster.now - (this.#streamedAt.get(name) ?? -Infinity);
      const isAttached = replicas.streams(name) || (isSilent && silence < SENDER_TIMEOUT);
      if (replicas.streams(name) && !this.#standbys.has(primary)) this.#standbys.set(primary, name);
      const isAwaited = this.#standbys.get(primary) === name;
      const mark = !isAttached ? "DISCONNECT" : isAwaited ? "STREAMING|SYNC" : "STREAMING|ASYNC";
      if (!this.#mark(primary, name, id, mark, marks)) {
        if (isReadBack) return;
        return site.cluster.at(instantAfter(site.cluster.now, REPLY_TIME), () => {
          if (site.holders(DATA).includes(primary)) this.#markStandbys(primary, id, true);
        });
      }
      if (isAwaited && !isAttached) this.#standbys.delete(primary);
    }
  }

  #elect(name: NodeName, id: ResourceId): void {
    const { site, replicas } = this;
    const status = site.statusOn(name);
    const marks = this.#marksOn(name, id, status);
    const hasPrimary = status?.units.some((unit) => promotedNodesOf(unit, status).length > 0);
    if (hasPrimary || !isFit(marks.get(name))) return void this.#rounds.delete(name);
    this.#rounds.set(name, (this.#rounds.get(name) ?? 0) + 1);
    // The first node wins the first election, so that sequences can name the primary.
    const handicap = replicas.lastPrimary === undefined ? site.runners.indexOf(name) : 0;
    if ((this.#rounds.get(name) ?? 0) < ELECTION + handicap) return;
    const isBehind = site.connected.some((one) =>
      replicas.runsOn(one) && isFit(marks.get(one)) &&
      replicas.onlyOn(one, name).length > replicas.onlyOn(name, one).length
    );
    if (isBehind) this.#mark(name, name, id, "DISCONNECT", marks);
    else this.setScore(name, name, id, SCORES.primary);
  }

  /** The marks as far as the daemon on `reader` knows them. */
  #marksOn(
    reader: NodeName,
    id: ResourceId,
    status = this.site.statusOn(reader),
  ): ReadonlyMap<NodeName, string | undefined> {
    return new Map(
      status?.nodes.map(({ name, attributes }) => [
        name,
        attributes.permanent[`${id}-data-status`],
      ]),
    );
  }

  /** Returns false if hb has not stored the mark. The agent then repeats it, and does nothing else. */
  #mark(
    at: NodeName,
    node: NodeName,
    id: ResourceId,
    mark: Mark,
    known: ReadonlyMap<NodeName, string | undefined>,
  ): boolean {
    if (known.get(node) !== mark) {
      this.setAttribute(at, node, `${id}-data-status`, mark, "forever");
      if (this.#marksOn(at, id).get(node) !== mark) return false;
    }
    this.#marks.set(node, mark);
    const isOnline = [at, node].every((one) => this.site.connected.includes(one));
    if (at !== node && isOnline && this.replicas.runsOn(node)) {
      this.setScore(at, node, id, mark === "STREAMING|SYNC" ? SCORES.synchronous : SCORES.unfit);
    }
    return true;
  }

  /** Stands in for the daemon, which performs the duties of `auto_rejoin`. */
  #performDuties(): void {
    const { site, site: { cluster } } = this;
    this.#hasDuties = true;
    cluster.at(instantAfter(cluster.now, DUTY_INTERVAL), () => this.#performDuties());
    for (const node of site.connected.filter((one) => this.#locked.has(one))) {
      const isWaiting = site.absent.some((one) => one === this.#standbys.get(node));
      const status = !this.replicas.runsOn(node) || isWaiting ? site.statusOn(node) : undefined;
      for (
        const duty of status?.duties?.filter((one) => one.node === node && one.isAutomatic) ?? []
      ) {
        cluster.note(node, `automatic ${duty.kind}`);
        if (duty.kind === "detach") this.#detach(node, duty.standby, duty.resource);
        else if (duty.kind === "unlock" || this.#rewind(node)) {
          this.#locked.delete(node);
          if (duty.kind === "unlock" && duty.hasStaleMark) {
            this.#marks.delete(node);
            this.setAttribute(node, node, `${duty.resource}-data-status`, null, "forever");
          }
          this.request(node, { kind: "cleanup", resource: duty.resource, node });
        }
      }
    }
  }

  #detach(primary: NodeName, standby: NodeName, id: ResourceId): void {
    if (!this.#mark(primary, standby, id, "DISCONNECT", this.#marksOn(primary, id))) return;
    this.#standbys.delete(primary);
    this.#streamedAt.delete(standby);
  }

  #rewind(node: NodeName): boolean {
    const { site, replicas, replicas: { primary } } = this;
    if (primary === undefined || !site.connected.includes(primary)) return false;
    if (replicas.onlyOn(node, primary).some(({ isAcknowledged }) => isAcknowledged)) {
      throw new Violation(`stale: ${node} is rewound although it has acknowledged writes`);
    }
    replicas.data.set(node, replicas.data.get(primary));
    return true;
  }
}
