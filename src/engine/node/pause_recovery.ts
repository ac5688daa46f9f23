/**
 * Delays the stops that follow a long pause of this daemon, if they are likely to be needless.
 *
 * To stop at once would interrupt a service that no peer has taken over. The wait is short, and
 * concerns only resources that may overlap:
 * - If the pause ended within `deadtime`, an address that allows a stand-in waits for the lease.
 * - In a pair, the heartbeats that wait in the socket list what the peer has left here
 *   (`service_hold.ts`). A paused host has received none.
 */
import { holdingServicesOf } from "../../config/mod.ts";
import {
  type ClusterConfig,
  earliestInstant,
  type Instant,
  instantAfter,
  type Millis,
  NEVER,
  type NodeName,
  type ResourceId,
  resourcesNeedingProofByDefault,
  standInResourcesOf,
} from "../../model/mod.ts";
import { type Executor, resourceIdWithoutInstanceNumber } from "../executor/mod.ts";
import type { Membership } from "../membership/mod.ts";

const HEARTBEATS = 3;
const READING: Millis = 50;
/** After a gap of this part of `deadtime`, the next heartbeat still prevents a takeover. */
const TIMELY = 0.98;

/** Until deadtime, heartbeats prevent a takeover. Later they would disturb one. */
export const stopAfterGap = (gap: Millis, deadtime: Millis): { why: string; mute: boolean } => ({
  why: `this node stalled for ${Math.round(gap)} ms`,
  mute: gap >= deadtime,
});

export class PauseRecovery {
  #gap: Millis = 0;
  #keepsAddressesUntil: Instant = NEVER;
  #readsUntil: Instant = NEVER;

  constructor(
    private readonly self: NodeName,
    private readonly membership: Pick<Membership, "deadtime">,
    private readonly executor: Pick<Executor, "active">,
  ) {}

  /** @param gap the time since this node's last heartbeat. */
  begin(gap: Millis, config: ClusterConfig, now: Instant): void {
    if (config.watchdog !== null) return;
    // A second pause must not hide that the first one allowed a takeover.
    this.#gap = this.isReading ? this.#gap + gap : gap;
    const isTimely = this.#gap < TIMELY * this.membership.deadtime;
    this.#keepsAddressesUntil = isTimely ? instantAfter(now, HEARTBEATS * config.keepalive) : NEVER;
    const active = new Set(this.executor.active().map(resourceIdWithoutInstanceNumber));
    const mayBeSpared = !active.isDisjointFrom(holdingServicesOf(config, this.self)) &&
      active.isDisjointFrom(resourcesNeedingProofByDefault(config));
    if (mayBeSpared) this.#readsUntil = instantAfter(now, READING);
  }

  get deadline(): Instant {
    return earliestInstant(this.#readsUntil, this.#keepsAddressesUntil);
  }

  /** True while this node reads the waiting heartbeats. It must not join meanwhile. */
  get isReading(): boolean {
    return this.#readsUntil !== NEVER;
  }

  get isSilent(): boolean {
    return this.isReading && stopAfterGap(this.#gap, this.membership.deadtime).mute;
  }

  keeps(id: ResourceId, config: ClusterConfig): boolean {
    return this.isReading ||
      (this.#keepsAddressesUntil !== NEVER && standInResourcesOf(config).has(id));
  }

  /** Returns the length of the pause, once, when the reading has ended. */
  settle(now: Instant): Millis | null {
    if (now >= this.#keepsAddressesUntil) this.#keepsAddressesUntil = NEVER;
    if (now < this.#readsUntil) return null;
    this.#readsUntil = NEVER;
    return this.#gap;
  }
}
