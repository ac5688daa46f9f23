/**
 * This node's record of each peer: the peer's last generation, and how that generation ended. Such
 * an *ending* is, for example, a clean shutdown or a fencing.
 *
 * An absent peer with a recorded ending does not need to be fenced, so the record is saved across
 * daemon restarts. But a saved record can be outdated: the peer may have rejoined and started
 * resources while this daemon was down or partitioned. On its own, a record is only *testimony*
 * that this node has not seen the peer since. It becomes *valid*, and is trusted, in either of two
 * cases:
 *
 * - This node or another member has had its lease without interruption since it learned of the
 *   ending.
 * - So many nodes have the same record that one of them would have noticed the peer's return
 *   (`wouldNoticeIfAbsentNodeReturned`).
 *
 * When a peer rejoins, the records on disk become false. The peer therefore gets no resources until
 * enough nodes have saved the correction (`resources/rejoining.ts`). src/engine/safety.md
 * explains why this is safe.
 */
import type { Leadership, PeerReportStore } from "../coordinator/mod.ts";
import { type Membership, totalVotesOf } from "../membership/mod.ts";
import {
  type ClusterConfig,
  type Event,
  GENERATION_END_REASON_SCHEMA,
  type GenerationEndReason,
  hasStorageOnlyFencingLevel,
  type Instant,
  instantAfter,
  type Millis,
  millisBetween,
  needsStopProof,
  type NodeName,
  type NodeReport,
  type PeerGenerationRecord,
} from "../../model/mod.ts";

export type PeerGenerationRecordsByNode = Readonly<Record<NodeName, PeerGenerationRecord>>;
type ReportedEntries = Pick<NodeReport, "endings" | "fenced" | "left" | "unreachable">;

export interface NodeEntriesDependencies {
  readonly self: NodeName;
  readonly membership: Membership;
  readonly leadership: Leadership;
  readonly reports: PeerReportStore;
}

export interface NodeEntriesInput {
  readonly config: ClusterConfig;
  /** The nodes that are being added by a configuration change in which this node takes part. */
  readonly added: readonly NodeName[];
  /**
   * Returns true if the last report that the node sent before it left shows no resource that would
   * require fencing.
   */
  readonly hasLeftCleanly: (node: NodeName) => boolean;
}

const NOTHING_TO_REPORT: ReportedEntries = { fenced: {} };

/**
 * The grace period after a node was fenced, as a fraction of deadtime. Heartbeats that arrive in
 * this period may have been sent before the power-off. Only a later heartbeat proves that the
 * fencing failed.
 */
const GRACE_FRACTION = 0.25;

export class NodeEntries {
  /**
   * For each peer, its last generation and how that generation ended. The object is replaced on
   * each change and never mutated, so callers can compare it by identity.
   */
  #entries: PeerGenerationRecordsByNode;
  /**
   * The peers that are known to be still shut down or fenced. They cannot have rejoined since their
   * shutdown or fencing was recorded.
   */
  readonly #valid = new Set<NodeName>();
  /**
   * For each fenced peer, the time at which this daemon learned of the fencing. Heartbeats that
   * arrived before this time do not prove that the fencing failed.
   */
  readonly #fencedAt = new Map<NodeName, Instant>();
  /**
   * Maps each peer whose fencing failed to the generation that kept sending heartbeats afterwards.
   * This node ignores reports from other members that this generation was fenced.
   */
  readonly #refuted = new Map<NodeName, number>();
  #reported = NOTHING_TO_REPORT;

  constructor(
    private readonly parts: NodeEntriesDependencies,
    saved: PeerGenerationRecordsByNode,
    isSameBoot: boolean,
  ) {
    this.#entries = saved;
    if (!isSameBoot) this.noteInterruption();
  }

  get saved(): PeerGenerationRecordsByNode {
    return this.#entries;
  }

