/**
 * The quorum configuration consists of the cluster.toml keys that determine which votes count.
 * Nodes with different quorum configurations ignore each other's votes. These keys are therefore
 * changed by joint consensus, as in Raft. All other keys may differ between nodes.
 */
import * as v from "valibot";
import { MAX_EPOCH } from "./bounds.ts";
import type { ArbiterConfig, ClusterConfig, NodeConfig } from "./cluster.ts";
import type { LinkConfig, UcastLinkConfig } from "./link_config.ts";
import type { LinkName } from "../names.ts";
import { type Infer, LENGTH_LIMITED_NAME_SCHEMA, wholeNumberSchemaUpTo } from "../schema.ts";
import type { Millis } from "../time.ts";

/** The keys of `ClusterConfig` that all nodes must change together. */
export const QUORUM_CONFIG_KEYS = [
  "name",
  "nodes",
  "links",
  "keepalive",
  "deadtime",
  "initdead",
  "arbiter",
  "waitForAll",
  "noQuorum",
] as const satisfies readonly (keyof ClusterConfig)[];

/** The values of the quorum configuration that vote counting needs. */
export interface QuorumConfig {
  /**
   * The hash of this quorum configuration. A peer's vote is ignored if its heartbeats carry a
   * different hash. The check is skipped if this field is null or the peer sends no hash.
   */
  readonly digest: string | null;
  readonly nodes: readonly Pick<NodeConfig, "name" | "votes">[];
  readonly arbiter: ArbiterConfig | null;
  readonly deadtime: Millis;
}

/** The quorum configuration that a node advertises in its heartbeats. */
export const ADVERTISED_QUORUM_CONFIG_SCHEMA = v.object({
  /** The digest of the active quorum configuration. */
  inForce: LENGTH_LIMITED_NAME_SCHEMA,
  /**
   * The version number of the quorum configuration. It increases with each change. It is 0 until a
   * majority of the nodes has used this cluster.toml.
   */
  number: wholeNumberSchemaUpTo(MAX_EPOCH),
  /** The digest of the proposed quorum configuration, or null if there is none. */
  next: v.nullable(LENGTH_LIMITED_NAME_SCHEMA),
  /**
   * True while the node needs a majority under both the old and the new quorum configuration (Raft:
   * joint consensus).
   */
  joint: v.boolean(),
});
export interface AdvertisedQuorumConfig extends Infer<typeof ADVERTISED_QUORUM_CONFIG_SCHEMA> {}

/**
 * Returns the settings whose hash identifies a quorum configuration. For nodes and the arbiter, it
 * includes only the settings that affect votes.
 */
export function quorumDigestInput(config: ClusterConfig): Readonly<Record<string, unknown>> {
  return {
    ...Object.fromEntries(QUORUM_CONFIG_KEYS.map((key) => [key, config[key]])),
    nodes: config.nodes.map(({ name, votes, witness }) => ({ name, votes, witness })),
    arbiter: config.arbiter === null
      ? null
      : { ...storeOf(config.arbiter), ttl: config.arbiter.ttl },
  };
}

/** A quorum configuration under which no node ever has a majority. */
export const NEVER_QUORATE_CONFIG: Omit<QuorumConfig, "deadtime"> = {
  digest: "",
  nodes: [],
  arbiter: null,
};

/**
 * True if a node's vote counts under the given quorum configuration. The vote counts if the node
 * uses that configuration or is changing to it.
 *
 * @param advertised the quorum configuration in the node's heartbeats. Null if its hb version sends
 * none.
 */
export const isVoteValidForQuorumConfig = (
  advertised: AdvertisedQuorumConfig | null,
  { digest }: Pick<QuorumConfig, "digest">,
): boolean =>
  advertised === null || digest === null || advertised.inForce === digest ||
  advertised.next === digest;

/**
 * True if two arbiter configurations have the same `kind` and `key`. Their server addresses may
 * differ.
 */
export const isSameArbiter = (one: ArbiterConfig | null, other: ArbiterConfig | null): boolean =>
  JSON.stringify(storeOf(one)) === JSON.stringify(storeOf(other));

const storeOf = (arbiter: ArbiterConfig | null) =>
  arbiter === null ? null : { kind: arbiter.kind, key: arbiter.key };

/**
 * Merges the links of two configurations. This keeps the nodes connected while some use the old
 * configuration and others use the new one.
 */
export function mergeLinkConfigs(
  one: readonly LinkConfig[],
  other: readonly LinkConfig[],
): readonly LinkConfig[] {
  const known = one.map((link) => {
    const same = other.find(({ name }) => name === link.name);
    if (same === undefined || link.kind === "serial" || same.kind === "serial") return link;
    const interfaces = same.interfaces &&
      { interfaces: { ...same.interfaces, ...link.interfaces } };
    if (link.kind === "ucast" && same.kind === "ucast") {
      return { ...link, ...interfaces, addresses: { ...same.addresses, ...link.addresses } };
    }
    if (link.kind === "ucast" || same.kind === "ucast") return { ...link, ...interfaces };
    const { nodes, ...rest } = link;
    const union = nodes && same.nodes && { nodes: [...new Set([...nodes, ...same.nodes])] };
    return { ...rest, ...interfaces, ...union };
  });
  return [...known, ...other.filter(({ name }) => !one.some((link) => link.name === name))];
}

/**
 * Returns the links whose port, kind or address differs between two configurations. Such a link
 * cannot work for both configurations at once.
 */
export function linksWithChangedEndpoints(
  one: readonly LinkConfig[],
  other: readonly LinkConfig[],
): readonly LinkName[] {
  return one.filter((link) => {
    const same = other.find(({ name }) => name === link.name);
    return same !== undefined && (endpointKey(same) !== endpointKey(link) ||
      (link.kind === "ucast" && same.kind === "ucast" && hasMoved(link, same)));
  }).map(({ name }) => name);
}

/**
 * Returns a string of the settings that must match at both ends of a link. The addresses of a
 * unicast link are compared separately.
 */
function endpointKey(link: LinkConfig): string {
  switch (link.kind) {
    case "bcast":
    case "ucast":
      return `${link.kind} ${link.port}`;
    case "mcast":
      return `${link.kind} ${link.port} ${link.group}`;
    case "serial":
      return `${link.kind} ${link.baud}`;
  }
}

const hasMoved = (one: UcastLinkConfig, other: UcastLinkConfig): boolean =>
  Object.entries(one.addresses).some(([node, address]) => {
    const to = Object.entries(other.addresses).find(([name]) => name === node)?.[1];
    return to !== undefined && to !== address;
  });
