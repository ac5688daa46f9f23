/**
 * Decides which messages this node sends, and when. The messages are heartbeats, reports, actions
 * for other nodes to run, and node attributes that are set on other nodes.
 *
 * A report normally carries only the changes since the previous report. A peer that misses one
 * requests the full report.
 *
 * A full report can take hundreds of datagrams, so a node ignores a request that was sent before
 * its previous answer arrived.
 */
import type { Executor } from "../../executor/mod.ts";
import type { Membership } from "../../membership/mod.ts";
import {
  earliestInstant,
  type Event,
  type Instant,
  instantAfter,
  type Millis,
  millisBetween,
  NEVER,
  type NodeName,
} from "../../../model/mod.ts";
import type {
  ActionDispatchMessage,
  DecodedPeerMessage,
  FenceRequestMessage,
  FullHeartbeatMessage,
  MessageCodec,
  NodeGeneration,
  PeerRetransmitRequest,
  ReportMessage,
  WireMessage,
} from "../../wire/mod.ts";
import type { TransientAttributes } from "../settings/attributes.ts";
import type { Effect } from "../effect.ts";
import { OversizedValueEventLimiter } from "../limited_events.ts";
import type { NodeEngineOptions } from "../node_init.ts";
import type { PublishedNodeState } from "./own_state.ts";
import {
  areNonResourceReportFieldsSame,
  diffNodeAttributes,
  type InputsOfLastNodeReport,
  type ReportDelta,
  reportWithoutOperationHistories,
} from "./report_delta.ts";

/** The minimum interval between requests for a node's report, as a fraction of `keepalive`. */
const REQUEST_INTERVAL_FRACTION = 0.25;

/**
 * Up to this cluster size, a node sends a heartbeat as soon as the heartbeat's content changes. In
 * a larger cluster, it batches changes for 1 ms per additional node. Batching matters when the
 * whole cluster starts, because each newly discovered peer changes the heartbeat.
 */
const MAX_UNBATCHED_NODES = 8;

/**
 * How long a node delays its report after an operation begins, so that the report can include the
 * result. A fast operation, such as adding an address, then needs only one report to the DC. With
 * two reports, the first would delay the second.
 */
const RESULT_WITHIN: Millis = 5;
/**
 * A node delays its report by this much per changed resource, and by at least `RESULT_WITHIN`. The
 * report can then include the results of running operations. More changes get a longer delay,
 * because many concurrent operations take longer and a large report would slow them further.
 */
const WAIT_PER_CHANGE: Millis = 0.1;

/** A node answers only once if several peers request its report within this time. */
const REQUEST_BATCH_WINDOW: Millis = 20;

/** While this node has no DC, it broadcasts its full report once per this many heartbeats. */
const REPEAT_AFTER = 5;

const HEARTBEAT_REQUEST: PeerRetransmitRequest = { kind: "want", lost: [], heartbeat: true };

export class Outbox {
  /**
   * Counts the changes to this node's report, except for changes of resource states, which
   * `Executor.version` counts.
   */
  #otherChanges = 0;
  #lastReport: InputsOfLastNodeReport | null = null;
  /**
   * The start time of the oldest resource operation that is not yet in a sent report, or null if
   * there is none.
   */
  #begunAt: Instant | null = null;
  #lastHeartbeatKey: string | null = null;
  #lastHeartbeat: FullHeartbeatMessage | null = null;
  #nextHeartbeatAt: Instant;
  #lastHeartbeatAt: Instant;
  readonly #requestedAt = new Map<NodeName, Instant>();
  /** When each node's report was first found missing. */
  readonly #missedAt = new Map<NodeName, Instant>();
  /** When the full report was last broadcast in response to a request. */
  #answeredAllAt = -Infinity as Instant;
  /**
   * For each peer, the sequence number of the datagram that ended the last full report sent to that
   * peer.
   */
  readonly #fullReportEnd = new Map<NodeName, number>();
  /**
   * True once peers may accept this daemon's reports. No reports are sent before that, because
   * peers would discard them as possible replays. The flag is set when this daemon has acknowledged
   * the peers' messages, or if it replaces a daemon process that they had already accepted.
   */
  #mayBeVerified = false;
  /** For each peer, the serial number of the last attribute update that was forwarded to it. */
  readonly #forwardedSerials = new Map<NodeName, number>();
  #sent = 0;
  /** The number of heartbeats since the last periodic broadcast of the full report. */
  #beats = 0;
  /** Why the last report could not be sent, or null if it was sent. */
  #tooLong: string | null = null;
  readonly #oversize = new OversizedValueEventLimiter("report");

