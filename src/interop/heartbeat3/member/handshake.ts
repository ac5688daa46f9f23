/**
 * Implements Heartbeat's takeover protocol for `auto_failback on` and `off`.
 *
 * Each node tells its peer which resource groups it runs, and whether its state is stable. Once
 * both nodes are stable, each group that runs nowhere starts on its preferred node. These messages
 * move groups from one node (the giver) to the other (the taker):
 *
 *     giver ─► taker   ask_resources me      offers the groups
 *     giver ◄─ taker   ask_resources other   accepts them
 *     giver ─► taker   resource              advertises what the giver keeps
 *     giver ─► taker   ask_resources done    the groups have stopped
 *     giver ◄─ taker   ask_resources done    the groups have started
 *     giver ◄─ taker   resource              advertises what the taker now owns
 */
import { heartbeatMessageFieldValue, type ReceivedHeartbeatMessage } from "../protocol/mod.ts";
import {
  earliestInstant,
  type Instant,
  instantAfter,
  type Millis,
  NEVER,
} from "../../../model/mod.ts";
import type { HaresourcesGroupReconciler } from "./group_runner.ts";
import {
  formatResourceGroupOwnership,
  ownershipMaskFromOtherNodesView,
  OWNS_ALL_RESOURCE_GROUPS,
  OWNS_GROUPS_PREFERRING_PEER,
  OWNS_GROUPS_PREFERRING_SELF,
  OWNS_NO_RESOURCE_GROUPS,
  parseResourceGroupOwnership,
  type ResourceGroupOwnershipMask,
} from "./group_ownership.ts";
import type { HaresourcesLine } from "./haresources_lines.ts";
import type { GroupOwnershipProtocol, GroupOwnershipProtocolContext } from "./takeover.ts";

/**
 * Both timeouts have the same values as in Heartbeat. If both nodes start together, they wait for
 * `START_DELAY` before starting resource groups. During a handover of groups, a node waits up to
 * `REPLY_TIMEOUT` for its peer's reply.
 */
const START_DELAY: Millis = 10_000;
const REPLY_TIMEOUT: Millis = 10_000;

/**
 * The delay before this node takes over resource groups that no node owns. The peer may have just
 * started them, and its message may still be in transit.
 */
const UNOWNED_GROUP_DELAY: Millis = 3000;
/**
 * How long both nodes may run the same resource groups after a network partition heals. A peer that
 * runs Heartbeat normally stops its copies within seconds. After this timeout, this node stops its
 * own copies instead.
 */
const SPLIT_BRAIN_TIMEOUT: Millis = 10_000;

/** As in Heartbeat, a group that failed to start is handed to the peer after this delay. */
const FAILED_START_HANDOVER_DELAY: Millis = 30_000;

type Stage = "waiting" | "starting" | "undecided" | "settled" | "leaving" | "left";

/**
 * The state of a handover of resource groups from one node (the giver) to the other (the taker).
 * `what` selects the groups, as seen from the giver: Heartbeat's "local" groups are those whose
 * preferred node is the giver.
 */
type Handover =
  | {
    readonly role: "giver";
    step: "asks" | "stops" | "waits";
    what: ResourceGroupOwnershipMask;
    until: Instant;
  }
  | {
    readonly role: "taker";
    step: "waits" | "starts";
    what: ResourceGroupOwnershipMask;
    until: Instant;
  };

export class Heartbeat3TakeoverHandshake implements GroupOwnershipProtocol {
  #stage: Stage = "waiting";
  #held: ResourceGroupOwnershipMask = OWNS_NO_RESOURCE_GROUPS;
  #theirs: ResourceGroupOwnershipMask = OWNS_NO_RESOURCE_GROUPS;
  #isPartnerSettled = false;
  #handover: Handover | null = null;
  /**
   * The resource groups that this node took over while its peer was unreachable. The peer may still
   * be running them.
   */
  #taken: ResourceGroupOwnershipMask = OWNS_NO_RESOURCE_GROUPS;
  /**
   * True if `auto_failback` requires this node to return resource groups to its peer. This covers
   * groups taken over after the peer failed or shut down. It excludes groups that were moved
   * manually.
   */
  #owesFailback = false;
  /** True while this node starts groups that it took over. It notifies the peer once they run. */
  #isTakingOver = false;
  #claimAt: Instant = NEVER;
  #conflictSince: Instant | null = null;
  #givenUpAt: Instant | null = null;
  /**
   * The generation and sequence number of the peer's latest `resource` message, used to ignore
   * older messages that arrive late.
   */
  #latest = { generation: 0, seq: 0 };

