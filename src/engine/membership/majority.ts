/**
 * Counts the votes for this node, and decides until when it has leases from a majority.
 *
 *     peers' leases (`lease.ts`) ──┐
 *     arbiter's vote, own or lent ─┼─► more than half of all votes? ─► hasQuorumLease
 *     `quorum_override.ts` ────────┤
 *     own votes ───────────────────┘
 *
 * During a configuration change, the node needs a majority under both quorum configurations.
 */
import {
  type AdvertisedQuorumConfig,
  type ClusterConfig,
  earliest,
  type Instant,
  isPair,
  isSameArbiter,
  later,
  type LeaseLeft,
  type Millis,
  NEVER,
  type NodeName,
  type QuorumConfig,
  votesBy,
} from "../../model/mod.ts";
import {
  type Grant,
  heardUsSince,
  isolationLease,
  leaseOf,
  type LeaseTerms,
  majorityUntil,
  mayTakeOver,
} from "./lease.ts";
import { lastHeardOf } from "./echoes.ts";
import type { Isolation } from "./isolation.ts";
import { isOff, lastHeartbeat, type Peer } from "./peer.ts";
import { hasQuorum, type Votes, votesOf } from "./quorum.ts";
import type { QuorumOverride } from "./quorum_override.ts";
import { WaitForAll } from "./wait_for_all.ts";

export type MajorityConfig =
  & Pick<ClusterConfig, "nodes" | "arbiter" | "waitForAll" | "deadtime">
  & {
    /**
     * The quorum configurations that each require a majority (Raft: joint consensus). The first is
     * the active one. If absent, the other fields of this object define the only one.
     */
    readonly terms?: readonly QuorumConfig[];
  };

interface Count extends QuorumConfig {
  readonly votesOf: ReadonlyMap<string, number>;
  /** Whether the arbiter that this node uses has a vote in this quorum configuration. */
  readonly lends: boolean;
}
type Counts = readonly [Count, ...Count[]];

type Granted = Pick<LeaseLeft, "peers" | "arbiter" | "lent" | "proxyFor" | "isPeerFailing">;

export interface MajorityInit {
  readonly config: MajorityConfig;
  readonly self: NodeName;
  /** The peer map that `Membership` owns and updates. */
  readonly peers: ReadonlyMap<NodeName, Peer>;
  readonly isolation: Isolation;
  readonly override: QuorumOverride;
  /**
   * The leases inherited from the previous generation. Null if there are none or they are unknown.
   */
  readonly left: LeaseLeft | null;
  readonly leasePart: number;
  readonly now: Instant;
}

export class Majority {
  readonly #self: NodeName;
  readonly #peers: ReadonlyMap<NodeName, Peer>;
  readonly #isolation: Isolation;
  readonly #override: QuorumOverride;
  readonly #leasePart: number;
  readonly #waiting: WaitForAll;
  readonly #lastHeard: LeaseLeft["heard"];
  /** Each peer's loan of the arbiter's vote. */
  readonly #loans = new Map<NodeName, { readonly generation: number; readonly until: Instant }>();
  #left: Granted | null;
  #config: MajorityConfig;
  #terms: Counts;
  #startedAt: Instant;
  /** The time until which this generation has the arbiter's vote. Null if it does not have it. */
  #arbiterUntil: Instant | null = null;

