/**
 * The messages that this node sends, and when: keepalives, reports, orders, attributes for other nodes.
 *
 * A report tells only the changes since the last one. A node that has missed one asks for the whole report.
 */
import type { Executor } from "../../executor/mod.ts";
import type { Membership } from "../../membership/mod.ts";
import {
  earliest,
  type Event,
  type Instant,
  later,
  type Millis,
  NEVER,
  type NodeName,
  since,
} from "../../../model/mod.ts";
import type {
  Fence,
  Heartbeat,
  Instruct,
  Message,
  MessageCodec,
  NodeGeneration,
  ReportMessage,
  SentMessage,
  Want,
} from "../../wire/mod.ts";
import type { Attributes } from "../requests/attributes.ts";
import type { Effect } from "../effect.ts";
import { OversizeLog } from "./limited_events.ts";
import type { NodeInit } from "../node_init.ts";
import type { OwnState } from "./own_state.ts";
import { changesOf, isSame, type LastReport, type Told, withoutHistories } from "./report_delta.ts";

/** A second request for the same report waits for this part of `keepalive`. */
const WANT_PART = 0.25;

/**
 * At a cold start each node hears all others within milliseconds, and each of them is news. With more nodes
 * than this a keepalive that tells news waits for more of it: a millisecond for each further node.
 */
const AT_ONCE_UP_TO = 8;

/**
 * An operation that has only begun is told after this time, or with its result where that comes first. So what
 * takes a moment, such as an address, costs the coordinator one look and not two, the first of which would
 * hold up the second.
 */
const RESULT_WITHIN: Millis = 5;
/** Many operations take longer, and their long report would delay them. */
const WAIT_PER_CHANGE: Millis = 0.1;

/** Requests for a report that come within so long of each other have one answer. */
const ANSWERS_TOGETHER: Millis = 20;

/** Keepalives between two whole reports that are sent to all without a request. */
const REPEAT_AFTER = 5;

export class Outbox {
  /** Counts the changes in reports besides the executor's. */
  #otherChanges = 0;
  #lastReport: LastReport | null = null;
  /** Since when an operation has begun that is not told yet; null: there is none. */
  #begunAt: Instant | null = null;
  #lastKeepalive: string | null = null;
  #said: Heartbeat | null = null;
  #keepaliveAt: Instant;
  #lastKeepaliveAt: Instant;
  readonly #wantedAt = new Map<NodeName, Instant>();
  /** Since when a report of each node is missing. */
  readonly #missedAt = new Map<NodeName, Instant>();
  /** When the whole report was last sent to all, since somebody had asked for it. */
  #answeredAllAt = -Infinity as Instant;
  /** The sequence number that ended the last whole report for each node. */
  readonly #wholeReportEnd = new Map<NodeName, number>();
  /** Peers discard all reports of a generation until it has echoed them or succeeds a verified one. */
  #mayBeVerified = false;
  /** The serial of the last attribute that was sent to each node. */
  readonly #passedOn = new Map<NodeName, number>();
  #sent = 0;
  /** Keepalives since the whole report was last sent to all. */
  #beats = 0;
  /** Why the last report could not be sent; null: it was sent. */
  #tooLong: string | null = null;
  readonly #oversize = new OversizeLog("report");

  constructor(
    private readonly codec: MessageCodec,
    private readonly membership: Membership,
    private readonly executor: Executor,
    { now, spokenAt }: Pick<NodeInit, "now" | "spokenAt">,
  ) {
    this.#keepaliveAt = now;
    this.#lastKeepaliveAt = now;
    if (spokenAt !== undefined) membership.noteSent(codec.noteSpoken(), spokenAt);
  }

  get lastKeepaliveAt(): Instant {
    return this.#lastKeepaliveAt;
  }

  /** When the next keepalive must leave though nothing has changed. */
  get deadline(): Instant {
    return this.#keepaliveAt;
  }

