/**
 * Delays a takeover in a two-node cluster while the peer sends heartbeats that could be replays.
 *
 * A peer normally proves that its heartbeats are new by acknowledging a message from this node
 * (`PeerGenerationVerifier`). That proof is needed again after either node reboots. If the link
 * works in only one direction, the peer receives nothing to acknowledge. It then considers itself
 * the only survivor and runs the resources, so this node must not start them.
 *
 * Heartbeats without that proof are called unverified. Their only effect is that the peer does not
 * count as absent. They never stop a resource or grant a lease. Their generation must be later than
 * the last accepted generation. Each sequence number counts only once, so an attacker cannot replay
 * them in a loop.
 */
import {
  type ClusterConfig,
  earliestInstant,
  type Event,
  type Instant,
  instantAfter,
  NEVER,
  type NodeName,
  safetyPolicyOf,
} from "../../model/mod.ts";
import type { FullHeartbeatMessage, ReceivedDatagram } from "../wire/mod.ts";
import type { Peer } from "./peer.ts";

/**
 * The heartbeats received from one run of a peer's daemon. They are tracked until the peer proves
 * that they are not replays.
 */
interface Stream {
  readonly node: NodeName;
  readonly generation: number;
  readonly seq: number;
  readonly firstAt: Instant;
  /**
   * The time until which this node must not take over, because the peer's heartbeats may be real
   * and not replays. Null if the takeover is not delayed.
   */
  readonly until: Instant | null;
}

/**
 * The maximum number of peer generations for which possibly replayed heartbeats are tracked. At the
 * limit, the least recently active generation is dropped. Only a sender that has the cluster key
 * can add an entry.
 */
const MAX_STREAMS = 256;
/** A healthy peer acknowledges this node's messages within this fraction of deadtime. */
const HANDSHAKE_FRACTION = 0.25;

export class UnverifiedPeerTakeoverDelay {
  #streams: readonly Stream[] = [];
  #config: ClusterConfig | null = null;
  #nodes: readonly NodeName[] = [];

  /**
   * @param peers the current state of each peer. `Membership` updates this map, and this class only
   * reads it.
   */
  constructor(private readonly peers: ReadonlyMap<NodeName, Peer>) {}

  /** The nodes whose resources must not be taken over. */
  get nodes(): readonly NodeName[] {
    return this.#nodes;
  }

  /**
   * Records a heartbeat from a peer that has not yet proved that its messages are not replays.
   *
   * @param isEcho true if the heartbeat acknowledges a recent message from this node. A replayed
   * heartbeat could not do that.
   */
  note(
    { from: node, generation, seq, message }: ReceivedDatagram,
    isEcho: boolean,
    now: Instant,
  ): void {
    const config = this.#config;
    if (config === null || message?.kind !== "keepalive") return;
    const before = this.#streams.find((one) => one.node === node && one.generation === generation);
    if (before !== undefined && seq <= before.seq) return;
    const firstAt = before?.firstAt ?? now;
    // Wait for one round trip before treating the link as one-way. Even a healthy new peer cannot
    // acknowledge anything until it has received a message from this node.
    const isOneWay = !isEcho && now >= instantAfter(firstAt, config.deadtime * HANDSHAKE_FRACTION);
    const until = isOneWay && mayRunResources(message, config)
      ? instantAfter(now, config.deadtime)
      : null;
    const stream = { node, generation, seq, firstAt, until };
    this.#streams = [...this.#streams.filter((one) => one !== before), stream].slice(-MAX_STREAMS);
  }

  /**
   * Ends the takeover delay for nodes that an administrator has confirmed as powered off. Any
   * heartbeats that still arrive from them must be replays.
   */
  assumeOff(nodes: readonly NodeName[]): void {
    this.#streams = this.#streams.map((one) =>
      nodes.includes(one.node) ? { ...one, seq: Infinity, until: null } : one
    );
  }

  tick(config: ClusterConfig, now: Instant): readonly Event[] {
    this.#config = safetyPolicyOf(config).hasTakeoverHold ? config : null;
    this.#streams = this.#streams.filter((one) => this.#isUnverified(one))
      .map((one) => one.until !== null && now >= one.until ? { ...one, until: null } : one);
    const before = this.#nodes;
    const holding = this.#streams.filter(({ until }) => until !== null);
    this.#nodes = [...new Set(holding.map(({ node }) => node))];
    return this.#nodes.filter((node) => !before.includes(node))
      .map((node) => ({ kind: "takeoverHeld", node }));
  }

  deadline(): Instant {
    return earliestInstant(...this.#streams.map(({ until }) => until ?? NEVER));
  }

  #isUnverified({ node, generation }: Stream): boolean {
    const peer = this.peers.get(node);
    return peer !== undefined && (peer.kind === "unseen" || generation > peer.generation);
  }
}

/**
 * True if the sender of this heartbeat might be running resources. False if the sender has no
 * quorum and cannot gain quorum without this node.
 */
function mayRunResources(
  { phase, isolated, coordinator }: FullHeartbeatMessage,
  { waitForAll }: ClusterConfig,
): boolean {
  if (phase === "releasing" || coordinator !== null) return true;
  return !isolated && !(waitForAll && phase === "starting");
}
