/**
 * Tracks this node's phase: starting, ready, shutting down, or "releasing". A releasing node stops
 * its resources on its own, without instructions from a DC.
 *
 * Invariants (see "Lease" in src/engine/safety.md):
 * - A node that loses its lease stops its resources. The exceptions are in `left_running.ts`,
 *   and in `lease_exemption.ts`, such as unmanaged ones. `hang_recovery.ts` can delay the stop.
 * - A releasing node is not the DC and starts no resource.
 */
import {
  type Executor,
  type LocalStopOrDemoteStep,
  localStopOrder,
  resourceIdWithoutInstanceNumber,
} from "../executor/mod.ts";
import type { Leadership } from "../coordinator/mod.ts";
import { LEASE_FRACTION, type Membership } from "../membership/mod.ts";
import {
  type ClusterConfig,
  type Disk,
  type Event,
  type Instant,
  millisBetween,
  mustStopWithoutQuorum,
  type NodeName,
  type ResourceId,
  safetyPolicyOf,
  type Unit,
} from "../../model/mod.ts";
import type { ActiveConfig } from "../reconfiguration/mod.ts";
import type { SenderLifecyclePhase } from "../wire/mod.ts";
import type { Effect } from "./effect.ts";
import type { HangRecovery } from "./hang_recovery.ts";
import { type PauseRecovery, stopAfterGap } from "./pause_recovery.ts";
import type { Interruptions } from "./resources/interruptions.ts";
import type { LeaseExemption } from "./resources/lease_exemption.ts";
import {
  leaseFreeResources,
  resourcesThatPeerAwaits,
  resourcesThatPeerSpares,
  resourcesToLeaveRunning,
} from "./resources/left_running.ts";
import type { ShutdownStallDetector } from "./shutdown_progress.ts";
import type { RuntimeSettings } from "./settings/runtime_settings.ts";

/** A local stop: this node stops its resources without orders from a DC. */
interface LocalStopState {
  readonly since: Instant;
  /**
   * If true, the node neither sends nor processes messages until its resources have stopped. This
   * is used if its peers may have taken over the resources long ago.
   */
  readonly mute: boolean;
  /** Selects the resources that keep running while this node stops all others. */
  readonly keeps: ResourcePredicate;
  /**
   * Selects the resources that may keep running while this node has its lease. All other resources
   * are stopped, but with no deadline as long as the lease lasts. Absent if the node had no lease
   * when it began to stop resources.
   */
  readonly keepsWithLease?: () => ResourcePredicate;
}

type ResourcePredicate = (id: ResourceId) => boolean;

export class Lifecycle {
  #phase: Exclude<SenderLifecyclePhase, "releasing"> = "starting";
  #localStop: LocalStopState | null = null;
  #stopOrder:
    | { readonly config: ClusterConfig; readonly steps: readonly LocalStopOrDemoteStep[] }
    | null = null;
  #leaving = false;
  #hasStartedOver = false;
  /**
   * During a shutdown, this node waits for its peers to acknowledge which resources it leaves
   * running. This is the time at which that wait began, or null if the node is not waiting.
   */
  #awaitsPeersSince: Instant | null = null;
  readonly #stoppedAgain = new Set<ResourceId>();
  #hadLease = false;
  #panic: string | null = null;

  constructor(
    private readonly membership: Membership,
    private readonly executor: Executor,
    private readonly leadership: Leadership,
    private readonly runtimeSettings: RuntimeSettings,
    private readonly exemption: LeaseExemption,
    private readonly progress: ShutdownStallDetector,
    private readonly interruptions: Interruptions,
    private readonly hang: HangRecovery,
    readonly pause: PauseRecovery,
    private readonly disks: () => readonly Disk[],
  ) {}

  get deadline(): Instant {
    return this.interruptions.deadline;
  }

