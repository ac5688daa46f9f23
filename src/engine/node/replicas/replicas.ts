/**
 * Keeps a replica that lacks writes from being promoted.
 *
 * A promotion score cannot do that. Some agents give every running replica a score, and the others
 * mark a replica after it has left, so it can boot without the mark. hb therefore keeps a record of
 * the *current* replicas of each clone (`recorder.ts`). All others are *outdated*.
 *
 * The record describes the time of the last primary. `survivors.ts` corrects it for the instances
 * that have restarted since, and `election.ts` for the data that the databases have now. A running
 * replica is also judged by its own report, because receiving a write is not enough to keep it.
 */
import {
  type ClusterConfig,
  type Database,
  databaseOf,
  type DatabaseReports,
  type HinderedReplica,
  type Holder,
  includesCopy,
  type Instant,
  isPgsql,
  isUniqueClone,
  type MariadbGroup,
  mariadbGroupOf,
  mariadbGroupsOf,
  type NodeName,
  type NodeReport,
  type OutdatedReplica,
  type ReplicaPositions,
  type RuntimeSettingsByKey,
  trustWindowOf,
  type Unit,
  type UnitName,
} from "../../../model/mod.ts";
import {
  isDataLossAccepted,
  type ReplicaRecord,
  replicaRecordBy,
  replicaRecordOf,
} from "../../settings/mod.ts";
import { arePeersUpToDate, hasUnknownPeer } from "./drbd.ts";
import {
  type Candidate,
  type Election,
  isComplete,
  objectionTo,
  outranksCurrent,
} from "./election.ts";
import { dataNodesOf, Instances, type View } from "./instances.ts";
import { type Inheritance, KnownRecords, type KnownRecordsParts } from "./known_records.ts";
import { MariadbReplicas } from "./mariadb_replicas.ts";
import { Orphans } from "./orphans.ts";
import { Recorder, type RecorderParts } from "./recorder.ts";
import { Restarts } from "./restart_progress.ts";
import { without } from "./survivors.ts";
import type { Verdict } from "./verdict.ts";
import { isProven } from "./verification.ts";

/** True for a clone with one primary, whose other instances copy its data. */
export function hasReplicas(unit: Unit): boolean {
  if (!unit.clone?.meta.promotable || isUniqueClone(unit)) return false;
  const { promotedMax = 1, cloneMax, promoteOutdated } = unit.clone.meta;
  const isCache = unit.members.every(({ agent }) => agent.type === "conntrackd");
  return promotedMax === 1 && cloneMax !== 1 && !(promoteOutdated ?? isCache);
}

type Exclusion = Pick<OutdatedReplica, "cause" | "primary" | "since">;

export class Replicas {
  readonly restarts: Restarts;
  readonly #known: KnownRecords;
  readonly #instances: Instances;
  readonly #mariadb: MariadbReplicas;
  readonly #orphans: Orphans;
  readonly #recorder: Recorder;

  constructor(
    private readonly parts: RecorderParts & KnownRecordsParts,
    config: ClusterConfig,
    inherited: Inheritance,
    now: Instant,
  ) {
    this.restarts = new Restarts(parts.executor);
    this.#known = new KnownRecords(parts, config, inherited, now);
    this.#instances = new Instances(parts);
    this.#mariadb = new MariadbReplicas(parts, this.#instances);
    this.#orphans = new Orphans(parts, this.#instances);
    this.#recorder = new Recorder(parts, this.#instances);
  }