  /**
   * The fields of this node's report that describe absent and fenced peers. The same object is
   * returned until its content changes.
   */
  get reported(): ReportedEntries {
    const { membership } = this.parts;
    const absent = membership.names.filter((node) => membership.peer(node).kind !== "alive");
    const isEmpty = absent.length === 0 && this.#valid.size === 0;
    const current = isEmpty ? NOTHING_TO_REPORT : this.#report(absent);
    const isSame = current === this.#reported ||
      JSON.stringify(current) === JSON.stringify(this.#reported);
    if (!isSame || isEmpty) this.#reported = current;
    return this.#reported;
  }

  /**
   * Called after this host has rebooted or stalled. Peers may have rejoined in the meantime, so
   * this node stops trusting its records of their shutdown or fencing. In a two-node cluster it
   * deletes those records, because the peer may have returned and fenced this node.
   */
  noteInterruption(): void {
    this.#valid.clear();
    if (this.parts.membership.names.length === 1) this.discardEndings();
  }

  /**
   * Discards this node's records of which peers have shut down or were fenced. This is needed after
   * an event such as a VM snapshot rollback, because the node may have missed a peer's return.
   */
  discardEndings(): void {
    for (const [node, { generation }] of entriesOf(this.#entries)) this.#set(node, { generation });
  }

  /**
   * Records that a node was fenced, or confirmed off by an operator. The record covers `generation`
   * and all earlier ones.
   */
  noteFenced(node: NodeName, generation: number, ending: "fenced" | "off", now: Instant): void {
    if (generation < this.parts.leadership.generationOf(node)) return;
    const latest = Math.max(generation, this.#entries[node]?.generation ?? 0);
    this.#validate(node, { generation: latest, ending }, now);
  }

  /**
   * Returns how the node's last daemon ended, for example by shutdown or by fencing. Returns null
   * if that is unknown, or if the node may have rejoined since then.
   */
  endingOf(node: NodeName, { keepalive }: ClusterConfig, now: Instant): GenerationEndReason | null {
    const entry = this.#entries[node];
    if (entry === undefined || !this.#valid.has(node)) return null;
    if (this.parts.leadership.generationOf(node) > entry.generation) return null;
    // Treat a node as neither fenced nor shut down if it has sent heartbeats recently. Another
    // heartbeat may still arrive and prove that the node is running.
    const peer = this.parts.membership.peer(node);
    const maySend = peer.kind === "alive" &&
      (this.#hasSentAfterFencing(node, keepalive) ||
        millisBetween(peer.lastHeartbeatAt, now) <= 2 * keepalive);
    return maySend ? null : entry.ending ?? null;
  }

  isFenced(node: NodeName, config: ClusterConfig, now: Instant): boolean {
    return isFencing(this.endingOf(node, config, now));
  }

  /**
   * True if the node's daemon with the given generation is recorded as fenced, even if that daemon
   * still sends heartbeats.
   */
  wasFenced(node: NodeName, generation: number): boolean {
    const entry = this.#entries[node];
    return entry !== undefined && this.#valid.has(node) && isFencing(entry.ending) &&
      generation <= entry.generation;
  }

  /**
   * Returns the peers whose last daemon is recorded as having ended for the reason `ending`, such
   * as fencing. The result includes peers that may have rejoined since then.
   */
  endedAs(ending: GenerationEndReason): readonly NodeName[] {
    return entriesOf(this.#entries).flatMap(([node, entry]) => entry.ending === ending ? node : []);
  }

  /**
   * Returns the peers that this node presumes to be off. A peer qualifies if its shutdown or
   * fencing was recorded earlier in this boot, and the current daemon has never seen it. The list
   * is always empty unless the cluster has two nodes, and a takeover needs proof.
   */
  presumedOff(config: ClusterConfig): readonly NodeName[] {
    const { self, membership } = this.parts;
    if (!needsStopProof(config) || !wouldNoticeIfAbsentNodeReturned([self], config)) {
      return [];
    }
    return membership.names.filter((node) =>
      membership.peer(node).kind === "unseen" && this.#entries[node]?.ending !== undefined
    );
  }

  /** The latest generation of `node` that this node or a reachable peer knows, or 0. */
  lastGenerationOf(node: NodeName): number {
    const { leadership, membership, reports } = this.parts;
    return Math.max(
      leadership.generationOf(node),
      this.#entries[node]?.generation ?? 0,
      ...membership.names.map((peer) => reports.of(peer)?.unreachable?.[node] ?? 0),
    );
  }

  /**
   * Updates the record of each peer: its last generation, and whether that generation shut down or
   * was fenced. Only reports from current members are used. The DC election determines the members,
   * so call this method after it.
   */
  settle(view: NodeEntriesInput, now: Instant): readonly Event[] {
    const { membership, leadership, reports } = this.parts;
    const { config } = view;
    const { names } = membership;
    for (const [node] of entriesOf(this.#entries)) {
      if (!names.includes(node)) this.#set(node, undefined);
    }
    // Normally a node needs a lease before it trusts another member's report that a peer was
    // fenced. `no_quorum = "ignore"` lifts this requirement. In that mode a minority may fence, but
    // may have no lease, so its fencing would never finish.
    const hasLease = config.noQuorum === "ignore" || membership.hasQuorumLease(now);
    const members = leadership.members.flatMap((name) =>
      reports.currentOf(name, membership.peer(name)) ?? []
    );
    const events = names.filter((node) => !this.#isRunning(node, members)).flatMap((node) => {
      this.#observe(node, view, now);
      if (hasLease) this.#adopt(node, members, config, now);
      return this.#checkFencing(node, config);
    });
    if (!hasLease) this.#valid.clear();
    return events;
  }

  /**
   * True in the common case that a peer's record needs no update. The peer is alive, its generation
   * matches the record, and no member reports it as fenced.
   */
  #isRunning(node: NodeName, members: readonly NodeReport[]): boolean {
    const [peer, entry] = [this.parts.membership.peer(node), this.#entries[node]];
    return peer.kind === "alive" && entry?.generation === peer.generation &&
      entry.ending === undefined && members.every(({ fenced }) => fenced[node] === undefined);
  }

  /** Updates the record of a peer when that peer begins a new generation or shuts down cleanly. */
  #observe(node: NodeName, { added, hasLeftCleanly }: NodeEntriesInput, now: Instant): void {
    const peer = this.parts.membership.peer(node);
    const entry = this.#entries[node];
    const generation = this.parts.leadership.generationOf(node);
    if (generation === 0) {
      if (entry === undefined && added.includes(node) && this.parts.leadership.quorum.held) {
        this.#validate(node, { generation, ending: "added" }, now);
      }
      return;
    }
    // A live peer's generation counts as new even if it is lower than the recorded one. This
    // happens if the node was reinstalled and its clock was set back.
    const isNew = generation > (entry?.generation ?? 0) ||
      (peer.kind === "alive" && generation !== entry?.generation);
    if (isNew) this.#set(node, { generation });
    const isLast = peer.kind === "silent" && peer.generation === this.#entries[node]?.generation;
    if (isLast && this.#entries[node]?.ending === undefined && hasLeftCleanly(node)) {
      this.#set(node, { generation, ending: "left" });
    }
  }

  /**
   * Marks a peer as shut down or fenced, based on the members' reports. One report is enough if its
   * sender knows that the peer has not rejoined since. Without such a report, enough nodes must
   * have the same record that one of them would have noticed the peer's return.
   */
  #adopt(
    node: NodeName,
    members: readonly NodeReport[],
    config: ClusterConfig,
    now: Instant,
  ): void {
    const { self, leadership, membership } = this.parts;
    // A quorum override counts as the administrator's confirmation that the absent nodes are off.
    // For each such node, the confirmation lasts until that node returns, even if this daemon
    // restarts.
    if (membership.proxyFor.includes(node) && !leadership.isReachable(node)) {
      this.noteFenced(node, this.lastGenerationOf(node), "off", now);
    }
    const fenced = Math.max(...members.map(({ fenced }) => fenced[node] ?? -1));
    if (fenced > (this.#refuted.get(node) ?? -1)) {
      // Only the DC sees which device succeeds, and its successor must know that too.
      const isOff = members.some((one) =>
        one.fenced[node] === fenced && one.endings?.[node] === "off"
      );
      this.noteFenced(node, fenced, isOff ? "off" : "fenced", now);
    }
    if (
      this.#valid.has(node) || !needsStopProof(config) || leadership.isReachable(node)
    ) {
      return;
    }
    const generation = this.lastGenerationOf(node);
    if (members.some(({ left }) => left?.[node] === generation)) {
      return this.#validate(node, { generation, ending: "left" }, now);
    }
    const testimony = [
      { by: self, ...this.#entries[node] },
      ...members.map(({ node: by, unreachable, endings }) => ({
        by,
        generation: unreachable?.[node],
        ending: endings?.[node],
      })),
    ].filter((one) => one.generation === generation && one.ending !== undefined);
    if (!wouldNoticeIfAbsentNodeReturned(testimony.map(({ by }) => by), config)) return;
    const ending = GENERATION_END_REASON_SCHEMA.options.find((one) =>
      testimony.some(({ ending }) => ending === one)
    );
    this.#validate(node, { generation, ending }, now);
  }

  /**
   * Detects a fencing that did not work: the fenced daemon still sends heartbeats. If so, discards
   * the record of the fencing and returns an event.
   */
  #checkFencing(node: NodeName, { fencing, deadtime }: ClusterConfig): readonly Event[] {
    const peer = this.parts.membership.peer(node);
    // Heartbeats do not prove a failed fencing if the fencing only cut the node off from its
    // storage, because that node keeps running. It learns from a peer's report that it was fenced,
    // and then begins a new generation.
    const isRefutable = isFencing(this.#entries[node]?.ending) &&
      !hasStorageOnlyFencingLevel(fencing, node);
    if (!isRefutable || peer.kind !== "alive") return [];
    if (!this.#hasSentAfterFencing(node, deadtime * GRACE_FRACTION)) return [];
    const { generation } = peer;
    this.#set(node, { generation });
    this.#refuted.set(node, generation);
    return [{ kind: "stillThere", node, generation }];
  }

  #hasSentAfterFencing(node: NodeName, grace: Millis): boolean {
    const [peer, fencedAt] = [this.parts.membership.peer(node), this.#fencedAt.get(node)];
    return peer.kind === "alive" &&
      (fencedAt === undefined || peer.lastHeartbeatAt > instantAfter(fencedAt, grace));
  }

  #validate(node: NodeName, entry: PeerGenerationRecord, now: Instant): void {
    const known = this.#entries[node];
    const isSame = known?.generation === entry.generation;
    if (isFencing(entry.ending) && !(isSame && isFencing(known.ending))) {
      this.#fencedAt.set(node, now);
    }
    if (!isSame || strengthOf(entry) > strengthOf(known)) this.#set(node, entry);
    this.#valid.add(node);
  }

  #set(node: NodeName, entry: PeerGenerationRecord | undefined): void {
    const { [node]: known, ...others } = this.#entries;
    this.#valid.delete(node);
    if (known?.generation === entry?.generation && known?.ending === entry?.ending) return;
    this.#entries = entry === undefined ? others : { ...others, [node]: entry };
  }

  #report(absent: readonly NodeName[]): ReportedEntries {
    const all = entriesOf(this.#entries);
    const unreachable = all.filter(([node]) => absent.includes(node));
    const fenced = all.filter(([node, { generation }]) => this.wasFenced(node, generation));
    const left = unreachable.filter(([node, { ending }]) =>
      ending === "left" && this.#valid.has(node)
    );
    const endings = unreachable.flatMap(([node, { ending }]) => ending ? [[node, ending]] : []);
    return {
      fenced: generationsOf(fenced),
      ...left.length > 0 && { left: generationsOf(left) },
      ...unreachable.length > 0 && { unreachable: generationsOf(unreachable) },
      ...endings.length > 0 && { endings: Object.fromEntries(endings) },
    };
  }
}

/**
 * Returns true if an absent node cannot have rejoined and run resources without at least one of
 * `nodes` noticing. If so, and all of `nodes` still record that node as shut down or fenced, the
 * record can be trusted.
 */
export function wouldNoticeIfAbsentNodeReturned(
  nodes: readonly NodeName[],
  config: ClusterConfig,
): boolean {
  const voters = config.nodes.filter(({ name }) => nodes.includes(name));
  // In a two-node cluster, a surviving record proves that the absent peer has run no resources. To
  // run them alone, the peer must first fence this node, whose reboot deletes the record
  // (`noteInterruption`). Without a device, an administrator must have powered this node off. The
  // proof fails for fencing methods that can leave this host running.
  if (config.nodes.length === 2) {
    const hasWatchdog = config.fencing.devices.some(({ agent }) => agent.kind === "watchdog");
    return !hasWatchdog &&
      voters.some(({ name }) => !hasStorageOnlyFencingLevel(config.fencing, name));
  }
  const votes = voters.reduce((sum, { votes }) => sum + votes, 0);
  return config.noQuorum !== "ignore" && 2 * votes >= totalVotesOf(config);
}

const isFencing = (ending: GenerationEndReason | null | undefined): boolean =>
  ending === "fenced" || ending === "off";

const strengthOf = ({ ending }: PeerGenerationRecord): number =>
  ending === undefined ? -1 : GENERATION_END_REASON_SCHEMA.options.indexOf(ending);

const entriesOf = (
  entries: PeerGenerationRecordsByNode,
): readonly (readonly [NodeName, PeerGenerationRecord])[] =>
  Object.entries(entries) as [NodeName, PeerGenerationRecord][];

const generationsOf = (
  entries: readonly (readonly [NodeName, PeerGenerationRecord])[],
): Readonly<Record<NodeName, number>> =>
  Object.fromEntries(entries.map(([node, { generation }]) => [node, generation]));
