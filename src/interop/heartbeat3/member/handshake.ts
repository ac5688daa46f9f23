/**
 * The takeover protocol for `auto_failback on` and `off`. Each node advertises the groups that it
 * owns, and whether its state is stable. Once both are stable, a node takes over its own groups if
 * they have no owner. Groups move between the nodes by a handshake:
 *
 *     giver   ask_resources me ─►            ─► resource none standby, ask_resources done ─►
 *     taker               ◄─ ask_resources other                       starts, ◄─ ask_resources done, resource
 */
import { type ReceivedMessage, valueOf } from "../protocol/mod.ts";
import { earliest, type Instant, later, type Millis, NEVER } from "../../../model/mod.ts";
import type { GroupRunner } from "./group_runner.ts";
import {
  ALL,
  FOREIGN,
  type Holdings,
  holdingsWord,
  LOCAL,
  mirrored,
  NONE,
  parseHoldings,
} from "./holdings.ts";
import type { Line } from "./lines.ts";
import type { Takeover, TakeoverHost } from "./takeover.ts";

/**
 * Heartbeat's timeouts: the delay if both nodes start together, and the wait for a reply to `me`.
 */
const START_DELAY: Millis = 10_000;
const ANSWER_TIME: Millis = 10_000;

/** Groups without an owner are taken over after this delay, because a message may be in flight. */
const NOBODYS: Millis = 3000;
/**
 * After a partition heals, Heartbeat stops groups that run on both nodes within seconds. If it does
 * not, this node stops them after this timeout.
 */
const DOUBLED: Millis = 10_000;

/** As in Heartbeat, a group that failed to start is handed to the peer after this delay. */
const GIVEN_UP_FOR: Millis = 30_000;

type Stage = "waiting" | "starting" | "undecided" | "settled" | "leaving" | "left";

/** A handover in progress. `what` lists its groups from the giver's point of view. */
type Handover =
  | { readonly role: "giver"; step: "asks" | "stops" | "waits"; what: Holdings; until: Instant }
  | { readonly role: "taker"; step: "waits" | "starts"; what: Holdings; until: Instant };

export class Handshake implements Takeover {
  #stage: Stage = "waiting";
  #held: Holdings = NONE;
  #theirs: Holdings = NONE;
  #isPartnerSettled = false;
  #handover: Handover | null = null;
  /** Groups taken over from an unreachable peer, which may still run them. */
  #taken: Holdings = NONE;
  /**
   * Groups taken over after the peer's failure or shutdown fail back. Manually moved groups do not.
   */
  #owesFailback = false;
  /** True while this node starts groups that it took over. It notifies the peer once they run. */
  #takes = false;
  #claimAt: Instant = NEVER;
  #doubtSince: Instant | null = null;
  #givenUpAt: Instant | null = null;
  /**
   * The position of the peer's latest `resource` message. Older ones that arrive late are ignored.
   */
  #latest = { generation: 0, seq: 0 };

  constructor(
    private readonly host: TakeoverHost,
    private readonly groups: GroupRunner,
    private readonly lines: () => readonly Line[],
  ) {}

  get isAtRest(): boolean {
    return this.#handover === null && !this.#takes && this.#stage === "settled" &&
      this.groups.isDone;
  }

  get hasLeft(): boolean {
    return this.#stage === "left";
  }

  get theirs(): Holdings {
    return this.#theirs;
  }

  begin(): void {
    this.#held = this.lines().filter(({ unit }) => this.groups.running.includes(unit.name))
      .reduce((held, { side }) => held | side, NONE);
    this.#stage = "starting";
    this.host.say({ t: "starting" });
    this.#hold(this.#held);
  }

