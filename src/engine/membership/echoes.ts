/** What a node tells the others about the nodes that it hears. */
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

/** A peer that was not heard itself for this many keepalives is heard through others at most. */
const DIRECT_BEATS = 2;
/** The same limit as a part of deadtime; the shorter one counts. */
const DIRECT_PART = 0.5;

/** Whether the peer's own datagrams arrive, and not only copies that another node has passed on. */
export function isDirect(peer: Peer, { keepalive, deadtime }: Config, now: Instant): boolean {
  const patience = Math.min(keepalive * DIRECT_BEATS, deadtime * DIRECT_PART);
  return peer.kind === "alive" && since(peer.directAt, now) <= patience;
}

/**
 * The last message heard of each peer. Silent peers are included: a host that was rolled back to a
 * snapshot learns of that so.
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

/** The part of `heardOf` whose change is sent at once. */
export const summaryOf = (peers: Peers, config: Config, now: Instant): unknown =>
  [...peers.values()].map((peer) =>
    peer.kind === "alive" ? [peer.generation, isDirect(peer, config, now), peer.twins] : null
  );

/** The last message of each peer that is alive. */
export const lastHeardOf = (
  peers: ReadonlyMap<NodeName, Peer>,
): Readonly<Record<NodeName, LastHeard>> =>
  Object.fromEntries(
    [...peers].flatMap(([name, peer]) =>
      peer.kind === "alive" ? [[name, { generation: peer.generation, seq: peer.seq }]] : []
    ),
  );

/**
 * Whether a peer that hears this node counts the sender's life as alive, and has heard nothing later
 * of it than this message. So the message was written while that life was there.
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
