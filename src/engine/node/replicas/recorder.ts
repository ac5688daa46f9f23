/**
 * Writes this node's replica records.
 *
 * The primary's node writes the record, not the DC. The DC shows a dead primary as promoted for
 * `deadtime`, and would mark a replica that restarts in that time although it has missed nothing.
 * Each primary writes its own setting, so a deposed one cannot overwrite its successor's record.
 *
 * A `Database` judges its replicas by their positions. The *general rule* for other agents infers
 * the same from the instances that run.
 *
 * Invariant: a replica becomes current only while it runs beside a primary, or is the primary.
 */
import { getOrInsertComputed } from "../../../base/mod.ts";
import {
  type Database,
  databaseOf,
  type DataCopy,
  type Holder,
  type Instant,
  instantAfter,
  isStartedAndNotStopping,
  type Millis,
  type NodeName,
  type ReplicaState,
  type ResourceConfig,
  type ResourceId,
  type ResourceReport,
  type RuntimeSettingsByKey,
  SYNCHRONOUS_STANDBY,
  type Unit,
  UNKNOWN_COPY,
  type WallTime,
} from "../../../model/mod.ts";
import { promotionScoreOf } from "../../scheduler/mod.ts";
import {
  clearFormerRecords,
  isDataLossAccepted,
  type ReplicaRecord,
  replicaRecordBy,
  replicaRecordOf,
  reviseReplicaRecord,
  setReplicaRecord,
} from "../../settings/mod.ts";
import { attributesOf } from "../node_states.ts";
import { arePeersUpToDate, mayWriteAlone } from "./drbd.ts";
import { Floor } from "./floor.ts";
import {
  dataNodesOf,
  type Instances,
  type InstancesParts,
  resourceOf,
  type View,
} from "./instances.ts";
import { nextRecord, type ReplicaObservation } from "./next_record.ts";
import { hasLasted, runOf, without } from "./survivors.ts";
import { nextProof, nextReceived } from "./verification.ts";

/** The time that a running replica gets to catch up, or its agent to withdraw the score. */
const CATCH_UP: Millis = 10_000;

export interface RecorderParts extends InstancesParts {
  readonly wall: { at(now: Instant): WallTime };
}

/** A clone that is promoted on this node. */
interface Promoted {
  readonly unit: Unit;
  readonly members: readonly ResourceConfig[];
  readonly database: Database | null;
  /** The daemon exits, and leaves the primary running. */
  readonly isLast: boolean;
  /** The time from which each replica's score counts. */
  readonly trustedFrom: Map<NodeName, Instant>;
  readonly floor: Floor;
}

/** Such an agent knows whether a restarted instance has all writes, and sets the score by that. */
const judgesItsData = ({ database, members }: Promoted): boolean =>
  database?.isSynchronous || members.some(({ agent }) => agent.type === "drbd");

/**
 * True during a notification, and from its timeout until the next start. Redis's agent sets a score
 * first, and then waits in the start or in a notification until the replica has synchronized.
 */
function maySynchronize({ busy, history }: ResourceReport): boolean {
  const last = history.findLast(({ action }) => action === "start" || action === "notify");
  return busy === "notify" || (last?.action === "notify" && last.status === null);
}

export class Recorder {
  readonly #timers = new Map<string, Pick<Promoted, "trustedFrom" | "floor">>();

  constructor(private readonly parts: RecorderParts, private readonly instances: Instances) {}

  /** Returns the settings with this node's record of the clone brought up to date. */
  update(unit: Unit, view: View, isLast: boolean, now: Instant): RuntimeSettingsByKey {
    const members = unit.members.filter(({ id }) => this.#isOnlyPrimary(id, now));
    const [first] = members;
    if (first === undefined || !this.#mayExclude(view, now)) {
      this.#timers.delete(unit.name);
      return this.#revise(unit, view, now);
    }
    const timers = getOrInsertComputed(
      this.#timers,
      unit.name,
      () => ({ trustedFrom: new Map(), floor: new Floor() }),
    );
    const promoted = { unit, members, database: databaseOf(members), isLast, ...timers };
    return this.#write(promoted, first.id, view, now);
  }

  /** A primary without a lease is about to stop, and must not exclude its successors. */
  #mayExclude({ config }: View, now: Instant): boolean {
    return this.parts.membership.hasQuorumLease(now) || config.noQuorum === "ignore";
  }

