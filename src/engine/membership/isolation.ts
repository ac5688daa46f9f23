/**
 * Detects network isolation in a two-node cluster. A node is isolated if it reaches neither its
 * peer nor a ping node (an outside host, such as a router). An isolated node has no quorum.
 *
 * A disconnected node sees the same thing as a node whose peer has crashed. It would take over at
 * deadtime, so the healthy peer would have to stop its resources at ¾ deadtime. Ping nodes
 * distinguish the two cases, but the normal ping timeout, `deadping`, is too long. The node
 * therefore sends extra pings once a heartbeat is overdue:
 *
 *     last contact    ¼ to 0.4            0.6                  ¾               1 deadtime
 *          ├─────────────┼── extra pings ──┼───────────────────┼───────────────────┤
 *                                 no reply: isolated     leases expire     a reply: takeover
 *
 * An isolated node sets the `isolated` flag in its heartbeats. The flag guarantees that the node
 * will not claim quorum alone for one deadtime. An acknowledgement gives the same guarantee, so the
 * peer treats the flag as a lease (`lease.ts`) and keeps its resources. Older versions do not send
 * the flag, and without it the peer stops its resources.
 *
 * Detection ends once this node runs alone after its peer's failure. Stopping the last node because
 * a ping node fails later would only cause an outage.
 */
import {
  type ClusterConfig,
  earliestInstant,
  type Event,
  type InheritedLease,
  type Instant,
  instantAfter,
  isTwoNodeSurvivorLease,
  type Millis,
  millisBetween,
  NEVER,
  type NodeName,
  type NodeReport,
  type PingConfig,
  type PingNodeName,
  safetyPolicyOf,
} from "../../model/mod.ts";
import { type AlivePeer, isPeerOffline, type Peer } from "./peer.ts";

/**
 * A heartbeat is overdue after this many keepalive intervals, or after `OVERDUE_FRACTION` of
 * deadtime if that is longer. The node then sends extra pings to test its own network connection.
 */
const OVERDUE_KEEPALIVES = 1.2;
const OVERDUE_FRACTION = 0.25;
/**
 * While the peer's heartbeat is overdue, a node pings at this interval to test its own connection.
 * The value is a fraction of deadtime.
 */
const PING_INTERVAL_FRACTION = 0.05;
/**
 * A node considers itself isolated after this fraction of deadtime without a heartbeat or ping
 * reply. The value is below ¾, so that the node can notify its peer before the peer's lease
 * expires.
 */
const ISOLATED_FRACTION = 0.6;
/**
 * The number of pings that must go unanswered before a node considers itself isolated. Without this
 * minimum, a stalled daemon could conclude that it is isolated without having sent any ping.
 */
const MIN_PINGS = 3;

const LONG_AGO = -Infinity as Instant;

/**
 * Tracks the pings that this node sends while the peer's heartbeat is overdue. The count restarts
 * with each heartbeat or ping reply.
 */
interface Attempts {
  readonly contactAt: Instant;
  readonly count: number;
  readonly nextAt: Instant;
}

/** The configuration and the only peer of a two-node cluster that uses isolation detection. */
interface Pair {
  readonly config: ClusterConfig;
  readonly name: NodeName;
  readonly peer: Peer;
}

export class IsolationDetector {
  readonly #repliedAt = new Map<PingNodeName, Instant>();
  #config: ClusterConfig | null = null;
  #attempts: Attempts | null = null;
  #confirmedOff: readonly NodeName[] = [];
  #isSurvivor: boolean;
  #isIsolated = false;
  #isPingDue = false;
  /**
   * The period after a network isolation ends, during which this node must not claim quorum alone.
   * While isolated, the node's heartbeats guaranteed that it would not take over. The peer may
   * still rely on that guarantee.
   */
  #wait: { readonly from: Instant; readonly until: Instant } | null = null;

  constructor(
    /** The peer map that `Membership` owns and updates. */
    private readonly peers: ReadonlyMap<NodeName, Peer>,
    inherited: InheritedLease | null,
    private startedAt: Instant,
  ) {
    this.#isSurvivor = isTwoNodeSurvivorLease(inherited);
  }

  /** The `isolated` flag in this node's heartbeats. */
  get isIsolated(): boolean {
    return this.#isIsolated;
  }

  /**
   * True if this node must not claim quorum without its peer. That applies while the node is cut
   * off from the network, and for a short time afterwards.
   */
  get needsPeer(): boolean {
    return this.#isIsolated || this.#wait !== null;
  }

  /**
   * True if there is no reason to suspect that this node is cut off from the network. Either a ping
   * has been answered since the daemon started, or isolation detection is off.
   */
  get isRuledOut(): boolean {
    return this.#config === null || this.#repliedAt.size > 0;
  }

  /** How long after the peer's last message the wait that follows an isolation began. */
  graceFor(peer: AlivePeer): Millis {
    return this.#wait === null ? 0 : millisBetween(receivedAt(peer), this.#wait.from);
  }

  noteReply(ping: PingNodeName, now: Instant): void {
    this.#repliedAt.set(ping, now);
  }

  assumeOff(nodes: readonly NodeName[]): void {
    this.#confirmedOff = nodes;
  }

  resetAfterPause(now: Instant): void {
    this.startedAt = now;
  }

  /**
   * Returns true if a ping to test this node's network connection is due, and marks that ping as
   * sent.
   */
  takePing(): boolean {
    const isDue = this.#isPingDue;
    this.#isPingDue = false;
    return isDue;
  }