  /**
   * Returns a pending request to self-fence this host, and clears it. Returns an empty list if
   * there is none.
   */
  drain(): readonly Effect[] {
    const why = this.#panic;
    this.#panic = null;
    return why === null ? [] : [{ kind: "panic", why }];
  }

  /** The phase that this node's heartbeats advertise. */
  get phase(): SenderLifecyclePhase {
    return this.#localStop === null ? this.#phase : "releasing";
  }

  /**
   * True if resources should have stopped on this node by now, but have not. There are two cases:
   * - The stops have taken longer than a quarter of `deadtime`. That is the time between lease
   *   expiry and a takeover.
   * - A stop has failed, and the node is not allowed to run resources.
   */
  overdue(config: ClusterConfig, now: Instant): boolean {
    if (this.#localStop?.keepsWithLease && this.hasLeaseOrNeedsNone(config, now)) return false;
    if (this.#localStop !== null) {
      return millisBetween(this.#localStop.since, now) > config.deadtime * (1 - LEASE_FRACTION);
    }
    return this.executor.stuck().length > 0 && !this.mayRun(config, now);
  }

  get mute(): boolean {
    return this.#localStop?.mute ?? false;
  }

  /**
   * Returns a predicate that selects the resources that keep running after this daemon shuts down.
   * If no shutdown is in progress, it selects no resource.
   */
  leftByShutdown(config: ClusterConfig): ResourcePredicate {
    if (!this.#leaving) return () => false;
    const ids = new Set(
      resourcesToLeaveRunning(config, this.executor, this.runtimeSettings.unmanaged.here),
    );
    return (id) => ids.has(id) || this.runtimeSettings.unmanaged.here(id);
  }

  /**
   * Begins a shutdown. The node sends its final heartbeat once its resources have moved or stopped.
   */
  leave(): readonly Event[] {
    if (this.#leaving) return [];
    this.#leaving = true;
    return [{ kind: "leaving" }];
  }

  /**
   * Returns this node to the start-up phase and stops its resources. Call it when the node's
   * information about its peers is out of date.
   * @param why the reason for stopping the resources.
   * @param mute see `LocalStopState`.
   */
  startOver(why: string, mute: boolean, config: ClusterConfig, now: Instant): readonly Event[] {
    this.#phase = "starting";
    this.#hasStartedOver = true;
    this.membership.resetAfterPause(now);
    const events = this.leadership.stepDown(now);
    const keeps = this.#keptWithoutLease(config);
    return this.#resourcesToStop(keeps).length > 0
      ? [...events, ...this.#interrupt(why, mute, keeps, now)]
      : events;
  }

  /**
   * Stops the resources that have kept running since before this node was fenced. Unfencing would
   * otherwise give them access to the storage again.
   */
  stopBeforeUnfencing(now: Instant): readonly Event[] {
    const isReady = this.#localStop === null && !this.executor.isProbing;
    if (!isReady || this.#resourcesToStop().length === 0) return [];
    return this.#beginLocalStopWithLease(
      "this node is not unfenced",
      () => this.exemption.covers,
      now,
    );
  }

  settle(active: ActiveConfig, now: Instant): readonly Event[] {
    const { config } = active;
    if (this.#awaitsPeersSince !== null) this.exemption.updateForShutdown(config);
    else this.exemption.update(config, this.mayRun(config, now));
    this.#probeIfLeaseEnded(config, now);
    const events = [
      ...this.#stopAfterHang(active, now),
      ...this.#stopAfterPause(active, now),
      ...this.#stopIfLeaseExpired(active, now),
    ];
    if (this.#localStop !== null) events.push(...this.#continueLocalStop(config, now));
    this.interruptions.settle(this.#localStop !== null, now);
    if (this.#localStop !== null) return events;
    if (this.#phase === "starting" && this.#isStartupComplete(config, now)) this.#phase = "ready";
    return this.#leaving && this.#phase !== "left"
      ? [...events, ...this.#handOver(config, now)]
      : events;
  }

  /** Whether this node may start resources and keep those that it runs. */
  mayRun(config: ClusterConfig, now: Instant): boolean {
    return this.#localStop === null && this.hasLeaseOrNeedsNone(config, now);
  }

  /**
   * True if this node has a lease, so that no other node can have taken over its resources. Also
   * true if the `no_quorum` policy lets resources run without quorum.
   */
  hasLeaseOrNeedsNone(config: ClusterConfig, now: Instant): boolean {
    return !mustStopWithoutQuorum(config) || this.membership.hasQuorumLease(now);
  }

  /**
   * Probes the resources when this node loses its lease. The other nodes will assume that no
   * resource runs here. The probes find manually started resources, so that this node can stop them
   * too.
   */
  #probeIfLeaseEnded(config: ClusterConfig, now: Instant): void {
    const hasLease = this.hasLeaseOrNeedsNone(config, now);
    if (this.#hadLease && !hasLease) {
      this.executor.reprobe((id, tag) => tag !== undefined && !this.exemption.covers(id));
    }
    this.#hadLease = hasLease;
  }

  #stopAfterHang(active: ActiveConfig, now: Instant): readonly Event[] {
    const { config } = active;
    // A peer that ignores quorum takes over even if this node needs no lease.
    const mayAdopt = safetyPolicyOf(config).ignoresQuorum
      ? this.membership.hasQuorumLease(now)
      : this.hasLeaseOrNeedsNone(config, now);
    return this.hang.settle(mayAdopt, now)
      ? this.#stopUnspared("this node's daemon hung for longer than deadtime", false, active, now)
      : [];
  }

  #stopAfterPause(active: ActiveConfig, now: Instant): readonly Event[] {
    const gap = this.pause.settle(now);
    if (gap === null) return [];
    const { why, mute } = stopAfterGap(gap, this.membership.deadtime);
    const events = this.#stopUnspared(why, mute, active, now);
    if (this.mute) this.membership.resetAfterPause(now);
    return events;
  }

  #stopUnspared(why: string, mute: boolean, active: ActiveConfig, now: Instant): readonly Event[] {
    const needsNoLease = this.#keptWithoutLease(active.config);
    const spared = resourcesThatPeerSpares(this.membership, active);
    const keeps: ResourcePredicate = (id) =>
      needsNoLease(id) || spared.has(resourceIdWithoutInstanceNumber(id));
    if (this.#localStop !== null || this.#resourcesToStop(keeps).length === 0) return [];
    return this.#interrupt(why, mute, keeps, now);
  }

  /**
   * Begins to stop this node's resources if its lease has expired, so that they are down before
   * peers take over.
   */
  #stopIfLeaseExpired(active: ActiveConfig, now: Instant): readonly Event[] {
    const { config, units } = active;
    if (this.#localStop !== null || this.mayRun(config, now)) return [];
    // A daemon that has just started and is still probing resources has had no time to obtain a
    // lease. Wait for half a heartbeat interval before stopping the resources.
    if (this.executor.isProbing && this.membership.listening(now) < config.keepalive / 2) return [];
    const needsNoLease = config.noQuorum === "demote"
      ? this.#keptWhenDemoting(config, units)
      : this.#keptWithoutLease(config);
    const awaited = resourcesThatPeerAwaits(this.membership, active);
    const keeps: ResourcePredicate = (id) =>
      needsNoLease(id) || awaited.has(resourceIdWithoutInstanceNumber(id));
    const running = this.#resourcesToStop(keeps);
    if (running.length === 0 || this.hang.spares(running, config)) return [];
    const why = this.membership.isolation.needsPeer
      ? "this node lost contact with its peer and all ping nodes"
      : safetyPolicyOf(config).allowsSurvivor
      ? "the peer is not receiving this node's heartbeats and is about to take over"
      : "too few nodes acknowledge this node's heartbeats to keep quorum";
    // Self-fence, like Pacemaker's no-quorum-policy=suicide. Stop the resources too, in case the
    // self-fencing command leaves the host running.
    if (config.noQuorum === "fence") this.#panic = why;
    return this.#interrupt(why, false, keeps, now);
  }

  #interrupt(why: string, mute: boolean, keeps: ResourcePredicate, now: Instant): readonly Event[] {
    this.interruptions.begin(this.#resourcesToStop(keeps), now);
    return this.#beginLocalStop(why, mute, keeps, now);
  }

  #keptWithoutLease(config: ClusterConfig): ResourcePredicate {
    const free = leaseFreeResources(config);
    return (id) =>
      free.has(id) || this.exemption.covers(id) ||
      this.pause.keeps(id, config);
  }

  /**
   * Selects the resources that keep running after a loss of quorum with `no_quorum = "demote"`:
   * - healthy unpromoted instances of promotable clones;
   * - resources that never need a lease, such as unmanaged ones.
   */
  #keptWhenDemoting(config: ClusterConfig, units: readonly Unit[]): ResourcePredicate {
    const needsNoLease = this.#keptWithoutLease(config);
    const promotable = new Set(
      units.filter(({ clone }) => clone?.meta.promotable === true)
        .flatMap(({ members }) => members.map(({ id }) => id)),
    );
    return (id) =>
      needsNoLease(id) ||
      (promotable.has(resourceIdWithoutInstanceNumber(id)) && this.executor.isUnpromoted(id));
  }

  /**
   * Returns the active resources that this node must stop. It omits resources that `keeps` selects
   * and resources whose stop has already failed.
   */
  #resourcesToStop(keeps: ResourcePredicate = this.exemption.covers): readonly ResourceId[] {
    const stuck = this.executor.stuck();
    return this.executor.active().filter((id) => !keeps(id) && !stuck.includes(id));
  }

  #beginLocalStop(
    why: string,
    mute: boolean,
    keeps: ResourcePredicate,
    now: Instant,
  ): readonly Event[] {
    this.#localStop = { since: now, mute, keeps };
    const resources = this.#resourcesToStop(keeps);
    const steppedDown = this.leadership.coordinating === null ? [] : this.leadership.stepDown(now);
    return [{ kind: "releasing", why, resources }, ...steppedDown];
  }

  #beginLocalStopWithLease(
    why: string,
    keepsWithLease: () => ResourcePredicate,
    now: Instant,
  ): readonly Event[] {
    const events = this.#beginLocalStop(why, false, keepsWithLease(), now);
    this.#localStop = { since: now, mute: false, keeps: this.exemption.covers, keepsWithLease };
    return events;
  }

  #stopSteps(config: ClusterConfig): readonly LocalStopOrDemoteStep[] {
    if (this.#stopOrder?.config !== config) {
      this.#stopOrder = { config, steps: localStopOrder(config) };
    }
    return this.#stopOrder.steps;
  }

  #continueLocalStop(config: ClusterConfig, now: Instant): readonly Event[] {
    if (this.#localStop === null) return [];
    const { since: start, mute, keeps, keepsWithLease } = this.#localStop;
    const spared = keepsWithLease && this.hasLeaseOrNeedsNone(config, now)
      ? keepsWithLease()
      : keeps;
    if (!this.executor.stopLocally(this.#stopSteps(config), spared)) return [];
    const took = millisBetween(start, now);
    this.#localStop = null;
    // `mute` means that the node ignored all messages while it stopped its resources. Its
    // information about its peers is then outdated, so it must wait for their heartbeats again.
    if (mute) this.membership.resetAfterPause(now);
    return [{ kind: "released", took }];
  }

  /**
   * Returns true if this node's start-up is complete. One of these conditions must hold:
   * - This node exchanges heartbeats with a DC in both directions.
   * - Every peer either exchanges heartbeats with this node in both directions, or is known to be
   *   off. After a pause, a peer's last heartbeat may have waited in the socket while that peer
   *   restarted. This node therefore first listens for three heartbeat intervals.
   * - The start-up timeout `initdead` has passed, and every peer either sends heartbeats or is
   *   known to be off.
   *
   * With `wait_for_all`, all nodes must also have been online at the same time.
   */
  #isStartupComplete(config: ClusterConfig, now: Instant): boolean {
    const { membership } = this;
    if (membership.waitsFor.length > 0 || this.pause.isReading) return false;
    const isAliveOrOff = (name: NodeName) =>
      membership.off(name) || membership.peer(name).kind === "alive";
    const trustsOff = !this.#hasStartedOver || membership.listening(now) >= 3 * config.keepalive;
    const isKnown = (name: NodeName) =>
      membership.isMutual(name) || (trustsOff && membership.off(name));
    return this.leadership.mutualPeers().some(({ keepalive }) => keepalive.leads !== null) ||
      membership.names.every(isKnown) ||
      (membership.hasInitdeadPassed(now) && membership.names.every(isAliveOrOff));
  }

  /**
   * Continues this node's shutdown. Normally the DC moves the resources away. If there is no DC, or
   * the DC makes no progress, this node stops them itself. The shutdown waits for all probes,
   * because an unprobed resource may be running.
   */
  #handOver(config: ClusterConfig, now: Instant): readonly Event[] {
    const { executor, exemption } = this;
    if (this.#phase !== "leaving") executor.reprobe((_id, tag) => tag !== undefined);
    this.#phase = "leaving";
    if (executor.isProbing) return [];
    const remains = this.leftByShutdown(config);
    if (executor.active().every(remains)) {
      if (!executor.isStopping) this.#stopBusyDisk(remains);
      return executor.isStopping ? [] : this.#leaveOnceAcknowledged(config, now);
    }
    this.#awaitsPeersSince = null;
    if (this.leadership.coordinator === null) {
      const keeps: ResourcePredicate = (id) => remains(id) && exemption.covers(id);
      return this.#beginLocalStop("hb is shutting down and there is no DC", false, keeps, now);
    }
    if (!this.progress.hasStalled(config, now)) return [];
    const why =
      "hb is shutting down and the DC cannot plan their stops; check the order constraints";
    return this.#beginLocalStopWithLease(why, () => this.leftByShutdown(config), now);
  }

  /**
   * A planned stop succeeds although its disk stays busy, and only this node's reports then keep the
   * peers off that disk. They can forget the last report, so a final stop must free it or fail.
   */
  #stopBusyDisk(remains: ResourcePredicate): void {
    const busy = this.disks().find(({ resource, unit, atStop }) =>
      unit === null && atStop === "busy" && !remains(resource) && !this.#stoppedAgain.has(resource)
    );
    if (busy === undefined) return;
    this.#stoppedAgain.add(busy.resource);
    this.executor.stopFinally(busy.resource);
  }

  /**
   * Completes the shutdown once the peers have acknowledged the list of resources that this node
   * leaves running. If they do not acknowledge it within `deadtime`, this node stops those
   * resources.
   */
  #leaveOnceAcknowledged(config: ClusterConfig, now: Instant): readonly Event[] {
    this.exemption.updateForShutdown(config);
    this.#awaitsPeersSince ??= now;
    if (this.#resourcesToStop().length === 0) {
      this.#phase = "left";
      const [running, stopFailed] = [this.executor.active(), this.executor.stuck()];
      return [{
        kind: "left",
        ...running.length === 0 ? {} : { running },
        ...stopFailed.length === 0 ? {} : { stopFailed },
      }];
    }
    if (millisBetween(this.#awaitsPeersSince, now) < config.deadtime) return [];
    const why = "hb is shutting down and no majority of nodes acknowledged that they keep running";
    return this.#beginLocalStop(why, false, this.exemption.covers, now);
  }
}
