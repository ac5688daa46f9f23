/**
 * Counts the votes for this node, and computes how long they form a majority.
 *
 * The node has a majority (`hasQuorumLease`) while these add up to more than half of all votes:
 * - its own votes;
 * - the votes of peers that granted it a lease (`lease.ts`);
 * - the arbiter's vote, acquired here or shared by a peer;
 * - the votes from a quorum override (`quorum_override.ts`).
 *
 * During a configuration change, the node needs a majority under both the old and the new
 * configuration.
 */
import {
  type AdvertisedQuorumConfig,
  type ClusterConfig,
  digestListsOverlap,
  earliestInstant,
  type InheritedLease,
  type Instant,
  instantAfter,
  isSameArbiter,
  isTwoNodeCluster,
  isVoteValidForQuorumConfig,
  type Millis,
  NEVER,
  type NodeName,
  type QuorumConfig,
} from "../../model/mod.ts";
import {
  endOfLeaseFromIsolatedPeer,
  majorityLeaseEndOf,
  peerLeaseEnd,
  type PeerLeaseTiming,
  peerMayTakeOver,
  peerTakeoverTimerStart,
  type VotesWithExpiryTime,
} from "./lease.ts";
import { lastMessageFromEachPeer } from "./echoes.ts";
import type { IsolationDetector } from "./isolation.ts";
import { isPeerOffline, lastHeartbeatOfAlivePeer, type Peer } from "./peer.ts";
import { hasQuorum, totalVotesOf, type VoteCount } from "./quorum.ts";
import type { QuorumOverride } from "./quorum_override.ts";
import { WaitForAllTracker } from "./wait_for_all.ts";

export type MajorityLeaseConfig =
  & Pick<ClusterConfig, "nodes" | "arbiter" | "waitForAll" | "deadtime">
  & {
    /**
     * The sets of voters in which this node needs a majority. During a configuration change there
     * are several, as in Raft's joint consensus. The active configuration's set comes first. By
     * default, `nodes` and `arbiter` define the only set.
     */
    readonly quorumConfigs?: readonly QuorumConfig[];
    /** The configuration's digest, if its policy is `awaitsFencing`. */
    readonly fencingDigest?: string;
  };

interface VoteTable extends QuorumConfig {
  readonly votesOf: ReadonlyMap<string, number>;
  /** True if one of the voters is the arbiter from this node's active configuration. */
  readonly hasArbiterVote: boolean;
}
type VoteTables = readonly [VoteTable, ...VoteTable[]];

type InheritedGrants = Pick<
  InheritedLease,
  "peers" | "arbiter" | "lent" | "proxyFor" | "isPeerFailing"
>;

export interface MajorityLeaseOptions {
  readonly config: MajorityLeaseConfig;
  readonly self: NodeName;
  /** The peer map that `Membership` owns and updates. */
  readonly peers: ReadonlyMap<NodeName, Peer>;
  readonly isolation: IsolationDetector;
  readonly override: QuorumOverride;
  /**
   * The leases that this node's daemon saved before it restarted. Null if no saved leases are
   * available.
   */
  readonly left: InheritedLease | null;
  readonly leaseFraction: number;
  readonly now: Instant;
}

export class MajorityLease {
  readonly #self: NodeName;
  readonly #peers: ReadonlyMap<NodeName, Peer>;
  readonly #isolation: IsolationDetector;
  readonly #override: QuorumOverride;
  readonly #leaseFraction: number;
  readonly #waiting: WaitForAllTracker;
  readonly #lastReceived: InheritedLease["heard"];
  /**
   * The peers that have the arbiter's vote and allow this node to count it too. `until` is the
   * expiry time of each permission.
   */
  readonly #loans = new Map<NodeName, { readonly generation: number; readonly until: Instant }>();
  #inherited: InheritedGrants | null;
  #config: MajorityLeaseConfig;
  #quorumConfigs: VoteTables;
  #startedAt: Instant;
  /** The time until which this node itself has the arbiter's vote. Null if it does not have it. */
  #arbiterUntil: Instant | null = null;

