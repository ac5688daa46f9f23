/**
 * The resources that this node may keep running without a lease.
 *
 * A node stops its resources when its lease expires, so the DC treats an expired lease as evidence
 * that they are stopped. Maintenance mode, unmanaged resources and failed stops are exceptions, with
 * the resources that they need (`left_running.ts`). Both sides cannot simply read the maintenance
 * setting: it may change during a network partition, and then they disagree.
 *
 * 1. The node publishes the resources that it may leave running: its exemption.
 * 2. It keeps a resource without a lease only after peers have acknowledged the exemption, enough of
 *    them that every later quorum contains one. A peer acknowledges by sending the setting back.
 * 3. The DC reads the settings of a quorum before it relies on an expired lease. The state of an
 *    exempt resource on an absent node is unknown (`see_nodes.ts`).
 * 4. Only the node itself withdraws its exemption. Other nodes revoke it only after fencing or an
 *    operator's confirmation.
 */
import type { Executor } from "../agent/mod.ts";
import { hasQuorum, isPair, type Membership } from "../membership/mod.ts";
import {
  type ClusterConfig,
  type Instant,
  isQuorumBound,
  type NodeName,
  type ResourceId,
  type Settings,
} from "../model/mod.ts";
import {
  exemptionOf,
  exemptionRevision,
  publishExemption,
  writeExemption,
} from "../settings/mod.ts";
import { leftRunning } from "./left_running.ts";
import type { Wishes } from "./wishes.ts";

/** The saved facts about the previous run of the daemon. */
export interface PreviousRun {
  /** Null: no state was saved, or a version without exemptions saved it. */
  readonly unacknowledged: readonly ResourceId[] | null;
  readonly shutDownCleanly: boolean;
}

export class LeaseExemption {
  /** Published but not in effect yet. The array is replaced only if its content changes. */
  unacknowledged: readonly ResourceId[] = [];
  #published: readonly ResourceId[] = [];
  #revision: string | null = null;
  #granted: ReadonlySet<ResourceId> = new Set();
  /** The revision that each peer sent back last. */
  readonly #acknowledged = new Map<NodeName, string | null>();
  /** Null after the first update. */
  #previous: PreviousRun | null;
  #isPublishedAsAll = false;

  constructor(
    private readonly self: NodeName,
    private readonly membership: Membership,
    private readonly executor: Executor,
    private readonly wishes: Wishes,
    previous: PreviousRun,
  ) {
    this.#previous = previous;
  }

  /** Whether the resource may keep running here without a lease. */
  readonly covers = (id: ResourceId): boolean => this.#granted.has(id);

  /** A report contains either all of its sender's settings or none. */
  noteSettingsOf(peer: NodeName, settings: Settings): void {
    if (Object.keys(settings).length === 0) return;
    this.#acknowledged.set(peer, exemptionRevision(settings, this.self));
  }

  /** Follows maintenance mode, unmanaged resources and failed stops while the daemon runs. */
  update(config: ClusterConfig, hasLease: boolean, now: Instant): void {
    const { executor, wishes: { unmanaged } } = this;
    if (this.#previous !== null) this.#restore(this.#previous);
    // Without a lease, a withdrawal would stop a resource that the other nodes cannot take over.
    // The exemption also lasts until the probes at the end of maintenance have finished.
    const retains = this.#granted.size > 0 && (!hasLease || executor.isProbing);
    const retained = retains ? executor.notStopped().filter(this.covers) : [];
    const running = leftRunning(config, executor, unmanaged.onAllNodes);
    // An administrator may start an unmanaged resource manually, so stopped ones are included.
    const ids = [...executor.ids().filter(unmanaged.onAllNodes), ...running, ...retained];
    this.#publish([...new Set(ids)], unmanaged.isClusterInMaintenance);
    this.#countAcknowledgements(config, now);
  }

  /** Publishes exactly the resources that the daemon is about to leave running. */
  updateForShutdown(config: ClusterConfig, now: Instant): void {
    this.#publish(this.executor.notStopped(), false);
    this.#countAcknowledgements(config, now);
  }

  /** Removes the exemptions of the peers that are known to be off. */
  revoke(isOff: (peer: NodeName) => boolean): void {
    const { self, membership, wishes } = this;
    for (const peer of membership.names) {
      if (exemptionRevision(wishes.settings, peer) === null || !isOff(peer)) continue;
      wishes.adopt(writeExemption(wishes.settings, peer, [], self));
    }
  }

  /**
   * A daemon that starts in maintenance mode has no lease yet and must not stop the resources that
   * it finds. After a crash it keeps only the exemption that was already acknowledged.
   */
  #restore({ unacknowledged, shutDownCleanly }: PreviousRun): void {
    const { executor, wishes: { settings, unmanaged } } = this;
    const saved = exemptionOf(settings, this.self);
    const active = executor.active();
    const trustsOwnFile = shutDownCleanly || unacknowledged === null;
    const isUpgrade = unacknowledged === null && shutDownCleanly && active.some(unmanaged.here);
    this.#granted = new Set([
      ...saved === "all" ? executor.ids() : saved,
      ...trustsOwnFile ? executor.ids().filter(unmanaged.onAllNodes) : [],
      ...isUpgrade ? active : [],
    ]).difference(new Set(unacknowledged));
    this.#revision = exemptionRevision(settings, this.self);
    this.#previous = null;
  }

  #publish(ids: readonly ResourceId[], coversAll: boolean): void {
    const { self, wishes } = this;
    const asAll = coversAll && ids.length > 0;
    const stored = exemptionRevision(wishes.settings, self);
    const isRevoked = stored === null && this.#revision !== null;
    if (this.#granted.size > 0) this.#granted = new Set(isRevoked ? [] : ids.filter(this.covers));
    const isCurrent = ids.length === 0 ? stored === null : stored === this.#revision &&
      asAll === this.#isPublishedAsAll && isSameList(ids, this.#published);
    if (!isCurrent) {
      const author = { node: self, generation: this.membership.leaseLeft.generation };
      wishes.adopt(publishExemption(wishes.settings, author, asAll ? "all" : ids));
    }
    this.#published = ids;
    this.#isPublishedAsAll = asAll;
    this.#revision = isCurrent ? stored : exemptionRevision(wishes.settings, self);
  }

  #countAcknowledgements(config: ClusterConfig, now: Instant): void {
    if (!this.#published.every(this.covers) && this.#isAcknowledged(config, now)) {
      this.#granted = new Set(this.#published);
    }
    const waiting = this.#published.filter((id) => !this.covers(id));
    if (!isSameList(waiting, this.unacknowledged)) this.unacknowledged = waiting;
  }

  /** The arbiter stores no settings, so its vote does not count. */
  #isAcknowledged(config: ClusterConfig, now: Instant): boolean {
    const { membership } = this;
    const peers = membership.names.filter((peer) =>
      this.#acknowledged.get(peer) === this.#revision
    );
    const votes = membership.votes(peers, now, false);
    // Half of the votes overlap every majority. In a two-node cluster one node alone has quorum.
    const isHalf = votes.here * 2 === votes.of && !isPair(config);
    // An isolated peer can still take over, and cannot learn of the exemption.
    const survivor = votes.survivor && membership.names.every((peer) => membership.off(peer));
    return hasQuorum({ ...votes, survivor }) || isHalf || !isQuorumBound(config);
  }
}

const isSameList = (one: readonly ResourceId[], other: readonly ResourceId[]): boolean =>
  one.length === other.length && one.every((id, index) => id === other[index]);
