/**
 * Decides what the successor of a hung daemon does with the resources that still run.
 *
 * Its lease expired during the hang. Stopping at once would interrupt the service if all nodes hung,
 * and permanently if they keep hanging in turn. Adopting would show the DC two copies if a peer has
 * taken over. So the first evidence decides:
 * - A peer's daemon has outlived the hang, and so has declared this node dead: stop the resources.
 * - This node gains a lease: adopt them.
 * - No lease comes in the time that the peers need to be replaced too: the usual rules apply.
 */
import type { Membership } from "../membership/mod.ts";
import {
  type ClusterConfig,
  type InheritedLease,
  type Instant,
  instantAfter,
  isVirtualIp,
  type Millis,
  type ResourceId,
  safetyPolicyOf,
} from "../../model/mod.ts";

/**
 * A peer that hung slightly later is replaced within one timeout, and a node of a pair gains a lease
 * without its peer after `initdead`. Half a timeout more covers the start or the fencing.
 */
const waitAfterHang = (timeout: Millis, config: ClusterConfig): Millis =>
  Math.max(timeout, safetyPolicyOf(config).allowsSurvivor ? config.initdead : 0) + timeout / 2;

export class HangRecovery {
  /** The end of the wait for evidence. Null if there was no hang, or the wait is over. */
  #until: Instant | null;

  /**
   * @param timeout see `NodeEngineOptions.hangTimeout`.
   * @param heard the last message that the hung daemon received from each peer.
   */
  constructor(
    private readonly membership: Membership,
    timeout: Millis | undefined,
    private readonly heard: InheritedLease["heard"],
    config: ClusterConfig,
    now: Instant,
  ) {
    this.#until = timeout === undefined ? null : instantAfter(now, waitAfterHang(timeout, config));
  }

  /** Takes in new evidence. Returns true, once, if the resources must be given up. */
  settle(hasLease: boolean, now: Instant): boolean {
    if (this.#until === null) return false;
    const survivors = this.membership.names.flatMap((name) => {
      const peer = this.membership.peer(name);
      return peer.kind === "alive" && peer.generation === this.heard[name]?.generation ? peer : [];
    });
    // Only a heartbeat lists the resources that the peer has left here.
    const isOutlived = survivors.some(({ keepalive }) => keepalive !== null);
    if (survivors.length > 0 && !isOutlived && now < this.#until) return false;
    if (isOutlived || hasLease || now >= this.#until) this.#until = null;
    return isOutlived;
  }

  /**
   * True if these resources may keep running during the wait, although this node has no lease. The
   * silence can also be a network partition, so data waits only if fencing protects it, or in a
   * pair that a partition splits anyway.
   */
  spares(resources: readonly ResourceId[], config: ClusterConfig): boolean {
    if (this.#until === null || config.watchdog !== null) return false;
    if (this.membership.isolation.isIsolated) return false;
    const { allowsSurvivor, fences, powersOffFirst } = safetyPolicyOf(config);
    const isAddress = (id: ResourceId): boolean =>
      config.resources.some((one) => one.id === id && isVirtualIp(one.agent));
    return powersOffFirst || (allowsSurvivor && !fences) || resources.every(isAddress);
  }
}
