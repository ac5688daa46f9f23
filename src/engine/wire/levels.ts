/**
 * Negotiates the protocol version (level). Each node lists the versions that it supports in its
 * heartbeats. It sends messages in the highest version that all nodes are known to support.
 *
 * src/protocol-versions.md lists the changes that need a new level.
 */
import * as v from "valibot";
import {
  CURRENT_FEATURE_SET_NUMBER,
  HB_RELEASE_INFO_SCHEMA,
  type HbReleaseInfo,
  type NodeName,
  type SupportedProtocolLevels,
} from "../../model/mod.ts";

/**
 * The protocol versions (levels) that this hb supports. It never sends a level that another node
 * cannot read.
 *
 * - Level 2 shortens the acknowledgements in heartbeats. They are most of the traffic in a large
 *   cluster.
 * - Level 3 replaces an unchanged heartbeat with a short `beat` message, a fifth of the size.
 */
export const PROTOCOL_LEVELS: SupportedProtocolLevels = {
  lowest: 1,
  highest: 3,
  featureSet: CURRENT_FEATURE_SET_NUMBER,
};

/**
 * The hb version and protocol versions to assume if a peer's heartbeats do not state them in a
 * `release` field.
 */
const DEFAULT_RELEASE: HbReleaseInfo = { version: null, lowest: 1, highest: 1 };

/**
 * The heartbeat's `release` field, with the sender's hb version and supported protocol versions.
 * Its format is the same in all protocol versions.
 */
export const ADVERTISED_HB_VERSION_SCHEMA = v.optional(
  v.pipe(HB_RELEASE_INFO_SCHEMA, v.check(({ lowest, highest }) => lowest <= highest)),
  DEFAULT_RELEASE,
);

export const supportsProtocolLevel = (
  { lowest, highest }: SupportedProtocolLevels,
  written: number,
): boolean => lowest <= written && written <= highest;

/** Whether two versions share a protocol level. */
export const haveCommonProtocolLevel = (
  one: SupportedProtocolLevels,
  other: SupportedProtocolLevels,
): boolean => one.lowest <= other.highest && other.lowest <= one.highest;

/**
 * Chooses the protocol version (level) in which this node sends messages. It is the highest version
 * that all peers are known to support.
 */
export class ProtocolLevelNegotiation {
  readonly #highest = new Map<NodeName, number>();

  constructor(
    private readonly own: SupportedProtocolLevels,
    private peers: ReadonlySet<NodeName>,
  ) {}

  configure(peers: ReadonlySet<NodeName>): void {
    this.peers = peers;
    for (const name of this.#highest.keys()) if (!peers.has(name)) this.#highest.delete(name);
  }

  /**
   * Records the highest protocol version that a peer advertises in its heartbeat.
   *
   * A heartbeat that has not passed the replay check (`isVerified` is false) can lower the recorded
   * version, but never raise it. A lower version is harmless, and ensures that the sender can read
   * the reply.
   */
  note(from: NodeName, { highest }: SupportedProtocolLevels, isVerified: boolean): void {
    const known = this.#highest.get(from);
    if (isVerified || (known !== undefined && highest < known)) this.#highest.set(from, highest);
  }

  /**
   * The protocol version for outgoing messages. A peer that has not sent a heartbeat yet is assumed
   * to support only the oldest version that this node supports.
   */
  get level(): number {
    const { lowest, highest } = this.own;
    const known = [...this.peers].map((name) => this.#highest.get(name) ?? lowest);
    return Math.max(lowest, Math.min(highest, ...known));
  }
}
