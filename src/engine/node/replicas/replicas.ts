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
 * Invariant: a replica becomes current only while it runs beside a primary, or is the primary.
 */
import { getOrInsertComputed } from "../../../base/mod.ts";
import {
  type ClusterConfig,
  type InheritedLease,
  type Instant,
  instantAfter,
  isStartedAndNotStopping,
  isUniqueClone,
  isWitness,
  type Millis,
  type NodeName,
  type OutdatedReplica,
  type ResourceId,
  type ResourceReport,
  type RuntimeSettingsByKey,
  type Unit,
  type WallTime,
} from "../../../model/mod.ts";
import type { Executor } from "../../executor/mod.ts";
import type { ActiveConfig } from "../../reconfiguration/mod.ts";
import { promotionScoreOf } from "../../scheduler/mod.ts";
import {
  clearFormerRecords,
  isDataLossAccepted,
  replicaRecordOf,
  setReplicaRecord,
} from "../../settings/mod.ts";
import type { NodeEntriesDependencies } from "../node_entries.ts";
import { KnownRecords } from "./known_records.ts";
import { nextRecord, type ReplicaObservation } from "./next_record.ts";

/**
 * The time that a replica gets to catch up, or its agent to withdraw the score, if the replica was
 * not started beside this primary. Its score then predates the connection.
 */
const CATCH_UP: Millis = 10_000;

interface Parts extends NodeEntriesDependencies {
  readonly executor: Executor;
  readonly wall: { at(now: Instant): WallTime };
}

type View = ActiveConfig & { readonly settings: RuntimeSettingsByKey };
type AttributesOf = (node: NodeName) => Readonly<Record<string, string>>;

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

const dataNodesOf = (config: ClusterConfig): readonly NodeName[] =>
  config.nodes.flatMap(({ name }) => isWitness(config, name) ? [] : name);

export class Replicas {
  readonly #known: KnownRecords;
  /** For each clone that is promoted here, the time from which each replica's score counts. */
  readonly #trustedFrom = new Map<string, Map<NodeName, Instant>>();

  constructor(
    private readonly parts: Parts,
    config: ClusterConfig,
    lease: InheritedLease | null,
    now: Instant,
  ) {
    this.#known = new KnownRecords(parts, config, lease, now);
  }

  /** The replicas that need an administrator's consent to be promoted. */
  outdated({ config, units, settings, definitions }: View): readonly OutdatedReplica[] {
    return units.filter(hasReplicas).flatMap((clone) => {
      const record = replicaRecordOf(settings, clone, definitions);
      if (record === null) return [];
      const [unit, nodes, { primary, current }] = [clone.name, dataNodesOf(config), record];
      // Removing the last primary from the configuration does not recover its writes.
      const rival = current.find((node) =>
        !this.#known.has(node) && (node === primary || nodes.includes(node))
      );
      return nodes.flatMap((node): OutdatedReplica | [] => {
        if (isDataLossAccepted(settings, unit, node, record)) return [];
        if (!current.includes(node)) {
          const { since = null, diverged } = record.former.find((one) => one.node === node) ?? {};
          return { unit, node, cause: diverged ? "diverged" : "away", primary, since };
        }
        return rival === undefined || !this.#known.has(node)
          ? []
          : { unit, node, cause: "unknown", primary: rival, since: record.writtenAt };
      });
    });
  }

  /** Returns the settings with updated records of the clones that are promoted on this node. */
  settle(view: View, attributesOf: AttributesOf, now: Instant): RuntimeSettingsByKey {
    this.#known.update(view.config, now);
    // Clones that are not protected get a record too, or it would be wrong when that changes.
    return view.units.filter(({ clone }) => clone?.meta.promotable).reduce(
      (settings, unit) => this.#record(unit, { ...view, settings }, attributesOf, now),
      view.settings,
    );
  }

  #record(unit: Unit, view: View, attributesOf: AttributesOf, now: Instant): RuntimeSettingsByKey {
    const { self, membership, wall } = this.parts;
    const { config, definitions, settings } = view;
    const ids = unit.members.map(({ id }) => id).filter((id) => this.#isOnlyPrimary(id, now));
    const [resource] = ids;
    // A primary without a lease is about to stop, and must not exclude its successors.
    if (!resource || !(membership.hasQuorumLease(now) || config.noQuorum === "ignore")) {
      this.#trustedFrom.delete(unit.name);
      return settings;
    }
    // If even the primary has no score, constraints choose the instance to promote.
    const unset = promotionScoreOf(unit, attributesOf(self)) === null ? 0 : -1;
    const writtenAt = Math.floor(wall.at(now));
    const peers = dataNodesOf(config).filter((node) => node !== self).map(
      (node): ReplicaObservation => {
        const peer = membership.peer(node);
        const isEligible = (promotionScoreOf(unit, attributesOf(node)) ?? unset) >= 0;
        const silence = peer.kind === "silent" ? Math.ceil(now - peer.lastHeartbeatAt) : 0;
        const state = this.#observe(unit, ids, node, isEligible, now);
        return { node, state, seenAt: Math.max(0, writtenAt - silence) };
      },
    );
    const last = replicaRecordOf(settings, unit, definitions);
    const isForced = last !== null && isDataLossAccepted(settings, unit.name, self, last);
    const own = { primary: self, resource, definition: definitions[resource] ?? "", writtenAt };
    const cleared = clearFormerRecords(settings, unit.name, last, self, 0);
    return setReplicaRecord(cleared, unit.name, nextRecord(last, own, peers, isForced), self, 0);
  }

  #isOnlyPrimary(id: ResourceId, now: Instant): boolean {
    const { executor, membership, reports } = this.parts;
    const own = executor.reportOf(id, now);
    return own?.promoted === true && isStartedAndNotStopping(own) &&
      own.busy !== "promote" && own.busy !== "demote" &&
      !membership.onlinePeers.some((peer) => reports.of(peer)?.resources[id]?.promoted);
  }

  #observe(
    { name }: Unit,
    ids: readonly ResourceId[],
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
    const instances = ids.map((id) => reports.of(node)?.resources[id]);
    const states = instances.map((one) => one?.state ?? "unknown");
    if (states.includes("unknown")) return "undecided";
    if (states.some((state) => state !== "started")) {
      trustedFrom.set(node, now);
      return "away";
    }
    const from = getOrInsertComputed(trustedFrom, node, () => instantAfter(now, CATCH_UP));
    if (instances.some((one) => one && maySynchronize(one))) return "undecided";
    return isEligible && now >= from ? "following" : "undecided";
  }
}
