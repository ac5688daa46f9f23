/**
 * Tracks the peers whose latest replica records this node is sure to have.
 *
 * Any two majorities share a node, so a majority has them all, unless one of its nodes has lost its
 * saved state. A quorum of one of two nodes, or one that an arbiter or an override completes, does
 * not: an absent peer may have run alone. The peer's report ends that doubt, for a *trust window*
 * after their last contact. The window stays open if the peer is confirmed off in that time.
 *
 * Invariant: once the window has closed, a primary of two nodes can commit alone without its
 * standby's acknowledgement (`standby_mark.ts`), because that standby is no longer promoted.
 */
import { intersectsEveryQuorum } from "../../coordinator/mod.ts";
import {
  type ClusterConfig,
  type InheritedLease,
  type Instant,
  instantAfter,
  isTwoNodeSurvivorLease,
  type Millis,
  type NodeName,
  trustWindowOf,
} from "../../../model/mod.ts";
import type { NodeEntries, NodeEntriesDependencies } from "../node_entries.ts";
import type { SavedState } from "../saved_state.ts";

export interface KnownRecordsParts extends NodeEntriesDependencies {
  readonly entries: Pick<NodeEntries, "endingOf" | "endedAs">;
}

export interface Inheritance {
  readonly lease: InheritedLease | null;
  readonly saved: SavedState | null;
}

/** The longest time without quorum that an ordinary failover explains. */
const failoverGap = ({ deadtime, arbiter }: ClusterConfig): Millis =>
  Math.max(4 * deadtime, 3000) + 2 * (arbiter?.ttl ?? 0);

export class KnownRecords {
  /** This node may have forgotten a record, and has not read its peers' since. */
  lacksRecords: boolean;
  /** The end of each known peer's window. */
  readonly #until = new Map<string, Instant>();
  #validUntil: Instant;

  constructor(
    private readonly parts: KnownRecordsParts,
    config: ClusterConfig,
    { lease, saved }: Inheritance,
    now: Instant,
  ) {
    // A failed write erases the node entries, even on a full disk.
    this.lacksRecords = saved?.lacksRecords === true ||
      Object.keys(saved?.nodes ?? {}).length === 0;
    this.#validUntil = instantAfter(now, config.initdead + failoverGap(config));
    if (lease === null || lease.isUnsaved || saved === null) return;
    // A quick daemon restart is no absence. A survivor's lease does not show the last contact.
    const rest = trustWindowOf(config) - config.deadtime;
    const left: readonly string[] = parts.entries.endedAs("left");
    for (const [name, until] of Object.entries(lease.peers)) {
      if (!Object.hasOwn(lease.heard, name) || now > until + failoverGap(config)) continue;
      if (!isTwoNodeSurvivorLease(lease)) this.#until.set(name, instantAfter(until, rest));
      else if (left.includes(name)) this.#until.set(name, instantAfter(now, rest));
    }
  }

  has(node: NodeName): boolean {
    return node === this.parts.self || this.#until.has(node);
  }

  update(config: ClusterConfig, now: Instant): void {
    const { entries, leadership, membership } = this.parts;
    const window = trustWindowOf(config);
    if (now > this.#validUntil) this.#until.clear();
    if (leadership.quorum.held) this.#validUntil = instantAfter(now, failoverGap(config));
    // The overridden nodes may have been a majority until a moment ago.
    for (const node of membership.override(now)?.nodes ?? []) this.#until.delete(node);
    for (const [node, until] of this.#until) if (now > until) this.#until.delete(node);
    const contacts = this.#contacts();
    const isComplete = this.#coversAll([...contacts.keys()], config, now);
    for (const node of membership.names) {
      const peer = membership.peer(node);
      const isOff = this.has(node) &&
        ((peer.kind === "silent" && peer.cause === "left") ||
          entries.endingOf(node, config, now) !== null);
      const from = isComplete || isOff ? now : contacts.get(node);
      if (from !== undefined && from + window >= now) {
        this.#until.set(node, instantAfter(from, window));
      }
    }
    if (isComplete) this.lacksRecords = false;
  }

  /** For each peer whose report is current: when it last received a heartbeat from this node. */
  #contacts(): ReadonlyMap<NodeName, Instant> {
    const { membership, reports } = this.parts;
    return new Map(membership.names.flatMap((name) => {
      const peer = membership.peer(name);
      const at = peer.kind === "alive" ? peer.echoedSentAt : null;
      return at !== null && reports.currentOf(name, peer) !== null ? [[name, at] as const] : [];
    }));
  }

  /** True if this node and these peers have every record that a quorum has saved. */
  #coversAll(read: readonly NodeName[], config: ClusterConfig, now: Instant): boolean {
    const { self, membership, reports } = this.parts;
    const linked = read.filter((name) => membership.hasLeaseFrom(name, now));
    if (linked.length === membership.names.length) return true;
    const sources = linked.filter((name) => !reports.of(name)?.lacksRecords);
    return intersectsEveryQuorum(
      [...this.lacksRecords ? [] : [self], ...sources],
      membership,
      config,
    );
  }
}
