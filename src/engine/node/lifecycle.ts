/**
 * This node's phase: starting, ready, stopping its resources locally ("releasing"), or shutting
 * down.
 *
 * Invariants (Lease, in docs/safety.md): a node without leases from a majority stops all resources
 * that are not exempt. During that local stop it is not DC and starts nothing.
 */
import { baseOf, type Executor, stopOrder, type StopStep } from "../executor/mod.ts";
import type { Leadership } from "../coordinator/mod.ts";
import { isPair, LEASE_PART, type Membership } from "../membership/mod.ts";
import {
  type ClusterConfig,
  type Event,
  type Instant,
  isQuorumBound,
  type NodeName,
  type ResourceId,
  since,
  type Unit,
} from "../../model/mod.ts";
import type { SenderPhase } from "../wire/mod.ts";
import type { Effect } from "./effect.ts";
import type { LeaseExemption } from "./safeguards/lease_exemption.ts";
import { leftRunning } from "./resources/left_running.ts";
import type { ShutdownProgress } from "./shutdown_progress.ts";
import type { RuntimeSettings } from "./requests/runtime_settings.ts";

/** A local stop: this node stops its resources without orders from a DC. */
interface Releasing {
  readonly since: Instant;
  /**
   * If true, the node neither sends nor receives until the stop ends, because peers may have taken
   * over long ago.
   */
  readonly mute: boolean;
  /** Selects the resources that keep running. */
  readonly keeps: Which;
  /** Set if the node still had a lease. Until it loses that, the stops have no deadline and spare these. */
  readonly keepsWithLease?: () => Which;
}

type Which = (id: ResourceId) => boolean;

export class Lifecycle {
  #phase: Exclude<SenderPhase, "releasing"> = "starting";
  #releasing: Releasing | null = null;
  #stopOrder: { readonly config: ClusterConfig; readonly steps: readonly StopStep[] } | null = null;
  #leaving = false;
  /** Since when the shutdown has waited for peers to acknowledge the lease exemption. */
  #awaitsPeersSince: Instant | null = null;
  #hadLease = false;
  #panic: string | null = null;

  constructor(
    private readonly membership: Membership,
    private readonly executor: Executor,
    private readonly leadership: Leadership,
    private readonly wishes: RuntimeSettings,
    private readonly exemption: LeaseExemption,
    private readonly progress: ShutdownProgress,
  ) {}

  /** Returns the panic effect, if a panic was decided since the last call. */
  drain(): readonly Effect[] {
    const why = this.#panic;
    this.#panic = null;
    return why === null ? [] : [{ kind: "panic", why }];
  }

  /** The phase that this node's heartbeats advertise. */
  get phase(): SenderPhase {
    return this.#releasing === null ? this.#phase : "releasing";
  }