  constructor({ config, self, peers, isolation, override, left, leasePart, now }: MajorityInit) {
    this.#self = self;
    this.#peers = peers;
    this.#isolation = isolation;
    this.#override = override;
    this.#leasePart = leasePart;
    this.#left = left;
    this.#lastHeard = left?.heard ?? {};
    this.#config = config;
    this.#terms = countsBy(config);
    this.#startedAt = now;
    override.begin(left?.proxyFor ?? []);
    // A predecessor that still had quorum had already satisfied `wait_for_all`.
    this.#waiting = new WaitForAll(
      left !== null && (now <= this.#majorityOf(left) || override.nodes.length > 0 ||
        Object.keys(left.peers).some((name) => this.#inheritsFailure(name as NodeName))),
    );
  }

  configure(config: MajorityConfig): void {
    if (!isSameArbiter(config.arbiter, this.#config.arbiter)) this.#loseArbiter();
    this.#config = config;
    this.#terms = countsBy(config);
    this.settle();
  }

  /** A vote of one arbiter does not count for another arbiter. */
  #loseArbiter(): void {
    this.#loans.clear();
    this.#arbiterUntil = null;
    if (this.#left !== null) this.#left = { ...this.#left, arbiter: null, lent: null };
  }

  startOver(now: Instant): void {
    this.#startedAt = now;
    this.#left = NOTHING;
    this.#arbiterUntil = null;
    this.#override.end();
    this.#waiting.startOver();
    this.settle();
  }

  /**
   * Updates `wait_for_all`, the arbiter loans and the proxy votes. Call it whenever a peer has
   * changed.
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

  /** Ends the override once this node has leases from a majority without it. */
  reviewOverride(now: Instant): void {
    if (this.#override.nodes.length === 0) return;
    const leaseEnd = (name: NodeName, peer: Peer): Instant => this.leaseEnd(name, peer);
    if (this.#terms.every((terms) => now < this.#majorityLease(terms, leaseEnd))) {
      this.#override.end();
    }
  }

  /** The end of the peer's lease, or of the vote that a proxy casts for it. */
  #voteEnd(name: NodeName, peer: Peer, terms: QuorumConfig): Instant {
    const vote = this.#override.voteOf(name);
    const counts = vote !== undefined && votesFor(this.#peers.get(vote.proxy), terms);
    return latest(this.leaseEnd(name, peer), counts ? vote.until : null);
  }

  /** The unreachable nodes whose votes this node or one of `members` casts. */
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
   * The end of the arbiter's vote. An inherited vote counts, because no node releases it before it
   * expires.
   */
  get #arbiterEnd(): Instant {
    const left = this.#config.arbiter === null ? null : this.#left?.arbiter ?? null;
    return latest(this.#arbiterUntil, left);
  }

  /** The end of the latest loan of the arbiter's vote to this node. */
  get #lentEnd(): Instant {
    const left = this.#config.arbiter === null ? null : this.#left?.lent ?? null;
    return Math.max(left ?? GONE_BY, ...this.#loans.values().map(({ until }) => until)) as Instant;
  }

  /**
   * Updates the loans of the arbiter's vote. A loan outlasts a restart of the lender's daemon,
   * whose successor does not release the vote early. It ends if the lender withdraws it or declares
   * this node dead.
   */
  #noteLoans(): void {
    for (const [name, peer] of this.#peers) {
      const said = lastHeartbeat(peer);
      if (peer.kind !== "alive" || peer.echoedSentAt === null) this.#loans.delete(name);
      else if (said !== null && said.lent !== null && this.#asksTheSame(said.terms)) {
        const until = later(peer.echoedSentAt, Math.min(said.lent, this.lease));
        this.#loans.set(name, { generation: peer.generation, until });
      } else if (this.#loans.get(name)?.generation === peer.generation) this.#loans.delete(name);
    }
  }

  /**
   * Whether the peer has the same active quorum configuration, and therefore uses the same arbiter.
   */
  #asksTheSame(said: AdvertisedQuorumConfig | null): boolean {
    const [{ digest }] = this.#terms;
    return said === null || digest === null || said.inForce === digest;
  }

  /** The lease duration. During a configuration change it is based on the shorter deadtime. */
  get lease(): Millis {
    return Math.min(...this.#terms.map(({ deadtime }) => deadtime)) * this.#leasePart;
  }

  leaseEnd(name: NodeName, peer: Peer): Instant {
    return leaseOf(peer, this.#termsOf(name));
  }

  /**
   * The start of the grace period for a peer whose heartbeats have just begun. A restart of this
   * daemon does not renew it.
   */
  graceStart(name: NodeName, generation: number, now: Instant): Instant {
    const isInherited = this.#peers.get(name)?.kind === "unseen" &&
      this.#lastHeard[name]?.generation === generation && !this.#isStillOff(name);
    return isInherited ? later(this.#firstOf(name), -this.lease) : now;
  }

  /**
   * True if the previous daemon was the survivor of two nodes, and the peer has not returned. A peer
   * that boots waits for `initdead`, whether or not this daemon restarts meanwhile.
   */
  #isStillOff(name: NodeName): boolean {
    return this.#left?.peers[name] === NEVER && this.#peers.get(name)?.kind === "unseen";
  }

  /**
   * In a two-node cluster, whether the previous daemon would have become the survivor if the peer
   * had sent nothing more. That is so if it was already missing the peer's heartbeats, or had an
   * echo within `deadtime`.
   */
  #inheritsFailure(name: NodeName): boolean {
    const granted = this.#left?.peers[name];
    return granted !== undefined && this.#lastHeard[name] !== undefined &&
      this.#terms.every(isPair) &&
      (this.#left?.isPeerFailing === true ||
        this.#startedAt <= granted - this.lease + this.#config.deadtime);
  }

  /**
   * Whether `#inheritsFailure` holds and the peer has sent nothing since the restart. This daemon
   * accepts the peer's last generation without an echo, so the first heartbeat over a one-way link
   * ends this state.
   */
  #hasJustFailed(name: NodeName): boolean {
    return this.#peers.get(name)?.kind === "unseen" && this.#inheritsFailure(name);
  }

  /**
   * Each peer's generation and last sequence number, which the next daemon accepts without an echo.
   */
  get lastHeard(): LeaseLeft["heard"] {
    const inherited = Object.entries(this.#lastHeard)
      .filter(([name]) => this.#hasJustFailed(name as NodeName) && !this.isAlone);
    return { ...Object.fromEntries(inherited), ...lastHeardOf(this.#peers) };
  }

  /** True if no peer is running, as far as this daemon or its predecessor knows. */
  get isAlone(): boolean {
    const arePairs = this.#terms.every(isPair);
    return [...this.#peers].every(([name, peer]) =>
      isOff(peer) || this.#override.nodes.includes(name) || (arePairs && this.#isStillOff(name))
    );
  }

  #termsOf(name: NodeName): LeaseTerms {
    return { lease: this.lease, first: this.#firstOf(name), none: this.#startedAt };
  }

  /**
   * The end of the lease inherited for this peer. It is capped at one lease duration, whatever the
   * lease file contains.
   */
  #firstOf(name: NodeName): Instant {
    const left = this.#left?.peers[name] ?? this.#startedAt;
    return earliest(left, later(this.#startedAt, this.lease));
  }

  #majorityOf({ peers, arbiter, lent }: LeaseLeft): Instant {
    const [terms] = this.#terms;
    const grants = Object.entries(peers).map(([name, until]): Grant => ({
      votes: votesIn(terms, name),
      until,
    }));
    return this.#untilBy(terms, grants, latest(arbiter, lent)) ?? GONE_BY;
  }

  /**
   * Counts the votes under each quorum configuration, and returns the count that is furthest from a
   * majority.
   * @param hasArbiter whether the arbiter's vote counts.
   */
  votes(members: readonly NodeName[], hasArbiter: boolean, now: Instant): Votes {
    const all = this.#terms.map((terms) => this.#votesBy(terms, members, hasArbiter, now));
    return all.reduce((one, other) => isLess(other, one) ? other : one);
  }

  #votesBy(terms: Count, members: readonly NodeName[], hasArbiter: boolean, now: Instant): Votes {
    const of = votesOf(terms);
    if (this.waitsFor.length > 0) return { here: 0, of, survivor: false };
    const counted = members.filter((name) => votesFor(this.#peers.get(name), terms));
    const here = this.#sum(terms, [...counted, ...this.proxied(counted, now)], hasArbiter);
    const isOut = (peer: Peer): boolean => isOff(peer) || now <= this.#isolationEnd(peer);
    return { here, of, survivor: this.#isPair(terms) && this.#othersOf(terms).every(isOut) };
  }

  presentVotes(members: readonly NodeName[], hasArbiter: boolean): number {
    const [terms] = this.#terms;
    const counted = members.filter((name) => votesFor(this.#peers.get(name), terms));
    return this.#sum(terms, counted, hasArbiter);
  }

  #sum(terms: Count, peers: readonly NodeName[], hasArbiter: boolean): number {
    const arbiter = terms.lends && hasArbiter ? 1 : 0;
    return [this.#self, ...new Set(peers)].reduce(
      (sum, name) => sum + votesIn(terms, name),
      arbiter,
    );
  }

  /**
   * The fraction of all votes that these nodes have. During a configuration change, it is the
   * smaller of the two fractions.
   */
  shareOf(nodes: readonly NodeName[]): number {
    if (this.waitsFor.length > 0) return 0;
    return Math.min(...this.#terms.map((terms) => {
      const counted = nodes.filter((name) => votesFor(this.#peers.get(name), terms));
      return counted.reduce((sum, name) => sum + votesIn(terms, name), 0) / (votesOf(terms) || 1);
    }));
  }

  #isolationEnd(peer: Peer): Instant {
    const counts = this.#terms.every((terms) => this.#isPair(terms) && votesFor(peer, terms));
    return (counts ? isolationLease(peer, this.lease) : null) ?? GONE_BY;
  }

  hasQuorumLease(now: Instant): boolean {
    return this.#terms.every((terms) => this.#mayHoldBy(terms, now));
  }

  #mayHoldBy(terms: Count, now: Instant): boolean {
    const voteEnd = (name: NodeName, peer: Peer): Instant => this.#voteEnd(name, peer, terms);
    if (now <= this.#majorityLease(terms, voteEnd)) return true;
    return this.#isPair(terms) && !terms.nodes.some(({ name }) => {
      const peer = this.#peers.get(name);
      return peer !== undefined && !this.#isStillOff(name) &&
        !(this.#hasJustFailed(name) && this.#isolation.isRuledOut) &&
        mayTakeOver(peer, this.#termsOf(name), now);
    });
  }

  /**
   * The leases that the next generation may inherit. They are unlimited for the survivor of two
   * nodes, and empty during `wait_for_all`.
   */
  leaseLeft(): Granted {
    if (this.waitsFor.length > 0) return NOTHING;
    const arePairs = this.#terms.every((terms) => this.#isPair(terms));
    const isLeft = arePairs && this.isAlone;
    const proxyFor = this.#override.nodes;
    const endOf = (name: NodeName, peer: Peer): Instant =>
      proxyFor.includes(name)
        ? this.#startedAt
        : latest(this.#voteEnd(name, peer, this.#terms[0]), this.#isolationEnd(peer));
    const peers = Object.fromEntries(
      [...this.#peers].map(([name, peer]) => [name, isLeft ? NEVER : endOf(name, peer)]),
    );
    const [arbiter, lent] = [ifAny(this.#arbiterEnd), ifAny(this.#lentEnd)];
    const isPeerFailing = arePairs && !isLeft &&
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
   * Whether the two-node rule applies, so that the survivor has quorum alone. It does not during
   * `wait_for_all` or an isolation.
   */
  #isPair(terms: QuorumConfig): boolean {
    return isPair(terms) && this.waitsFor.length === 0 && !this.#isolation.needsPeer;
  }

  #othersOf({ nodes }: QuorumConfig): readonly Peer[] {
    return nodes.flatMap(({ name }) => this.#peers.get(name) ?? []);
  }

  /** The time until which this node has leases for more than half of all votes. */
  #majorityLease(terms: Count, endOf: (name: NodeName, peer: Peer) => Instant): Instant {
    const peers = [...this.#peers].filter(([, peer]) => votesFor(peer, terms))
      .map(([name, peer]): Grant => ({
        votes: votesIn(terms, name),
        until: endOf(name, peer),
      }));
    const third = terms.lends ? latest(this.#arbiterEnd, this.#lentEnd) : GONE_BY;
    return this.#untilBy(terms, peers, third) ?? this.#startedAt;
  }

  #untilBy(terms: Count, peers: readonly Grant[], arbiter: Instant): Instant | null {
    const own: Grant = { votes: votesIn(terms, this.#self), until: NEVER };
    const third: Grant = { votes: terms.arbiter === null ? 0 : 1, until: arbiter };
    return majorityUntil([own, ...peers, third], votesOf(terms));
  }

  /** The times at which the result of `hasQuorumLease` may change. */
  ends(): readonly Instant[] {
    const ofPeers = [...this.#peers].flatMap(([name, peer]) => [
      this.leaseEnd(name, peer),
      peer.kind === "alive" ? later(heardUsSince(peer), this.lease) : NEVER,
    ]);
    return [
      ...ofPeers,
      ...this.#override.ends,
      ifAny(this.#arbiterEnd) ?? NEVER,
      ifAny(this.#lentEnd) ?? NEVER,
    ];
  }
}

const NOTHING: Granted = { peers: {}, arbiter: null, lent: null };

/** A time that is earlier than any clock reading. */
const GONE_BY = -Infinity as Instant;

const latest = (one: Instant | null, other: Instant | null): Instant =>
  Math.max(one ?? GONE_BY, other ?? GONE_BY) as Instant;

function countsBy({ terms: joint, nodes, arbiter, deadtime }: MajorityConfig): Counts {
  const asConfigured = { digest: null, nodes, arbiter, deadtime };
  const [first = asConfigured, ...others] = joint ?? [];
  const countOf = (terms: QuorumConfig): Count => ({
    ...terms,
    votesOf: new Map(terms.nodes.map(({ name, votes }) => [name, votes])),
    lends: terms.arbiter !== null && isSameArbiter(terms.arbiter, arbiter),
  });
  return [countOf(first), ...others.map(countOf)];
}

const votesIn = ({ votesOf }: Count, node: string): number => votesOf.get(node) ?? 0;

/**
 * Whether the peer's vote counts under this quorum configuration. A peer without a heartbeat
 * counts, so that an inherited lease applies.
 */
const votesFor = (peer: Peer | undefined, terms: QuorumConfig): boolean =>
  votesBy(peer === undefined ? null : lastHeartbeat(peer)?.terms ?? null, terms);

/** Whether the first vote count is further from a majority than the second. */
const isLess = (one: Votes, other: Votes): boolean =>
  hasQuorum(one) === hasQuorum(other)
    ? 2 * one.here - one.of < 2 * other.here - other.of
    : !hasQuorum(one);

const ifAny = (moment: Instant): Instant | null => moment > GONE_BY ? moment : null;
