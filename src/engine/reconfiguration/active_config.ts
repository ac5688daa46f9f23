/** The active configuration and keys, and the values that are derived only from them. */
import { type ConfigDigests, digestOfQuorumConfig } from "../../config/mod.ts";
import type { Membership } from "../membership/mod.ts";
import {
  type ClusterConfig,
  mergeLinkConfigs,
  type Millis,
  NEVER_QUORATE_CONFIG,
  type NodeName,
  type QuorumConfig,
  type ResourceId,
  type RuntimeSettingsByKey,
  safetyPolicyOf,
  type Unit,
  unitsOf,
} from "../../model/mod.ts";

export interface ActiveConfig {
  /**
   * The active configuration. During a configuration change, it has the links of both the old and
   * the new version. It then also uses the shorter of the two `keepalive` intervals.
   */
  readonly config: ClusterConfig;
  readonly units: readonly Unit[];
  readonly digests: ConfigDigests;
  readonly configDigest: string;
  /** The digest of each resource's definition. */
  readonly definitions: Readonly<Record<ResourceId, string>>;
  /** All nodes, in the order of the configuration. */
  readonly order: readonly NodeName[];
  /** The nodes that a pending configuration change adds. */
  readonly added: readonly NodeName[];
  /**
   * True while this node needs a majority under both the old and the new configuration (joint
   * consensus).
   */
  readonly isJoint: boolean;
  /** The nodes whose messages are accepted, including those that the next configuration adds. */
  readonly peers: ReadonlySet<NodeName>;
  readonly members: Parameters<Membership["configure"]>[0];
}

/** The active configuration, together with the runtime settings and this node's connectivity. */
export interface ActiveConfigWithRuntimeState extends ActiveConfig {
  readonly settings: RuntimeSettingsByKey;
  /** The time since this node was last partitioned from the others. Null if it never was. */
  readonly cutOffFor: Millis | null;
}

interface ActiveConfigInit {
  readonly config: ClusterConfig;
  /** The configuration that the cluster is changing to. Null if no change is pending. */
  readonly next: ClusterConfig | null;
  /** True if quorum requires a majority under both configurations (joint consensus). */
  readonly joint: boolean;
  /**
   * True if this node's configuration is outdated: other nodes have activated a newer one with
   * different quorum settings. This node cannot gain quorum with its old configuration.
   */
  readonly outdated: boolean;
  readonly self: NodeName;
  readonly digests: ConfigDigests;
}

export function deriveActiveConfig(init: ActiveConfigInit): ActiveConfig {
  const { config, next, joint, outdated, self, digests } = init;
  const working = next === null ? config : mergeConfigs(config, next, joint);
  const order = config.nodes.map(({ name }) => name);
  const added = next?.nodes.filter(({ name }) => !order.includes(name)) ?? [];
  const nodes = [...config.nodes, ...added];
  const quorumConfigOf = (of: ClusterConfig): QuorumConfig => ({
    ...of,
    digest: digestOfQuorumConfig(of),
  });
  const configDigest = digests.ofConfig(config);
  return {
    config: working,
    units: unitsOf(config),
    digests,
    configDigest,
    definitions: Object.fromEntries(
      config.resources.map((each) => [each.id, digests.ofResource(each)]),
    ),
    order,
    added: added.map(({ name }) => name),
    isJoint: joint,
    peers: new Set(nodes.map(({ name }) => name).filter((name) => name !== self)),
    members: {
      ...working,
      nodes,
      // Expect the longer keepalive interval of the old and new configuration, because some nodes
      // may still use it.
      keepalive: Math.max(config.keepalive, next?.keepalive ?? 0),
      ...safetyPolicyOf(config).awaitsFencing && { fencingDigest: configDigest },
      quorumConfigs: [
        ...[config, ...joint && next !== null ? [next] : []].map(quorumConfigOf),
        ...outdated ? [{ ...NEVER_QUORATE_CONFIG, deadtime: config.deadtime }] : [],
      ],
    },
  };
}

/**
 * Merges the old and the new configuration into the one to use during a configuration change. The
 * result has the links of both, and the shorter `keepalive`.
 * @param joint true while quorum needs a majority under both configurations (joint consensus).
 * Failure detection then uses the longer timeouts, while leases use the shorter ones.
 */
function mergeConfigs(config: ClusterConfig, next: ClusterConfig, joint: boolean): ClusterConfig {
  const combined = {
    ...config,
    keepalive: Math.min(config.keepalive, next.keepalive),
    links: mergeLinkConfigs(config.links, next.links),
  };
  return joint
    ? {
      ...combined,
      warntime: Math.max(config.warntime, next.warntime),
      deadtime: Math.max(config.deadtime, next.deadtime),
      initdead: Math.max(config.initdead, next.initdead),
      arbiter: config.arbiter ?? next.arbiter,
    }
    : combined;
}