  constructor(
    { config, self, peers, isolation, override, left: inherited, leaseFraction, now }:
      MajorityLeaseOptions,
  ) {
    this.#self = self;
    this.#peers = peers;
    this.#isolation = isolation;
    this.#override = override;
    this.#leaseFraction = leaseFraction;
    this.#inherited = inherited;
    this.#lastReceived = inherited?.heard ?? {};
    this.#config = config;
    this.#quorumConfigs = voteTablesOf(config);
    this.#startedAt = now;
    override.begin(inherited?.proxyFor ?? []);
    // `wait_for_all` withholds quorum at startup until all nodes have been seen. Skip it if this
    // node still had quorum when its daemon restarted, because the previous daemon had already
    // waited.
    this.#waiting = new WaitForAllTracker(
      inherited !== null && (now <= this.#majorityOf(inherited) || override.nodes.length > 0 ||
        Object.keys(inherited.peers).some((name) => this.#inheritsFailure(name as NodeName))),
    );
  }

  configure(config: MajorityLeaseConfig): void {
    if (!isSameArbiter(config.arbiter, this.#config.arbiter)) this.#loseArbiter();
    this.#config = config;
    this.#quorumConfigs = voteTablesOf(config);
    this.settle();
  }

  /**
   * Stops counting the old arbiter's vote after the configuration selects a different arbiter. This
   * includes a vote from before the daemon's restart, and a vote that a peer shares with this node.
   */
  #loseArbiter(): void {
    this.#loans.clear();
    this.#arbiterUntil = null;
    if (this.#inherited !== null) {
      this.#inherited = { ...this.#inherited, arbiter: null, lent: null };
    }
  }

  resetAfterPause(now: Instant): void {
    this.#startedAt = now;
    this.#inherited = NO_GRANTS;
    this.#arbiterUntil = null;
    this.#override.end();
    this.#waiting.resetAfterPause();
    this.settle();
  }

  /**
   * Call this whenever a peer's state has changed. It updates:
   * - the nodes that `wait_for_all` is still waiting for;
   * - the arbiter's vote, if a peer holds it and shares it with this node;
   * - the votes that are cast for absent nodes after `--override-quorum`.
   */
  settle(): void {
    this.#waiting.settle(this.#config.waitForAll, this.#peers);
    this.#noteLoans();
    this.#override.update(this.lease);
  }

  beginOverride(nodes: readonly NodeName[]): void {
    this.#override.begin(nodes);
    this.#waiting.cancel();
  }

  /**
   * With `--override-quorum`, this node casts the votes of absent nodes. This method ends the
   * override once the node has a majority without those votes.
   */
  reviewOverride(now: Instant): void {
    if (this.#override.nodes.length === 0) return;
    const hasMajority = (quorumConfig: VoteTable): boolean =>
      now <
      this.#majorityLease(
        quorumConfig,
        (name, peer) => this.#ownVoteEnd(name, peer, quorumConfig),
      );
    if (this.#quorumConfigs.every(hasMajority)) this.#override.end();
  }

  #ownVoteEnd(name: NodeName, peer: Peer, quorumConfig: QuorumConfig): Instant {
    return votesFor(peer, quorumConfig) ? this.leaseEnd(name, peer) : this.#startedAt;
  }

  /**
   * Returns the time until which this node may count the peer's vote. Normally the vote expires
   * with the lease that the peer granted. After `--override-quorum`, another node may vote on the
   * peer's behalf, which can extend the time. That vote counts even if the peer has returned with
   * another quorum configuration.
   */
  #voteEnd(name: NodeName, peer: Peer, quorumConfig: QuorumConfig): Instant {
    const vote = this.#override.voteOf(name);
    const counts = vote !== undefined && votesFor(this.#peers.get(vote.proxy), quorumConfig);
    return latest(this.#ownVoteEnd(name, peer, quorumConfig), counts ? vote.until : null);
  }

  /**
   * After `--override-quorum`, a node casts the votes of unreachable nodes. Returns the unreachable
   * nodes whose votes are cast by this node or by one of `members`.
   */
  proxied(members: readonly NodeName[], now: Instant): readonly NodeName[] {
    return [...this.#peers].filter(([name, peer]) => {
      const vote = this.#override.voteOf(name);
      return vote !== undefined && peer.kind !== "alive" && now <= vote.until &&
        (vote.proxy === this.#self || members.includes(vote.proxy));
    }).map(([name]) => name);
  }

  assumeOff(nodes: readonly NodeName[]): void {
    this.#waiting.assumeOff(nodes);
    this.settle();
  }

  get waitsFor(): readonly NodeName[] {
    return this.#waiting.waitsFor;
  }

  setArbiter(until: Instant | null): void {
    this.#arbiterUntil = until;
  }

  hasArbiter(now: Instant): boolean {
    return now <= this.#arbiterEnd;
  }

  /**
   * The time until which this node has the arbiter's vote. A vote acquired before the daemon
   * restarted still counts, because the node keeps it until it expires.
   */
  get #arbiterEnd(): Instant {
    const inherited = this.#config.arbiter === null ? null : this.#inherited?.arbiter ?? null;
    return latest(this.#arbiterUntil, inherited);
  }

  /**
   * A peer that has the arbiter's vote may allow this node to count that vote too. This is the time
   * at which that permission expires.
   */
  get #lentEnd(): Instant {
    const inherited = this.#config.arbiter === null ? null : this.#inherited?.lent ?? null;
    return Math.max(
      inherited ?? DISTANT_PAST,
      ...this.#loans.values().map(({ until }) => until),
    ) as Instant;
  }

  /**
   * Records which peers have the arbiter's vote and allow this node to count it too. A peer's
   * permission ends if the peer withdraws it or declares this node dead. A restart of the peer's
   * daemon does not end it, because the peer keeps the vote until it expires.
   */
  #noteLoans(): void {
    for (const [name, peer] of this.#peers) {
      const advertised = lastHeartbeatOfAlivePeer(peer);
      if (peer.kind !== "alive" || peer.echoedSentAt === null) this.#loans.delete(name);
      else if (
        advertised !== null && advertised.lent !== null && this.#usesSameArbiter(advertised.terms)
      ) {
        const until = instantAfter(peer.echoedSentAt, Math.min(advertised.lent, this.lease));
        this.#loans.set(name, { generation: peer.generation, until });
      } else if (this.#loans.get(name)?.generation === peer.generation) this.#loans.delete(name);
    }
  }

  /**
   * True if the peer's active quorum configuration matches this node's. Both then use the
   * same arbiter.
   */
  #usesSameArbiter(advertised: AdvertisedQuorumConfig | null): boolean {
    const [{ digest }] = this.#quorumConfigs;
    return advertised === null || digest === null || advertised.inForce === digest;
  }

  /**
   * The lease duration. While the configuration is changing, it is based on the shorter of the old
   * and new deadtime.
   */
  get lease(): Millis {
    return Math.min(...this.#quorumConfigs.map(({ deadtime }) => deadtime)) * this.#leaseFraction;
  }

  leaseEnd(name: NodeName, peer: Peer): Instant {
    return peerLeaseEnd(peer, this.#leaseParamsOf(name));
  }

  /**
   * A peer that has just become reachable has a grace period to acknowledge this node's heartbeats.
   * Returns the time at which that period starts. Restarting this node's daemon does not give the
   * peer a new period.
   */
  graceStart(name: NodeName, generation: number, now: Instant): Instant {
    const isInherited = this.#peers.get(name)?.kind === "unseen" &&
      this.#lastReceived[name]?.generation === generation && !this.#isStillOff(name);
    return isInherited ? instantAfter(this.#inheritedLeaseEnd(name), -this.lease) : now;
  }

  /**
   * True if the peer of a two-node cluster was off before this daemon restarted, and has not been
   * seen since. The restart does not make that knowledge unsafe: a booting peer still waits for
   * `initdead` before it takes over.
   */
  #isStillOff(name: NodeName): boolean {
    return this.#inherited?.peers[name] === NEVER && this.#peers.get(name)?.kind === "unseen";
  }

  /**
   * True if this restarted daemon may treat its unreachable peer as failed, as it would have
   * without the restart. This applies only to a two-node cluster, and requires one of these
   * conditions:
   * - The peer's heartbeats were already late before the restart.
   * - The peer acknowledged a message within `deadtime` before the restart.
   */
  #inheritsFailure(name: NodeName): boolean {
    const granted = this.#inherited?.peers[name];
    return granted !== undefined && this.#lastReceived[name] !== undefined &&
      this.#quorumConfigs.every(isTwoNodeCluster) &&
      (this.#inherited?.isPeerFailing === true ||
        this.#startedAt <= granted - this.lease + this.#config.deadtime);
  }

  /**
   * True if the peer of a two-node cluster seems to have failed while this daemon was restarting.
   * The result becomes false as soon as a heartbeat arrives from the peer's known generation. That
   * holds even if the peer cannot receive this node's messages.
   */
  #hasJustFailed(name: NodeName): boolean {
    return this.#peers.get(name)?.kind === "unseen" && this.#inheritsFailure(name);
  }

  /**
   * The generation and sequence number of the last message from each peer. They are saved when this
   * daemon restarts. The new daemon can then trust those peers immediately, without first proving
   * that their messages are not replays.
   */
  get lastReceived(): InheritedLease["heard"] {
    const inherited = Object.entries(this.#lastReceived)
      .filter(([name]) => this.#hasJustFailed(name as NodeName) && !this.isAlone);
    return { ...Object.fromEntries(inherited), ...lastMessageFromEachPeer(this.#peers) };
  }

  /**
   * True if every peer is known to be off. In a two-node cluster, this includes a peer that was off
   * before this daemon restarted and has not been seen since.
   */
  get isAlone(): boolean {
    const arePairs = this.#quorumConfigs.every(isTwoNodeCluster);
    return [...this.#peers].every(([name, peer]) =>
      isPeerOffline(peer) || this.#override.nodes.includes(name) ||
      (arePairs && this.#isStillOff(name))
    );
  }

  #leaseParamsOf(name: NodeName): PeerLeaseTiming {
    return {
      lease: this.lease,
      inheritedUntil: this.#inheritedLeaseEnd(name),
      none: this.#startedAt,
    };
  }

  /**
   * Returns the expiry time of the lease that the peer granted before this daemon restarted. The
   * saved time is capped at one lease duration after the restart.
   */
  #inheritedLeaseEnd(name: NodeName): Instant {
    const inherited = this.#inherited?.peers[name] ?? this.#startedAt;
    return earliestInstant(inherited, instantAfter(this.#startedAt, this.lease));
  }

  #majorityOf({ peers, arbiter, lent }: InheritedLease): Instant {
    const [quorumConfig] = this.#quorumConfigs;
    const grants = Object.entries(peers).map(([name, until]): VotesWithExpiryTime => ({
      votes: votesIn(quorumConfig, name),
      until,
    }));
    return this.#majorityEndUnder(quorumConfig, grants, latest(arbiter, lent)) ?? DISTANT_PAST;
  }

  /**
   * Counts the votes of this node and `members`. During a configuration change, the votes are
   * counted under both the old and the new configuration. The count that is further from a majority
   * is returned.
   * @param hasArbiter whether the arbiter's vote counts.
   */
  votes(members: readonly NodeName[], hasArbiter: boolean, now: Instant): VoteCount {
    const all = this.#quorumConfigs.map((quorumConfig) =>
      this.#votesUnder(quorumConfig, members, hasArbiter, now)
    );
    return all.reduce((one, other) => isLess(other, one) ? other : one);
  }

  #votesUnder(
    quorumConfig: VoteTable,
    members: readonly NodeName[],
    hasArbiter: boolean,
    now: Instant,
  ): VoteCount {
    const of = totalVotesOf(quorumConfig);
    if (this.waitsFor.length > 0) return { here: 0, of, survivor: false };
    const counted = members.filter((name) => votesFor(this.#peers.get(name), quorumConfig));
    const here = this.#sum(quorumConfig, [...counted, ...this.proxied(counted, now)], hasArbiter);
    const isOut = (peer: Peer): boolean => isPeerOffline(peer) || now <= this.#isolationEnd(peer);
    return {
      here,
      of,
      survivor: this.#isPair(quorumConfig) && this.#othersOf(quorumConfig).every(isOut),
    };
  }

  presentVotes(members: readonly NodeName[], hasArbiter: boolean): number {
    const [quorumConfig] = this.#quorumConfigs;
    const counted = members.filter((name) => votesFor(this.#peers.get(name), quorumConfig));
    return this.#sum(quorumConfig, counted, hasArbiter);
  }

  #sum(quorumConfig: VoteTable, peers: readonly NodeName[], hasArbiter: boolean): number {
    const arbiter = quorumConfig.hasArbiterVote && hasArbiter ? 1 : 0;
    return [this.#self, ...new Set(peers)].reduce(
      (sum, name) => sum + votesIn(quorumConfig, name),
      arbiter,
    );
  }

  /**
   * Returns these nodes' share of all votes, as a fraction. During a configuration change, returns
   * the smaller of their old and new shares.
   */
  shareOf(nodes: readonly NodeName[]): number {
    if (this.waitsFor.length > 0) return 0;
    return Math.min(...this.#quorumConfigs.map((quorumConfig) => {
      const counted = nodes.filter((name) => votesFor(this.#peers.get(name), quorumConfig));
      return counted.reduce((sum, name) => sum + votesIn(quorumConfig, name), 0) /
        (totalVotesOf(quorumConfig) || 1);
    }));
  }

  #isolationEnd(peer: Peer): Instant {
    const counts = this.#quorumConfigs.every((quorumConfig) =>
      this.#isPair(quorumConfig) && votesFor(peer, quorumConfig)
    );
    return (counts ? endOfLeaseFromIsolatedPeer(peer, this.lease) : null) ?? DISTANT_PAST;
  }

  hasQuorumLease(now: Instant): boolean {
    return this.#quorumConfigs.every((quorumConfig) => this.#hasLeaseUnder(quorumConfig, now));
  }

  #hasLeaseUnder(quorumConfig: VoteTable, now: Instant): boolean {
    const voteEnd = (name: NodeName, peer: Peer): Instant =>
      this.#voteEnd(name, peer, quorumConfig);
    if (now <= this.#majorityLease(quorumConfig, voteEnd)) return true;
    return this.#isPair(quorumConfig) && !quorumConfig.nodes.some(({ name }) => {
      const peer = this.#peers.get(name);
      return peer !== undefined && !this.#isStillOff(name) && !this.#mustFenceFirst(peer) &&
        !(this.#hasJustFailed(name) && this.#isolation.isRuledOut) &&
        peerMayTakeOver(peer, this.#leaseParamsOf(name), now);
    });
  }

  /** True if the peer's own configuration lets it take over only after it has fenced this node. */
  #mustFenceFirst(peer: Peer): boolean {
    const { fencingDigest } = this.#config;
    const heartbeat = lastHeartbeatOfAlivePeer(peer);
    return fencingDigest !== undefined && heartbeat !== null &&
      digestListsOverlap(heartbeat.configDigest, fencingDigest);
  }

  /**
   * Returns the leases that the daemon saves for use after its restart. In a two-node cluster whose
   * other node is off, the saved leases never expire. Nothing is saved while `wait_for_all` is
   * still waiting for a node.
   */
  inheritableLeases(): InheritedGrants {
    if (this.waitsFor.length > 0) return NO_GRANTS;
    const arePairs = this.#quorumConfigs.every((quorumConfig) => this.#isPair(quorumConfig));
    const isSurvivor = arePairs && this.isAlone;
    const proxyFor = this.#override.nodes;
    const endOf = (name: NodeName, peer: Peer): Instant =>
      proxyFor.includes(name) ? this.#startedAt : Math.max(
        this.leaseEnd(name, peer),
        this.#voteEnd(name, peer, this.#quorumConfigs[0]),
        this.#isolationEnd(peer),
      ) as Instant;
    const peers = Object.fromEntries(
      [...this.#peers].map(([name, peer]) => [name, isSurvivor ? NEVER : endOf(name, peer)]),
    );
    const [arbiter, lent] = [ifAny(this.#arbiterEnd), ifAny(this.#lentEnd)];
    const isPeerFailing = arePairs && !isSurvivor &&
      [...this.#peers].some(([name, peer]) =>
        peer.kind === "alive" ? peer.late : this.#hasJustFailed(name)
      );
    return {
      peers,
      arbiter,
      lent,
      ...proxyFor.length > 0 && { proxyFor },
      ...isPeerFailing && { isPeerFailing },
    };
  }

  /**
   * True if this node may keep quorum after its only peer fails. That requires a two-node cluster
   * in which `wait_for_all` is no longer waiting. The result is false while this node is cut off
   * from the network, and shortly afterwards.
   */
  #isPair(quorumConfig: QuorumConfig): boolean {
    return isTwoNodeCluster(quorumConfig) && this.waitsFor.length === 0 &&
      !this.#isolation.needsPeer;
  }

  #othersOf({ nodes }: QuorumConfig): readonly Peer[] {
    return nodes.flatMap(({ name }) => this.#peers.get(name) ?? []);
  }

  /**
   * Returns the time at which this node loses its majority of votes unless its leases are renewed.
   */
  #majorityLease(quorumConfig: VoteTable, endOf: (name: NodeName, peer: Peer) => Instant): Instant {
    const peers = [...this.#peers].map(([name, peer]): VotesWithExpiryTime => ({
      votes: votesIn(quorumConfig, name),
      until: endOf(name, peer),
    }));
    const arbiterGrant = quorumConfig.hasArbiterVote
      ? latest(this.#arbiterEnd, this.#lentEnd)
      : DISTANT_PAST;
    return this.#majorityEndUnder(quorumConfig, peers, arbiterGrant) ?? this.#startedAt;
  }

  #majorityEndUnder(
    quorumConfig: VoteTable,
    peers: readonly VotesWithExpiryTime[],
    arbiter: Instant,
  ): Instant | null {
    const own: VotesWithExpiryTime = { votes: votesIn(quorumConfig, this.#self), until: NEVER };
    const arbiterGrant: VotesWithExpiryTime = {
      votes: quorumConfig.arbiter === null ? 0 : 1,
      until: arbiter,
    };
    return majorityLeaseEndOf([own, ...peers, arbiterGrant], totalVotesOf(quorumConfig));
  }

  /** The times at which the result of `hasQuorumLease` may change. */
  ends(): readonly Instant[] {
    const ofPeers = [...this.#peers].flatMap(([name, peer]) => [
      this.leaseEnd(name, peer),
      peer.kind === "alive" ? instantAfter(peerTakeoverTimerStart(peer), this.lease) : NEVER,
    ]);
    return [
      ...ofPeers,
      ...this.#override.ends,
      ifAny(this.#arbiterEnd) ?? NEVER,
      ifAny(this.#lentEnd) ?? NEVER,
    ];
  }
}

const NO_GRANTS: InheritedGrants = { peers: {}, arbiter: null, lent: null };

/** A time that is earlier than any clock reading. */
const DISTANT_PAST = -Infinity as Instant;

const latest = (one: Instant | null, other: Instant | null): Instant =>
  Math.max(one ?? DISTANT_PAST, other ?? DISTANT_PAST) as Instant;

function voteTablesOf(
  { quorumConfigs: joint, nodes, arbiter, deadtime }: MajorityLeaseConfig,
): VoteTables {
  const asConfigured = { digest: null, nodes, arbiter, deadtime };
  const [first = asConfigured, ...others] = joint ?? [];
  const tableOf = (quorumConfig: QuorumConfig): VoteTable => ({
    ...quorumConfig,
    votesOf: new Map(quorumConfig.nodes.map(({ name, votes }) => [name, votes])),
    hasArbiterVote: quorumConfig.arbiter !== null && isSameArbiter(quorumConfig.arbiter, arbiter),
  });
  return [tableOf(first), ...others.map(tableOf)];
}

const votesIn = ({ votesOf }: VoteTable, node: string): number => votesOf.get(node) ?? 0;

/**
 * Returns true if the peer's vote may be counted under `quorumConfig`. The check uses the quorum
 * configuration in the peer's last heartbeat. Without a heartbeat it returns true, so that a lease
 * from before this daemon's restart stays valid.
 */
const votesFor = (peer: Peer | undefined, quorumConfig: QuorumConfig): boolean =>
  isVoteValidForQuorumConfig(
    peer === undefined ? null : lastHeartbeatOfAlivePeer(peer)?.terms ?? null,
    quorumConfig,
  );

/** True if `one` is further from quorum than `other`. */
const isLess = (one: VoteCount, other: VoteCount): boolean =>
  hasQuorum(one) === hasQuorum(other)
    ? 2 * one.here - one.of < 2 * other.here - other.of
    : !hasQuorum(one);

const ifAny = (moment: Instant): Instant | null => moment > DISTANT_PAST ? moment : null;
