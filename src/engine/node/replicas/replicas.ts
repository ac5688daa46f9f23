/**
 * Keeps a replica that was away from being promoted.
 *
 * A promotion score cannot do that. Some agents give every running replica a score, and the others
 * mark a replica after it has left, so it can boot without the mark. hb therefore keeps a record of
 * the *current* replicas of each clone. All others are *outdated*.
 *
 * The primary's node writes the record, not the DC. The DC shows a dead primary as promoted for
 * `deadtime`, and would mark a replica that restarts in that time although it has missed nothing.
 * Each primary writes its own setting, so a deposed one cannot overwrite its successor's record.
 *
 * For Redis and synchronous PostgreSQL, the databases' positions decide (`positions.ts`). The
 * general rule infers it from the instances that run, or repeats the mark of PostgreSQL's agent.
 * `survivors.ts` covers the time after a primary's failure.
 *
 * Invariant: a replica becomes current only while it runs beside a primary, or is the primary.
 */
import { getOrInsertComputed } from "../../../base/mod.ts";
import {
  type ClusterConfig,
  dataStatusName,
  type FactsByResource,
  type InheritedLease,
  type Instant,
  instantAfter,
  isRedis,
  isStartedAndNotStopping,
  isSynchronousPgsql,
  isUniqueClone,
  isWitness,
  type Millis,
  type NodeName,
  type OutdatedReplica,
  type ReplicaPositions,
  type ResourceConfig,
  type ResourceId,
  type ResourceReport,
  type RuntimeSettingsByKey,
  SYNCHRONOUS_STANDBY,
  type Unit,
  type UnitName,
  type WallTime,
} from "../../../model/mod.ts";
import type { Executor } from "../../executor/mod.ts";
import type { ActiveConfig } from "../../reconfiguration/mod.ts";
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
import type { NodeEntriesDependencies } from "../node_entries.ts";
import { attributesOf } from "../node_states.ts";
import { KnownRecords } from "./known_records.ts";
import { nextRecord, type ReplicaObservation } from "./next_record.ts";
import {
  judgeAsynchronous,
  judgeSynchronous,
  mayExceedDump,
  positionsOf,
  ranByHand,
  trailsDump,
  withBetterReserve,
} from "./positions.ts";
import { afterFailure, hasLasted, runOf, without } from "./survivors.ts";

/** The time that a running replica gets to catch up, or its agent to withdraw the score. */
const CATCH_UP: Millis = 10_000;

interface Parts extends NodeEntriesDependencies {
  readonly executor: Executor;
  readonly wall: { at(now: Instant): WallTime };
}

type View = ActiveConfig & Parameters<typeof attributesOf>[1];

/** Such an agent knows whether a restarted instance has all writes, and sets the score by that. */
const judgesItsData = (one: ResourceConfig): boolean =>
  isSynchronousPgsql(one) || one.agent.type === "drbd";

/** True for a clone with one primary, whose other instances copy its data. */
function hasReplicas(unit: Unit): boolean {
  if (!unit.clone?.meta.promotable || isUniqueClone(unit)) return false;
  const { promotedMax = 1, cloneMax, promoteOutdated } = unit.clone.meta;
  const isCache = unit.members.every(({ agent }) => agent.type === "conntrackd");
  return promotedMax === 1 && cloneMax !== 1 && !(promoteOutdated ?? isCache);
}

/**
 * True during a notification, and from its timeout until the next start. Redis's agent sets a score
 * first, and then waits in the start or in a notification until the replica has synchronized.
 */
function maySynchronize({ busy, history }: ResourceReport): boolean {
  const last = history.findLast(({ action }) => action === "start" || action === "notify");
  return busy === "notify" || (last?.action === "notify" && last.status === null);
}

/** The record's resource may have been renamed. */
const resourceOf = ({ members }: Unit, { resource }: ReplicaRecord): string =>
  (members.find(({ id }) => id === resource) ?? members[0])?.id ?? resource;

const redisIn = (members: readonly ResourceConfig[]): ResourceId | undefined =>
  members.find(({ agent }) => isRedis(agent))?.id;

const dataNodesOf = (config: ClusterConfig): readonly NodeName[] =>
  config.nodes.flatMap(({ name }) => isWitness(config, name) ? [] : name);

export class Replicas {
  readonly #known: KnownRecords;
  /** For each clone that is promoted here, the time from which each replica's score counts. */
  readonly #trustedFrom = new Map<string, Map<NodeName, Instant>>();
  #facts: FactsByResource | undefined;

  constructor(
    private readonly parts: Parts,
    config: ClusterConfig,
    lease: InheritedLease | null,
    now: Instant,
  ) {
    this.#known = new KnownRecords(parts, config, lease, now);
  }

  noteFacts(facts: FactsByResource | undefined): void {
    this.#facts = facts;
  }

  factsOn(node: NodeName): FactsByResource | undefined {
    return node === this.parts.self ? this.#facts : this.parts.reports.of(node)?.databases;
  }

