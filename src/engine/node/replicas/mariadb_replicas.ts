/**
 * Records and judges the replicas behind the address of a `MariadbGroup`. The node with the address
 * stands for the primary, and a start of the address for the promotion.
 *
 * Running threads prove nothing, because a replica may lag, and every survivor has lost its source.
 * The source's node therefore records by position which replicas receive its writes (`current`), and
 * which also apply them promptly (`verified`).
 *
 * Invariant: another server gets the address only after it has applied the source's last position.
 * If nobody can read that, it must have been current, and have applied all that it has received.
 */
import { getOrInsertComputed } from "../../../base/mod.ts";
import {
  channelFrom,
  type DatabaseReport,
  type Instant,
  instantAfter,
  isStartedAndNotStopping,
  type MariadbGroup,
  type MariadbServer,
  type Millis,
  type NodeName,
  type Objection,
  reaches,
  type ReplicaState,
  type RuntimeSettingsByKey,
  type Unit,
} from "../../../model/mod.ts";
import {
  clearFormerRecords,
  isDataLossAccepted,
  type ReplicaRecord,
  replicaRecordOf,
  reviseReplicaRecord,
  setReplicaRecord,
} from "../../settings/mod.ts";
import { attributesOf } from "../node_states.ts";
import { dataNodesOf, type Instances, type View } from "./instances.ts";
import { nextRecord } from "./next_record.ts";
import { Pace } from "./pace.ts";
import type { RecorderParts } from "./recorder.ts";

const RECEIVE_WITHIN: Millis = 3000;
/** Also the time for which the address waits for a successor, before it may return. */
const APPLY_WITHIN: Millis = 5000;

/** The last node that was seen with the address. Its record may still be on the way. */
interface Sighting {
  readonly node: NodeName;
  readonly term: number | undefined;
  readonly endedAt: Instant | null;
}

/** `lost`: only the record can tell whether the replica has missed writes. */
export type Finding = Objection | "complete" | "lost";

/** A replica's position also passes the writes that it drops. */
function omissionOn(
  node: NodeName,
  source: MariadbServer | undefined,
  replica: MariadbServer | undefined,
): string | null {
  const schema = new Map(Object.entries(source?.omitted ?? {})).get(node);
  if (schema !== undefined) return `a replication filter omits the database ${schema}`;
  return replica?.hasSkipped ? "slave_skip_errors has dropped some" : null;
}

export class MariadbReplicas {
  readonly #sightings = new Map<string, Sighting>();
  readonly #paces = new Map<string, Map<NodeName, Record<"receives" | "applies", Pace>>>();

  constructor(private readonly parts: RecorderParts, private readonly instances: Instances) {}

  /** Returns the settings with this node's record of the group brought up to date. */
  update(
    unit: Unit,
    group: MariadbGroup,
    view: View,
    isLast: boolean,
    now: Instant,
  ): RuntimeSettingsByKey {
    const { self, membership } = this.parts;
    const { config, definitions, settings } = view;
    const last = replicaRecordOf(settings, unit, definitions);
    const holders = this.#holdersOf(group, this.sourceOf(unit, last), view, now);
    this.#notice(unit.name, holders, last, now);
    const isServing = String(holders) === self && group.addresses.some((id) => {
      const own = this.instances.on(self, id, now);
      return own !== undefined && isStartedAndNotStopping(own);
    });
    // A source without a lease is about to stop, and must not exclude its successors.
    if (isServing && (membership.hasQuorumLease(now) || config.noQuorum === "ignore")) {
      return this.#write(unit, group, last, view, isLast, now);
    }
    this.#paces.delete(unit.name);
    const { mariadb, isPending } = this.#reportOn(self, group) ?? {};
    const { final, isCommitting } = mariadb ?? {};
    const hasStopped = group.addresses.every((id) =>
      this.instances.on(self, id, now)?.state === "stopped"
    );
    if (last?.primary !== self || !hasStopped || last.final) return settings;
    // Nothing would report a commit after this daemon's exit.
    if (isLast && (isCommitting || isPending)) {
      return this.#write(unit, group, last, view, isLast, now);
    }
    return final || (isCommitting && last.verified?.length)
      ? reviseReplicaRecord(settings, unit.name, self, { ...last, final, verified: [] }, self, 0)
      : settings;
  }

