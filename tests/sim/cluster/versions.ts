/**
 * Simulates a cluster that runs two versions of hb. Each daemon start picks a version at random, so
 * a crash or restart can change a node's version. The newer hb supports one more protocol version
 * and adds fields to its messages. It also sometimes sends a message kind that the older hb does
 * not know.
 */
import type {
  ClusterConfig,
  ClusterKeys,
  HbReleaseInfo,
  NodeName,
} from "../../../src/model/mod.ts";
import {
  datagramBodyCapacity,
  encodeAndSignDatagram,
  PROTOCOL_LEVELS,
  verifyAndParseDatagram,
} from "../../../src/engine/wire/mod.ts";
import { unwrapRelayedDatagram } from "../../../src/engine/wire/relayed.ts";
import { withUnknownFields } from "../../support/unknown_fields.ts";

export const CURRENT_RELEASE: HbReleaseInfo = { version: "0.10.0", ...PROTOCOL_LEVELS };
export const NEWER_RELEASE: HbReleaseInfo = {
  version: "0.11.0",
  ...PROTOCOL_LEVELS,
  highest: PROTOCOL_LEVELS.highest + 1,
};

/**
 * Every 50th datagram from the newer hb version gets a message kind that the older version does not
 * know.
 */
const UNKNOWN_KIND_PERIOD = 50;

const text = { encode: new TextEncoder(), decode: new TextDecoder() };

/**
 * Returns the hb version that a node runs during one run (generation) of its daemon. `seed`
 * determines the choice. Without a seed, every node runs the current version.
 */
export function releaseOf(
  seed: number | undefined,
  name: NodeName,
  generation: number,
): HbReleaseInfo {
  if (seed === undefined) return CURRENT_RELEASE;
  const mixed = Math.imul(seed ^ Math.imul(generation, 0x9e3779b1), 0x85ebca6b) ^
    Math.imul(Number(name.slice(1)), 0xc2b2ae35);
  return ((mixed ^ (mixed >>> 15)) & 1) === 0 ? CURRENT_RELEASE : NEWER_RELEASE;
}

/**
 * Rewrites a datagram as the sender's simulated hb version would send it. The datagram is left
 * unchanged if the rewritten message would not fit into it.
 * @param seed selects each node's version. If it is undefined, all nodes run the same version.
 */
export function rewriteForVersion(
  seed: number | undefined,
  { name: cluster }: ClusterConfig,
  keys: ClusterKeys,
  bytes: Uint8Array,
): Uint8Array {
  if (seed === undefined || unwrapRelayedDatagram(bytes).hops > 0) return bytes;
  const opened = verifyAndParseDatagram(bytes, cluster, keys);
  if (!opened.ok) return bytes;
  const { mark: _, ...envelope } = opened.value;
  const { from, generation, parts, seq } = envelope;
  if (parts > 1 || releaseOf(seed, from, generation) === CURRENT_RELEASE) return bytes;
  const message = JSON.parse(text.decode.decode(envelope.body));
  const kind = seq % UNKNOWN_KIND_PERIOD === 0 ? "song" : message.kind;
  const body = text.encode.encode(JSON.stringify(withUnknownFields({ ...message, kind })));
  return body.length > datagramBodyCapacity(cluster, from, keys[0])
    ? bytes
    : encodeAndSignDatagram({ ...envelope, body }, keys[0]);
}
