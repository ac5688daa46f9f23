/** Warns of systemd units that hb manages as resources but that systemd also starts at boot. */
import type { ConfigParseResult, ConfigProblem } from "../../config/mod.ts";
import { findActiveOrEnabledUnitsLazily } from "../../daemon/mod.ts";
import {
  effectiveMetaAttributes,
  NO_RUNTIME_RESOURCE_OVERRIDES,
  type NodeName,
  resourceHierarchyByName,
  type ResourceId,
  singleInstanceResources,
  startsAtBoot,
} from "../../model/mod.ts";
import { describeStrayResource } from "../../views/status/mod.ts";
import type { CliIo } from "../io.ts";

export async function checkSystemdUnitsEnabledAtBoot(
  { config, locate }: ConfigParseResult,
  node: NodeName,
  file: string,
  { runTool }: Pick<CliIo, "runTool">,
): Promise<readonly ConfigProblem[]> {
  if (config === null) return [];
  const [watched, parts] = [singleInstanceResources(config, node), resourceHierarchyByName(config)];
  const isManaged = (id: ResourceId): boolean => {
    const part = parts.get(id);
    return part !== undefined &&
      effectiveMetaAttributes(part, config.defaults, NO_RUNTIME_RESOURCE_OVERRIDES).managed !==
        false;
  };
  const found = await findActiveOrEnabledUnitsLazily(config.resources, runTool);
  // Ignore a failed systemd query, because systemd is not running while an OS image is built. The
  // daemon runs the same query later and logs any failure.
  if (!found.ok) return [];
  return found.value.filter(startsAtBoot)
    .filter(({ resource }) => watched.has(resource) && isManaged(resource))
    .map((stray) => {
      const index = config.resources.findIndex(({ id }) => id === stray.resource);
      const { line, column } = locate(["resource", index, "agent"]);
      return {
        severity: "warning",
        file,
        line,
        column,
        message: describeStrayResource({ node, stray }),
      };
    });
}
