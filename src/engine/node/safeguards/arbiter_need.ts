/**
 * Decides when this node requests the arbiter's vote. It does so as soon as the nodes may be about
 * to lose their majority without that vote.
 *
 * In a healthy cluster, no node has the arbiter's vote, so the first node that needs it can get it
 * immediately. If a node had the vote and died, the others would have to wait for its lease to
 * expire.
 *
 * The node that has the vote shares ("lends") it: its connected peers count it towards their quorum
 * too. For example, three nodes and an arbiter have four votes. After one node fails, both
 * survivors need the arbiter's vote to reach three. A shared vote is not released until the peers
 * have stopped counting it.
 */
import type { Leadership } from "../../coordinator/mod.ts";
import { type Membership, PEER_CLOCK_FRACTION, totalVotesOf } from "../../membership/mod.ts";
import {
  type ClusterConfig,
  type Instant,
  instantAfter,
  type Millis,
  millisBetween,
  NEVER,
  type NodeName,
} from "../../../model/mod.ts";

/**
 * A node requests the arbiter's vote when only this fraction of its lease is left. This margin lets
 * the vote arrive before the lease expires.
 */
const MARGIN_FRACTION = 1 / 3;

export interface ArbiterVoteRequestPolicyInput {
  readonly config: ClusterConfig;
  /** True if this node has shut down and no longer needs the arbiter's vote. */
  readonly leaves: boolean;
  /** Returns true if this node runs any resource. */
  readonly runs: () => boolean;
}

export class ArbiterVoteRequestPolicy {
  #wanted = false;
  /**
   * The time since which this node has had a majority without the arbiter's vote. Null if it has no
   * such majority.
   */
  #enoughSince: Instant | null = null;
  /**
   * The last time at which this node let its peers count the arbiter's vote towards their quorum.
   * Null if it never did.
   */
  #lentAt: Instant | null = null;
  #nextCheckAt: Instant = NEVER;

  constructor(
    private readonly membership: Membership,
    private readonly leadership: Leadership,
    now: Instant,
  ) {
    // Before the daemon restarted, this node may have shared the arbiter's vote with its peers.
    // They may still count that vote towards their quorum, so renew the vote at the arbiter
    // immediately.
    this.#wanted = this.#mayLend && membership.hasArbiter(now);
    if (this.#wanted) this.#lentAt = now;
  }

  /**
   * True if this node may let its peers count the arbiter's vote towards their quorum. False in a
   * two-node cluster, because two connected nodes have a majority without that vote.
   */
  get #mayLend(): boolean {
    return this.membership.names.length > 1;
  }

  /**
   * This node may have had the arbiter's vote before its daemon restarted. Returns the time until
   * which that vote may still count towards a quorum. The result is safe even if the previous
   * daemon did not save its leases.
   */
  inheritedUntil(now: Instant): Instant | null {
    const { lease, inheritableLease: { arbiter } } = this.membership;
    return this.#mayLend ? Math.max(arbiter ?? now, instantAfter(now, lease)) as Instant : arbiter;
  }

