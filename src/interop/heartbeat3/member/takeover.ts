/**
 * How two nodes agree on who holds which groups, in Heartbeat's protocol: with `auto_failback on`
 * and `off` by `handshake.ts`, with `auto_failback legacy` by `legacy.ts`.
 */
import type { ReceivedMessage } from "../protocol/mod.ts";
import type { Instant, NodeName } from "../../../model/mod.ts";
import type { Holdings } from "./holdings.ts";

export interface Takeover {
  /** This node is a member from now on. What runs here goes on. */
  begin(now: Instant): void;
  hear(heard: ReceivedMessage, now: Instant): void;
  /** The partner is silent, or has left. Its groups are this node's. */
  partnerGone(how: "silent" | "left"): void;
  /** The partner was only cut off. Groups that were taken over are given back. */
  partnerReturned(): void;
  partnerRestarted(): void;
  /** hb_standby: the other node takes these groups. Null: accepted; else why not. */
  give(what: Holdings, now: Instant): string | null;
  /** hb_takeover: this node takes these groups. Null: accepted; else why not. */
  take(what: Holdings): string | null;
  /** Stops all groups, then says good-bye. */
  leave(): void;
  settle(now: Instant): void;
  deadline(): Instant;
  /** No group is on its way from one node to the other. */
  readonly isAtRest: boolean;
  /** All groups are stopped, and the good-bye was sent. */
  readonly hasLeft: boolean;
  /** What the partner holds, from its own point of view. */
  readonly theirs: Holdings;
}

/** What both ways need from the engine. */
export interface TakeoverHost {
  readonly partner: NodeName;
  /** Sends a message with these fields. */
  say(fields: Readonly<Record<string, string | null>>): void;
  /** The partner is alive and takes part. */
  isPartnerActive(): boolean;
  isAutoFailback(): boolean;
}