  /**
   * Updates whether this node is cut off from the network, and schedules the pings that test this.
   * @param pingsOf returns the ping results in a node's last report.
   */
  tick(
    config: ClusterConfig,
    pingsOf: (node: NodeName) => NodeReport["pings"],
    now: Instant,
  ): readonly Event[] {
    this.#config = safetyPolicyOf(config).detectsIsolation ? config : null;
    this.#endWait(now);
    this.#updateSurvivor();
    const pair = this.#pair;
    const isolated = pair !== null && this.#isUnanswered(pair, now) &&
      config.pings.some((ping) => this.#shouldReply(ping, pair.peer, pingsOf(pair.name)));
    if (isolated === this.#isIsolated) return [];
    this.#isIsolated = isolated;
    this.#wait = isolated ? null : { from: now, until: instantAfter(now, config.deadtime) };
    return [{ kind: "isolation", isolated }];
  }

  deadline(): Instant {
    const pair = this.#pair;
    const nextPing = pair === null ? NEVER : this.#currentAttempts(pair).nextAt;
    return earliestInstant(nextPing, this.#wait?.until ?? NEVER);
  }

  get #pair(): Pair | null {
    if (this.#config === null || this.#isSurvivor || this.peers.size !== 1) return null;
    const [entry] = this.peers;
    if (entry === undefined) return null;
    const [name, peer] = entry;
    const isConfirmed = peer.kind !== "alive" && this.#confirmedOff.includes(name);
    return isConfirmed ? null : { config: this.#config, name, peer };
  }

  /**
   * Ends the wait that follows this node's isolation from the network. During the wait, the node
   * cannot have quorum without its peer. The wait ends at its deadline, or when the peer
   * acknowledges a message that was sent after the wait began.
   */
  #endWait(now: Instant): void {
    if (this.#wait === null) return;
    const { from, until } = this.#wait;
    const isEchoed = [...this.peers.values()].every((peer) =>
      peer.kind === "alive" && peer.receivesOurHeartbeats && (peer.echoedSentAt ?? LONG_AGO) > from
    );
    if (isEchoed || now >= until) this.#wait = null;
  }

  #updateSurvivor(): void {
    const peers = [...this.peers.values()];
    if (peers.some(({ kind }) => kind === "alive")) this.#isSurvivor = false;
    else if (peers.every(isPeerOffline) && !this.needsPeer) this.#isSurvivor = true;
  }

  /**
   * Schedules the pings that test this node's network connection when a heartbeat is overdue.
   * Returns true once all of those pings have gone unanswered.
   */
  #isUnanswered(pair: Pair, now: Instant): boolean {
    const { contactAt, count, nextAt } = this.#currentAttempts(pair);
    if (now < nextAt) return nextAt === NEVER;
    const { deadtime } = pair.config;
    const limit = instantAfter(contactAt, deadtime * ISOLATED_FRACTION);
    // A node that still waits after an isolation has no quorum to lose by a hasty verdict.
    const isOver = (count >= MIN_PINGS || this.#wait !== null) && now >= limit;
    const next = earliestInstant(
      instantAfter(now, deadtime * PING_INTERVAL_FRACTION),
      now < limit ? limit : NEVER,
    );
    this.#attempts = { contactAt, count: count + 1, nextAt: isOver ? NEVER : next };
    this.#isPingDue = !isOver;
    return isOver;
  }

  #currentAttempts(pair: Pair): Attempts {
    const contactAt = this.#lastContact(pair);
    if (this.#attempts?.contactAt === contactAt) return this.#attempts;
    return { contactAt, count: 0, nextAt: instantAfter(contactAt, overdueAfter(pair.config)) };
  }

  /**
   * Returns the time of the last heartbeat or ping reply. An overdue heartbeat triggers extra
   * pings, and replies that are read with the first of them are ignored. They may have been queued
   * before the network failed.
   */
  #lastContact({ config, peer }: Pair): Instant {
    const lastHeartbeatAt = peer.kind === "unseen" ? this.startedAt : receivedAt(peer);
    const repliedAt = Math.max(...this.#repliedAt.values()) as Instant;
    const staleFor = overdueAfter(config) + config.deadtime * PING_INTERVAL_FRACTION / 2;
    return millisBetween(lastHeartbeatAt, repliedAt) > staleFor ? repliedAt : lastHeartbeatAt;
  }

  /**
   * True if the ping node is presumed to be up. A missing reply then means that this node is cut
   * off from the network. Either of these facts is enough:
   * - The ping node kept replying until this node lost contact with its peer.
   * - The peer still reached the ping node long after this node's last reply from it.
   */
  #shouldReply(ping: PingConfig, peer: Peer, peerPings: NodeReport["pings"]): boolean {
    if (peer.kind === "unseen") return true;
    const lostEarlierBy = millisBetween(
      this.#repliedAt.get(ping.name) ?? LONG_AGO,
      receivedAt(peer),
    );
    const slack = 2 * ping.interval;
    return lostEarlierBy <= slack ||
      (peerPings[ping.name] === true && lostEarlierBy > ping.deadping + slack);
  }
}

/** Ignores this node's stalls, so that an overloaded node reports its isolation in time. */
const receivedAt = (peer: Exclude<Peer, { kind: "unseen" }>): Instant =>
  instantAfter(peer.lastHeartbeatAt, -peer.discount);

const overdueAfter = ({ keepalive, deadtime }: ClusterConfig): Millis =>
  Math.max(keepalive * OVERDUE_KEEPALIVES, deadtime * OVERDUE_FRACTION);
