/**
 * Tracks this node's lease exemption: the set of resources that it may keep running without a
 * lease.
 *
 * A node stops its resources when its lease expires, so the DC normally assumes that they are
 * stopped. There are exceptions: resources in maintenance mode, unmanaged resources, resources that
 * failed to stop, and the resources that these need (`resources/left_running.ts`).
 *
 * The node and the DC cannot simply read the maintenance setting. It may change during a network
 * partition, and they would then disagree. They use this protocol instead:
 *
 * 1. The node publishes its exemption to its peers.
 * 2. The node uses the exemption only after enough peers have saved it. Every later quorum must
 *    contain one of those peers or the node itself.
 * 3. Before the DC relies on an expired lease, it reads the runtime settings from a quorum of
 *    nodes. If an absent node has an exempt resource, that resource's state is unknown
 *    (`node_states.ts`).
 * 4. Normally only the node itself withdraws its exemption. Other nodes revoke it only after
 *    fencing or an administrator's confirmation.
 */
import type { Executor } from "../../executor/mod.ts";
import { intersectsEveryQuorum, type PeerReportStore } from "../../coordinator/mod.ts";
import type { Membership } from "../../membership/mod.ts";
import {
  type ClusterConfig,
  mustStopWithoutQuorum,
  type NodeName,
  type ResourceId,
  safetyPolicyOf,
} from "../../../model/mod.ts";
import {
  changeResourceList,
  leaseExemptionChangeToken,
  leaseExemptionOf,
  withLeaseExemption,
} from "../../settings/mod.ts";
import { resourcesToLeaveRunning } from "./left_running.ts";
import type { RuntimeSettings } from "../settings/runtime_settings.ts";

/**
 * The state from the previous daemon process that determines which resources may keep running
 * without a lease.
 */
export interface SavedLeaseExemption {
  /**
   * The resources that this node had asked to keep running without a lease, and for which the
   * peers' acknowledgement was still missing. Null if there is no saved state, or if an older hb
   * version saved it without this field.
   */
  readonly unacknowledged: readonly ResourceId[] | null;
  readonly shutDownCleanly: boolean;
}

export class LeaseExemption {
  /**
   * The resources that this node has asked to keep running without a lease, for which the peers'
   * acknowledgement is still missing. The same array object is kept until its content changes.
   */
  unacknowledged: readonly ResourceId[] = [];
  #published: readonly ResourceId[] = [];
  #revision: string | null = null;
  #granted: ReadonlySet<ResourceId> = new Set();
  /**
   * The state that the previous daemon process saved about resources that may run without a lease.
   * It is restored once, and is null afterwards.
   */
  #previous: SavedLeaseExemption | null;
  #isPublishedAsAll = false;

  constructor(
    private readonly self: NodeName,
    private readonly membership: Membership,
    private readonly reports: PeerReportStore,
    private readonly executor: Executor,
    private readonly runtimeSettings: RuntimeSettings,
    previous: SavedLeaseExemption,
  ) {
    this.#previous = previous;
  }

  /** Whether the resource may keep running here without a lease. */
  readonly covers = (id: ResourceId): boolean => this.#granted.has(id);