  /** The node with the latest writes. */
  sourceOf({ name }: Unit, record: ReplicaRecord | null): NodeName | undefined {
    const seen = this.#sightings.get(name);
    return seen && (seen.endedAt === null || seen.term === record?.term)
      ? seen.node
      : record?.primary;
  }

  isServing({ name }: Unit): boolean {
    return this.#sightings.get(name)?.endedAt === null;
  }

  /** Compares the server on `node` with that of `source`, which is another node. */
  judge(
    node: NodeName,
    source: NodeName,
    unit: Unit,
    group: MariadbGroup,
    view: View,
    now: Instant,
  ): Finding {
    const stored = replicaRecordOf(view.settings, unit, view.definitions);
    const record = stored?.primary === source ? stored : null;
    const [report, own] = [this.#reportOn(source, group), this.#reportOn(node, group)];
    const [from, replica] = [report?.mariadb, own?.mariadb];
    // hb has never read this source, as in an upgrade.
    if (record === null && report === undefined) return "complete";
    if (replica?.isClustered) return "complete";
    const channel = channelFrom(from?.serverId ?? record?.serverId, replica);
    const object = (replication: Objection["replication"], rival = source): Objection => (
      { finding: "behind", rival, replication }
    );
    const omission = omissionOn(node, from, replica);
    if (omission !== null) return { ...object("absent"), omission };
    const isRunning = channel?.isApplying && channel.link !== "stopped";
    const behind = replica?.channels === undefined
      ? own?.isPending ? object("lagging") : object("unreadable", node)
      : object(channel === undefined ? "absent" : isRunning ? "lagging" : "stopped");
    const passesCheck = Number(attributesOf(source, view)[group.attribute]) > 0;
    const isSilent = from?.state === "silent";
    // `update` may not have seen the latest reports yet.
    if (this.#holdersOf(group, source, view, now).includes(source)) {
      if (from?.state === "refusing" || (isSilent && passesCheck)) return object("unreadable");
      const isPrompt = isRunning && record?.verified?.includes(node);
      return isPrompt ? "complete" : from?.serverId === undefined ? object("lagging") : behind;
    }
    const endedAt = this.#sightings.get(unit.name)?.endedAt;
    const isRecent = endedAt !== undefined && now < instantAfter(endedAt ?? now, APPLY_WITHIN);
    const awaited: Objection = { ...object("lagging"), ...isRecent && { finding: "pending" } };
    if (report?.isPending || from?.isCommitting) return awaited;
    // An administrator has promoted the replica, and removed its source.
    const isPromoted = replica?.state === "writable" && replica.channels?.length === 0;
    if (isPromoted && from?.state !== "writable") return "lost";
    if (from?.final !== undefined) {
      // Without a link, the positions may belong to binary logs that were reset since.
      const isComparable = channel?.link === "up" || record?.current.includes(node);
      if (isComparable && reaches(channel?.applied, from.final)) return "complete";
      return isRunning && channel.link === "up" ? awaited : behind;
    }
    // A server that still passes its check has not failed, so the address can return to it.
    if (from && passesCheck) return object("unreadable");
    if (channel === undefined) {
      // A restarted replica names its source only after it has connected.
      return replica?.channels && (isSilent || !from) ? object("unreadable") : behind;
    }
    const applied = channel.isDrained ? channel.received : channel.applied;
    if (!reaches(applied, channel.received)) {
      return object(channel.isApplying ? "lagging" : "stopped");
    }
    const known = from?.written ?? record?.final ?? channel.received;
    return channel.isIntact && reaches(applied, known)
      ? "lost"
      : { finding: "behind", rival: source };
  }

  #notice(
    unit: string,
    holders: readonly NodeName[],
    record: ReplicaRecord | null,
    now: Instant,
  ): void {
    const seen = this.#sightings.get(unit);
    const node = holders.find((one) => one === record?.primary) ?? holders[0];
    if (node !== undefined) this.#sightings.set(unit, { node, term: record?.term, endedAt: null });
    else if (seen?.endedAt === null) this.#sightings.set(unit, { ...seen, endedAt: now });
  }