  /**
   * Returns true if this node should request or keep the arbiter's vote. The node releases the vote
   * once it has had a majority without it for `deadtime`.
   */
  settle(view: ArbiterVoteRequestPolicyInput, now: Instant): boolean {
    const { config } = view;
    this.#nextCheckAt = config.arbiter === null ? NEVER : instantAfter(now, this.#margin / 2);
    if (!this.#hasMajorityWithoutArbiter(config, now)) this.#enoughSince = null;
    else this.#enoughSince ??= now;
    const enough = this.#enoughSince;
    const isNoLongerNeeded = enough !== null && millisBetween(enough, now) >= config.deadtime;
    if (view.leaves || isNoLongerNeeded || this.#isRequestedByDc(now) || !this.#isVoteUseful(now)) {
      this.#wanted &&= this.#isLent(config, now);
    } else if (enough === null && this.#mayRequest(view, now)) this.#wanted = true;
    return this.#wanted;
  }

  /**
   * Lets the peers count the arbiter's vote, which this node has acquired, towards their own
   * quorum. Returns how long they may count it. Returns null if the vote cannot be shared or no
   * peer needs it.
   *
   * @param until when this node's right to the arbiter's vote expires, or null if it does not have
   * the vote.
   */
  lend(until: Instant | null, config: ClusterConfig, now: Instant): Millis | null {
    if (until === null || until <= now || !this.#wanted || this.#enoughSince !== null) return null;
    if (!this.#isNeededByOthers(config)) return null;
    this.#lentAt = now;
    return millisBetween(now, until) * PEER_CLOCK_FRACTION;
  }

  /** True if a peer may still be counting the arbiter's vote that this node shared with it. */
  #isLent({ deadtime }: ClusterConfig, now: Instant): boolean {
    return this.#lentAt !== null && millisBetween(this.#lentAt, now) < deadtime;
  }

  /**
   * True if a connected peer may need this node to share the arbiter's vote in order to have
   * quorum. A peer may need it if its votes plus this node's votes are not a majority.
   */
  #isNeededByOthers(config: ClusterConfig): boolean {
    const own = config.nodes.find(({ name }) => !this.membership.names.includes(name));
    return config.nodes.some(({ name, votes }) =>
      name !== own?.name && this.membership.isMutual(name) &&
      (votes + (own?.votes ?? 0)) * 2 <= totalVotesOf(config)
    );
  }

  /** The time of the next periodic check of whether this node needs the arbiter's vote. */
  get deadline(): Instant {
    return this.#nextCheckAt;
  }

  /**
   * True if this node has a majority without the arbiter. It counts its own votes and those of the
   * peers whose acknowledgements give it a lease. A lease that is close to expiry does not count
   * (see `MARGIN_FRACTION`).
   */
  #hasMajorityWithoutArbiter(config: ClusterConfig, now: Instant): boolean {
    const voters = config.nodes.filter(({ name }) =>
      !this.membership.names.includes(name) || this.#hasLeaseFrom(name, now)
    );
    return voters.reduce((sum, { votes }) => sum + votes, 0) * 2 > totalVotesOf(config);
  }

  /**
   * True if the peer is online and its last acknowledgement gives this node a lease that is not
   * close to expiry (see `MARGIN_FRACTION`).
   */
  #hasLeaseFrom(name: NodeName, now: Instant): boolean {
    return !this.membership.off(name) &&
      this.membership.hasLeaseFrom(name, instantAfter(now, this.#margin));
  }

  /**
   * True if this node has quorum, or would have it with the arbiter's vote. If the vote would not
   * give it quorum, this node should leave the vote to another partition.
   */
  #isVoteUseful(now: Instant): boolean {
    return this.leadership.lacksVote || this.membership.hasQuorumLease(now);
  }

  /**
   * True if another node is the DC and has recently acknowledged this node's heartbeats. This node
   * then leaves it to the DC to request the arbiter's vote, because a second request would compete
   * with the DC's.
   */
  #isRequestedByDc(now: Instant): boolean {
    const { coordinator, coordinating } = this.leadership;
    return coordinating === null && coordinator !== null && this.#hasLeaseFrom(coordinator, now);
  }

  /**
   * True if this node may request the arbiter's vote. A node that runs resources may do so
   * immediately, to keep them running. An idle node needs the vote only to take over resources. It
   * therefore waits until a peer is offline or has stopped receiving its heartbeats.
   */
  #mayRequest({ runs }: ArbiterVoteRequestPolicyInput, now: Instant): boolean {
    if (runs()) return true;
    const { membership, leadership: { coordinating, lacksVote } } = this;
    return (coordinating !== null || lacksVote) &&
      membership.names.some((name) => membership.off(name) || this.#hasStoppedReceiving(name, now));
  }

  /**
   * True if a one-way link failure seems to keep this node's heartbeats from reaching the peer. The
   * peer's own heartbeats still arrive. They name no DC, and have acknowledged nothing from this
   * node for the length of a lease.
   */
  #hasStoppedReceiving(name: NodeName, now: Instant): boolean {
    const peer = this.membership.peer(name);
    return peer.kind === "alive" && !peer.receivesOurHeartbeats &&
      peer.keepalive?.coordinator === null &&
      !this.membership.hasLeaseFrom(name, now);
  }

  get #margin(): Millis {
    return this.membership.lease * MARGIN_FRACTION;
  }
}
