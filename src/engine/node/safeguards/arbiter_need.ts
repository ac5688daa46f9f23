/**
 * When this node asks for the arbiter's vote: as soon as the nodes' own votes may not suffice for long.
 *
 * While all is well no node has the vote. So it is free for the first that needs it, and no node dies with
 * it and makes the others wait for the end of a lease.
 *
 * A node that has the vote lends it to the nodes that it hears. Example: three nodes and an arbiter make
 * four votes; when one node fails, each of the other two needs three. A vote that is lent is not given
 * back before the others have stopped counting on it.
 */
import type { Leadership } from "../../coordinator/mod.ts";
import { LENT_PART, type Membership, votesOf } from "../../membership/mod.ts";
import {
  type ClusterConfig,
  type Instant,
  later,
  type Millis,
  NEVER,
  type NodeName,
  since,
} from "../../../model/mod.ts";

/** The vote is asked for while this part of the lease is left, so that it comes before it is needed. */
const MARGIN_PART = 1 / 3;

export interface ArbiterNeedView {
  readonly config: ClusterConfig;
  /** This node has left, and needs no vote any more. */
  readonly leaves: boolean;
  /** Whether anything runs here. */
  readonly runs: () => boolean;
}

export class ArbiterNeed {
  #wanted = false;
  /** Since when the nodes' own votes have sufficed; null: they do not. */
  #enoughSince: Instant | null = null;
  /** When the vote was last lent to others; null: never. */
  #lentAt: Instant | null = null;
  #lookAt: Instant = NEVER;

  constructor(
    private readonly membership: Membership,
    private readonly leadership: Leadership,
    now: Instant,
  ) {
    // Peers may depend on the previous daemon's loan, so this one renews it without delay.
    this.#wanted = this.#mayLend && membership.hasArbiter(now);
    if (this.#wanted) this.#lentAt = now;
  }

  /** Two nodes that reach each other need no loan. */
  get #mayLend(): boolean {
    return this.membership.names.length > 1;
  }

  /** Until when a vote from before this daemon's start may count, even without a lease file. */
  inheritedUntil(now: Instant): Instant | null {
    const { lease, leaseLeft: { arbiter } } = this.membership;
    return this.#mayLend ? Math.max(arbiter ?? now, later(now, lease)) as Instant : arbiter;
  }

  /** Whether this node wants the vote now. It is given back once it was not needed for deadtime. */
  settle(view: ArbiterNeedView, now: Instant): boolean {
    const { config } = view;
    this.#lookAt = config.arbiter === null ? NEVER : later(now, this.#margin / 2);
    if (!this.#areEnough(config, now)) this.#enoughSince = null;
    else this.#enoughSince ??= now;
    const enough = this.#enoughSince;
    const isOver = enough !== null && since(enough, now) >= config.deadtime;
    if (view.leaves || isOver || this.#isOthersToAsk(now) || !this.#isOfUse(now)) {
      this.#wanted &&= this.#isLent(config, now);
    } else if (enough === null && this.#mayAsk(view, now)) this.#wanted = true;
    return this.#wanted;
  }

  /**
   * For how long other nodes may count on the vote too; null: they may not, or none of them needs it.
   *
   * @param until when this node's own lease of the vote ends; null: it has none.
   */
  lend(until: Instant | null, config: ClusterConfig, now: Instant): Millis | null {
    if (until === null || until <= now || !this.#wanted || this.#enoughSince !== null) return null;
    if (!this.#isNeededByOthers(config)) return null;
    this.#lentAt = now;
    return since(now, until) * LENT_PART;
  }

  /** Another node may still count on the vote. */
  #isLent({ deadtime }: ClusterConfig, now: Instant): boolean {
    return this.#lentAt !== null && since(this.#lentAt, now) < deadtime;
  }

  /** This node and another one that it hears are no majority together. */
  #isNeededByOthers(config: ClusterConfig): boolean {
    const own = config.nodes.find(({ name }) => !this.membership.names.includes(name));
    return config.nodes.some(({ name, votes }) =>
      name !== own?.name && this.membership.mutual(name) &&
      (votes + (own?.votes ?? 0)) * 2 <= votesOf(config)
    );
  }

  /** When time alone may change the result of `settle`. */
  get deadline(): Instant {
    return this.#lookAt;
  }

  /** Whether a majority counts on this node for a while yet without the arbiter. */
  #areEnough(config: ClusterConfig, now: Instant): boolean {
    const sure = config.nodes.filter(({ name }) =>
      !this.membership.names.includes(name) || this.#countsOnThis(name, now)
    );
    return sure.reduce((sum, { votes }) => sum + votes, 0) * 2 > votesOf(config);
  }

  /** The peer surely counts on this node for a while yet, and has not left. */
  #countsOnThis(name: NodeName, now: Instant): boolean {
    return !this.membership.off(name) &&
      this.membership.holdsLease(name, later(now, this.#margin));
  }

  /** Others may need the vote if this node is too few with it, too. */
  #isOfUse(now: Instant): boolean {
    return this.leadership.lacksVote || this.membership.hasQuorumLease(now);
  }

  /** The coordinator asks for all its members: several would only take the vote from each other. */
  #isOthersToAsk(now: Instant): boolean {
    const { coordinator, coordinating } = this.leadership;
    return coordinating === null && coordinator !== null && this.#countsOnThis(coordinator, now);
  }

  /**
   * A node that runs resources may ask at once, so that they go on. A node that runs none may ask once a
   * peer is gone whose resources it would take over, or has given them up.
   */
  #mayAsk({ runs }: ArbiterNeedView, now: Instant): boolean {
    if (runs()) return true;
    const { membership, leadership: { coordinating, lacksVote } } = this;
    return (coordinating !== null || lacksVote) &&
      membership.names.some((name) => membership.off(name) || this.#isDeafAndAlone(name, now));
  }

  /** The peer is heard, has not heard this node for a lease, and follows nobody. */
  #isDeafAndAlone(name: NodeName, now: Instant): boolean {
    const peer = this.membership.peer(name);
    return peer.kind === "alive" && !peer.hearsUs && peer.keepalive?.coordinator === null &&
      !this.membership.holdsLease(name, now);
  }

  get #margin(): Millis {
    return this.membership.lease * MARGIN_PART;
  }
}