  reportFor(config: ClusterConfig): Pick<NodeReport, "lacksRecords" | "trustWindow"> {
    const hasRecords = config.clones.some(({ meta }) => meta.promotable) ||
      mariadbGroupsOf(config).length > 0;
    return {
      lacksRecords: (hasRecords && this.#known.lacksRecords) || undefined,
      trustWindow: hasRecords ? trustWindowOf(config) : undefined,
    };
  }

  noteFacts(facts: DatabaseReports | undefined): void {
    this.#instances.ownReports = facts;
  }

  factsOn(node: NodeName): DatabaseReports | undefined {
    return this.#instances.reportsOn(node);
  }

  holderOn(node: NodeName, database: Pick<Database, "id">, now: Instant): Holder {
    return this.#instances.holderOn(node, database, now);
  }

  /**
   * Returns the settings with this node's records brought up to date.
   * @param isLast true in the last step before this daemon exits.
   */
  settle(view: View, isLast: boolean, now: Instant): RuntimeSettingsByKey {
    this.#known.update(view.config, now);
    const clones = view.units.filter(({ clone }) => clone?.meta.promotable);
    for (const { id, agent } of clones.flatMap(({ members }) => members)) {
      if (isPgsql(agent)) this.restarts.update(id, view, now);
    }
    this.#orphans.update(clones, view, now);
    const recorded = view.units.reduce((settings, unit) => {
      const group = mariadbGroupOf(view.config, unit.name);
      return group
        ? this.#mariadb.update(unit, group, { ...view, settings }, isLast, now)
        : settings;
    }, view.settings);
    // Clones that are not protected get a record too, or it would be wrong when that changes.
    return clones.reduce(
      (settings, unit) => this.#recorder.update(unit, { ...view, settings }, isLast, now),
      recorded,
    );
  }

  /** A clone that `hasReplicas` does not protect may promote any instance. */
  verdicts(view: View, now: Instant): readonly Verdict[] {
    const nodes = dataNodesOf(view.config);
    return view.units.flatMap((unit) => {
      if (hasReplicas(unit)) return this.#verdictOn(unit, view, now);
      const group = mariadbGroupOf(view.config, unit.name);
      if (!group && !unit.clone?.meta.promotable) return [];
      const outdated = group
        ? nodes.flatMap((node) => this.#serverOn(node, unit, group, view, now))
        : [];
      const eligible = nodes.filter((node) => !outdated.some((one) => one.node === node));
      return { unit: unit.name, eligible, outdated, hindered: [], complete: [], winners: [] };
    });
  }

  /** The standbys that are proven to have every commit that this node acknowledged as primary. */
  verified(view: View, now: Instant): readonly Pick<OutdatedReplica, "unit" | "node">[] {
    const { self } = this.parts;
    return view.units.flatMap(({ name: unit, clone, members }) => {
      const own = clone && replicaRecordBy(view.settings, unit, self);
      const database = own && databaseOf(members);
      if (!own || !database) return [];
      const author = this.holderOn(self, database, now);
      return own.current
        .filter((node) => isProven(database, own, author, this.holderOn(node, database, now)))
        .map((node) => ({ unit, node }));
    });
  }

  /** The Redis clones whose record has never listed this node. Only the status shows them. */
  unjoined({ units, settings, definitions }: View): readonly UnitName[] {
    const { self } = this.parts;
    return units.filter((unit) => hasReplicas(unit) && databaseOf(unit.members)?.memory)
      .flatMap((unit) => {
        const { current = [], former = [] } = replicaRecordOf(settings, unit, definitions) ?? {};
        return current.includes(self) || former.some(({ node }) => node === self) ? [] : unit.name;
      });
  }

  /** Orders the replicas that may be promoted, such as two survivors. */
  positions({ units, settings, definitions }: View, now: Instant): ReplicaPositions {
    return Object.fromEntries(
      units.filter(hasReplicas).flatMap((unit) => {
        const database = databaseOf(unit.members);
        const record = database?.memory && replicaRecordOf(settings, unit, definitions);
        if (!database?.memory || !record) return [];
        const holders = [...record.current, ...record.reserve ?? []]
          .filter((node) => this.#instances.isProbed(node, database.id, now))
          .map((node) => this.holderOn(node, database, now));
        const ranks = database.memory.rank(holders, record.primary);
        return ranks === null ? [] : [[unit.name, ranks]];
      }),
    );
  }

  #verdictOn(clone: Unit, view: View, now: Instant): Verdict {
    const { name: unit } = clone;
    const stored = replicaRecordOf(view.settings, clone, view.definitions);
    const record = stored &&
      without(...this.#instances.afterFailure(clone, stored, view, now), stored.writtenAt);
    const database = databaseOf(clone.members);
    const nodes = dataNodesOf(view.config);
    const primary = database ? this.#primaryOf(database, nodes, now) : undefined;
    const election = database && !primary ? this.#electionOf(database, record, nodes, now) : null;
    const outdated = nodes.flatMap((node): OutdatedReplica | [] => {
      if (isDataLossAccepted(view.settings, unit, node, record)) return [];
      const exclusion = record
        ? this.#exclusionOf(node, clone, record, view, now)
        : this.#doubtWithoutRecord(node, clone, nodes, now);
      const candidate = election?.candidates.find((one) => one.node === node);
      const objection = database?.objectionTo(this.holderOn(node, database, now), primary) ??
        (election && candidate && objectionTo(candidate, election));
      if (objection) {
        const doubt: Exclusion = { cause: "unknown", primary: objection.rival, since: null };
        return { unit, node, ...exclusion ?? doubt, objection };
      }
      const isBetter = database?.memory && election && candidate &&
        outranksCurrent(candidate, election);
      return exclusion && !isBetter ? { unit, node, ...exclusion } : [];
    });
    const eligible = nodes.filter((node) => !outdated.some((one) => one.node === node));
    const beaten = outdated.filter(({ cause }) => cause === "unknown");
    const complete = election?.candidates.filter((one) => isComplete(one, election)) ?? [];
    return {
      unit,
      eligible,
      outdated,
      hindered: database && primary ? this.#hindered(database, primary, nodes, now) : [],
      complete: eligible.filter((node) => complete.some((one) => one.node === node)),
      winners: eligible.filter((node) => beaten.some((one) => one.objection?.rival === node)),
    };
  }

  /** Returns nothing if the node's MariaDB may get the group's address. */
  #serverOn(
    node: NodeName,
    unit: Unit,
    group: MariadbGroup,
    view: View,
    now: Instant,
  ): OutdatedReplica | [] {
    const record = replicaRecordOf(view.settings, unit, view.definitions);
    if (isDataLossAccepted(view.settings, unit.name, node, record)) return [];
    const source = this.#mariadb.sourceOf(unit, record) ?? node;
    const finding = node === source
      ? "complete"
      : this.#mariadb.judge(node, source, unit, group, view, now);
    const exclusion = record && this.#exclusionOf(node, unit, record, view, now);
    const doubt = {
      unit: unit.name,
      node,
      cause: "unknown",
      primary: source,
      since: null,
    } as const;
    if (typeof finding === "object") return { ...doubt, objection: finding };
    if (finding === "lost" && record?.primary !== source) return doubt;
    // A comparison overrules the record, but not the doubt whether an absent node has run since.
    const applies = finding === "lost" ||
      (exclusion?.cause === "unknown" && !this.#mariadb.isServing(unit));
    return exclusion && applies ? { ...doubt, ...exclusion } : [];
  }

  #hindered(
    database: Database,
    primary: Holder,
    nodes: readonly NodeName[],
    now: Instant,
  ): readonly HinderedReplica[] {
    return nodes.flatMap((node) => {
      const replica = this.holderOn(node, database, now);
      if (node === primary.node || !replica.isStarted) return [];
      const hindrance = this.#instances.on(node, database.id, now)?.agentProblem === undefined
        ? database.hindranceOf(replica, primary)
        : { cause: "agent" } as const;
      return hindrance === null ? [] : { ...hindrance, resource: database.id, node };
    });
  }

  /** Why the record excludes the node, whatever data it has. */
  #exclusionOf(
    node: NodeName,
    clone: Unit,
    record: ReplicaRecord,
    view: View,
    now: Instant,
  ): Exclusion | null {
    const { current, former, writtenAt } = record;
    const primary = current[0] ?? record.primary;
    if (!current.includes(node)) {
      const { since = null, diverged } = former.find((one) => one.node === node) ?? {};
      const hasOwnWrites = diverged || this.#ranAlone(node, clone, record, view, now);
      return { cause: hasOwnWrites ? "diverged" : "away", primary, since };
    }
    // Removing the last primary from the configuration does not recover its writes.
    const rival = current.find((one) =>
      !this.#known.has(one) && (one === primary || dataNodesOf(view.config).includes(one))
    );
    if (rival !== undefined && this.#known.has(node)) {
      return { cause: "unknown", primary: rival, since: writtenAt };
    }
    const isUnconfirmed = record.mayWriteAlone && node !== record.primary &&
      !arePeersUpToDate(clone, this.#reportsIfStarted(record.primary, clone, now));
    return isUnconfirmed || this.#orphans.mayTrail(node, clone, record, now)
      ? { cause: "unknown", primary: record.primary, since: writtenAt }
      : null;
  }

  /** An absent node may have the record that this node has lost, or has never received. */
  #doubtWithoutRecord(
    node: NodeName,
    clone: Unit,
    nodes: readonly NodeName[],
    now: Instant,
  ): Exclusion | null {
    // All nodes wait for the last report, or the first to report would be promoted.
    const isUncompared = nodes.some((one) =>
      hasUnknownPeer(clone, this.#reportsIfStarted(one, clone, now))
    );
    const primary = nodes.find((one) => !this.#known.has(one) || (isUncompared && one !== node));
    return primary === undefined ? null : { cause: "unknown", primary, since: null };
  }

  #reportsIfStarted(node: NodeName, { members }: Unit, now: Instant): DatabaseReports | undefined {
    const isStarted = members.some(({ id }) =>
      this.#instances.on(node, id, now)?.state === "started"
    );
    return isStarted ? this.factsOn(node) : undefined;
  }

  /** True if a former primary ran without its successor: in a network partition, or by hand. */
  #ranAlone(
    node: NodeName,
    { name, members }: Unit,
    { primary }: ReplicaRecord,
    { settings }: View,
    now: Instant,
  ): boolean {
    const own = replicaRecordBy(settings, name, node);
    if (own === null || node === primary) return false;
    if (!own.current.includes(primary)) return true;
    const database = databaseOf(members);
    if (!database?.ranByHand(this.holderOn(node, database, now), own.startedAt)) return false;
    // A restored backup has another start too.
    const former = database.holdingOf(this.holderOn(node, database, now));
    const present = database.holdingOf(this.holderOn(primary, database, now));
    return !("copy" in former && "copy" in present && includesCopy(present.copy, former.copy));
  }

  #primaryOf(database: Database, nodes: readonly NodeName[], now: Instant): Holder | undefined {
    const node = nodes.find((one) => {
      const { state, promoted, busy } = this.#instances.on(one, database.id, now) ?? {};
      return promoted && state === "started" && busy !== "promote";
    });
    return node && this.holderOn(node, database, now);
  }

  #electionOf(
    database: Database,
    record: ReplicaRecord | null,
    nodes: readonly NodeName[],
    now: Instant,
  ): Election {
    const candidates = nodes.map((node): Candidate => {
      const holder = this.holderOn(node, database, now);
      return {
        node,
        holding: this.#holdingOf(holder, database),
        isCurrent: record?.current.includes(node) ?? true,
        ranByHand: node === record?.primary && database.ranByHand(holder, record.startedAt),
      };
    });
    return { candidates, record };
  }

  #holdingOf(holder: Holder, database: Database): Candidate["holding"] {
    const { self, membership, reports } = this.parts;
    if (holder.node === self) return database.holdingOf(holder);
    const peer = membership.peer(holder.node);
    if (peer.kind !== "alive") return { kind: "absent" };
    return reports.latestOf(holder.node, peer) ? database.holdingOf(holder) : { kind: "pending" };
  }
}
