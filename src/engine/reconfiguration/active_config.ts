/** The configuration and keys in force, and all that is derived from them alone. */
import { digestOfTerms, type Digests } from "../../config/mod.ts";
import type { Membership } from "../membership/mod.ts";
import {
  type ClusterConfig,
  joinLinks,
  type Millis,
  NO_MAJORITY,
  type NodeName,
  type QuorumConfig,
  type ResourceId,
  type Settings,
  type Unit,
  unitsOf,
} from "../../model/mod.ts";

export interface ActiveConfig {
  /** While the nodes change to the next one, this has the links of both and the shorter keepalive. */
  readonly config: ClusterConfig;
  readonly units: readonly Unit[];
  readonly digests: Digests;
  readonly configDigest: string;
  /** The digest of each resource's definition. */
  readonly definitions: Readonly<Record<ResourceId, string>>;
  /** All nodes, in the order of the configuration. */
  readonly order: readonly NodeName[];
  /** The nodes that the next configuration adds. */
  readonly added: readonly NodeName[];
  /** True while this node needs a majority under both configurations. */
  readonly isJoint: boolean;
  /** The nodes whose messages are read, those of the next configuration included. */
  readonly peers: ReadonlySet<NodeName>;
  readonly members: Parameters<Membership["configure"]>[0];
}

/** The configuration in force, with the settings and this node's own connection. */
export interface ClusterView extends ActiveConfig {
  readonly settings: Settings;
  /** How long ago this node was cut off from the others; null: never. */
  readonly cutOffFor: Millis | null;
}

interface ActiveConfigInit {
  readonly config: ClusterConfig;
  /** The configuration that the nodes change to; null: there is none. */
  readonly next: ClusterConfig | null;
  /** A majority is needed by each of both. */
  readonly joint: boolean;
  /** Other nodes have gone on to later terms, so by these no node has a majority any more. */
  readonly outdated: boolean;
  readonly self: NodeName;
  readonly digests: Digests;
}

export function inForce(init: ActiveConfigInit): ActiveConfig {
  const { config, next, joint, outdated, self, digests } = init;
  const working = next === null ? config : joined(config, next, joint);
  const order = config.nodes.map(({ name }) => name);
  const added = next?.nodes.filter(({ name }) => !order.includes(name)) ?? [];
  const nodes = [...config.nodes, ...added];
  const termsOf = (of: ClusterConfig): QuorumConfig => ({ ...of, digest: digestOfTerms(of) });
  return {
    config: working,
    units: unitsOf(config),
    digests,
    configDigest: digests.ofConfig(config),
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
      // Some nodes may still send keepalives as seldom as before.
      keepalive: Math.max(config.keepalive, next?.keepalive ?? 0),
      terms: [
        ...[config, ...joint && next !== null ? [next] : []].map(termsOf),
        ...outdated ? [{ ...NO_MAJORITY, deadtime: config.deadtime }] : [],
      ],
    },
  };
}

/**
 * The configuration that suits both. A node that has read the next one sends keepalives as often as that
 * needs. While both count, silence is judged by the longer times, and leases are of the shorter ones.
 */
function joined(config: ClusterConfig, next: ClusterConfig, joint: boolean): ClusterConfig {
  const spoken = {
    ...config,
    keepalive: Math.min(config.keepalive, next.keepalive),
    links: joinLinks(config.links, next.links),
  };
  return joint
    ? {
      ...spoken,
      warntime: Math.max(config.warntime, next.warntime),
      deadtime: Math.max(config.deadtime, next.deadtime),
      initdead: Math.max(config.initdead, next.initdead),
      arbiter: config.arbiter ?? next.arbiter,
    }
    : spoken;
}
