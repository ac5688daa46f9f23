/**
 * Builds and checks the acknowledgements in heartbeats, which the code calls echoes. Each one
 * identifies the last message that this node has received from one peer.
 */
import {
  type ClusterConfig,
  type Instant,
  type LastReceivedMessageId,
  type Millis,
  millisBetween,
  type NodeName,
} from "../../model/mod.ts";
import type { PeerEcho, ReceivedDatagram } from "../wire/mod.ts";
import { liveEchoFor, type Peer } from "./peer.ts";

type Config = Pick<ClusterConfig, "keepalive" | "deadtime">;
type Peers = ReadonlyMap<NodeName, Peer>;

/**
 * If no datagram arrives directly from a peer for this many keepalive intervals, the peer counts as
 * reachable only through other nodes.
 */
const DIRECT_TIMEOUT_KEEPALIVES = 2;
/**
 * A peer counts as reachable only through other nodes if no datagram arrives directly from it
 * within a timeout. That timeout is at most this fraction of deadtime.
 */
const DIRECT_TIMEOUT_FRACTION = 0.5;

/** Whether the peer's datagrams arrive directly, and not only through a relay. */
export function isDirectlyReachable(
  peer: Peer,
  { keepalive, deadtime }: Config,
  now: Instant,
): boolean {
  const timeout = Math.min(
    keepalive * DIRECT_TIMEOUT_KEEPALIVES,
    deadtime * DIRECT_TIMEOUT_FRACTION,
  );
  return peer.kind === "alive" && millisBetween(peer.directAt, now) <= timeout;
}

/**
 * Returns the acknowledgements for this node's heartbeat. Each identifies the last message received
 * from one peer. Unreachable peers are included. A peer that was restored from a VM snapshot can
 * thus detect that it has lost state.
 */
export const peerEchoesOf = (peers: Peers, config: Config, now: Instant): readonly PeerEcho[] =>
  [...peers].flatMap(([node, peer]) => {
    if (peer.kind === "unseen") return [];
    const { generation, seq } = peer;
    const twins = peer.kind === "alive" && peer.isCloned;
    return [{
      twins,
      node,
      generation,
      seq,
      alive: peer.kind === "alive",
      direct: isDirectlyReachable(peer, config, now),
    }];
  });

/**
 * Returns a value that changes whenever a peer's generation or reachability changes. Such a change
 * makes this node send a heartbeat immediately.
 */
export const peerReachabilityFingerprint = (peers: Peers, config: Config, now: Instant): unknown =>
  [...peers.values()].map((peer) =>
    peer.kind === "alive"
      ? [peer.generation, isDirectlyReachable(peer, config, now), peer.isCloned]
      : null
  );

/** The generation and highest sequence number received from each live peer. */
export const lastMessageFromEachPeer = (
  peers: ReadonlyMap<NodeName, Peer>,
): Readonly<Record<NodeName, LastReceivedMessageId>> =>
  Object.fromEntries(
    [...peers].flatMap(([name, peer]) =>
      peer.kind === "alive" ? [[name, { generation: peer.generation, seq: peer.seq }]] : []
    ),
  );

/**
 * True if a recent heartbeat from a third node shows that the datagram is not a replay. All of
 * these conditions must hold:
 * - The third node is alive and receives this node's heartbeats.
 * - It reports the generation of the datagram's sender as alive.
 * - It has acknowledged no later datagram from that sender.
 */
export const doesThirdNodeRuleOutReplay = (
  { from, generation, seq }: ReceivedDatagram,
  peers: Peers,
  maxAge: Millis,
  now: Instant,
): boolean =>
  [...peers.values()].some((peer) => {
    if (peer.kind !== "alive" || !peer.receivesOurHeartbeats || peer.keepalive === null) {
      return false;
    }
    const echo = liveEchoFor(peer.keepalive, from);
    return millisBetween(peer.lastHeartbeatAt, now) <= maxAge && echo?.generation === generation &&
      echo.seq <= seq && !echo.twins;
  });