  /** The replicas that need an administrator's consent to be promoted. */
  outdated(view: View, now: Instant): readonly OutdatedReplica[] {
    const { config, units, settings, definitions } = view;
    return units.filter(hasReplicas).flatMap((clone) => {
      const stored = replicaRecordOf(settings, clone, definitions);
      if (stored === null) return [];
      const record = without(...this.#afterFailure(clone, stored, view, now), stored.writtenAt);
      const [unit, nodes, { current }] = [clone.name, dataNodesOf(config), record];
      const primary = current[0] ?? record.primary;
      // Removing the last primary from the configuration does not recover its writes.
      const rival = current.find((node) =>
        !this.#known.has(node) && (node === primary || nodes.includes(node))
      );
      return nodes.flatMap((node): OutdatedReplica | [] => {
        if (isDataLossAccepted(settings, unit, node, record)) return [];
        if (!current.includes(node)) {
          const { since = null, diverged } = record.former.find((one) => one.node === node) ?? {};
          // A partitioned primary may have continued without the node that then replaced it.
          const ranAlone =
            replicaRecordBy(settings, unit, node)?.current.includes(record.primary) ===
              false && node !== record.primary;
          return { unit, node, cause: diverged || ranAlone ? "diverged" : "away", primary, since };
        }
        return rival === undefined || !this.#known.has(node)
          ? []
          : { unit, node, cause: "unknown", primary: rival, since: record.writtenAt };
      });
    });
  }

  /** The Redis clones whose record has never listed this node, so its files may have other data. */
  unjoined({ units, settings, definitions }: View): readonly UnitName[] {
    const { self } = this.parts;
    return units.filter((unit) => hasReplicas(unit) && redisIn(unit.members)).flatMap((unit) => {
      const { current = [], former = [] } = replicaRecordOf(settings, unit, definitions) ?? {};
      return current.includes(self) || former.some(({ node }) => node === self) ? [] : unit.name;
    });
  }

  /** PostgreSQL's agent compares the positions itself, in its election. */
  positions({ units, settings, definitions }: View, now: Instant): ReplicaPositions {
    return Object.fromEntries(
      units.filter(hasReplicas).flatMap((unit) => {
        const record = replicaRecordOf(settings, unit, definitions);
        const positions = record && this.#positionsIn(unit, record, now);
        return positions === null ? [] : [[unit.name, positions]];
      }),
    );
  }

  #positionsIn(unit: Unit, record: ReplicaRecord, now: Instant): ReturnType<typeof positionsOf> {
    const id = redisIn(unit.members);
    if (id === undefined) return null;
    const holders = [...record.current, ...record.reserve ?? []].map((node) => (
      { node, instance: this.#instanceOn(node, id, now), facts: this.factsOn(node)?.[id] }
    )).filter(({ instance }) => (instance?.state ?? "unknown") !== "unknown");
    return positionsOf(holders, record.primary);
  }

  /** Returns the settings with this node's records brought up to date. */
  settle(view: View, now: Instant): RuntimeSettingsByKey {
    this.#known.update(view.config, now);
    // Clones that are not protected get a record too, or it would be wrong when that changes.
    return view.units.filter(({ clone }) => clone?.meta.promotable).reduce(
      (settings, unit) => this.#record(unit, { ...view, settings }, now),
      view.settings,
    );
  }

  #record(unit: Unit, view: View, now: Instant): RuntimeSettingsByKey {
    const { self, membership, wall } = this.parts;
    const { config, definitions, settings } = view;
    const members = unit.members.filter(({ id }) => this.#isOnlyPrimary(id, now));
    const [resource] = members.map(({ id }) => id);
    // A primary without a lease is about to stop, and must not exclude its successors.
    if (!resource || !(membership.hasQuorumLease(now) || config.noQuorum === "ignore")) {
      this.#trustedFrom.delete(unit.name);
      return this.#revise(unit, view, now);
    }
    // If even the primary has no score, constraints choose the instance to promote.
    const unset = promotionScoreOf(unit, attributesOf(self, view)) === null ? 0 : -1;
    const writtenAt = Math.floor(wall.at(now));
    const marker = members.find(isSynchronousPgsql)?.id;
    const facts = this.#facts?.[marker ?? resource];
    const peers = dataNodesOf(config).filter((node) => node !== self).map(
      (node): ReplicaObservation => {
        const [peer, attributes] = [membership.peer(node), attributesOf(node, view)];
        const isEligible = (promotionScoreOf(unit, attributes) ?? unset) >= 0;
        const silence = peer.kind === "silent" ? Math.ceil(now - peer.lastHeartbeatAt) : 0;
        const mark = marker && attributes[dataStatusName(marker)];
        const state = mark === undefined
          ? this.#observe(unit.name, members, node, isEligible, now)
          : mark === SYNCHRONOUS_STANDBY
          ? judgeSynchronous(facts, node) ?? "following"
          : "away";
        return { node, state, seenAt: Math.max(0, writtenAt - silence) };
      },
    );
    const last = replicaRecordOf(settings, unit, definitions);
    const isForced = last !== null && isDataLossAccepted(settings, unit.name, self, last);
    const own = { primary: self, resource, definition: definitions[resource] ?? "", writtenAt };
    const next = nextRecord(last, own, peers, isForced);
    const same = last?.term === next.term ? last : null;
    const reserve = same === null ? [] : this.#reserve(same, next, members, now);
    const runs = members.some(judgesItsData) ? undefined : Object.fromEntries(
      [...next.current, ...reserve].flatMap((node) => {
        const run = runOf(this.#instanceOn(node, resource, now)) ?? last?.runs?.[node];
        return run === undefined ? [] : [[node, run]];
      }),
    );
    const cleared = clearFormerRecords(settings, unit.name, last, self, 0);
    const startedAt = facts?.startedAt ?? same?.startedAt;
    const verified = marker &&
      next.current.filter((node) =>
        same?.verified?.includes(node) || judgeSynchronous(facts, node) === "following"
      );
    const record = { ...next, runs, startedAt, verified, ...reserve.length > 0 && { reserve } };
    return setReplicaRecord(cleared, unit.name, record, self, 0);
  }

  #reserve(
    last: ReplicaRecord,
    next: ReplicaRecord,
    members: readonly ResourceConfig[],
    now: Instant,
  ): readonly NodeName[] {
    const id = redisIn(members);
    if (id === undefined || this.#facts === undefined) return [];
    return [...last.current, ...last.reserve ?? []].filter((node) => {
      if (next.current.includes(node)) return false;
      const instance = this.#instanceOn(node, next.resource, now);
      // The replica may outlast its daemon.
      const isUnknown = (instance?.state ?? "unknown") === "unknown";
      return (isUnknown || hasLasted(last, node, instance)) &&
        mayExceedDump(this.#facts?.[id], this.factsOn(node)?.[id]);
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
    if (last.primary !== self && last.current.includes(self)) return write(null);
    const instance = this.#instanceOn(self, resourceOf(unit, own), now);
    const facts = this.#facts?.[unit.members.find(isSynchronousPgsql)?.id ?? resourceOf(unit, own)];
    const at = Math.floor(wall.at(now));
    if (own.startedAt !== undefined && facts?.isLocked === false) {
      return write({ ...own, startedAt: undefined, checkpoint: undefined });
    }
    if (instance?.state === "stopped" && ranByHand(own, facts, last.primary === self)) {
      const others = own.current.filter((node) => node !== self);
      return write({
        ...without(own, others, at),
        current: [self],
        runs: undefined,
        startedAt: undefined,
        checkpoint: undefined,
      });
    }
    if (instance?.state === "stopped" && own.startedAt && !own.checkpoint && facts?.checkpoint) {
      return write({ ...own, checkpoint: facts.checkpoint });
    }
    if (last.primary !== self || own.runs === undefined || !own.current.includes(self)) {
      return settings;
    }
    if (hasLasted(own, self, instance) && !instance?.promoted) {
      return write({ ...own, runs: undefined });
    }
    const [record, fallen] = this.#afterFailure(unit, own, view, now);
    return fallen.includes(self) ? write(without(record, [self], at)) : settings;
  }

  #afterFailure(
    unit: Unit,
    record: ReplicaRecord,
    view: View,
    now: Instant,
  ): ReturnType<typeof afterFailure> {
    const factsOn = (node: NodeName) => this.factsOn(node)?.[resourceOf(unit, record)];
    return afterFailure(
      withBetterReserve(record, record.reserve && this.#positionsIn(unit, record, now)),
      (node) => this.#instanceOn(node, resourceOf(unit, record), now),
      (node) =>
        (promotionScoreOf(unit, attributesOf(node, view)) ?? 0) >= 0 &&
        !trailsDump(factsOn(record.primary), factsOn(node)),
    );
  }

  #instanceOn(node: NodeName, id: string, now: Instant): ResourceReport | undefined {
    const { self, executor, membership, reports } = this.parts;
    return node === self
      ? executor.reportOf(id as ResourceId, now)
      : reports.latestOf(node, membership.peer(node))?.resources[id as ResourceId];
  }

  #isOnlyPrimary(id: ResourceId, now: Instant): boolean {
    const { executor, membership, reports } = this.parts;
    const own = executor.reportOf(id, now);
    return own?.promoted === true && isStartedAndNotStopping(own) &&
      own.busy !== "promote" && own.busy !== "demote" &&
      !membership.onlinePeers.some((peer) => reports.of(peer)?.resources[id]?.promoted);
  }

  #observe(
    name: string,
    members: readonly ResourceConfig[],
    node: NodeName,
    isEligible: boolean,
    now: Instant,
  ): ReplicaObservation["state"] {
    const { leadership, membership, reports } = this.parts;
    const trustedFrom = getOrInsertComputed(this.#trustedFrom, name, () => new Map());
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
    const id = redisIn(members);
    const verdict = id && judgeAsynchronous(this.#facts?.[id], this.factsOn(node)?.[id]);
    if (verdict) return verdict;
    const from = getOrInsertComputed(trustedFrom, node, () => instantAfter(now, CATCH_UP));
    if (instances.some((one) => one && maySynchronize(one))) return "undecided";
    return isEligible && now >= from ? "following" : "undecided";
  }
}