  /** When a report must leave that waits for a result. */
  get reportDeadline(): Instant {
    if (this.#begunAt === null) return NEVER;
    const changes = this.executor.version - (this.#lastReport?.executor ?? 0);
    return later(this.#begunAt, Math.max(RESULT_WITHIN, changes * WAIT_PER_CHANGE));
  }

  get datagrams(): number {
    return this.#sent;
  }

  /** Whether a keepalive is due by the time alone; orders are repeated with it. */
  isDue(now: Instant): boolean {
    return now >= this.#keepaliveAt;
  }

  /** All that others need to hear now: changes, attributes that agents here have set for them, a keepalive. */
  speak(
    ownState: OwnState,
    attributes: Attributes,
    interval: Millis,
    now: Instant,
  ): readonly Effect[] {
    const message = this.#keepaliveOf(ownState, now);
    const isDue = this.#isToSay(message, now);
    this.#mayBeVerified ||= ownState.succeeds !== null;
    const reports = this.#reportChanges(ownState, isDue, now);
    // The heartbeat follows the reports, so its echo counts only for later ones.
    this.#mayBeVerified ||= isDue && message.hears.length > 0;
    return [
      ...reports,
      ...this.#passOn(attributes, now),
      ...isDue ? this.#sayNow({ ...message, report: this.version }, interval, now) : [],
    ];
  }

  /**
   * A report of the changes, to all nodes; nothing where there are none.
   *
   * @param isNamed a keepalive follows at once. It names the latest version, so the report must not wait.
   */
  #reportChanges(ownState: OwnState, isNamed: boolean, now: Instant): readonly Effect[] {
    const { settings, reported, blocked, pending, follows } = ownState;
    const others = JSON.stringify([blocked, pending, follows]);
    const last = this.#lastReport;
    const executor = this.executor.version;
    const areOthersSame = last?.settings === settings && last.others === others &&
      isSame(last.reported, reported);
    const isUnchanged = areOthersSame && last.reported.unsaved === reported.unsaved;
    if (isUnchanged && last.executor === executor) return this.#repeatReport(ownState, now);
    // A command's save ends during its first operation, and shares the report with that result.
    const hasOnlyBegun = areOthersSame && last.executor !== executor &&
      this.executor.hasOnlyBegun(last.executor);
    if (hasOnlyBegun && !isNamed) {
      this.#begunAt ??= now;
      if (now < this.reportDeadline) return [];
    }
    this.#begunAt = null;
    if (!isUnchanged) this.#otherChanges += 1;
    this.#lastReport = { settings, reported, others, executor, version: this.version };
    const { attributes, delays, fencing, readiness } = reported;
    const changes: Told = {
      base: last?.version ?? 0,
      executor: last?.executor ?? 0,
      // All settings or none: a node with only some of them would act on half of the wishes.
      settings: last?.settings === settings ? {} : settings,
      attributes: changesOf(last?.reported.attributes ?? {}, attributes),
      delays: last?.reported.delays === delays ? undefined : delays,
      fencing: last?.reported.fencing === fencing ? null : fencing,
      readiness: last?.reported.readiness === readiness ? undefined : readiness,
    };
    return this.#mayBeVerified ? this.#sendReport(ownState, changes, null, now) : [];
  }

  /**
   * A node that follows no coordinator may be deaf, so that no request for a lost report reaches it. So it
   * repeats the whole report from time to time.
   */
  #repeatReport(ownState: OwnState, now: Instant): readonly Effect[] {
    if (ownState.coordinator !== null || !this.isDue(now) || !this.#mayBeVerified) return [];
    this.#beats += 1;
    if (this.#beats < REPEAT_AFTER) return [];
    this.#beats = 0;
    return this.reportAll(ownState, null, now);
  }

  /** The whole report, to a node that has asked for it; null: to all. */
  reportAll(ownState: OwnState, to: NodeName | null, now: Instant): readonly Effect[] {
    const { settings, reported: { attributes, delays, fencing } } = ownState;
    const all: Told = { base: 0, executor: 0, settings, attributes, delays, fencing };
    return this.#sendReport(ownState, all, to, now);
  }

  get version(): number {
    return this.executor.version + this.#otherChanges;
  }

  #sendReport(
    ownState: OwnState,
    { base, executor, settings, ...changed }: Told,
    to: NodeName | null,
    now: Instant,
  ): readonly Effect[] {
    const { self: node, generation, configDigest, follows, cutOffFor, blocked, pending } = ownState;
    const { resources, gone } = this.executor.changesSince(base === 0 ? 0 : executor, now);
    const { version } = this;
    const rest = { node, generation, version, configDigest, follows, cutOffFor };
    const report = { ...rest, ...ownState.reported, ...changed, resources };
    const message = { kind: "report", base, report, gone, settings, blocked, pending } as const;
    const sent = this.#trySend(message, to, now) ??
      this.#trySend({ ...message, report: withoutHistories(report) }, to, now);
    this.#tooLong = sent === null
      ? `the report for ${Object.keys(resources).length} resources exceeds the message size limit`
      : null;
    if (base === 0 && sent !== null) {
      for (const name of to === null ? this.membership.names : [to]) {
        this.#wholeReportEnd.set(name, this.codec.lastSeq);
      }
    }
    return sent ?? [];
  }

  /** The last keepalive once more, from a node for which nothing has changed since. */
  beat(lent: Millis | null, interval: Millis, now: Instant): readonly Effect[] {
    if (this.#said === null) return [];
    const heard = { hears: this.membership.hears(now), listening: this.membership.listening(now) };
    return this.#sayNow({ ...this.#said, ...heard, lent }, interval, now);
  }

  /** Whether a keepalive is to leave now: its time has come, or something in it has changed. */
  #isToSay(message: Heartbeat, now: Instant): boolean {
    const { hears: _, report: __, listening: ___, lent, ...rest } = message;
    const news = JSON.stringify([rest, lent !== null, this.membership.hearsSummary(now)]);
    if (!this.isDue(now)) {
      if (news === this.#lastKeepalive) return false;
      const pause = Math.max(0, this.membership.names.length + 1 - AT_ONCE_UP_TO);
      const next = later(this.#lastKeepaliveAt, pause);
      if (next > now) {
        this.#keepaliveAt = earliest(this.#keepaliveAt, next);
        return false;
      }
    }
    this.#lastKeepalive = news;
    return true;
  }

  #sayNow(message: Heartbeat, interval: Millis, now: Instant): readonly Effect[] {
    this.#said = message;
    this.#lastKeepaliveAt = now;
    // Keepalives keep their rhythm: a late one does not delay those after it.
    const beat = later(this.#keepaliveAt, interval);
    this.#keepaliveAt = this.isDue(now)
      ? (beat > now ? beat : later(now, interval))
      : later(now, interval);
    return this.send(message, null, now);
  }

  /** The whole report and a keepalive once more, for datagrams that are lost. */
  repeat(ownState: OwnState, times: number, now: Instant): readonly Effect[] {
    return Array.from({ length: times }).flatMap(() => [
      ...this.reportAll(ownState, null, now),
      ...this.send(this.#keepaliveOf(ownState, now), null, now),
    ]);
  }

  /** Leaves out what is due, while this node must be silent. */
  skip(interval: Millis, now: Instant): void {
    this.#begunAt = null;
    if (this.isDue(now)) this.#keepaliveAt = later(now, interval);
  }

  #keepaliveOf(ownState: OwnState, now: Instant): Heartbeat {
    const { phase, epoch, coordinator, highest, leads, configDigest, succeeds, lent } = ownState;
    const { proxyFor } = this.membership;
    return {
      kind: "keepalive",
      phase,
      epoch,
      coordinator,
      highest,
      leads,
      configDigest,
      report: this.version,
      hears: this.membership.hears(now),
      listening: this.membership.listening(now),
      succeeds,
      lent,
      terms: ownState.terms,
      keys: ownState.keys,
      isolated: this.membership.isolation.isIsolated,
      ...ownState.missingReports?.length ? { missingReports: ownState.missingReports } : {},
      ...proxyFor.length > 0 && { proxyFor },
      ...ownState.lacksRevision && { lacksRevision: true },
      release: this.codec.release,
    };
  }

  /**
   * Sends datagrams once more, or the whole report where they are not kept. At a cold start of many all ask
   * for it: then it goes to all, and soon only those ask again that have not taken it.
   *
   * A request that crossed a whole report needs no answer. If that report is lost, the next heartbeat
   * causes a new request.
   */
  answer(
    { lost, heartbeat, received }: Want,
    ownState: OwnState,
    from: NodeName,
    now: Instant,
  ): readonly Effect[] {
    if (heartbeat) {
      this.#lastKeepalive = null;
      return [];
    }
    const to = this.#straightTo(from);
    const again = this.codec.again(lost);
    if (again !== null) return again.map((datagram) => this.#sending(datagram, to, "report"));
    if ((received?.[ownState.self] ?? Infinity) < (this.#wholeReportEnd.get(from) ?? 0)) return [];
    if (this.membership.names.length < AT_ONCE_UP_TO) return this.reportAll(ownState, to, now);
    if (since(this.#answeredAllAt, now) < ANSWERS_TOGETHER) return [];
    this.#answeredAllAt = now;
    return this.reportAll(ownState, null, now);
  }

  /** Requests a heartbeat from every peer, and sends one at the end of this step. */
  exchangeHeartbeats(now: Instant): readonly Effect[] {
    this.#lastKeepalive = null;
    return this.send({ kind: "want", lost: [], heartbeat: true }, null, now);
  }

  /** A node tells of a report that has not come. Asks for it, unless it may still be under way. */
  missReport(from: NodeName, interval: Millis, now: Instant): readonly Effect[] {
    const missedAt = this.#missedAt.get(from) ?? now;
    this.#missedAt.set(from, missedAt);
    const isLost = since(missedAt, now) >= this.membership.links.delay(from);
    return isLost ? this.askForReport(from, interval, now) : [];
  }

  /** Asks a node for its whole report, or for what was lost of it. */
  askForReport(from: NodeName, interval: Millis, now: Instant): readonly Effect[] {
    const before = this.#wantedAt.get(from);
    const pause = Math.max(interval * WANT_PART, this.membership.links.delay(from));
    if (before !== undefined && since(before, now) < pause) return [];
    const lost = this.codec.lostFrom(from);
    if (lost === null) return [];
    // At a cold start of many all reports are missing: the second request goes to all.
    const isForAll = lost.length === 0 && this.membership.names.length >= AT_ONCE_UP_TO &&
      [...this.#wantedAt.values()].some((at) => since(at, now) < ANSWERS_TOGETHER);
    const asked = isForAll ? this.membership.names : [from];
    for (const name of asked) this.#wantedAt.set(name, now);
    const received = this.codec.receivedFrom(asked);
    return this.send({ kind: "want", lost, received }, isForAll ? null : from, now);
  }

  /** A report of the node has come, and none before it is missing. */
  noteReport(from: NodeName): void {
    this.#missedAt.delete(from);
  }

  /** Asks a node for datagrams without which the last one is not understood. */
  askAgain(from: NodeName, lost: readonly number[], now: Instant): readonly Effect[] {
    return lost.length === 0 ? [] : this.send({ kind: "want", lost }, from, now);
  }

  /** Sends each node the attributes that agents here have set for it: at once, then with each keepalive. */
  #passOn(attributes: Attributes, now: Instant): readonly Effect[] {
    return this.membership.names.flatMap((name) => {
      const pending = attributes.pendingFor(name);
      const last = pending.at(-1)?.serial;
      const peer = this.membership.peer(name);
      if (last === undefined || peer.kind !== "alive") return [];
      if (this.#passedOn.get(name) === last && !this.isDue(now)) return [];
      this.#passedOn.set(name, last);
      return this.send({ kind: "write", attributes: pending }, name, now);
    });
  }

  /** The event that a report is too long to be sent. */
  tooLong(self: NodeName, now: Instant): readonly Event[] {
    return this.#oversize.note(self, this.#tooLong, now);
  }

  /** Sends orders, in several messages where they are too many for one. Each order stands for itself. */
  sendOrders(message: Instruct | Fence, to: NodeName, now: Instant): readonly Effect[] {
    const sent = this.#trySend(message, to, now);
    const { orders } = message;
    if (sent !== null || orders.length < 2) return sent ?? [];
    const half = Math.ceil(orders.length / 2);
    return [orders.slice(0, half), orders.slice(half)].flatMap((part) =>
      this.sendOrders({ ...message, orders: part } as Instruct | Fence, to, now)
    );
  }

  /** Sends a message that always fits into its datagrams. */
  send(message: Exclude<Message, ReportMessage>, to: NodeName | null, now: Instant) {
    return this.#trySend(message, to, now) ?? [];
  }

  /** Null: the message is too long. It is addressed to the receiver's present life. */
  #trySend(message: Message, to: NodeName | null, now: Instant): readonly Effect[] | null {
    const life = to === null ? null : this.#lifeOf(to);
    // All must have heard the last one, or be able to ask for it. Nobody can ask a node that has left, nor can a
    // life that is not believed yet, such as another host with a node's name.
    const mayRefer = message.kind === "keepalive" && message.phase === "ready" &&
      this.membership.areAllMutual && this.membership.identity.answers().length === 0;
    const datagrams = this.codec.write({ to: life, at: Math.round(now), message }, mayRefer);
    const straight = this.#straightTo(to);
    const says = this.codec.isBeat ? "beat" : message.kind;
    return datagrams === null ? null : datagrams.map((datagram, index, all) => {
      this.membership.noteSent(this.codec.lastSeq - all.length + 1 + index, now);
      return this.#sending(datagram, straight, says);
    });
  }

  #sending(datagram: Uint8Array, to: NodeName | null, says: SentMessage["kind"]): Effect {
    this.#sent += 1;
    return { kind: "send", datagram, to, says };
  }

  /** A node that does not hear this one directly gets it by relay, so it goes to all: null. */
  #straightTo(to: NodeName | null): NodeName | null {
    return to !== null && this.membership.isHeardDirectlyBy(to) ? to : null;
  }

  #lifeOf(node: NodeName): NodeGeneration {
    const peer = this.membership.peer(node);
    return { node, generation: peer.kind === "unseen" ? 0 : peer.generation };
  }
}