  constructor(
    private readonly host: GroupOwnershipProtocolContext,
    private readonly groups: HaresourcesGroupReconciler,
    private readonly lines: () => readonly HaresourcesLine[],
  ) {}

  get isIdle(): boolean {
    return this.#handover === null && !this.#isTakingOver && this.#stage === "settled" &&
      this.groups.isDone;
  }

  get hasLeft(): boolean {
    return this.#stage === "left";
  }

  get theirs(): ResourceGroupOwnershipMask {
    return this.#theirs;
  }

  begin(): void {
    this.#held = this.lines().filter(({ unit }) => this.groups.running.includes(unit.name))
      .reduce((held, { side }) => held | side, OWNS_NO_RESOURCE_GROUPS);
    this.#stage = "starting";
    this.host.send({ t: "starting" });
    this.#hold(this.#held);
  }

  receive(received: ReceivedHeartbeatMessage, now: Instant): void {
    if (this.#stage === "waiting" || this.#stage === "left") return;
    switch (received.type) {
      case "starting":
        this.#isPartnerSettled = false;
        return this.#sendHoldings();
      case "resource":
        return this.#receiveHoldings(received, now);
      case "ask_resources":
        return this.#receiveHandoverMessage(received, now);
      case "hb_takeover": {
        const wanted =
          parseResourceGroupOwnership(heartbeatMessageFieldValue(received.message, "rsc_hold")) ??
            OWNS_ALL_RESOURCE_GROUPS;
        this.give(ownershipMaskFromOtherNodesView(wanted), now);
      }
    }
  }

  partnerGone(how: "silent" | "left"): void {
    this.#handover = null;
    this.#isPartnerSettled = true;
    this.#theirs = OWNS_NO_RESOURCE_GROUPS;
    if (this.#stage === "leaving" || this.#stage === "left") return;
    this.#taken = how === "silent"
      ? OWNS_ALL_RESOURCE_GROUPS & ~this.#held
      : OWNS_NO_RESOURCE_GROUPS;
    this.#owesFailback = true;
    this.#stage = "settled";
    this.#takeMore(OWNS_ALL_RESOURCE_GROUPS);
  }

  partnerReturned(): void {
    if (this.#stage !== "settled") return;
    this.#theirs = ownershipMaskFromOtherNodesView(
      OWNS_ALL_RESOURCE_GROUPS & ~this.#held | this.#taken,
    );
    this.#isPartnerSettled = true;
    this.#isTakingOver = false;
    this.#hold(this.#held & ~this.#taken);
    this.#taken = OWNS_NO_RESOURCE_GROUPS;
    this.#sendHoldings();
  }

  partnerRestarted(): void {
    this.#isPartnerSettled = false;
    this.#taken = OWNS_NO_RESOURCE_GROUPS;
    if (this.#handover?.role === "taker" && this.#handover.step === "starts") {
      this.#isTakingOver = true;
    }
    this.#handover = null;
  }

  give(what: ResourceGroupOwnershipMask, now: Instant): string | null {
    const why = this.#handoverRefusal();
    if (why !== null) return why;
    this.#isPartnerSettled = false;
    this.#handover = { role: "giver", step: "asks", what, until: instantAfter(now, REPLY_TIMEOUT) };
    this.#sendHandoverMessage("me", what);
    return null;
  }

  take(what: ResourceGroupOwnershipMask): string | null {
    const why = this.#handoverRefusal();
    if (why === null) {
      this.host.send({ t: "hb_takeover", rsc_hold: formatResourceGroupOwnership(what) });
    }
    return why;
  }

  leave(): void {
    if (this.#stage === "leaving" || this.#stage === "left") return;
    this.#stage = "leaving";
    this.#handover = null;
    this.#isTakingOver = false;
    this.#hold(OWNS_NO_RESOURCE_GROUPS);
    this.#sendHoldings("shutdown");
  }

  settle(now: Instant): void {
    if (this.#stage === "leaving" && this.groups.isDone) {
      this.#stage = "left";
      return this.host.send({ t: "shutdone", st: "dead" });
    }
    if (this.#stage === "undecided") {
      if (this.#claimAt === NEVER) this.#claimAt = instantAfter(now, START_DELAY);
      if (this.#claimAt <= now) this.#decide();
    }
    this.#advanceHandover(now);
    if (this.#stage !== "settled" || this.#handover !== null) return;
    if (this.#isTakingOver && this.groups.isDone) {
      this.#isTakingOver = false;
      this.#sendHoldings("req_our_resources()");
    }
    const isStable = this.#isPartnerSettled && !this.#isTakingOver && this.host.isPartnerActive();
    this.#resolveOwnershipConflict(isStable, now);
    const owes = this.#owesFailback && (this.#held & OWNS_GROUPS_PREFERRING_PEER) !== 0 &&
      this.host.isAutoFailback();
    if (isStable && owes) {
      this.#owesFailback = false;
      this.give(OWNS_GROUPS_PREFERRING_PEER, now);
    }
    this.#passOnGivenUp(isStable, now);
  }

  deadline(): Instant {
    return earliestInstant(
      this.#stage === "undecided" ? this.#claimAt : NEVER,
      this.#handover?.until ?? NEVER,
      this.#conflictSince === null ? NEVER : instantAfter(this.#conflictSince, UNOWNED_GROUP_DELAY),
      this.#givenUpAt === null ? NEVER : instantAfter(this.#givenUpAt, FAILED_START_HANDOVER_DELAY),
    );
  }

  #handoverRefusal(): string | null {
    if (!this.host.isPartnerActive()) return "the peer is offline";
    const isStable = this.#stage === "settled" && this.#isPartnerSettled &&
      this.#handover === null &&
      !this.#isTakingOver;
    return isStable ? null : "a resource transition is in progress; try again in a few seconds";
  }

  #receiveHoldings({ message, generation, seq }: ReceivedHeartbeatMessage, now: Instant): void {
    const held = parseResourceGroupOwnership(heartbeatMessageFieldValue(message, "rsc_hold"));
    const { generation: lastGeneration, seq: last } = this.#latest;
    if (held === null || (generation === lastGeneration && seq < last)) return;
    this.#latest = { generation, seq };
    const isWhole = heartbeatMessageFieldValue(message, "rtype") === "full" ||
      held === OWNS_NO_RESOURCE_GROUPS;
    this.#theirs = isWhole ? held : this.#theirs | held;
    const isSettled = heartbeatMessageFieldValue(message, "isstable");
    if (isSettled === "0") {
      this.#isPartnerSettled = false;
      if (this.#stage === "starting") this.#stage = "undecided";
      // The peer has begun to stop the groups that it hands over. Cancel the timeout, because
      // stopping may take arbitrarily long.
      if (this.#handover?.role === "taker") this.#handover.until = NEVER;
    }
    if (isSettled !== "1") return;
    const wasSettled = this.#isPartnerSettled;
    this.#isPartnerSettled = true;
    if (this.#stage === "starting" || this.#stage === "undecided") {
      // Give up the resource groups that the peer now reports as its own.
      this.#hold(this.#held & ~ownershipMaskFromOtherNodesView(this.#theirs));
      return this.#decide();
    }
    if (!wasSettled) this.#sendHoldings();
    this.#conflictSince = this.#conflictSince === null ? null : now;
  }

  /**
   * Ends the startup phase. This node starts the resource groups for which it is the preferred
   * node, unless the peer runs them.
   */
  #decide(): void {
    this.#stage = "settled";
    if ((this.#theirs & OWNS_GROUPS_PREFERRING_PEER) === 0) {
      this.#takeMore(OWNS_GROUPS_PREFERRING_SELF);
    }
    this.#sendHoldings();
  }

  #receiveHandoverMessage({ message }: ReceivedHeartbeatMessage, now: Instant): void {
    const what = parseResourceGroupOwnership(heartbeatMessageFieldValue(message, "rsc_hold")) ??
      OWNS_ALL_RESOURCE_GROUPS;
    const info = heartbeatMessageFieldValue(message, "info");
    const handover = this.#handover;
    if (info === "me") {
      if (this.#handoverRefusal() !== null) return;
      this.#isPartnerSettled = false;
      this.#handover = {
        role: "taker",
        step: "waits",
        what,
        until: instantAfter(now, REPLY_TIMEOUT),
      };
      return this.#sendHandoverMessage("other", what);
    }
    if (info === "other" && handover?.role === "giver" && handover.step === "asks") {
      handover.step = "stops";
      handover.until = NEVER;
      handover.what = what;
      this.#hold(this.#held & ~what);
      return this.#sendHoldings("standby");
    }
    if (info !== "done" || handover === null) return;
    if (handover.role === "taker" && handover.step === "waits") {
      handover.step = "starts";
      handover.what = what;
      this.#hold(this.#held | ownershipMaskFromOtherNodesView(what));
    } else if (handover.role === "giver" && handover.step === "waits") {
      this.#handover = null;
      this.#sendHoldings();
    }
  }

  /** Advances the handover after a reply, a stop or a start, and abandons it on a timeout. */
  #advanceHandover(now: Instant): void {
    const handover = this.#handover;
    // Heartbeat silently ignores a handover request while it is busy, so give up after a timeout.
    if (handover !== null && handover.until <= now) {
      this.#handover = null;
      this.#isPartnerSettled = true;
      return this.#sendHoldings();
    }
    if (handover === null || !this.groups.isDone) return;
    if (handover.role === "giver" && handover.step === "stops") {
      handover.step = "waits";
      this.#sendHandoverMessage("done", handover.what);
    }
    if (handover.role === "taker" && handover.step === "starts") {
      this.#handover = null;
      this.#sendHandoverMessage("done", handover.what);
      this.#sendHoldings();
    }
  }

  /**
   * Repairs conflicts with the peer about who runs a resource group. If neither node runs the
   * groups whose preferred node is this one, this node starts them. If both nodes run a group, this
   * node stops it.
   */
  #resolveOwnershipConflict(isStable: boolean, now: Instant): void {
    const both = this.#held & ownershipMaskFromOtherNodesView(this.#theirs);
    const isOrphaned = ((this.#held | ownershipMaskFromOtherNodesView(this.#theirs)) &
      OWNS_GROUPS_PREFERRING_SELF) === 0;
    if (!isStable || (both === OWNS_NO_RESOURCE_GROUPS && !isOrphaned)) {
      this.#conflictSince = null;
      return;
    }
    this.#conflictSince ??= now;
    if (
      instantAfter(this.#conflictSince, isOrphaned ? UNOWNED_GROUP_DELAY : SPLIT_BRAIN_TIMEOUT) >
      now
    ) {
      return;
    }
    this.#conflictSince = null;
    if (isOrphaned) this.#takeMore(OWNS_GROUPS_PREFERRING_SELF);
    else this.#hold(this.#held & ~both);
    this.#sendHoldings();
  }

  #passOnGivenUp(isStable: boolean, now: Instant): void {
    const given = this.lines().filter(({ unit }) => this.groups.givenUp.includes(unit.name));
    if (given.length === 0) this.#givenUpAt = null;
    else this.#givenUpAt ??= now;
    if (
      this.#givenUpAt === null || !isStable ||
      instantAfter(this.#givenUpAt, FAILED_START_HANDOVER_DELAY) > now
    ) return;
    this.#givenUpAt = null;
    this.give(given.reduce((all, { side }) => all | side, OWNS_NO_RESOURCE_GROUPS), now);
  }

  #takeMore(what: ResourceGroupOwnershipMask): void {
    if ((what & ~this.#held) === 0) return;
    this.#isTakingOver = true;
    this.#hold(this.#held | what);
  }

  #hold(held: ResourceGroupOwnershipMask): void {
    this.#held = held;
    this.groups.want(
      this.lines().filter(({ side }) => (side & held) !== 0).map(({ unit }) => unit.name),
    );
  }

  #sendHoldings(info: string | null = null): void {
    const isSettled = this.#stage === "settled" && this.#handover === null;
    this.host.send({
      t: "resource",
      rsc_hold: formatResourceGroupOwnership(this.#held),
      rtype: "full",
      isstable: isSettled ? "1" : "0",
      info,
    });
  }

  #sendHandoverMessage(info: "me" | "other" | "done", what: ResourceGroupOwnershipMask): void {
    this.host.send({ t: "ask_resources", rsc_hold: formatResourceGroupOwnership(what), info });
  }
}
