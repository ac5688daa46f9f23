/**
 * The protocol by which two Heartbeat nodes agree on the owner of each group. `handshake.ts`
 * implements `auto_failback on` and `off`, and `legacy.ts` implements `auto_failback legacy`.
 */
import type { ReceivedHeartbeatMessage } from "../protocol/mod.ts";
import type { Instant, NodeName } from "../../../model/mod.ts";
import type { ResourceGroupOwnershipMask } from "./group_ownership.ts";

export interface GroupOwnershipProtocol {
  /** Joins the cluster. Groups that already run on this node keep running. */
  begin(now: Instant): void;
  receive(received: ReceivedHeartbeatMessage, now: Instant): void;
  /** Takes over the peer's groups after it was declared dead or has shut down. */
  partnerGone(how: "silent" | "left"): void;
  /**
   * Called when a peer that was declared dead turns out to have been only unreachable. Gives back
   * the groups that this node took over from it.
   */
  partnerReturned(): void;
  partnerRestarted(): void;
  /** Hands these groups to the peer (hb_standby). Returns null, or the reason for a refusal. */
  give(what: ResourceGroupOwnershipMask, now: Instant): string | null;
  /**
   * Asks the peer to hand over these resource groups, as Heartbeat's hb_takeover does. Returns null
   * on success, or the reason for a refusal.
   */
  take(what: ResourceGroupOwnershipMask): string | null;
  /** Stops all groups, then announces the shutdown to the peer with a `shutdone` message. */
  leave(): void;
  settle(now: Instant): void;
  deadline(): Instant;
  /** True if no group is moving between the nodes. */
  readonly isIdle: boolean;
  /** True once all groups have stopped and the shutdown was announced to the peer. */
  readonly hasLeft: boolean;
  /**
   * The resource groups that the peer owns. The value is from the peer's point of view: "local"
   * means the peer's own groups, and "foreign" means this node's groups.
   */
  readonly theirs: ResourceGroupOwnershipMask;
}

/**
 * The services that `Heartbeat3MemberEngine` provides to a `GroupOwnershipProtocol`: sending
 * messages, and querying the peer's state and the configuration.
 */
export interface GroupOwnershipProtocolContext {
  readonly partner: NodeName;
  /** Sends the peer a Heartbeat message with these fields. */
  send(fields: Readonly<Record<string, string | null>>): void;
  /** Whether the peer is alive and its status is `active`. */
  isPartnerActive(): boolean;
  isAutoFailback(): boolean;
}