  hear(heard: ReceivedMessage, now: Instant): void {
    if (this.#stage === "waiting" || this.#stage === "left") return;
    switch (heard.type) {
      case "starting":
        this.#isPartnerSettled = false;
        return this.#sayHeld();
      case "resource":
        return this.#hearHeld(heard, now);
      case "ask_resources":
        return this.#hearAsked(heard, now);
      case "hb_takeover": {
        const wanted = parseHoldings(valueOf(heard.message, "rsc_hold")) ?? ALL;
        this.give(mirrored(wanted), now);
      }
    }
  }

  partnerGone(how: "silent" | "left"): void {
    this.#handover = null;
    this.#isPartnerSettled = true;
    this.#theirs = NONE;
    if (this.#stage === "leaving" || this.#stage === "left") return;
    this.#taken = how === "silent" ? ALL & ~this.#held : NONE;
    this.#owesFailback = true;
    this.#stage = "settled";
    this.#takeMore(ALL);
  }

  partnerReturned(): void {
    if (this.#stage !== "settled") return;
    this.#theirs = mirrored(ALL & ~this.#held | this.#taken);
    this.#isPartnerSettled = true;
    this.#takes = false;
    this.#hold(this.#held & ~this.#taken);
    this.#taken = NONE;
    this.#sayHeld();
  }

  partnerRestarted(): void {
    this.#isPartnerSettled = false;
    this.#taken = NONE;
    if (this.#handover?.role === "taker" && this.#handover.step === "starts") this.#takes = true;
    this.#handover = null;
  }

  give(what: Holdings, now: Instant): string | null {
    const why = this.#whyNotNow();
    if (why !== null) return why;
    this.#isPartnerSettled = false;
    this.#handover = { role: "giver", step: "asks", what, until: later(now, ANSWER_TIME) };
    this.#ask("me", what);
    return null;
  }

  take(what: Holdings): string | null {
    const why = this.#whyNotNow();
    if (why === null) this.host.say({ t: "hb_takeover", rsc_hold: holdingsWord(what) });
    return why;
  }

  leave(): void {
    if (this.#stage === "leaving" || this.#stage === "left") return;
    this.#stage = "leaving";
    this.#handover = null;
    this.#takes = false;
    this.#hold(NONE);
    this.#sayHeld("shutdown");
  }

  settle(now: Instant): void {
    if (this.#stage === "leaving" && this.groups.isDone) {
      this.#stage = "left";
      return this.host.say({ t: "shutdone", st: "dead" });
    }
    if (this.#stage === "undecided") {
      if (this.#claimAt === NEVER) this.#claimAt = later(now, START_DELAY);
      if (this.#claimAt <= now) this.#decide();
    }
    this.#goOn(now);
    if (this.#stage !== "settled" || this.#handover !== null) return;
    if (this.#takes && this.groups.isDone) {
      this.#takes = false;
      this.#sayHeld("req_our_resources()");
    }
    const isCalm = this.#isPartnerSettled && !this.#takes && this.host.isPartnerActive();
    this.#resolveDoubt(isCalm, now);
    const owes = this.#owesFailback && (this.#held & FOREIGN) !== 0 && this.host.isAutoFailback();
    if (isCalm && owes) {
      this.#owesFailback = false;
      this.give(FOREIGN, now);
    }
    this.#passOnGivenUp(isCalm, now);
  }

  deadline(): Instant {
    return earliest(
      this.#stage === "undecided" ? this.#claimAt : NEVER,
      this.#handover?.until ?? NEVER,
      this.#doubtSince === null ? NEVER : later(this.#doubtSince, NOBODYS),
      this.#givenUpAt === null ? NEVER : later(this.#givenUpAt, GIVEN_UP_FOR),
    );
  }

  #whyNotNow(): string | null {
    if (!this.host.isPartnerActive()) return "the peer is offline";
    const isCalm = this.#stage === "settled" && this.#isPartnerSettled && this.#handover === null &&
      !this.#takes;
    return isCalm ? null : "a resource transition is in progress; try again in a few seconds";
  }

  #hearHeld({ message, generation, seq }: ReceivedMessage, now: Instant): void {
    const held = parseHoldings(valueOf(message, "rsc_hold"));
    const { generation: life, seq: last } = this.#latest;
    if (held === null || (generation === life && seq < last)) return;
    this.#latest = { generation, seq };
    const isWhole = valueOf(message, "rtype") === "full" || held === NONE;
    this.#theirs = isWhole ? held : this.#theirs | held;
    const isSettled = valueOf(message, "isstable");
    if (isSettled === "0") {
      this.#isPartnerSettled = false;
      if (this.#stage === "starting") this.#stage = "undecided";
      // The partner has begun to stop the groups. That may take any time.
      if (this.#handover?.role === "taker") this.#handover.until = NEVER;
    }
    if (isSettled !== "1") return;
    const wasSettled = this.#isPartnerSettled;
    this.#isPartnerSettled = true;
    if (this.#stage === "starting" || this.#stage === "undecided") {
      // Drop the groups that the peer has taken over in the meantime.
      this.#hold(this.#held & ~mirrored(this.#theirs));
      return this.#decide();
    }
    if (!wasSettled) this.#sayHeld();
    this.#doubtSince = this.#doubtSince === null ? null : now;
  }

  /** Ends the startup phase: this node starts its own groups, unless the peer runs them. */
  #decide(): void {
    this.#stage = "settled";
    if ((this.#theirs & FOREIGN) === 0) this.#takeMore(LOCAL);
    this.#sayHeld();
  }

  #hearAsked({ message }: ReceivedMessage, now: Instant): void {
    const what = parseHoldings(valueOf(message, "rsc_hold")) ?? ALL;
    const info = valueOf(message, "info");
    const handover = this.#handover;
    if (info === "me") {
      if (this.#whyNotNow() !== null) return;
      this.#isPartnerSettled = false;
      this.#handover = { role: "taker", step: "waits", what, until: later(now, ANSWER_TIME) };
      return this.#ask("other", what);
    }
    if (info === "other" && handover?.role === "giver" && handover.step === "asks") {
      handover.step = "stops";
      handover.until = NEVER;
      handover.what = what;
      this.#hold(this.#held & ~what);
      return this.#sayHeld("standby");
    }
    if (info !== "done" || handover === null) return;
    if (handover.role === "taker" && handover.step === "waits") {
      handover.step = "starts";
      handover.what = what;
      this.#hold(this.#held | mirrored(what));
    } else if (handover.role === "giver" && handover.step === "waits") {
      this.#handover = null;
      this.#sayHeld();
    }
  }

  /** Advances the handover after a reply, a stop or a start, and abandons it on a timeout. */
  #goOn(now: Instant): void {
    const handover = this.#handover;
    // Heartbeat does not reply to a request that arrives at the wrong time, so the request expires.
    if (handover !== null && handover.until <= now) {
      this.#handover = null;
      this.#isPartnerSettled = true;
      return this.#sayHeld();
    }
    if (handover === null || !this.groups.isDone) return;
    if (handover.role === "giver" && handover.step === "stops") {
      handover.step = "waits";
      this.#ask("done", handover.what);
    }
    if (handover.role === "taker" && handover.step === "starts") {
      this.#handover = null;
      this.#ask("done", handover.what);
      this.#sayHeld();
    }
  }

  /** Starts this node's own groups if they have no owner, and stops groups that both nodes own. */
  #resolveDoubt(isCalm: boolean, now: Instant): void {
    const both = this.#held & mirrored(this.#theirs);
    const isOrphaned = ((this.#held | mirrored(this.#theirs)) & LOCAL) === 0;
    if (!isCalm || (both === NONE && !isOrphaned)) {
      this.#doubtSince = null;
      return;
    }
    this.#doubtSince ??= now;
    if (later(this.#doubtSince, isOrphaned ? NOBODYS : DOUBLED) > now) return;
    this.#doubtSince = null;
    if (isOrphaned) this.#takeMore(LOCAL);
    else this.#hold(this.#held & ~both);
    this.#sayHeld();
  }

  #passOnGivenUp(isCalm: boolean, now: Instant): void {
    const given = this.lines().filter(({ unit }) => this.groups.givenUp.includes(unit.name));
    if (given.length === 0) this.#givenUpAt = null;
    else this.#givenUpAt ??= now;
    if (this.#givenUpAt === null || !isCalm || later(this.#givenUpAt, GIVEN_UP_FOR) > now) return;
    this.#givenUpAt = null;
    this.give(given.reduce((all, { side }) => all | side, NONE), now);
  }

  #takeMore(what: Holdings): void {
    if ((what & ~this.#held) === 0) return;
    this.#takes = true;
    this.#hold(this.#held | what);
  }

  #hold(held: Holdings): void {
    this.#held = held;
    this.groups.want(
      this.lines().filter(({ side }) => (side & held) !== 0).map(({ unit }) => unit.name),
    );
  }

  #sayHeld(info: string | null = null): void {
    const isSettled = this.#stage === "settled" && this.#handover === null;
    this.host.say({
      t: "resource",
      rsc_hold: holdingsWord(this.#held),
      rtype: "full",
      isstable: isSettled ? "1" : "0",
      info,
    });
  }

  #ask(info: "me" | "other" | "done", what: Holdings): void {
    this.host.say({ t: "ask_resources", rsc_hold: holdingsWord(what), info });
  }
}
