/** Keeps an imported `no-quorum-policy` from permitting a takeover that Pacemaker would refuse. */
import { parseConfig } from "../../../config/mod.ts";
import {
  agentMayOverlap,
  type ClusterConfig,
  parseAgentRef,
  type ResourceId,
  resourcesNeedingProofByDefault,
  resourcesThatMustRunOnce,
} from "../../../model/mod.ts";
import { asTomlTable, asTomlTables, type ClusterTomlEditBuffer } from "./edited_file.ts";

export const quorumPolicyOf = (file: ClusterTomlEditBuffer): string =>
  String(asTomlTable(file.root["cluster"])["no_quorum"] ?? "stop");

export const keepsResourcesWithoutQuorum = (file: ClusterTomlEditBuffer): boolean =>
  ["ignore", "freeze"].includes(quorumPolicyOf(file));

export const disablesFencing = (file: ClusterTomlEditBuffer): boolean =>
  asTomlTable(file.root["fencing"])["enabled"] === false;

export const hasFenceDevice = (file: ClusterTomlEditBuffer): boolean =>
  asTomlTables(file.root["fence"]).length > 0;

/** The result of `selectProtected`, unless the file has a fence device. */
export const unfencedResources: typeof selectProtected = (file, select) =>
  hasFenceDevice(file) ? [] : selectProtected(file, select);

/**
 * Applies a rule that selects protected resources. A draft may still have errors or placeholders;
 * its resources are then judged by their agents alone.
 */
export function selectProtected(
  file: ClusterTomlEditBuffer,
  select: (config: ClusterConfig) => Iterable<ResourceId> = resourcesNeedingProofByDefault,
): readonly string[] {
  const { config } = parseConfig(file.text, "");
  if (config !== null) {
    const once = resourcesThatMustRunOnce(config);
    return [...select(config)].filter((id) => once.has(id));
  }
  const everywhere = asTomlTables(file.root["clone"])
    .flatMap(({ of, promotable, max, unique }) => promotable || max || unique ? [] : [of]);
  return asTomlTables(file.root["resource"]).flatMap(({ name, agent }) => {
    const parsed = parseAgentRef(String(agent));
    const mayOverlap = everywhere.includes(name) || (parsed.ok && agentMayOverlap(parsed.value));
    return mayOverlap ? [] : [String(name)];
  });
}

export const takesOverByQuorumPolicy = (file: ClusterTomlEditBuffer): boolean =>
  keepsResourcesWithoutQuorum(file) && !disablesFencing(file) && unfencedResources(file).length > 0;

export function requireQuorum(file: ClusterTomlEditBuffer): void {
  file.note(
    `no-quorum-policy=${quorumPolicyOf(file)} became stop, because without a fence device it ` +
      "would let two nodes run a service that must run once. Set it again after you add a device " +
      "or set stonith-enabled=false",
  );
  file.set(["cluster", "no_quorum"], "stop");
}