  #write(
    unit: Unit,
    group: MariadbGroup,
    last: ReplicaRecord | null,
    { config, definitions, settings }: View,
    isLast: boolean,
    now: Instant,
  ): RuntimeSettingsByKey {
    const { self, wall } = this.parts;
    const source = this.#reportOn(self, group)?.mariadb;
    const writtenAt = Math.floor(wall.at(now));
    const peers = dataNodesOf(config).filter((node) => node !== self).map((node) => {
      const [state, applies] = this.#observe(node, source, group, now);
      const wasPrompt = last?.primary === self && last.verified?.includes(node);
      // The address has returned because of that statement, and another move would fail too.
      const isPrompt = !source?.isCommitting &&
        (applies === "following" || (applies === "undecided" && wasPrompt));
      // Nothing would record a replica that fails after this daemon's exit.
      return { node, state: isLast ? "away" as const : state, isPrompt, seenAt: writtenAt };
    });
    const resource = group.addresses[0]!;
    const own = { primary: self, resource, definition: definitions[resource] ?? "", writtenAt };
    const next = nextRecord(last, own, peers, isDataLossAccepted(settings, unit.name, self, last));
    const verified = peers.filter(({ node, isPrompt }) => isPrompt && next.current.includes(node))
      .map(({ node }) => node);
    const serverId = source?.serverId ?? (last?.primary === self ? last.serverId : undefined);
    const cleared = clearFormerRecords(settings, unit.name, last, self, 0);
    return setReplicaRecord(cleared, unit.name, { ...next, verified, serverId }, self, 0);
  }

  #observe(
    node: NodeName,
    source: MariadbServer | undefined,
    group: MariadbGroup,
    now: Instant,
  ): readonly [receives: ReplicaState, applies: ReplicaState] {
    const paces = getOrInsertComputed(this.#paces, group.name, () => new Map());
    if (source?.isClustered) return ["following", "following"];
    const replica = this.#reportOn(node, group)?.mariadb;
    if (omissionOn(node, source, replica) !== null) return ["away", "away"];
    // A replica misses nothing while its source takes no writes.
    if (source?.state !== "writable" && source?.state !== "refusing") {
      paces.delete(node);
      return ["undecided", "undecided"];
    }
    const { receives, applies } = getOrInsertComputed(paces, node, () => (
      { receives: new Pace(RECEIVE_WITHIN), applies: new Pace(APPLY_WITHIN) }
    ));
    const { written, serverId } = source;
    const { link, received, applied } = channelFrom(serverId, replica) ?? {};
    const state = receives.update(written, link === "up" ? received : undefined, now);
    const hasMissed = link === "stopped" && !reaches(received, written);
    return [hasMissed ? "away" : state, applies.update(written, applied, now)];
  }

  /** A failed address counts only on the source, because elsewhere its start has failed. */
  #holdersOf(
    { addresses }: MariadbGroup,
    source: NodeName | undefined,
    { config }: View,
    now: Instant,
  ): readonly NodeName[] {
    return dataNodesOf(config).filter((node) =>
      addresses.some((id) => {
        const state = this.instances.on(node, id, now)?.state;
        return state === "started" ||
          (node === source && (state === "failed" || state === "stopFailed"));
      })
    );
  }

  /** Undefined if the node is unreachable. */
  #reportOn(node: NodeName, { check }: MariadbGroup): DatabaseReport | undefined {
    const { self, membership, reports } = this.parts;
    if (node === self) return this.instances.ownReports?.[check];
    const peer = membership.peer(node);
    if (peer.kind !== "alive") return undefined;
    const report = reports.latestOf(node, peer);
    return report ? report.databases?.[check] : { isPending: true };
  }
}