  constructor(
    private readonly codec: MessageCodec,
    private readonly membership: Membership,
    private readonly executor: Executor,
    { now, earlyHeartbeatAt }: Pick<NodeEngineOptions, "now" | "earlyHeartbeatAt">,
  ) {
    this.#nextHeartbeatAt = now;
    this.#lastHeartbeatAt = now;
    if (earlyHeartbeatAt !== undefined) {
      membership.noteSent(codec.noteEarlyHeartbeat(), earlyHeartbeatAt);
    }
  }

  get lastKeepaliveAt(): Instant {
    return this.#lastHeartbeatAt;
  }

  /** When the next heartbeat is due, even if nothing changes. */
  get deadline(): Instant {
    return this.#nextHeartbeatAt;
  }

  /**
   * The latest time at which a delayed report must be sent. A report is delayed briefly so that it
   * can include the results of operations that have just begun.
   */
  get reportDeadline(): Instant {
    if (this.#begunAt === null) return NEVER;
    const changes = this.executor.version - (this.#lastReport?.executor ?? 0);
    return instantAfter(this.#begunAt, Math.max(RESULT_WITHIN, changes * WAIT_PER_CHANGE));
  }

  get datagrams(): number {
    return this.#sent;
  }

  /**
   * True if the heartbeat timer has expired. The same timer triggers the retransmission of actions
   * that the DC has sent to nodes.
   */
  isDue(now: Instant): boolean {
    return now >= this.#nextHeartbeatAt;
  }

  /**
   * Sends the messages that are due. These are changes to this node's report, node attributes that
   * local agents have set for other nodes, and a heartbeat.
   */
  sendDue(
    ownState: PublishedNodeState,
    attributes: TransientAttributes,
    interval: Millis,
    now: Instant,
  ): readonly Effect[] {
    const message = this.#buildHeartbeat(ownState, now);
    const isDue = this.#shouldSendHeartbeat(message, now);
    this.#mayBeVerified ||= ownState.succeeds !== null;
    const reports = this.#reportChanges(ownState, isDue, now);
    // Peers discard this daemon's reports until it has acknowledged their messages in a heartbeat.
    // Set the flag only after building `reports`, because they are sent before this heartbeat.
    this.#mayBeVerified ||= isDue && message.hears.length > 0;
    return [
      ...reports,
      ...this.#forwardAttributes(attributes, now),
      ...isDue ? this.#sendHeartbeat({ ...message, report: this.version }, interval, now) : [],
      ...this.membership.requests.take(now).flatMap((to) => this.send(HEARTBEAT_REQUEST, to, now)),
    ];
  }

  /**
   * Broadcasts the changes to this node's report since it was last sent, if there are any.
   *
   * @param heartbeatFollows true if a heartbeat is sent next. The report must then not be delayed,
   * because the heartbeat announces the report's version.
   */
  #reportChanges(
    ownState: PublishedNodeState,
    heartbeatFollows: boolean,
    now: Instant,
  ): readonly Effect[] {
    const { settings, reported, blocked, pending, follows } = ownState;
    const others = JSON.stringify([blocked, pending, follows]);
    const last = this.#lastReport;
    const executor = this.executor.version;
    const areOthersSame = last?.settings === settings && last.others === others &&
      areNonResourceReportFieldsSame(last.reported, reported);
    const isUnchanged = areOthersSame && last.reported.unsaved === reported.unsaved;
    if (isUnchanged && last.executor === executor) return this.#repeatReport(ownState, now);
    // Delay the report if its only news is that operations have begun, so that it can include their
    // results. If an administrator's command caused them, the command is saved to disk meanwhile.
    // The same report can then confirm that too.
    const hasOnlyBegun = areOthersSame && last.executor !== executor &&
      this.executor.hasOnlyPendingSince(last.executor);
    if (hasOnlyBegun && !heartbeatFollows) {
      this.#begunAt ??= now;
      if (now < this.reportDeadline) return [];
    }
    this.#begunAt = null;
    if (!isUnchanged) this.#otherChanges += 1;
    this.#lastReport = { settings, reported, others, executor, version: this.version };
    const { attributes, delays, fencing, readiness, observations } = reported;
    const changes: ReportDelta = {
      base: last?.version ?? 0,
      executor: last?.executor ?? 0,
      // If any runtime setting has changed, send all of them, so that no node acts on a partial
      // set.
      settings: last?.settings === settings ? {} : settings,
      attributes: diffNodeAttributes(last?.reported.attributes ?? {}, attributes),
      delays: last?.reported.delays === delays ? undefined : delays,
      fencing: last?.reported.fencing === fencing ? null : fencing,
      readiness: last?.reported.readiness === readiness ? undefined : readiness,
      observations: last?.reported.observations === observations ? undefined : observations,
    };
    return this.#mayBeVerified ? this.#sendReport(ownState, changes, null, now) : [];
  }

  /**
   * Periodically broadcasts the full report while this node has no DC. Such a node may be able to
   * send but not receive. It would then never see a peer's request to resend a lost report.
   */
  #repeatReport(ownState: PublishedNodeState, now: Instant): readonly Effect[] {
    if (ownState.coordinator !== null || !this.isDue(now) || !this.#mayBeVerified) return [];
    this.#beats += 1;
    if (this.#beats < REPEAT_AFTER) return [];
    this.#beats = 0;
    return this.sendFullReport(ownState, null, now);
  }

  /** Sends the full report to one node, or to all if `to` is null. */
  sendFullReport(
    ownState: PublishedNodeState,
    to: NodeName | null,
    now: Instant,
  ): readonly Effect[] {
    const { settings, reported: { attributes, delays, fencing } } = ownState;
    const all: ReportDelta = { base: 0, executor: 0, settings, attributes, delays, fencing };
    return this.#sendReport(ownState, all, to, now);
  }

  get version(): number {
    return this.executor.version + this.#otherChanges;
  }

  #sendReport(
    ownState: PublishedNodeState,
    { base, executor, settings, ...changed }: ReportDelta,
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
      this.#trySend({ ...message, report: reportWithoutOperationHistories(report) }, to, now);
    this.#tooLong = sent === null
      ? `the report for ${Object.keys(resources).length} resources exceeds the message size limit`
      : null;
    if (base === 0 && sent !== null) {
      for (const name of to === null ? this.membership.names : [to]) {
        this.#fullReportEnd.set(name, this.codec.lastSeq);
      }
    }
    return sent ?? [];
  }

  /**
   * Sends the previous heartbeat again, with updated acknowledgements of the peers' messages. Use
   * it only if the rest of the heartbeat is unchanged.
   */
  repeatHeartbeat(lent: Millis | null, interval: Millis, now: Instant): readonly Effect[] {
    if (this.#lastHeartbeat === null) return [];
    const { grace: _, ...last } = this.#lastHeartbeat;
    return this.#sendHeartbeat({ ...last, ...this.#echoes(now), lent }, interval, now);
  }

  /** `grace` refers to the echo beside it, so they are always renewed together. */
  #echoes(now: Instant): Pick<FullHeartbeatMessage, "hears" | "listening" | "grace"> {
    const { grace } = this.membership;
    return {
      hears: this.membership.echoes(now),
      listening: this.membership.listening(now),
      ...grace > 0 && { grace },
    };
  }

  /**
   * True if a heartbeat must be sent now, because its timer has expired or its content has changed.
   */
  #shouldSendHeartbeat(message: FullHeartbeatMessage, now: Instant): boolean {
    const { hears: _, report: __, listening: ___, lent, ...rest } = message;
    const contentKey = JSON.stringify([rest, lent !== null, this.membership.echoSummary(now)]);
    if (!this.isDue(now)) {
      if (contentKey === this.#lastHeartbeatKey) return false;
      const pause = Math.max(0, this.membership.names.length + 1 - MAX_UNBATCHED_NODES);
      const next = instantAfter(this.#lastHeartbeatAt, pause);
      if (next > now) {
        this.#nextHeartbeatAt = earliestInstant(this.#nextHeartbeatAt, next);
        return false;
      }
    }
    this.#lastHeartbeatKey = contentKey;
    return true;
  }

  #sendHeartbeat(message: FullHeartbeatMessage, interval: Millis, now: Instant): readonly Effect[] {
    this.#lastHeartbeat = message;
    this.#lastHeartbeatAt = now;
    // Compute the next heartbeat from the scheduled time, so that one late heartbeat does not delay
    // the following ones.
    const beat = instantAfter(this.#nextHeartbeatAt, interval);
    this.#nextHeartbeatAt = this.isDue(now)
      ? (beat > now ? beat : instantAfter(now, interval))
      : instantAfter(now, interval);
    const confirmed = this.membership.confirmedPeers(now);
    return this.send(message, null, now).map((effect) => ({ ...effect, confirmed }));
  }

  /** Broadcasts the full report and a heartbeat `times` times, in case some datagrams are lost. */
  repeat(ownState: PublishedNodeState, times: number, now: Instant): readonly Effect[] {
    return Array.from({ length: times }).flatMap(() => [
      ...this.sendFullReport(ownState, null, now),
      ...this.send(this.#buildHeartbeat(ownState, now), null, now),
    ]);
  }

  /**
   * Advances the heartbeat timer without sending anything. Call it while this node is not allowed
   * to send.
   */
  skip(interval: Millis, now: Instant): void {
    this.#begunAt = null;
    if (this.isDue(now)) this.#nextHeartbeatAt = instantAfter(now, interval);
  }

  #buildHeartbeat(ownState: PublishedNodeState, now: Instant): FullHeartbeatMessage {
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
      ...this.#echoes(now),
      succeeds,
      lent,
      terms: ownState.terms,
      keys: ownState.keys,
      isolated: this.membership.isolation.isIsolated,
      ...ownState.missingReports?.length ? { missingReports: ownState.missingReports } : {},
      ...proxyFor.length > 0 && { proxyFor },
      ...ownState.spares?.length ? { spares: ownState.spares } : {},
      ...ownState.lacksRevision && { lacksRevision: true },
      release: this.codec.release,
    };
  }

  /**
   * Handles a peer's request for lost datagrams by sending them again. If they are no longer
   * buffered, this node sends its full report instead. In a large cluster the report is broadcast,
   * because all peers request it when the cluster starts.
   *
   * The report is not sent again if the previous copy had not yet reached the peer when it made the
   * request. If that copy is lost too, the peer repeats its request after the next heartbeat.
   */
  answer(
    { lost, heartbeat, received }: PeerRetransmitRequest,
    ownState: PublishedNodeState,
    from: NodeName,
    now: Instant,
  ): readonly Effect[] {
    if (heartbeat) {
      // The peer may also have lost the heartbeat to which a short one would refer.
      this.codec.forgetLastHeartbeat();
      this.#lastHeartbeatKey = null;
      return [];
    }
    const to = this.#directRecipient(from);
    const again = this.codec.datagramsToResend(lost);
    if (again !== null) return again.map((datagram) => this.#sending(datagram, to, "report"));
    if ((received?.[ownState.self] ?? Infinity) < (this.#fullReportEnd.get(from) ?? 0)) return [];
    if (this.membership.names.length < MAX_UNBATCHED_NODES) {
      return this.sendFullReport(ownState, to, now);
    }
    if (millisBetween(this.#answeredAllAt, now) < REQUEST_BATCH_WINDOW) return [];
    this.#answeredAllAt = now;
    return this.sendFullReport(ownState, null, now);
  }

  /**
   * Requests a heartbeat from every peer. This node also sends a heartbeat, at the end of the
   * current engine step.
   */
  exchangeHeartbeats(now: Instant): readonly Effect[] {
    this.#lastHeartbeatKey = null;
    return this.send(HEARTBEAT_REQUEST, null, now);
  }

  /**
   * Call this when a peer's heartbeat shows that this node lacks the peer's latest report. Requests
   * that report, unless it may still be in transit.
   */
  noteMissingReport(from: NodeName, interval: Millis, now: Instant): readonly Effect[] {
    const missedAt = this.#missedAt.get(from) ?? now;
    this.#missedAt.set(from, missedAt);
    const isLost = millisBetween(missedAt, now) >= this.membership.links.delay(from);
    return isLost ? this.requestReport(from, interval, now) : [];
  }

  /**
   * Requests a peer's report. If only some of its datagrams were lost, just those are requested.
   */
  requestReport(from: NodeName, interval: Millis, now: Instant): readonly Effect[] {
    const before = this.#requestedAt.get(from);
    const pause = Math.max(interval * REQUEST_INTERVAL_FRACTION, this.membership.links.delay(from));
    if (before !== undefined && millisBetween(before, now) < pause) return [];
    const lost = this.codec.lostFrom(from);
    if (lost === null) return [];
    // In a large cluster, request the reports of all nodes with one broadcast if another report was
    // just requested. Two missing reports suggest that the whole cluster is starting, so the other
    // reports are probably missing too.
    const isForAll = lost.length === 0 && this.membership.names.length >= MAX_UNBATCHED_NODES &&
      [...this.#requestedAt.values()].some((at) => millisBetween(at, now) < REQUEST_BATCH_WINDOW);
    const asked = isForAll ? this.membership.names : [from];
    for (const name of asked) this.#requestedAt.set(name, now);
    const received = this.codec.receivedFrom(asked);
    return this.send({ kind: "want", lost, received }, isForAll ? null : from, now);
  }

  /**
   * Records that this node has the up-to-date report of the peer `from`, with no update missing.
   */
  noteReport(from: NodeName): void {
    this.#missedAt.delete(from);
  }

  /** Asks a peer to resend the lost datagrams that are needed to decode its last message. */
  requestRetransmission(from: NodeName, lost: readonly number[], now: Instant): readonly Effect[] {
    return lost.length === 0 ? [] : this.send({ kind: "want", lost }, from, now);
  }

  /**
   * Forwards the node attributes that local agents have set for another node to that node. A
   * pending update is sent immediately, and repeated with each heartbeat.
   */
  #forwardAttributes(attributes: TransientAttributes, now: Instant): readonly Effect[] {
    return this.membership.names.flatMap((name) => {
      const pending = attributes.pendingFor(name);
      const last = pending.at(-1)?.serial;
      const peer = this.membership.peer(name);
      if (last === undefined || peer.kind !== "alive") return [];
      if (this.#forwardedSerials.get(name) === last && !this.isDue(now)) return [];
      this.#forwardedSerials.set(name, last);
      return this.send({ kind: "write", attributes: pending }, name, now);
    });
  }

  /** Returns a rate-limited event if the last report was too large to send. */
  tooLong(self: NodeName, now: Instant): readonly Event[] {
    return this.#oversize.note(self, this.#tooLong, now);
  }

  /**
   * Sends a node the resource or fencing actions that it must run. If they do not fit in one
   * message, they are split over several. That is safe because they do not depend on each other.
   */
  sendOrders(
    message: ActionDispatchMessage | FenceRequestMessage,
    to: NodeName,
    now: Instant,
  ): readonly Effect[] {
    const sent = this.#trySend(message, to, now);
    const { orders } = message;
    if (sent !== null || orders.length < 2) return sent ?? [];
    const half = Math.ceil(orders.length / 2);
    return [orders.slice(0, half), orders.slice(half)].flatMap((part) =>
      this.sendOrders(
        { ...message, orders: part } as ActionDispatchMessage | FenceRequestMessage,
        to,
        now,
      )
    );
  }

  /** Sends a message that cannot exceed the size limit. */
  send(message: Exclude<DecodedPeerMessage, ReportMessage>, to: NodeName | null, now: Instant) {
    return this.#trySend(message, to, now) ?? [];
  }

  /**
   * Sends a message to the daemon process that currently runs on the node `to`, or to all nodes if
   * `to` is null. Returns null if the message is too large.
   */
  #trySend(
    message: DecodedPeerMessage,
    to: NodeName | null,
    now: Instant,
  ): readonly Effect[] | null {
    const recipient = to === null ? null : this.#generationOf(to);
    // Decide whether a short heartbeat may be sent. It only refers to the last full heartbeat, so
    // every peer must be able to request that one. This fails in two cases:
    // - This node has shut down, and no longer answers requests.
    // - A peer has not passed the replay check, and so cannot make requests. An example is a second
    //   host with the same node name.
    const mayRefer = message.kind === "keepalive" && message.phase === "ready" &&
      this.membership.areAllMutual && this.membership.identity.unverifiedEchoes().length === 0;
    const datagrams = this.codec.write({ to: recipient, at: Math.round(now), message }, mayRefer);
    const straight = this.#directRecipient(to);
    const messageKind = this.codec.wasShortHeartbeat ? "beat" : message.kind;
    return datagrams === null ? null : datagrams.map((datagram, index, all) => {
      this.membership.noteSent(this.codec.lastSeq - all.length + 1 + index, now);
      return this.#sending(datagram, straight, messageKind);
    });
  }

  #sending(datagram: Uint8Array, to: NodeName | null, messageKind: WireMessage["kind"]): Effect {
    this.#sent += 1;
    return { kind: "send", datagram, to, messageKind };
  }

  /**
   * Returns `to` if that node receives this node's datagrams directly. If it does not, returns
   * null, so that the message is broadcast and other nodes can relay it.
   */
  #directRecipient(to: NodeName | null): NodeName | null {
    return to !== null && this.membership.isReceivedDirectlyBy(to) ? to : null;
  }

  #generationOf(node: NodeName): NodeGeneration {
    const peer = this.membership.peer(node);
    return { node, generation: peer.kind === "unseen" ? 0 : peer.generation };
  }
}
