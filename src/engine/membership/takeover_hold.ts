/**
 * Delays a takeover in a two-node cluster while the peer sends heartbeats that cannot be verified.
 *
 * A peer that receives nothing cannot echo a message, so `IdentityCheck` never accepts it after
 * either node has rebooted. That peer considers itself the survivor and runs the resources.
 *
 * Its heartbeats could also be a replay. They therefore only keep the peer from counting as absent,
 * and never stop a resource or grant a lease. They must come from a later generation than the last
 * verified one, and each sequence number counts once, so they cannot be replayed in a loop.
 */
import {
  type ClusterConfig,
  earliest,
  type Event,
  type Instant,
  isFencingEnabled,
  isTwoNodeCluster,
  later,
  NEVER,
  type NodeName,
} from "../../model/mod.ts";
import type { Heartbeat, ReceivedDatagram } from "../wire/mod.ts";
import type { Peer } from "./peer.ts";

/** The heartbeats of one unverified generation. */
interface Stream {
  readonly node: NodeName;
  readonly generation: number;
  readonly seq: number;
  readonly firstAt: Instant;
  /** The time until which this stream delays a takeover. Null if it does not. */
  readonly until: Instant | null;
}

/**
 * The limit on tracked generations. Adding one requires the cluster key, and the least recently
 * active one is dropped.
 */
const MAX_STREAMS = 256;
/** A healthy peer echoes this node within this fraction of deadtime. */
const HANDSHAKE_FRACTION = 0.25;

export class TakeoverHold {
  #streams: readonly Stream[] = [];
  #config: ClusterConfig | null = null;
  #nodes: readonly NodeName[] = [];

  /** @param peers the peer map that `Membership` owns and updates. */
  constructor(private readonly peers: ReadonlyMap<NodeName, Peer>) {}

  /** The nodes whose resources must not be taken over. */
  get nodes(): readonly NodeName[] {
    return this.#nodes;
  }

  /**
   * Records an unverified heartbeat. `isEcho` is true if it echoes this node, so that its sender is
   * about to be verified.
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
    // Every generation begins unverified, until this node's reply has reached it.
    const isOneWay = !isEcho && now >= later(firstAt, config.deadtime * HANDSHAKE_FRACTION);
    const until = isOneWay && mayRunResources(message, config) ? later(now, config.deadtime) : null;
    const stream = { node, generation, seq, firstAt, until };
    this.#streams = [...this.#streams.filter((one) => one !== before), stream].slice(-MAX_STREAMS);
  }

  /** An operator has confirmed that these nodes are off, so their streams are replays. */
  assumeOff(nodes: readonly NodeName[]): void {
    this.#streams = this.#streams.map((one) =>
      nodes.includes(one.node) ? { ...one, seq: Infinity, until: null } : one
    );
  }

  tick(config: ClusterConfig, now: Instant): readonly Event[] {
    this.#config = needsHold(config) ? config : null;
    this.#streams = this.#streams.filter((one) => this.#isUnverified(one))
      .map((one) => one.until !== null && now >= one.until ? { ...one, until: null } : one);
    const before = this.#nodes;
    const holding = this.#streams.filter(({ until }) => until !== null);
    this.#nodes = [...new Set(holding.map(({ node }) => node))];
    return this.#nodes.filter((node) => !before.includes(node))
      .map((node) => ({ kind: "takeoverHeld", node }));
  }

  deadline(): Instant {
    return earliest(...this.#streams.map(({ until }) => until ?? NEVER));
  }

  #isUnverified({ node, generation }: Stream): boolean {
    const peer = this.peers.get(node);
    return peer !== undefined && (peer.kind === "unseen" || generation > peer.generation);
  }
}

/** A majority or fencing makes the takeover safe, and `no_quorum = "ignore"` accepts the risk. */
const needsHold = (config: ClusterConfig): boolean =>
  isTwoNodeCluster(config) && config.noQuorum !== "ignore" &&
  !(isFencingEnabled(config.fencing) && config.fencing.startup);

/** False if the sender has no quorum and cannot gain it alone. */
function mayRunResources(
  { phase, isolated, coordinator }: Heartbeat,
  { waitForAll }: ClusterConfig,
): boolean {
  if (phase === "releasing" || coordinator !== null) return true;
  return !isolated && !(waitForAll && phase === "starting");
}
