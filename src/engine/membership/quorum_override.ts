/**
 * Implements `--override-quorum`, which counts the votes of nodes that an administrator has
 * confirmed to be off.
 *
 * Lowering the expected votes on every node would be unsafe. If the remaining nodes were
 * partitioned again, each side could claim quorum. Instead one node, the proxy, votes on behalf of
 * the absent nodes. Any two majorities then still share a voter.
 *
 * The proxy lists the absent nodes in its heartbeats. A peer counts their votes only until the
 * lease from such a heartbeat expires. The override is not stored as a runtime setting. See
 * src/engine/safety.md.
 */
import {
  type Event,
  type Instant,
  instantAfter,
  type Millis,
  NEVER,
  type NodeName,
} from "../../model/mod.ts";
import type { Peer } from "./peer.ts";

interface ProxyVote {
  readonly proxy: NodeName;
  /**
   * The time at which this vote on behalf of an absent node expires. On the node that casts the
   * vote, it is `NEVER` until the absent node returns.
   */
  readonly until: Instant;
}

export class QuorumOverride {
  readonly #votes = new Map<NodeName, ProxyVote>();
  #logged: readonly NodeName[] = [];

  /** @param peers the peer map that `Membership` owns and updates. */
  constructor(
    private readonly self: NodeName,
    private readonly peers: ReadonlyMap<NodeName, Peer>,
  ) {}

  /** Makes this node cast the votes of `nodes`, which an administrator has confirmed as off. */
  begin(nodes: readonly NodeName[]): void {
    for (const node of nodes) this.#votes.set(node, { proxy: this.self, until: NEVER });
  }

  /**
   * Ends this node's quorum override, so that it no longer votes on behalf of absent nodes. Votes
   * from another node's override still count until that node's lease expires.
   */
  end(): void {
    for (const [node, { proxy }] of this.#votes) if (proxy === this.self) this.#votes.delete(node);
  }

  /**
   * The absent nodes on whose behalf this node votes, because an administrator has used
   * `--override-quorum`.
   */
  get nodes(): readonly NodeName[] {
    return [...this.#votes].filter(([, { until }]) => until === NEVER).map(([node]) => node);
  }

  /**
   * Returns the vote that is cast on behalf of the absent `node` because of `--override-quorum`.
   * The caller must check whether the vote has expired.
   */
  voteOf(node: NodeName): ProxyVote | undefined {
    return this.#votes.get(node);
  }

  get ends(): readonly Instant[] {
    return [...this.#votes.values()].map(({ until }) => until);
  }

  update(lease: Millis): void {
    for (const node of this.nodes) {
      const peer = this.peers.get(node);
      if (peer === undefined) this.#votes.delete(node);
      // The absent node has returned, but its own vote counts only after a heartbeat round trip. To
      // cover that gap, keep voting on its behalf for one more lease period.
      else if (peer.kind === "alive") {
        this.#votes.set(node, { proxy: this.self, until: instantAfter(peer.aliveSince, lease) });
      }
    }
    for (const [proxy, peer] of this.peers) {
      if (peer.kind !== "alive" || !peer.receivesOurHeartbeats || peer.echoedSentAt === null) {
        continue;
      }
      for (const node of peer.keepalive?.proxyFor ?? []) {
        // If `--override-quorum` was run on two nodes at the same time, both vote on behalf of the
        // absent node. Only the node whose name sorts first continues to do so.
        if (this.self < proxy && this.#votes.get(node)?.until === NEVER) continue;
        this.#votes.set(node, { proxy, until: instantAfter(peer.echoedSentAt, lease) });
      }
    }
  }

  /**
   * Returns a `quorumOverride` event if the list of overridden nodes has changed since the last
   * call. These are the absent nodes on whose behalf this node votes.
   */
  drain(): readonly Event[] {
    const { nodes } = this;
    if (nodes.join() === this.#logged.join()) return [];
    this.#logged = nodes;
    return [{ kind: "quorumOverride", nodes }];
  }
}
