/**
 * The protocol by which two Heartbeat nodes agree on the owner of each group. `handshake.ts`
 * implements `auto_failback on` and `off`, and `legacy.ts` implements `auto_failback legacy`.
 */
import type { ReceivedMessage } from "../protocol/mod.ts";
import type { Instant, NodeName } from "../../../model/mod.ts";
import type { GroupOwnership } from "./group_ownership.ts";

export interface TakeoverProtocol {
  /** Joins the cluster. Groups that already run on this node keep running. */
  begin(now: Instant): void;
  hear(heard: ReceivedMessage, now: Instant): void;
  /** Takes over the peer's groups after it was declared dead or has shut down. */
  partnerGone(how: "silent" | "left"): void;
  /**
   * Gives back the groups taken over from a peer that was declared dead but was only unreachable.
   */
  partnerReturned(): void;
  partnerRestarted(): void;
  /** Hands these groups to the peer (hb_standby). Returns null, or the reason for a refusal. */
  give(what: GroupOwnership, now: Instant): string | null;
  /**
   * Requests these groups from the peer (hb_takeover). Returns null, or the reason for a refusal.
   */
  take(what: GroupOwnership): string | null;
  /** Stops all groups, then sends `shutdone`. */
  leave(): void;
  settle(now: Instant): void;
  deadline(): Instant;
  /** True if no group is moving between the nodes. */
  readonly isAtRest: boolean;
  /** True once all groups have stopped and `shutdone` was sent. */
  readonly hasLeft: boolean;
  /** The groups that the peer owns, from the peer's point of view. */
  readonly theirs: GroupOwnership;
}

/** The engine functions that both takeover protocols use. */
export interface TakeoverHost {
  readonly partner: NodeName;
  /** Sends a message with these fields. */
  say(fields: Readonly<Record<string, string | null>>): void;
  /** Whether the peer is alive and its status is `active`. */
  isPartnerActive(): boolean;
  isAutoFailback(): boolean;
}
