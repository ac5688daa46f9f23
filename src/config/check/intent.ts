/** Rejects an intent from which the loader can derive nothing that works. */
import {
  addressesOfGroup,
  type ClusterConfig,
  knownDefaultsOf,
  placementChecksOf,
} from "../../model/mod.ts";
import type { ConfigValidationContext } from "./checking.ts";

export function checkIntent(checking: ConfigValidationContext, config: ClusterConfig): void {
  for (const [index, group] of config.groups.entries()) {
    const problem = group.replicated === undefined
      ? null
      : addressesOfGroup(group, config).length === 0
      ? "it has no virtual IP"
      : placementChecksOf(group, config).length === 0
      ? "its address would follow no server; add a cloned ocf:hb:check, and a [[location]] rule on it"
      : null;
    if (problem === null) continue;
    checking.error(
      ["group", index, "replicated"],
      `Cannot make ${group.name} replicated: ${problem}`,
    );
  }
  for (const [index, { id, agent, knownService }] of config.resources.entries()) {
    if (!knownService || Object.keys(knownDefaultsOf(agent)).length > 0) continue;
    checking.warning(
      ["resource", index, "known_service"],
      `Key ignored: hb has no default check or preflight for ${id}; give it its own`,
    );
  }
}
