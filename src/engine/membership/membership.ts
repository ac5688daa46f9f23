/** Which peers are alive, late or dead, on which links, and which of them hear this node. */
import {
  type ClusterConfig,
  earliest,
  type Event,
  type Instant,
  later,
  LEASE_PART,
  type LeaseLeft,
  type LinkName,
  type Millis,
  NEVER,
  type NodeName,
  since,
} from "../../model/mod.ts";
import type { Heartbeat, PeerEcho, Received } from "../wire/mod.ts";
import { IdentityCheck, type IdentityResult } from "./identity_check.ts";
import { heardOf, isDirect, summaryOf } from "./echoes.ts";
import { Isolation } from "./isolation.ts";
import { TakeoverHold } from "./takeover_hold.ts";
import { Majority, type MajorityConfig } from "./majority.ts";
import {
  type Alive,
  aliveIn,
  hasLeft,
  hearsItself,
  isOff,
  lastHeartbeat,
  LongestSilences,
  newlyHeard,
  type Peer,
  peerDeadline,
  silenceOf,
  timeOut,
} from "./peer.ts";
import { PeerLinks } from "./peer_links.ts";
import type { Votes } from "./quorum.ts";
import { QuorumOverride } from "./quorum_override.ts";
import { ageOf, isSignOfLife, type MessageAge } from "./message_age.ts";

type Config =
  & MajorityConfig
  & Pick<ClusterConfig, "nodes" | "links" | "keepalive" | "warntime" | "deadtime" | "initdead">;