  #isOnlyPrimary(id: ResourceId, now: Instant): boolean {
    const { executor, membership, reports } = this.parts;
    const own = executor.reportOf(id, now);
    return own?.promoted === true && isStartedAndNotStopping(own) &&
      own.busy !== "promote" && own.busy !== "demote" &&
      !membership.onlinePeers.some((peer) => reports.of(peer)?.resources[id]?.promoted);
  }

  #write(promoted: Promoted, resource: ResourceId, view: View, now: Instant): RuntimeSettingsByKey {
    const { self, membership, wall } = this.parts;
    const { config, definitions, settings } = view;
    const { unit } = promoted;
    const writtenAt = Math.floor(wall.at(now));
    const peers = dataNodesOf(config).filter((node) => node !== self).map(
      (node): ReplicaObservation => {
        const peer = membership.peer(node);
        const silence = peer.kind === "silent" ? Math.ceil(now - peer.lastHeartbeatAt) : 0;
        const state = this.#readMark(promoted, node, view, now) ??
          this.#observe(promoted, node, view, now);
        return { node, state, seenAt: Math.max(0, writtenAt - silence) };
      },
    );
    const last = replicaRecordOf(settings, unit, definitions);
    const isForced = isDataLossAccepted(settings, unit.name, self, last);
    const own = { primary: self, resource, definition: definitions[resource] ?? "", writtenAt };
    const nodes = nextRecord(last, own, peers, isForced);
    const isAlone = mayWriteAlone(unit, this.instances.ownReports, last?.mayWriteAlone === true);
    const data = this.#describeData(promoted, last, nodes, now);
    const next = { ...nodes, ...data, ...isAlone && { mayWriteAlone: true } };
    const runs = judgesItsData(promoted) ? undefined : this.#runsOf(last, next, now);
    const cleared = clearFormerRecords(settings, unit.name, last, self, 0);
    return setReplicaRecord(cleared, unit.name, { ...next, runs }, self, 0);
  }

  #runsOf(last: ReplicaRecord | null, next: ReplicaRecord, now: Instant): ReplicaRecord["runs"] {
    return Object.fromEntries([...next.current, ...next.reserve ?? []].flatMap((node) => {
      const run = runOf(this.instances.on(node, next.resource, now)) ?? last?.runs?.[node];
      return run === undefined ? [] : [[node, run]];
    }));
  }

  /** The fields of the record that need the database's own reports. */
  #describeData(
    { database, floor }: Promoted,
    last: ReplicaRecord | null,
    next: ReplicaRecord,
    now: Instant,
  ): Partial<ReplicaRecord> {
    if (database === null) return {};
    const same = last?.term === next.term ? last : null;
    const primary = this.instances.holderOn(next.primary, database, now);
    const replicas = next.current.filter((node) => node !== next.primary)
      .map((node) => this.instances.holderOn(node, database, now));
    const reserve = same === null ? [] : this.#reserve(database, same, next, now);
    const copyOf = (holder: Holder): DataCopy => {
      const holding = database.holdingOf(holder);
      return "copy" in holding ? holding.copy : UNKNOWN_COPY;
    };
    const diskOf = (holder: Holder): DataCopy => copyOf({ ...holder, isStarted: false });
    const disks = {
      served: copyOf(primary),
      primary: diskOf(primary),
      // A replica that was restored must not lower the floor.
      replicas: replicas.filter((one) => database.holdingOf(one).kind === "live").map(diskOf),
    };
    const isQueried = database.holdingOf(primary).kind !== "unreported";
    return {
      ...nextProof(database, same, primary, replicas),
      ...reserve.length > 0 && { reserve },
      ...isQueried && { floor: floor.update(same?.floor, disks, now) },
    };
  }

  #reserve(
    database: Database,
    last: ReplicaRecord,
    next: ReplicaRecord,
    now: Instant,
  ): readonly NodeName[] {
    const { instances } = this;
    const { memory } = database;
    const primary = instances.holderOn(next.primary, database, now);
    if (memory === null || primary.report === undefined) return [];
    return [...last.current, ...last.reserve ?? []].filter((node) => {
      if (next.current.includes(node)) return false;
      // The replica may outlast its daemon.
      const mayRun = !instances.isProbed(node, next.resource, now) ||
        hasLasted(last, node, instances.on(node, next.resource, now));
      return mayRun && memory.mayExceedFiles(primary, instances.holderOn(node, database, now));
    });
  }

  /** Notes in the record of this former primary how its time ended, until it is current again. */
  #revise(unit: Unit, view: View, now: Instant): RuntimeSettingsByKey {
    const { self, wall } = this.parts;
    const { settings, definitions } = view;
    const own = replicaRecordBy(settings, unit.name, self);
    const last = own && replicaRecordOf(settings, unit, definitions);
    if (own === null || last === null) return settings;
    const write = (record: ReplicaRecord | null): RuntimeSettingsByKey =>
      reviseReplicaRecord(settings, unit.name, self, record, self, 0);
    if (last.primary !== self) return last.current.includes(self) ? write(null) : settings;
    const instance = this.instances.on(self, resourceOf(unit, own), now);
    const isSecondary = instance?.state === "started" && !instance.promoted && !instance.busy;
    if (own.mayWriteAlone && isSecondary && arePeersUpToDate(unit, this.instances.ownReports)) {
      return write({ ...own, mayWriteAlone: undefined });
    }
    const isDemoting = instance?.state === "started" && instance.busy === "demote";
    const database = databaseOf(unit.members);
    if (database && own.verified && (own.received || isDemoting && this.#mayExclude(view, now))) {
      const standbys = own.verified.map((node) => this.instances.holderOn(node, database, now));
      const received = nextReceived(database, own, standbys);
      if (received !== own.received) return write({ ...own, received });
    }
    if (own.runs === undefined || !own.current.includes(self)) return settings;
    const at = Math.floor(wall.at(now));
    if (isDemoting) {
      const lagging = this.#mayExclude(view, now) ? this.#lagging(unit, own, now) : [];
      if (lagging.length > 0) return write(without(own, lagging, at));
    }
    if (hasLasted(own, self, instance) && !instance?.promoted) {
      return write({ ...own, runs: undefined });
    }
    const [record, fallen] = this.instances.afterFailure(unit, own, view, now);
    return fallen.includes(self) ? write(without(record, [self], at)) : settings;
  }

  /** The replicas that did not catch up while the demotion waited for them. */
  #lagging({ members }: Unit, { current }: ReplicaRecord, now: Instant): readonly NodeName[] {
    const database = databaseOf(members);
    return current.filter((node) =>
      node !== this.parts.self && this.#judge(database, node, now) === "away"
    );
  }

  #judge(database: Database | null, node: NodeName, now: Instant): ReplicaState | null {
    return database && database.judge(
      this.instances.holderOn(this.parts.self, database, now),
      this.instances.holderOn(node, database, now),
    );
  }

  /** Commits wait for a marked standby even while it is down, so it misses none. */
  #readMark({ database }: Promoted, node: NodeName, view: View, now: Instant): ReplicaState | null {
    if (!database?.isSynchronous || database.markName === null) return null;
    const mark = attributesOf(node, view)[database.markName];
    if (mark === undefined) return null;
    return mark === SYNCHRONOUS_STANDBY ? this.#judge(database, node, now) ?? "following" : "away";
  }

  #observe(promoted: Promoted, node: NodeName, view: View, now: Instant): ReplicaState {
    const { self, leadership, membership, reports } = this.parts;
    const { unit, members, database, trustedFrom } = promoted;
    // Nothing would record a replica that fails from now on.
    if (promoted.isLast && !judgesItsData(promoted)) return "away";
    const peer = membership.peer(node);
    if (peer.kind !== "alive") {
      trustedFrom.delete(node);
      // A restarted daemon has no DC until it has given its peers time to answer.
      const isAwaited = peer.kind === "unseen" && !peer.dead && !leadership.quorum.held;
      return isAwaited || leadership.isReachable(node) ? "undecided" : "away";
    }
    const instances = members.map(({ id }) => reports.of(node)?.resources[id]);
    if (instances.some((one) => (one?.state ?? "unknown") === "unknown")) return "undecided";
    // A replica misses writes from the beginning of its stop, which may outlast the primary.
    if (!instances.every((one) => one && isStartedAndNotStopping(one))) {
      trustedFrom.delete(node);
      return "away";
    }
    const verdict = this.#judge(database, node, now);
    if (verdict !== null) return verdict;
    const from = getOrInsertComputed(trustedFrom, node, () => instantAfter(now, CATCH_UP));
    if (instances.some((one) => one && maySynchronize(one))) return "undecided";
    const score = promotionScoreOf(unit, attributesOf(node, view));
    // If even the primary has no score, constraints choose the instance to promote.
    const isEligible = score === null
      ? promotionScoreOf(unit, attributesOf(self, view)) === null
      : score >= 0;
    return isEligible && now >= from ? "following" : "undecided";
  }
}