  /**
   * True if the local stop has exceeded the stop budget, or if a stop has failed and this node may
   * not run resources.
   */
  overdue(config: ClusterConfig, now: Instant): boolean {
    if (this.#releasing?.keepsWithLease && this.isCountedOn(config, now)) return false;
    if (this.#releasing !== null) {
      return since(this.#releasing.since, now) > config.deadtime * (1 - LEASE_PART);
    }
    return this.executor.stuck().length > 0 && !this.mayRun(config, now);
  }

  get mute(): boolean {
    return this.#releasing?.mute ?? false;
  }

  /**
   * Returns a predicate for the resources that the current shutdown leaves running. It matches none
   * outside a shutdown.
   */
  leftByShutdown(config: ClusterConfig): Which {
    if (!this.#leaving) return () => false;
    const ids = new Set(leftRunning(config, this.executor, this.wishes.unmanaged.here));
    return (id) => ids.has(id) || this.wishes.unmanaged.here(id);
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
   * Returns to the start-up phase and stops the resources, because this node's knowledge of its
   * peers is obsolete.
   */
  startOver(why: string, now: Instant): readonly Event[] {
    this.#phase = "starting";
    this.membership.startOver(now);
    const events = this.leadership.stepDown(now);
    return this.#releasable().length > 0
      ? [...events, ...this.#release(why, true, this.exemption.covers, now)]
      : events;
  }

  /** Resources from before a fencing must not regain access to the storage. */
  stopBeforeUnfencing(now: Instant): readonly Event[] {
    const isReady = this.#releasing === null && !this.executor.isProbing;
    if (!isReady || this.#releasable().length === 0) return [];
    return this.#releaseWithLease("this node is not unfenced", () => this.exemption.covers, now);
  }

  settle(config: ClusterConfig, units: readonly Unit[], now: Instant): readonly Event[] {
    if (this.#awaitsPeersSince !== null) this.exemption.updateForShutdown(config);
    else this.exemption.update(config, this.mayRun(config, now));
    this.#probeIfLeaseEnded(config, now);
    const events = [...this.#releaseIfUnheard(config, units, now)];
    if (this.#releasing !== null) events.push(...this.#continueRelease(config, now));
    if (this.#releasing !== null) return events;
    if (this.#phase === "starting" && this.#knowsItsPeers(now)) this.#phase = "ready";
    return this.#leaving && this.#phase !== "left"
      ? [...events, ...this.#handOver(config, now)]
      : events;
  }

  /** Whether this node may start resources and keep those that it runs. */
  mayRun(config: ClusterConfig, now: Instant): boolean {
    return this.#releasing === null && this.isCountedOn(config, now);
  }

  /**
   * True if no other node can have taken over this node's resources, or if `no_quorum` accepts that
   * risk.
   */
  isCountedOn(config: ClusterConfig, now: Instant): boolean {
    return !isQuorumBound(config) || this.membership.hasQuorumLease(now);
  }

  /** The other nodes will assume that nothing runs here, so a manual start must be found and undone. */
  #probeIfLeaseEnded(config: ClusterConfig, now: Instant): void {
    const hasLease = this.isCountedOn(config, now);
    if (this.#hadLease && !hasLease) {
      this.executor.reprobe((id, tag) => tag !== undefined && !this.exemption.covers(id));
    }
    this.#hadLease = hasLease;
  }

  /**
   * Begins a local stop if the lease has expired, so that the resources are down before peers take
   * over.
   */
  #releaseIfUnheard(config: ClusterConfig, units: readonly Unit[], now: Instant): readonly Event[] {
    if (this.#releasing !== null || this.mayRun(config, now)) return [];
    // A daemon that starts without a lease gets one round of heartbeats to obtain one.
    if (this.executor.isProbing && this.membership.listening(now) < config.keepalive / 2) return [];
    const keeps = config.noQuorum === "demote"
      ? this.#keptWhenDemoting(units)
      : this.exemption.covers;
    if (this.#releasable(keeps).length === 0) return [];
    const why = this.membership.isolation.needsPeer
      ? "this node lost contact with its peer and all ping nodes"
      : isPair(config)
      ? "the peer is not receiving this node's heartbeats and is about to take over"
      : "too few nodes acknowledge this node's heartbeats to keep quorum";
    // Pacemaker: no-quorum-policy=suicide. The local stop also runs, in case the panic command
    // leaves the host up.
    if (config.noQuorum === "fence") this.#panic = why;
    return this.#release(why, false, keeps, now);
  }

  /** Exempt resources, and healthy instances of promotable clones that are not promoted. */
  #keptWhenDemoting(units: readonly Unit[]): Which {
    const promotable = new Set(
      units.filter(({ clone }) => clone?.meta.promotable === true)
        .flatMap(({ members }) => members.map(({ id }) => id)),
    );
    return (id) =>
      this.exemption.covers(id) ||
      (promotable.has(baseOf(id)) && this.executor.isUnpromoted(id));
  }

  /**
   * The active resources that a local stop must stop, excluding those whose stop has already
   * failed.
   */
  #releasable(keeps: Which = this.exemption.covers): readonly ResourceId[] {
    const stuck = this.executor.stuck();
    return this.executor.active().filter((id) => !keeps(id) && !stuck.includes(id));
  }

  #release(why: string, mute: boolean, keeps: Which, now: Instant): readonly Event[] {
    this.#releasing = { since: now, mute, keeps };
    const resources = this.#releasable(keeps);
    const steppedDown = this.leadership.coordinating === null ? [] : this.leadership.stepDown(now);
    return [{ kind: "releasing", why, resources }, ...steppedDown];
  }

  #releaseWithLease(why: string, keepsWithLease: () => Which, now: Instant): readonly Event[] {
    const events = this.#release(why, false, keepsWithLease(), now);
    this.#releasing = { since: now, mute: false, keeps: this.exemption.covers, keepsWithLease };
    return events;
  }

  #stopSteps(config: ClusterConfig): readonly StopStep[] {
    if (this.#stopOrder?.config !== config) this.#stopOrder = { config, steps: stopOrder(config) };
    return this.#stopOrder.steps;
  }

  #continueRelease(config: ClusterConfig, now: Instant): readonly Event[] {
    if (this.#releasing === null) return [];
    const { since: start, mute, keeps, keepsWithLease } = this.#releasing;
    const spared = keepsWithLease && this.isCountedOn(config, now) ? keepsWithLease() : keeps;
    if (!this.executor.release(this.#stopSteps(config), spared)) return [];
    const took = since(start, now);
    this.#releasing = null;
    // The node ignored all messages during the stop, so its wait for peers restarts now.
    if (mute) this.membership.startOver(now);
    return [{ kind: "released", took }];
  }

  /**
   * True if start-up is complete: a DC is connected, or all peers are connected or off, or initdead
   * has passed and all peers are alive or off. With `wait_for_all`, all nodes must first have been
   * online together.
   */
  #knowsItsPeers(now: Instant): boolean {
    const { membership } = this;
    if (membership.waitsFor.length > 0) return false;
    const heard = (name: NodeName) =>
      membership.off(name) || membership.peer(name).kind === "alive";
    return this.leadership.mutualPeers().some(({ keepalive }) => keepalive.leads !== null) ||
      membership.names.every((name) => membership.mutual(name) || membership.off(name)) ||
      (membership.waitedLongEnough(now) && membership.names.every(heard));
  }

  /**
   * Continues the shutdown. The DC moves the resources away; without a DC, or if the DC cannot,
   * this node stops them. The node leaves only after every probe has finished, because unknown is
   * not stopped.
   */
  #handOver(config: ClusterConfig, now: Instant): readonly Event[] {
    const { executor, exemption } = this;
    if (this.#phase !== "leaving") executor.reprobe((_id, tag) => tag !== undefined);
    this.#phase = "leaving";
    if (executor.isProbing) return [];
    const remains = this.leftByShutdown(config);
    if (executor.active().every(remains)) {
      return executor.isStopping ? [] : this.#leaveOnceAcknowledged(config, now);
    }
    this.#awaitsPeersSince = null;
    if (this.leadership.coordinator === null) {
      const keeps: Which = (id) => remains(id) && exemption.covers(id);
      return this.#release("hb is shutting down and there is no DC", false, keeps, now);
    }
    if (!this.progress.hasStalled(config, now)) return [];
    const why =
      "hb is shutting down and the DC cannot plan their stops; check the order constraints";
    return this.#releaseWithLease(why, () => this.leftByShutdown(config), now);
  }

  /** Resources keep running without hb only if the other nodes know about them. */
  #leaveOnceAcknowledged(config: ClusterConfig, now: Instant): readonly Event[] {
    this.exemption.updateForShutdown(config);
    this.#awaitsPeersSince ??= now;
    if (this.#releasable().length === 0) {
      this.#phase = "left";
      const [running, stopFailed] = [this.executor.active(), this.executor.stuck()];
      return [{
        kind: "left",
        ...running.length === 0 ? {} : { running },
        ...stopFailed.length === 0 ? {} : { stopFailed },
      }];
    }
    if (since(this.#awaitsPeersSince, now) < config.deadtime) return [];
    const why = "hb is shutting down and no majority of nodes acknowledged that they keep running";
    return this.#release(why, false, this.exemption.covers, now);
  }
}
