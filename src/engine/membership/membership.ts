/**
 * The failure detector. It tracks which peers are alive, late or dead, on which links, and which of
 * them grant this node a lease.
 */
import {
  type ClusterConfig,
  earliestInstant,
  type Event,
  type InheritedLease,
  type Instant,
  instantAfter,
  LEASE_FRACTION,
  type LinkName,
  type Millis,
  millisBetween,
  NEVER,
  type NodeName,
} from "../../model/mod.ts";
import type { FullHeartbeatMessage, PeerEcho, ReceivedDatagram } from "../wire/mod.ts";
import { PeerGenerationVerifier, type PeerReplayCheckResult } from "./identity_check.ts";
import { isDirectlyReachable, peerEchoesOf, peerReachabilityFingerprint } from "./echoes.ts";
import { HeartbeatRequests } from "./heartbeat_requests.ts";
import { IsolationDetector } from "./isolation.ts";
import { UnverifiedPeerTakeoverDelay } from "./takeover_hold.ts";
import { MajorityLease, type MajorityLeaseConfig } from "./majority.ts";
import {
  type AlivePeer,
  applyPeerTimeouts,
  hasPeerSentFinalHeartbeat,
  isPeerOffline,
  lastHeartbeatOfAlivePeer,
  liveEchoFor,
  LongestHeartbeatGapTracker,
  millisSinceHeartbeatFromPeer,
  newAlivePeer,
  nextPeerLateOrDeadInstant,
  type Peer,
  senderReceivesDirectlyFrom,
} from "./peer.ts";
import { PeerLinks } from "./peer_links.ts";
import type { VoteCount } from "./quorum.ts";
import { QuorumOverride } from "./quorum_override.ts";
import { estimateMessageAge, type MessageAgeEstimate, provesSenderAlive } from "./message_age.ts";

type Config =
  & MajorityLeaseConfig
  & Pick<ClusterConfig, "nodes" | "links" | "keepalive" | "warntime" | "deadtime" | "initdead">;

export class Membership {
  readonly #peers = new Map<NodeName, Peer>();
  /** The state of each link to each peer. */
  readonly links = new PeerLinks();
  readonly requests: HeartbeatRequests = new HeartbeatRequests(this.#peers);
  #longestGaps = new LongestHeartbeatGapTracker();
  /** Checks that the messages of a newly started peer daemon are not replays. */
  readonly identity: PeerGenerationVerifier;
  readonly isolation: IsolationDetector;
  readonly takeoverHold: UnverifiedPeerTakeoverDelay = new UnverifiedPeerTakeoverDelay(this.#peers);
  /** True if this daemon replaced another while a peer's lease was still valid. */
  readonly isRestart: boolean;
  readonly #override: QuorumOverride;
  readonly #majority: MajorityLease;
  #config: Config;
  #startedAt: Instant;
  #tickedAt: Instant;

  constructor(
    config: Config,
    private readonly self: NodeName,
    private generation: number,
    now: Instant,
    /** The leases that the previous daemon process on this node saved. Null if they are unknown. */
    inherited: InheritedLease | null,
    leaseFraction: number = LEASE_FRACTION,
  ) {
    this.identity = new PeerGenerationVerifier(self, generation);
    const peers = this.#peers;
    const isolation = this.isolation = new IsolationDetector(peers, inherited, now);
    const override = this.#override = new QuorumOverride(self, peers);
    this.#majority = new MajorityLease({
      config,
      self,
      peers,
      isolation,
      override,
      left: inherited,
      leaseFraction,
      now,
    });
    this.#config = config;
    this.isRestart = Object.values(inherited?.peers ?? {}).some((until) => now <= until);
    this.#startedAt = now;
    this.#tickedAt = now;
    this.configure(config);
  }

