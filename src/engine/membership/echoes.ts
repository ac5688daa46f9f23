/**
 * Builds and checks the echoes in heartbeats. An echo names the last message received from a peer.
 */
import {
  type ClusterConfig,
  type Instant,
  type LastHeard,
  type Millis,
  type NodeName,
  since,
} from "../../model/mod.ts";
import type { PeerEcho, Received } from "../wire/mod.ts";
import { aliveIn, type Peer } from "./peer.ts";

type Config = Pick<ClusterConfig, "keepalive" | "deadtime">;
type Peers = ReadonlyMap<NodeName, Peer>;

/**
 * A peer counts as relayed once no direct datagram has arrived for this many keepalive intervals.
 */
const DIRECT_BEATS = 2;
/** The same timeout as a fraction of deadtime. The shorter of the two applies. */
const DIRECT_PART = 0.5;

/** Whether the peer's datagrams arrive directly, and not only through a relay. */
export function isDirect(peer: Peer, { keepalive, deadtime }: Config, now: Instant): boolean {
  const patience = Math.min(keepalive * DIRECT_BEATS, deadtime * DIRECT_PART);
  return peer.kind === "alive" && since(peer.directAt, now) <= patience;
}

/**
 * The echo of each peer's last message. Unreachable peers are included, because a host that was
 * rolled back to a snapshot detects the rollback from its echo.
 */
export const heardOf = (peers: Peers, config: Config, now: Instant): readonly PeerEcho[] =>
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
      direct: isDirect(peer, config, now),
    }];
  });

/** The fields of the echoes whose change triggers an immediate heartbeat. */
export const summaryOf = (peers: Peers, config: Config, now: Instant): unknown =>
  [...peers.values()].map((peer) =>
    peer.kind === "alive" ? [peer.generation, isDirect(peer, config, now), peer.twins] : null
  );

/** The generation and highest sequence number received from each live peer. */
export const lastHeardOf = (
  peers: ReadonlyMap<NodeName, Peer>,
): Readonly<Record<NodeName, LastHeard>> =>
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
  { from, generation, seq }: Received,
  peers: Peers,
  longest: Millis,
  now: Instant,
): boolean =>
  [...peers.values()].some((peer) => {
    if (peer.kind !== "alive" || !peer.hearsUs || peer.keepalive === null) return false;
    const said = aliveIn(peer.keepalive, from);
    return since(peer.heardAt, now) <= longest && said?.generation === generation &&
      said.seq <= seq && !said.twins;
  });
