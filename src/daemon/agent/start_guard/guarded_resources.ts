/** Selects the resources whose units get a start guard. */
import {
  type ClusterConfig,
  colocatedUnits,
  effectiveMetaAttributes,
  isBinding,
  isDiskAgent,
  isWitness,
  NO_RUNTIME_RESOURCE_OVERRIDES,
  type NodeName,
  resourceHierarchyByName,
  type ResourceId,
  resourcesThatMustRunOnce,
} from "../../../model/mod.ts";
import { getOrInsertComputed } from "../../../base/mod.ts";
import { unitOfResource } from "./permit.ts";

export interface GuardedResource {
  readonly id: ResourceId;
  readonly unit: string;
  /** True for a script that systemd may not wrap. */
  readonly isScript: boolean;
  /** True for a disk that an agent mounts, so that systemd may not know how. */
  readonly isAgentMount: boolean;
  /** True for a disk of hb's own agent. Beside another one, a server may rely on the missing unit. */
  readonly hasPlaceholder: boolean;
  /** The resources that run on the same node, including this one. */
  readonly colocated: ReadonlySet<ResourceId>;
}

/** systemd rejects a bare template, and a file's name must have room for hb's prefix. */
const isUsable = (unit: string): boolean => !unit.includes("@.") && unit.length <= 230;

/**
 * A resource that the file leaves unmanaged may need to start at boot. In a Heartbeat 3 cluster,
 * Heartbeat must be able to take the node back.
 */
export function guardedResourcesOf(
  config: ClusterConfig,
  self: NodeName,
): readonly GuardedResource[] {
  if (config.heartbeat !== null || isWitness(config, self)) return [];
  const [once, parts] = [resourcesThatMustRunOnce(config), resourceHierarchyByName(config)];
  const families = new Map<ResourceId, ReadonlySet<ResourceId>>();
  const familyOf = (id: ResourceId): ReadonlySet<ResourceId> => {
    const units = colocatedUnits(config, [id], "both", isBinding);
    const family = new Set(units.flatMap(({ members }) => members.map(({ id }) => id)));
    for (const member of family) families.set(member, family);
    return family;
  };
  return config.resources.flatMap((resource) => {
    const { id, agent } = resource;
    const [unit, part] = [unitOfResource(resource), parts.get(id)];
    if (unit === null || part === undefined || !once.has(id) || !isUsable(unit)) return [];
    const meta = effectiveMetaAttributes(part, config.defaults, NO_RUNTIME_RESOURCE_OVERRIDES);
    if (meta.managed === false) return [];
    const isScript = agent.class !== "systemd" && unit.endsWith(".service");
    const isAgentMount = agent.class !== "systemd" && unit.endsWith(".mount");
    const colocated = getOrInsertComputed(families, id, familyOf);
    return [{ id, unit, isScript, isAgentMount, hasPlaceholder: isDiskAgent(agent), colocated }];
  });
}