  /** Applies a new configuration. Peers that remain in it keep their state. */
  configure(config: Config): void {
    // Reset the heartbeat gap statistics, because gaps measured under another deadtime are not
    // comparable.
    if (config.deadtime !== this.#config.deadtime) {
      this.#longestGaps = new LongestHeartbeatGapTracker();
    }
    this.#config = config;
    const names = config.nodes.map((node) => node.name).filter((name) => name !== this.self);
    for (const name of this.names) if (!names.includes(name)) this.#peers.delete(name);
    for (const name of names) {
      if (this.#peers.has(name)) continue;
      this.#peers.set(name, { kind: "unseen", dead: false });
    }
    this.links.configure(this.self, names, config.links);
    this.requests.configure(config);
    this.#majority.configure(config);
  }

  /**
   * Marks the nodes that are being added to the cluster. Their daemons may not have started yet, so
   * this node does not wait for their heartbeats.
   */
  expectNoHeartbeats(nodes: readonly NodeName[]): void {
    for (const [name, peer] of this.#peers) {
      const isUnexpected = nodes.includes(name);
      if (peer.kind === "unseen" && isUnexpected !== (peer.isUnexpected ?? false)) {
        this.#peers.set(name, { ...peer, isUnexpected });
      }
    }
  }

  /**
   * Records the time until which this node holds the arbiter's vote. `until` is null if this node
   * does not hold that vote.
   */
  setArbiter(until: Instant | null): void {
    this.#majority.setArbiter(until);
  }

  hasArbiter(now: Instant): boolean {
    return this.#majority.hasArbiter(now);
  }

  get names(): readonly NodeName[] {
    return [...this.#peers.keys()];
  }

  /** The peers whose heartbeats arrive, whether or not they receive this node's. */
  get onlinePeers(): readonly NodeName[] {
    return this.names.filter((name) => this.peer(name).kind === "alive");
  }

  peer(name: NodeName): Peer {
    return this.#peers.get(name) ?? { kind: "unseen", dead: true };
  }

  noteSent(seq: number, now: Instant): void {
    this.identity.noteSent(seq, now);
  }

  /**
   * Checks that a message is not a replay. The check is needed after a peer's daemon has started,
   * until that daemon has proved that its messages are new.
   */
  identify(received: ReceivedDatagram, now: Instant): PeerReplayCheckResult {
    const { message } = received;
    const isEcho = message?.kind === "keepalive" && this.identity.isFresh(message, this.lease, now);
    this.takeoverHold.note(received, isEcho, now);
    return this.identity.check(received, this.#peers, this.lease, now);
  }

  /**
   * Records that two hosts use the same node name and generation, for example because a virtual
   * machine was cloned. This node reports the conflict in its next heartbeat. Both hosts then
   * switch to a new generation number.
   */
  noteClonedHost(name: NodeName): readonly Event[] {
    const peer = this.peer(name);
    if (peer.kind !== "alive" || peer.isCloned) return [];
    this.#peers.set(name, { ...peer, isCloned: true });
    return [{ kind: "sameName", node: name, generation: peer.generation }];
  }

  /**
   * Handles a message from a peer. The caller must have verified that the sender's generation is
   * not a replay. Returns null if the message is older than deadtime and must be ignored.
   */
  receive(received: ReceivedDatagram, link: LinkName, now: Instant): readonly Event[] | null {
    const { from, generation, seq, hops, message } = received;
    const before = this.peer(from);
    const echoedAt = message?.kind === "keepalive" ? this.identity.echoedSentAtOf(message) : null;
    const { age, offset } = this.#ageOf(received, echoedAt, now);
    const sameGeneration = before.kind === "alive" && before.generation === generation;
    const isSign = provesSenderAlive(received);
    if (isSign && age >= this.#config.deadtime) {
      if (sameGeneration) this.#peers.set(from, { ...before, offset });
      return null;
    }
    if (hasPeerSentFinalHeartbeat(before, generation)) return [];
    const onLink = () => hops === 0 ? this.links.receive(from, link, now) : [];
    // A duplicate datagram or a message fragment proves that the link works. It does not prove that
    // the peer is still alive, because a duplicate may be old and a fragment has no timestamp.
    if (!isSign) return onLink();
    const events = [
      ...onLink(),
      ...(sameGeneration ? this.#recordGap(from, before, now) : [
        {
          kind: "peerAlive",
          node: from,
          generation,
          after: millisSinceHeartbeatFromPeer(before, now),
        } as const,
      ]),
    ];
    // A peer that was declared dead has returned with the same generation, so its daemon never
    // restarted. Record the outage as a heartbeat gap.
    if (before.kind === "silent" && before.generation === generation) {
      this.#longestGaps.noteReturn(from, before, seq, this.#config.keepalive, now);
    }
    const grace = this.#majority.graceStart(from, generation, now);
    const base = sameGeneration
      ? before
      : newAlivePeer(before, generation, instantAfter(now, -age), now, grace);
    // A peer that sent nothing for longer than the lease duration may have been suspended and lost
    // its record of received messages. Treat it as if it had just come online.
    const slept = millisBetween(base.lastHeartbeatAt, now) > this.lease;
    const sentAt = instantAfter(now, -age);
    const lastHeartbeatAt = Math.max(base.lastHeartbeatAt, sentAt) as Instant;
    // A message that cannot be decoded may be a heartbeat.
    const hasEcho = message === null || message.kind === "keepalive";
    const updated: AlivePeer = {
      ...base,
      offset,
      lastHeartbeatAt,
      lastEchoAt: hasEcho ? lastHeartbeatAt : base.lastEchoAt,
      discount: Math.max(0, Math.min(base.discount, base.lastHeartbeatAt - sentAt)),
      directAt: hops === 0 ? now : base.directAt,
      aliveSince: slept ? now : base.aliveSince,
      graceSince: slept ? now : base.graceSince,
      late: false,
      seq: Math.max(base.seq, seq),
    };
    if (message?.kind !== "keepalive" || seq < updated.keepaliveSeq) {
      this.#peers.set(from, updated);
      return events;
    }
    const dated = message.isolated ? { ...updated, isolatedAt: sentAt } : updated;
    return [...events, ...this.#receiveHeartbeat(received, dated, message, echoedAt, now)];
  }

  /** Estimates how long ago the message was sent. If it has no readable timestamp, its age is 0. */
  #ageOf(
    { from, at, generation }: ReceivedDatagram,
    echoedAt: Instant | null,
    now: Instant,
  ): MessageAgeEstimate {
    const before = this.peer(from);
    const isKnown = before.kind !== "unseen" && before.generation === generation;
    const known = isKnown ? before.offset : null;
    return at === null ? { age: 0, offset: known } : estimateMessageAge(known, at, echoedAt, now);
  }

  #receiveHeartbeat(
    { from, seq }: ReceivedDatagram,
    updated: AlivePeer,
    heartbeat: FullHeartbeatMessage,
    echoedAt: Instant | null,
    now: Instant,
  ): readonly Event[] {
    if (heartbeat.phase === "left") {
      const { generation, echoedSentAt, offset } = updated;
      const { report } = heartbeat;
      const gone = { kind: "silent", cause: "left", generation, seq, discount: 0 } as const;
      this.#peers.set(from, { ...gone, lastHeartbeatAt: now, echoedSentAt, offset, report });
      this.links.leave(from);
      return [{ kind: "peerLeft", node: from }];
    }
    const echo = liveEchoFor(heartbeat, this.self);
    const dated = echo?.generation === this.generation ? echoedAt : null;
    // Detect that the peer has declared this node dead: it has listened for a whole lease duration,
    // but does not acknowledge this node. Discard the lease from that peer, even if the local clock
    // shows that it is still valid. The local clock can be behind if this node is a virtual machine
    // that was paused.
    const isDeclaredDead = echo === undefined && heartbeat.listening >= this.lease;
    const echoedSentAt = isDeclaredDead ? null : dated ?? updated.echoedSentAt;
    const receivesOurHeartbeats = dated !== null && millisBetween(dated, now) <= this.lease;
    const news = { keepalive: heartbeat, keepaliveSeq: seq, echoedSentAt, receivesOurHeartbeats };
    this.#peers.set(from, { ...updated, ...news });
    this.identity.detectRollback(heartbeat);
    this.#majority.settle();
    return [
      ...echoedAt === null ? [] : this.identity.reportDuplicate(from, echoedAt),
      ...updated.receivesOurHeartbeats && !receivesOurHeartbeats
        ? [{ kind: "notHeard", node: from } as const]
        : [],
    ];
  }

  /** Sets this node's new generation number. */
  begin(generation: number): void {
    this.generation = generation;
    this.identity.begin(generation);
  }

  #recordGap(node: NodeName, before: AlivePeer, now: Instant): readonly Event[] {
    const silent = millisBetween(before.lastHeartbeatAt, now);
    this.#longestGaps.note(node, silent, now);
    return before.late ? [{ kind: "peerRecovered", node, silent }] : [];
  }