  /**
   * Recomputes which resources may keep running without a lease. The result depends on maintenance
   * mode, unmanaged resources and failed stops.
   */
  update(config: ClusterConfig, hasLease: boolean): void {
    const { executor, runtimeSettings: { unmanaged } } = this;
    if (this.#previous !== null) this.#restore(this.#previous);
    // Do not withdraw a resource's permission to run without a lease while this node has no lease.
    // The resource would stop, and no other node could take it over. Also keep the permission while
    // resources are probed at the end of maintenance mode.
    const retains = this.#granted.size > 0 && (!hasLease || executor.isProbing);
    const retained = retains ? executor.notStopped().filter(this.covers) : [];
    const running = resourcesToLeaveRunning(config, executor, unmanaged.onAllNodes);
    // Include unmanaged resources even if they are stopped. An administrator may start such a
    // resource manually, and it must then be allowed to run without a lease.
    const ids = [...executor.ids().filter(unmanaged.onAllNodes), ...running, ...retained];
    this.#publish([...new Set(ids)], unmanaged.isClusterInMaintenance);
    this.#countAcknowledgements(config);
  }

  /**
   * Publishes, at shutdown, the exact list of resources that the daemon has not stopped. These
   * resources will keep running without a lease.
   */
  updateForShutdown(config: ClusterConfig): void {
    this.#publish(this.executor.notStopped(), false);
    this.#countAcknowledgements(config);
  }

  /**
   * For each peer that is known to be off, revokes its permission to run resources without a lease.
   */
  revoke(isOff: (peer: NodeName) => boolean): void {
    const { self, membership, runtimeSettings } = this;
    for (const peer of membership.names.filter(isOff)) {
      for (const kind of ["exemption", "notExempt", "manualStart"] as const) {
        runtimeSettings.adopt(changeResourceList(runtimeSettings.settings, kind, peer, [], self));
      }
    }
  }

  /**
   * Restores, at daemon startup, the set of resources that may run without a lease. A new daemon
   * has no lease yet, but in maintenance mode it must not stop running resources. After a crash, a
   * resource is restored to the set only if the peers had acknowledged it.
   */
  #restore({ unacknowledged, shutDownCleanly }: SavedLeaseExemption): void {
    const { executor, runtimeSettings: { settings, unmanaged } } = this;
    const saved = leaseExemptionOf(settings, this.self);
    const active = executor.active();
    const trustsOwnFile = shutDownCleanly || unacknowledged === null;
    const isUpgrade = unacknowledged === null && shutDownCleanly && active.some(unmanaged.here);
    this.#granted = new Set([
      ...saved === "all" ? executor.ids() : saved,
      ...trustsOwnFile ? executor.ids().filter(unmanaged.onAllNodes) : [],
      ...isUpgrade ? active : [],
    ]).difference(new Set(unacknowledged));
    this.#revision = leaseExemptionChangeToken(settings, this.self);
    this.#previous = null;
  }

  #publish(ids: readonly ResourceId[], coversAll: boolean): void {
    const { self, runtimeSettings } = this;
    const asAll = coversAll && ids.length > 0;
    const stored = leaseExemptionChangeToken(runtimeSettings.settings, self);
    const isRevoked = stored === null && this.#revision !== null;
    if (this.#granted.size > 0) this.#granted = new Set(isRevoked ? [] : ids.filter(this.covers));
    const isCurrent = ids.length === 0 ? stored === null : stored === this.#revision &&
      asAll === this.#isPublishedAsAll && isSameList(ids, this.#published);
    if (!isCurrent) {
      runtimeSettings.adopt(
        withLeaseExemption(runtimeSettings.settings, self, asAll ? "all" : ids),
      );
    }
    this.#publishOthers(asAll ? [] : ids);
    this.#published = ids;
    this.#isPublishedAsAll = asAll;
    this.#revision = isCurrent ? stored : leaseExemptionChangeToken(runtimeSettings.settings, self);
  }

  /** Lets the DC tell this node's other resources from a later name of an exempt resource. */
  #publishOthers(exempt: readonly ResourceId[]): void {
    const { self, executor, runtimeSettings, runtimeSettings: { settings } } = this;
    const others = exempt.length === 0 ? [] : executor.unrelatedTo(new Set(exempt));
    runtimeSettings.adopt(changeResourceList(settings, "notExempt", self, others, self));
  }

  #countAcknowledgements(config: ClusterConfig): void {
    if (!this.#published.every(this.covers) && this.#isAcknowledged(config)) {
      this.#granted = new Set(this.#published);
    }
    const waiting = this.#published.filter((id) => !this.covers(id));
    if (!isSameList(waiting, this.unacknowledged)) this.unacknowledged = waiting;
  }

  #isAcknowledged(config: ClusterConfig): boolean {
    const { self, membership, reports } = this;
    const peers = membership.names.filter((peer) =>
      leaseExemptionChangeToken(reports.savedSettingsOf(peer), self) === this.#revision
    );
    // In a two-node cluster whose peer is off, resources may run without a lease even though the
    // peer has acknowledged nothing. The command that enables maintenance mode warns about this
    // exception.
    const isLast = safetyPolicyOf(config).allowsSurvivor && membership.waitsFor.length === 0 &&
      membership.names.every((peer) => membership.off(peer));
    return intersectsEveryQuorum([self, ...peers], membership, config) || isLast ||
      !mustStopWithoutQuorum(config);
  }
}

const isSameList = (one: readonly ResourceId[], other: readonly ResourceId[]): boolean =>
  one.length === other.length && one.every((id, index) => id === other[index]);
