/**
 * Terms: the part of a configuration that decides whose votes count, and so which node may hold a resource.
 * Nodes with different terms do not count each other's votes. All other keys may differ between nodes.
 */
import * as v from "valibot";
import { MAX_EPOCH } from "./bounds.ts";
import type { ArbiterConfig, ClusterConfig, NodeConfig } from "./cluster.ts";
import type { LinkConfig, UcastLinkConfig } from "./link_config.ts";
import type { LinkName } from "../names.ts";
import { NAME, type Read, upTo } from "../schema.ts";
import type { Millis } from "../time.ts";

/** The keys of `ClusterConfig` that all nodes must change together. */
export const QUORUM_KEYS = [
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

/** The terms as votes are counted by them. */
export interface QuorumConfig {
  /** The digest that nodes compare; null: every node's vote counts by these terms. */
  readonly digest: string | null;
  readonly nodes: readonly Pick<NodeConfig, "name" | "votes">[];
  readonly arbiter: ArbiterConfig | null;
  readonly deadtime: Millis;
}

/** What a node says of the terms that it counts by. */
export const ADVERTISED_QUORUM_CONFIG = v.object({
  /** The digest of those in force. */
  inForce: NAME,
  /** How often they have changed; 0: they are of a file, and nobody has had quorum by them yet. */
  number: upTo(MAX_EPOCH),
  /** Of those that its file has and that are to come; null: there are none. */
  next: v.nullable(NAME),
  /** It needs a majority by each of both (Raft: joint consensus). */
  joint: v.boolean(),
});
export interface AdvertisedQuorumConfig extends Read<typeof ADVERTISED_QUORUM_CONFIG> {}

/** The shared keys for a digest. Of nodes and the arbiter it has only the fields that matter for votes. */
export function sharedTerms(config: ClusterConfig): Readonly<Record<string, unknown>> {
  return {
    ...Object.fromEntries(QUORUM_KEYS.map((key) => [key, config[key]])),
    nodes: config.nodes.map(({ name, votes, witness }) => ({ name, votes, witness })),
    arbiter: config.arbiter === null
      ? null
      : { ...storeOf(config.arbiter), ttl: config.arbiter.ttl },
  };
}

/** Terms by which no node ever has a majority. */
export const NO_MAJORITY: Omit<QuorumConfig, "deadtime"> = { digest: "", nodes: [], arbiter: null };

/**
 * Whether a node's vote counts by these terms: the node has them in force, or has read them.
 *
 * @param said null: the node's version does not tell its terms.
 */
export const votesBy = (
  said: AdvertisedQuorumConfig | null,
  { digest }: Pick<QuorumConfig, "digest">,
): boolean => said === null || digest === null || said.inForce === digest || said.next === digest;

/** Whether both are the same key in the same kind of store; the addresses may differ. */
export const isSameArbiter = (one: ArbiterConfig | null, other: ArbiterConfig | null): boolean =>
  JSON.stringify(storeOf(one)) === JSON.stringify(storeOf(other));

const storeOf = (arbiter: ArbiterConfig | null) =>
  arbiter === null ? null : { kind: arbiter.kind, key: arbiter.key };

/** The links of both configurations, so that nodes hear each other while some have changed. */
export function joinLinks(
  one: readonly LinkConfig[],
  other: readonly LinkConfig[],
): readonly LinkConfig[] {
  const known = one.map((link) => {
    const same = other.find(({ name }) => name === link.name);
    if (same === undefined || link.kind === "serial" || same.kind === "serial") return link;
    const interfaces = same.interfaces &&
      { interfaces: { ...same.interfaces, ...link.interfaces } };
    return link.kind === "ucast" && same.kind === "ucast"
      ? { ...link, ...interfaces, addresses: { ...same.addresses, ...link.addresses } }
      : { ...link, ...interfaces };
  });
  return [...known, ...other.filter(({ name }) => !one.some((link) => link.name === name))];
}

/** Links that have another port, kind or address in `other`, so that they cannot serve both at once. */
export function movedLinks(
  one: readonly LinkConfig[],
  other: readonly LinkConfig[],
): readonly LinkName[] {
  return one.filter((link) => {
    const same = other.find(({ name }) => name === link.name);
    return same !== undefined && (placeOf(same) !== placeOf(link) ||
      (link.kind === "ucast" && same.kind === "ucast" && hasMoved(link, same)));
  }).map(({ name }) => name);
}

/** What both ends must have alike to hear each other; of ucast besides the addresses. */
function placeOf(link: LinkConfig): string {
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
