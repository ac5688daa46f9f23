/**
 * Builds and checks the echoes in heartbeats. An echo names the last message received from a peer.
 */
import {
  type ClusterConfig,
  type Instant,
  type LastReceived,
  type Millis,
  type NodeName,
  since,
} from "../../model/mod.ts";
import type { PeerEcho, ReceivedDatagram } from "../wire/mod.ts";
import { liveEchoFor, type Peer } from "./peer.ts";

type Config = Pick<ClusterConfig, "keepalive" | "deadtime">;
type Peers = ReadonlyMap<NodeName, Peer>;

/**
 * A peer counts as relayed once no direct datagram has arrived for this many keepalive intervals.
 */
const DIRECT_TIMEOUT_KEEPALIVES = 2;
/** The same timeout as a fraction of deadtime. The shorter of the two applies. */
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
  return peer.kind === "alive" && since(peer.directAt, now) <= timeout;
}

/**
 * The echo of each peer's last message. Unreachable peers are included, because a host that was
 * rolled back to a snapshot detects the rollback from its echo.
 */
export const peerEchoesOf = (peers: Peers, config: Config, now: Instant): readonly PeerEcho[] =>
  [...peers].flatMap(([node, peer]) => {
    if (peer.kind === "unseen") return [];
    const { generation, seq } = peer;
    const twins = peer.kind === "alive" && peer.twins;
    return [{
      twins,
      node,
      generation,
      seq,
      alive: peer.kind === "alive",
      direct: isDirectlyReachable(peer, config, now),
    }];
  });

/** The fields of the echoes whose change triggers an immediate heartbeat. */
export const echoSummaryOf = (peers: Peers, config: Config, now: Instant): unknown =>
  [...peers.values()].map((peer) =>
    peer.kind === "alive"
      ? [peer.generation, isDirectlyReachable(peer, config, now), peer.twins]
      : null
  );

/** The generation and highest sequence number received from each live peer. */
export const lastReceivedOf = (
  peers: ReadonlyMap<NodeName, Peer>,
): Readonly<Record<NodeName, LastReceived>> =>
  Object.fromEntries(
    [...peers].flatMap(([name, peer]) =>
      peer.kind === "alive" ? [[name, { generation: peer.generation, seq: peer.seq }]] : []
    ),
  );

/**
 * Whether a verified peer vouches for the message: it considers the sender's generation alive, and
 * has received no later message from it. The message is then not an old replay.
 */
export const isVouchedFor = (
  { from, generation, seq }: ReceivedDatagram,
  peers: Peers,
  maxAge: Millis,
  now: Instant,
): boolean =>
  [...peers.values()].some((peer) => {
    if (peer.kind !== "alive" || !peer.hearsUs || peer.keepalive === null) return false;
    const echo = liveEchoFor(peer.keepalive, from);
    return since(peer.lastHeartbeatAt, now) <= maxAge && echo?.generation === generation &&
      echo.seq <= seq && !echo.twins;
  });
