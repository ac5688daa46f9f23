/**
 * Delays the stops that follow a long pause of this daemon, if they are likely to be needless.
 *
 * To stop at once would interrupt a service that no peer has taken over. The wait lasts a few
 * heartbeats, and concerns only resources that may overlap:
 * - If the pause ended within `deadtime`, an address that allows a stand-in waits for the lease.
 * - In a pair, the peer's next heartbeat lists what it has left here (`service_hold.ts`).
 */
import {
  type ClusterConfig,
  type Instant,
  instantAfter,
  type Millis,
  type NodeName,
  type ResourceId,
  resourcesNeedingProofByDefault,
  standInResourcesOf,
} from "../../model/mod.ts";
import { type Executor, resourceIdWithoutInstanceNumber } from "../executor/mod.ts";
import type { Membership } from "../membership/mod.ts";
import { holdingServicesOf } from "./safeguards/service_hold.ts";

const HEARTBEATS = 3;
/** After a gap of this part of `deadtime`, the next heartbeat still prevents a takeover. */
const TIMELY = 0.98;

/** Until deadtime, heartbeats prevent a takeover. Later they would disturb one. */
export const stopAfterGap = (gap: Millis, deadtime: Millis): { why: string; mute: boolean } => ({
  why: `this node stalled for ${Math.round(gap)} ms`,
  mute: gap >= deadtime,
});

export class PauseRecovery {
  #wait: { readonly gap: Millis; readonly since: Instant; readonly until: Instant } | null = null;
  #awaitsPeer: boolean = false;

  constructor(
    private readonly self: NodeName,
    private readonly membership: Membership,
    private readonly executor: Pick<Executor, "active">,
  ) {}

  /** @param gap the time since this node's last heartbeat. */
  begin(gap: Millis, config: ClusterConfig, now: Instant): void {
    const active = this.executor.active();
    const until = instantAfter(now, HEARTBEATS * config.keepalive);
    this.#wait = config.watchdog === null ? { gap, since: now, until } : null;
    const services = holdingServicesOf(config, this.self);
    this.#awaitsPeer = this.#wait !== null && active.some((id) => services.has(id)) &&
      resourcesNeedingProofByDefault(config)
        .isDisjointFrom(new Set(active.map(resourceIdWithoutInstanceNumber)));
  }

  /** While true, this node must neither join nor report, or the DC could see two copies. */
  get awaitsPeer(): boolean {
    return this.#awaitsPeer;
  }

  keeps(id: ResourceId, config: ClusterConfig): boolean {
    const isTimely = this.#wait !== null && this.#wait.gap < TIMELY * this.membership.deadtime;
    return this.#awaitsPeer || (isTimely && standInResourcesOf(config).has(id));
  }

  /** Returns the length of the pause, once, when the wait for the peer has ended. */
  settle(now: Instant): Millis | null {
    if (this.#wait === null) return null;
    const { gap, since, until } = this.#wait;
    if (now >= until) this.#wait = null;
    // An older heartbeat may have waited in the socket.
    const hasAnswered = this.membership.names.some((name) => {
      const peer = this.membership.peer(name);
      return peer.kind === "alive" && peer.keepalive !== null && (peer.echoedSentAt ?? 0) >= since;
    });
    const ends = this.#awaitsPeer && (hasAnswered || now >= until);
    if (ends) this.#awaitsPeer = false;
    return ends ? gap : null;
  }
}
