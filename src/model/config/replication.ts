/**
 * A *replicated* group has the address of servers that replicate outside hb. Each server accepts
 * writes, so only the address keeps clients on one of them.
 */
import type { ResourceId } from "../names.ts";
import { isBuiltIn, isIpAddressAgent } from "./agent_ref.ts";
import type { ClusterConfig, GroupConfig } from "./cluster.ts";
import type { ResourceConfig } from "./resource_config.ts";
import { attributeNamesInRule } from "./rule.ts";

/** The cloned checks that the group's location rules read. */
export function placementChecksOf(
  { name }: GroupConfig,
  { clones, locations, resources }: ClusterConfig,
): readonly ResourceConfig[] {
  const read = locations.flatMap(({ resource, where }) =>
    resource === name && where.kind === "rule" ? attributeNamesInRule(where.rule) : []
  );
  return read.length === 0
    ? []
    : resources.filter(({ id, agent, params }) =>
      agent.type === "check" && isBuiltIn(agent) && read.includes(params["name"] || id) &&
      clones.some(({ of }) => of === id)
    );
}

export const addressesOfGroup = (
  { members }: GroupConfig,
  { resources }: ClusterConfig,
): readonly ResourceConfig[] =>
  resources.filter(({ id, agent }) => members.includes(id) && isIpAddressAgent(agent));

export const replicatedAddressesOf = (config: ClusterConfig): ReadonlySet<ResourceId> =>
  new Set(
    config.groups.filter(({ replication }) => replication !== undefined)
      .flatMap((group) => addressesOfGroup(group, config).map(({ id }) => id)),
  );