export class Membership {
  readonly #peers = new Map<NodeName, Peer>();
  /** On which links each peer is heard. */
  readonly links = new PeerLinks();
  #silences = new LongestSilences();
  /** Which lives of the peers are believed. */
  readonly identity: IdentityCheck;
  readonly isolation: Isolation;
  readonly takeoverHold: TakeoverHold = new TakeoverHold(this.#peers);
  readonly #override: QuorumOverride;
  readonly #majority: Majority;
  #config: Config;
  #startedAt: Instant;
  #tickedAt: Instant;

  constructor(
    config: Config,
    private readonly self: NodeName,
    private generation: number,
    now: Instant,
    /** What this node's last life had; null: unknown. */
    left: LeaseLeft | null,
    leasePart: number = LEASE_PART,
  ) {
    this.identity = new IdentityCheck(self, generation);
    const peers = this.#peers;
    const isolation = this.isolation = new Isolation(peers, left, now);
    const override = this.#override = new QuorumOverride(self, peers);
    this.#majority = new Majority({
      config,
      self,
      peers,
      isolation,
      override,
      left,
      leasePart,
      now,
    });
    this.#config = config;
    this.#startedAt = now;
    this.#tickedAt = now;
    this.configure(config);
  }

  /** Takes a new configuration. Peers that stay in it keep their state. */
  configure(config: Config): void {
    // The old record says nothing about another deadtime.
    if (config.deadtime !== this.#config.deadtime) this.#silences = new LongestSilences();
    this.#config = config;
    const names = config.nodes.map((node) => node.name).filter((name) => name !== this.self);
    for (const name of this.names) if (!names.includes(name)) this.#peers.delete(name);
    for (const name of names) {
      if (this.#peers.has(name)) continue;
      this.#peers.set(name, { kind: "unseen", dead: false });
    }
    this.links.configure(this.self, names, config.links);
    this.#majority.configure(config);
  }

  /** @param nodes are being added, and may not have started yet. */
  expectNoHeartbeats(nodes: readonly NodeName[]): void {
    for (const [name, peer] of this.#peers) {
      const isUnexpected = nodes.includes(name);
      if (peer.kind === "unseen" && isUnexpected !== (peer.isUnexpected ?? false)) {
        this.#peers.set(name, { ...peer, isUnexpected });
      }
    }
  }

  /** @param until when this node has the arbiter's vote; null: it does not have it. */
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

  /** Checks a message of a life that is not believed yet. */
  identify(received: Received, now: Instant): IdentityResult {
    const { message } = received;
    const isEcho = message?.kind === "keepalive" && this.identity.isFresh(message, this.lease, now);
    this.takeoverHold.note(received, isEcho, now);
    return this.identity.check(received, this.#peers, this.lease, now);
  }

  /** Two hosts send as one life. Both are told so, and begin new lives. */
  noteTwins(name: NodeName): readonly Event[] {
    const peer = this.peer(name);
    if (peer.kind !== "alive" || peer.twins) return [];
    this.#peers.set(name, { ...peer, twins: true });
    return [{ kind: "sameName", node: name, generation: peer.generation }];
  }

  /** Takes a message of a believed life. Null: it is so old that it must be ignored. */
  hear(received: Received, link: LinkName, now: Instant): readonly Event[] | null {
    const { from, generation, seq, hops, message } = received;
    const before = this.peer(from);
    const answered = message?.kind === "keepalive" ? this.identity.answeredBy(message) : null;
    const { age, offset } = this.#ageOf(received, answered, now);
    const sameLife = before.kind === "alive" && before.generation === generation;
    const isSign = isSignOfLife(received);
    if (isSign && age >= this.#config.deadtime) {
      if (sameLife) this.#peers.set(from, { ...before, offset });
      return null;
    }
    if (hasLeft(before, generation)) return [];
    const onLink = () => hops === 0 ? this.links.hear(from, link, now) : [];
    // A copy may have been under way for long. The first copy has told everything already.
    if (!isSign) return onLink();
    const events = [
      ...onLink(),
      ...(sameLife ? this.#endSilence(from, before, now) : [
        { kind: "peerAlive", node: from, generation, after: silenceOf(before, now) } as const,
      ]),
    ];
    // It was taken for dead, and was not.
    if (before.kind === "silent" && before.generation === generation) {
      this.#silences.noteReturn(from, before, seq, this.#config.keepalive, now);
    }
    const grace = this.#majority.graceStart(from, generation, now);
    const base = sameLife ? before : newlyHeard(before, generation, later(now, -age), now, grace);
    // After so long a pause the peer may have slept, and have forgotten what it had heard.
    const slept = since(base.heardAt, now) > this.lease;
    const heard: Alive = {
      ...base,
      offset,
      heardAt: Math.max(base.heardAt, later(now, -age)) as Instant,
      directAt: hops === 0 ? now : base.directAt,
      aliveSince: slept ? now : base.aliveSince,
      graceSince: slept ? now : base.graceSince,
      late: false,
      seq: Math.max(base.seq, seq),
    };
    if (message?.kind !== "keepalive" || seq < heard.keepaliveSeq) {
      this.#peers.set(from, heard);
      return events;
    }
    const dated = message.isolated ? { ...heard, isolatedAt: later(now, -age) } : heard;
    return [...events, ...this.#hearKeepalive(received, dated, message, answered, now)];
  }

  /** A message of an unknown version has no readable time. */
  #ageOf({ from, at, generation }: Received, answered: Instant | null, now: Instant): MessageAge {
    const before = this.peer(from);
    const isKnown = before.kind !== "unseen" && before.generation === generation;
    const known = isKnown ? before.offset : null;
    return at === null ? { age: 0, offset: known } : ageOf(known, at, answered, now);
  }

  #hearKeepalive(
    { from, seq }: Received,
    heard: Alive,
    keepalive: Heartbeat,
    answered: Instant | null,
    now: Instant,
  ): readonly Event[] {
    if (keepalive.phase === "left") {
      const { generation, echoedSentAt, offset } = heard;
      const { report } = keepalive;
      const gone = { kind: "silent", cause: "left", generation, seq, heardAt: now } as const;
      this.#peers.set(from, { ...gone, echoedSentAt, offset, report });
      this.links.leave(from);
      return [{ kind: "peerLeft", node: from }];
    }
    const echo = aliveIn(keepalive, this.self);
    const dated = echo?.generation === this.generation ? answered : null;
    // The peer has listened for a lease and gives no echo: it has given this node up. By this
    // node's clock that cannot be, so its virtual machine was paused together with its clock.
    const isGivenUp = echo === undefined && keepalive.listening >= this.lease;
    const echoedSentAt = isGivenUp ? null : dated ?? heard.echoedSentAt;
    const hearsUs = dated !== null && since(dated, now) <= this.lease;
    const news = { keepalive, keepaliveSeq: seq, echoedSentAt, hearsUs };
    this.#peers.set(from, { ...heard, ...news });
    this.identity.noticeRollback(keepalive);
    this.#majority.settle();
    return [
      ...answered === null ? [] : this.identity.reportDuplicate(from, answered),
      ...heard.hearsUs && !hearsUs ? [{ kind: "notHeard", node: from } as const] : [],
    ];
  }

  /** This node begins a new life. */
  begin(generation: number): void {
    this.generation = generation;
    this.identity.begin(generation);
  }

  #endSilence(node: NodeName, before: Alive, now: Instant): readonly Event[] {
    const silent = since(before.heardAt, now);
    this.#silences.note(node, silent, now);
    return before.late ? [{ kind: "peerRecovered", node, silent }] : [];
  }

  /** Applies what the time alone has changed. */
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
    const change = timeOut(node, peer, this.#config, this.#startedAt, now);
    if (change === null) return [];
    const [next, event] = change;
    this.#peers.set(node, next);
    return [event];
  }

  /** When `tick` is due. */
  deadline(): Instant {
    const { warntime, deadtime, initdead } = this.#config;
    const moments = [...this.#peers].map(([node, peer]) => {
      const unseen = peer.kind === "unseen" && !isOff(peer);
      return earliest(
        unseen ? later(this.#startedAt, initdead) : peerDeadline(peer, warntime, deadtime),
        this.links.deadline(node, deadtime),
      );
    });
    moments.push(this.isolation.deadline(), this.takeoverHold.deadline());
    return earliest(...moments, ...this.#majority.ends().map((end) => this.#afterTick(end)));
  }

  /** Just after `end`, unless a tick has seen it already. */
  #afterTick(end: Instant): Instant {
    return later(end, 1) > this.#tickedAt ? later(end, 1) : NEVER;
  }

  /** This node was stopped for `length`. That silence does not count against its peers. */
  discountPause(length: Millis, now: Instant): void {
    for (const [node, peer] of this.#peers) {
      if (peer.kind !== "alive") continue;
      const heardAt = Math.min(now, peer.heardAt + length) as Instant;
      this.#peers.set(node, { ...peer, heardAt });
    }
    this.links.discountPause(length, now);
  }

  /** After a long pause: all peers are unknown until they are heard again. */
  startOver(now: Instant): void {
    this.#startedAt = now;
    for (const node of this.names) this.#peers.set(node, { kind: "unseen", dead: false });
    this.isolation.startOver(now);
    this.#majority.startOver(now);
  }

  /** Whether initdead is over, the time to wait for peers that were not heard yet. */
  waitedLongEnough(now: Instant): boolean {
    return now >= later(this.#startedAt, this.#config.initdead);
  }

  get deadtime(): Millis {
    return this.#config.deadtime;
  }

  /** How long a node may go on after its peers have last heard it. */
  get lease(): Millis {
    return this.#majority.lease;
  }

  /** Both nodes hear each other. */
  mutual(name: NodeName): boolean {
    const peer = this.peer(name);
    return peer.kind === "alive" && peer.hearsUs;
  }

  get areAllMutual(): boolean {
    return this.names.every((name) => this.mutual(name));
  }

  /** Whether the peer surely still counts this node as alive. */
  holdsLease(name: NodeName, now: Instant): boolean {
    return now <= this.#majority.leaseEnd(name, this.peer(name));
  }

  off(name: NodeName): boolean {
    return isOff(this.peer(name));
  }

  get isAlone(): boolean {
    return this.#majority.isAlone;
  }

  /** @param nodes are off, as an operator has confirmed: this node does not wait for them. */
  assumeOff(nodes: readonly NodeName[]): void {
    for (const part of [this.#majority, this.isolation, this.takeoverHold]) part.assumeOff(nodes);
  }

  /** This node waits for no unreachable peer any more, and casts the votes of `nodes`. */
  overrideQuorum(nodes: readonly NodeName[]): void {
    this.#majority.beginOverride(nodes);
    this.#skipInitdead();
  }

  #skipInitdead(): void {
    for (const [name, peer] of this.#peers) {
      if (peer.kind === "unseen") this.#peers.set(name, { ...peer, dead: true });
    }
  }

  /** The nodes whose votes this node casts. */
  get proxyFor(): readonly NodeName[] {
    return this.#override.nodes;
  }

  /** The quorum override that this node relies on, if any. */
  override(now: Instant): { readonly proxy: NodeName; readonly nodes: readonly NodeName[] } | null {
    const nodes = this.#majority.proxied(this.names, now);
    const vote = nodes[0] && this.#override.voteOf(nodes[0]);
    return vote ? { proxy: vote.proxy, nodes } : null;
  }

  /** The nodes that `wait_for_all` still waits for. Until then this node has no quorum. */
  get waitsFor(): readonly NodeName[] {
    return this.#majority.waitsFor;
  }

  /** The votes of this partition. `members`: without this node; `arbiter`: whether its vote counts. */
  votes(members: readonly NodeName[], now: Instant, arbiter = this.hasArbiter(now)): Votes {
    return this.#majority.votes(members, arbiter, now);
  }

  /** The votes for the status: without proxy votes, and also during `wait_for_all`. */
  presentVotes(members: readonly NodeName[], now: Instant): number {
    return this.#majority.presentVotes(members, this.hasArbiter(now));
  }

  /** The fraction of all votes that these nodes have. They need not include this node. */
  shareOf(nodes: readonly NodeName[]): number {
    return this.#majority.shareOf(nodes);
  }

  /**
   * Whether resources may run here: this node has leases of a majority, so no other majority can
   * take it for dead. Of two nodes: the other one hears it, is silent, or is isolated.
   */
  hasQuorumLease(now: Instant): boolean {
    return this.#majority.hasQuorumLease(now);
  }

  /**
   * Until when `hasQuorumLease` stays true if nothing more is heard, and by whose leases. The daemon saves
   * it for this node's next life.
   */
  get leaseLeft(): LeaseLeft {
    const heard = this.#majority.lastHeard;
    return { generation: this.generation, ...this.#majority.leaseLeft(), heard };
  }

  /** The echoes in this node's keepalives. */
  hears(now: Instant): readonly PeerEcho[] {
    return [...heardOf(this.#peers, this.#config, now), ...this.identity.answers()];
  }

  /** The part of `hears` whose change is sent at once. */
  hearsSummary(now: Instant): unknown {
    return [this.identity.latest(), summaryOf(this.#peers, this.#config, now)];
  }

  /** Whether the peer's own datagrams arrive here, and not only copies by others. */
  hearsDirectly(name: NodeName, now: Instant): boolean {
    return isDirect(this.peer(name), this.#config, now);
  }

  /** Whether the peer has just come: nodes may not have told yet that it hears them, and they it. */
  isFresh(name: NodeName, now: Instant): boolean {
    const peer = this.peer(name);
    return peer.kind === "alive" && since(peer.aliveSince, now) < this.#config.keepalive;
  }

  /** Whether the peer reports that it hears this node directly. */
  isHeardDirectlyBy(name: NodeName): boolean {
    return hearsItself(lastHeartbeat(this.peer(name)), this.self);
  }

  /** For how long this node has listened without a break. */
  listening(now: Instant): Millis {
    return since(this.#startedAt, now);
  }

  /** The longest silence of the peer in the last day or two. */
  worstSilence(name: NodeName, now: Instant): Millis {
    return this.#silences.worst(name, now);
  }
}