  /** Applies the timeouts of peers and links. */
  tick(now: Instant): readonly Event[] {
    this.#tickedAt = now;
    const events: Event[] = [];
    this.identity.tick(this.#config.deadtime, now);
    for (const [node, peer] of this.#peers) {
      events.push(
        ...this.#tickPeer(node, peer, now),
        ...this.links.tick(node, this.#config.deadtime, now),
      );
    }
    this.#majority.settle();
    this.#majority.reviewOverride(now);
    if (this.proxyFor.length > 0 && this.listening(now) >= this.deadtime) this.#skipInitdead();
    return [...events, ...this.#override.drain()];
  }

  #tickPeer(node: NodeName, peer: Peer, now: Instant): readonly Event[] {
    const change = applyPeerTimeouts(node, peer, this.#config, this.#startedAt, now);
    if (change === null) return [];
    const [next, event] = change;
    this.#peers.set(node, next);
    return [event];
  }

  /** The time at which `tick` must be called next. */
  deadline(): Instant {
    const { warntime, deadtime, initdead } = this.#config;
    const moments = [...this.#peers].map(([node, peer]) => {
      const unseen = peer.kind === "unseen" && !isPeerOffline(peer);
      return earliestInstant(
        unseen
          ? instantAfter(this.#startedAt, initdead)
          : nextPeerLateOrDeadInstant(peer, warntime, deadtime),
        this.links.deadline(node, deadtime),
      );
    });
    moments.push(this.isolation.deadline(), this.takeoverHold.deadline());
    return earliestInstant(...moments, ...this.#majority.ends().map((end) => this.#afterTick(end)));
  }

  /**
   * Returns the time at which `tick` must handle the expiry of a lease: one millisecond after
   * `end`. Returns `NEVER` if `tick` has already run at or after that time.
   */
  #afterTick(end: Instant): Instant {
    return instantAfter(end, 1) > this.#tickedAt ? instantAfter(end, 1) : NEVER;
  }

  /**
   * Extends the timeouts of all peers and links by the time for which this daemon was paused. The
   * pause then cannot make a peer appear dead.
   */
  discountPause(length: Millis, now: Instant): void {
    for (const [node, peer] of this.#peers) {
      if (peer.kind !== "alive") continue;
      const lastHeartbeatAt = Math.min(now, peer.lastHeartbeatAt + length) as Instant;
      const discount = peer.discount + lastHeartbeatAt - peer.lastHeartbeatAt;
      this.#peers.set(node, { ...peer, lastHeartbeatAt, lastEchoAt: lastHeartbeatAt, discount });
    }
    this.links.discountPause(length, now);
  }

  /** The heartbeat's field `grace`. It is 0 unless this node has exactly one peer. */
  get grace(): Millis {
    const [peer, other] = this.#peers.values();
    if (peer?.kind !== "alive" || other !== undefined) return 0;
    return Math.floor(Math.max(peer.discount, this.isolation.graceFor(peer)));
  }

  /**
   * Forgets all peers and leases, as if the daemon had just started. Called after this daemon was
   * suspended for a long time.
   */
  resetAfterPause(now: Instant): void {
    this.#startedAt = now;
    for (const node of this.names) this.#peers.set(node, { kind: "unseen", dead: false });
    this.isolation.resetAfterPause(now);
    this.#majority.resetAfterPause(now);
  }

  /** Whether `initdead`, the wait for peers that have not been seen yet, has passed. */
  hasInitdeadPassed(now: Instant): boolean {
    return now >= instantAfter(this.#startedAt, this.#config.initdead);
  }

  get deadtime(): Millis {
    return this.#config.deadtime;
  }

  /**
   * The lease duration: how long this node may run resources after it sent the last message that
   * its peers acknowledged.
   */
  get lease(): Millis {
    return this.#majority.lease;
  }

  /** Whether this node and the peer receive each other's heartbeats. */
  isMutual(name: NodeName): boolean {
    const peer = this.peer(name);
    return peer.kind === "alive" && peer.receivesOurHeartbeats;
  }

  get areAllMutual(): boolean {
    return this.names.every((name) => this.isMutual(name));
  }

  /**
   * True if the lease that this peer granted is still valid. Until it expires, the peer cannot have
   * declared this node dead.
   */
  hasLeaseFrom(name: NodeName, now: Instant): boolean {
    return now <= this.#majority.leaseEnd(name, this.peer(name));
  }

  off(name: NodeName): boolean {
    return isPeerOffline(this.peer(name));
  }

  get isAlone(): boolean {
    return this.#majority.isAlone;
  }

  /** Stops waiting for the nodes that an administrator has confirmed as off. */
  assumeOff(nodes: readonly NodeName[]): void {
    for (const part of [this.#majority, this.isolation, this.takeoverHold]) part.assumeOff(nodes);
  }

  /**
   * Overrides quorum: this node now votes on behalf of the absent `nodes`. Also ends the `initdead`
   * wait, so peers that have never sent a heartbeat are declared dead immediately.
   */
  overrideQuorum(nodes: readonly NodeName[]): void {
    this.#majority.beginOverride(nodes);
    this.#skipInitdead();
  }

  #skipInitdead(): void {
    for (const [name, peer] of this.#peers) {
      if (peer.kind === "unseen") this.#peers.set(name, { ...peer, dead: true });
    }
  }

  /**
   * The absent nodes on whose behalf this node votes, because an administrator has used
   * `--override-quorum`.
   */
  get proxyFor(): readonly NodeName[] {
    return this.#override.nodes;
  }

  /** True if this node has its lease, and a vote from a quorum override has not expired yet. */
  hasOverrideLease(now: Instant): boolean {
    return this.#override.ends.some((end) => now <= end) && this.hasQuorumLease(now);
  }

  /**
   * Describes the quorum override that is in effect for this node: `proxy` is the node that votes
   * on behalf of the absent `nodes`. Null if no such votes count.
   */
  override(now: Instant): { readonly proxy: NodeName; readonly nodes: readonly NodeName[] } | null {
    const nodes = this.#majority.proxied(this.names, now);
    const vote = nodes[0] && this.#override.voteOf(nodes[0]);
    return vote ? { proxy: vote.proxy, nodes } : null;
  }

  /**
   * The nodes that this node is still waiting for because of `wait_for_all`. This node has no
   * quorum until the list is empty.
   */
  get waitsFor(): readonly NodeName[] {
    return this.#majority.waitsFor;
  }

  /**
   * Counts the votes of this node and of `members`. The arbiter's vote is included if `arbiter` is
   * true.
   */
  votes(members: readonly NodeName[], now: Instant, arbiter = this.hasArbiter(now)): VoteCount {
    return this.#majority.votes(members, arbiter, now);
  }

  /**
   * Returns the vote count that `hb status` shows. It excludes the votes of absent nodes that count
   * because of `--override-quorum`. It also ignores `wait_for_all`.
   */
  presentVotes(members: readonly NodeName[], now: Instant): number {
    return this.#majority.presentVotes(members, this.hasArbiter(now));
  }

  /**
   * Returns the fraction of the cluster's votes that `nodes` hold. The list need not include the
   * local node.
   */
  shareOf(nodes: readonly NodeName[]): number {
    return this.#majority.shareOf(nodes);
  }

  /**
   * True if this node may run resources. It needs leases from a majority of the nodes, so that no
   * other majority can declare it dead.
   *
   * In a two-node cluster, any one of these conditions is enough:
   * - The peer acknowledges this node's messages.
   * - The peer sends nothing.
   * - The peer reports that it reaches neither this node nor a ping node (such as a router).
   */
  hasQuorumLease(now: Instant): boolean {
    return this.#majority.hasQuorumLease(now);
  }

  /**
   * The times at which this node's leases expire if no further heartbeat arrives. They are saved so
   * that the daemon can keep its leases across a restart.
   */
  get inheritableLease(): InheritedLease {
    const updated = this.#majority.lastReceived;
    return { generation: this.generation, ...this.#majority.inheritableLeases(), heard: updated };
  }

  /**
   * Returns the acknowledgements to send in this node's next heartbeat. Each identifies the last
   * message that was received from one peer.
   */
  echoes(now: Instant): readonly PeerEcho[] {
    return [...peerEchoesOf(this.#peers, this.#config, now), ...this.identity.unverifiedEchoes()];
  }

  /**
   * A summary of each peer's generation and reachability. This node sends a heartbeat immediately
   * if the summary changes.
   */
  echoSummary(now: Instant): unknown {
    return [this.identity.latest(), peerReachabilityFingerprint(this.#peers, this.#config, now)];
  }

  /** Whether the peer's datagrams arrive directly, and not only through a relay. */
  receivesDirectlyFrom(name: NodeName, now: Instant): boolean {
    return isDirectlyReachable(this.peer(name), this.#config, now);
  }

  /**
   * True if the peer came online less than one keepalive interval ago. That is too early for the
   * other nodes' heartbeats to show reliably whether they reach the peer directly.
   */
  hasJustAppeared(name: NodeName, now: Instant): boolean {
    const peer = this.peer(name);
    return peer.kind === "alive" && millisBetween(peer.aliveSince, now) < this.#config.keepalive;
  }

  /** Whether the peer reports that it receives this node's datagrams directly. */
  isReceivedDirectlyBy(name: NodeName): boolean {
    return senderReceivesDirectlyFrom(lastHeartbeatOfAlivePeer(this.peer(name)), this.self);
  }

  /**
   * The peers whose echoes prove that the kernel has the right MAC address for them. An echo does not
   * name its link, so it proves that only if there is just one.
   */
  confirmedPeers(now: Instant): readonly NodeName[] {
    if (this.#config.links.length > 1) return [];
    return this.names.filter((name) =>
      this.isReceivedDirectlyBy(name) && this.hasLeaseFrom(name, now)
    );
  }

  /**
   * How long this node has been listening for heartbeats since its start or its last long pause.
   */
  listening(now: Instant): Millis {
    return millisBetween(this.#startedAt, now);
  }

  /** The longest gap between the peer's heartbeats in the last one to two days. */
  longestGap(name: NodeName, now: Instant): Millis {
    return this.#longestGaps.worst(name, now);
  }
}
