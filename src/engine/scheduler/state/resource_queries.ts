/**
 * Queries on a primitive, group or clone: its current and planned node, its current and planned
 * role, and its `resource-discovery` settings.
 */
import {
  type LocationConstraintScores,
  type Resource,
  type ResourceProbePolicy,
  roleRank,
} from "./resource.ts";
import type { SchedulerNode } from "./node.ts";
import type { ResourceRole } from "../../../model/mod.ts";
import { needsFencing } from "./requirement.ts";

/**
 * The node on which the whole resource runs (`now`) or will run (`next`). Null if there is none or
 * there are several.
 */
export function soleNodeOfResource(resource: Resource, when: "now" | "next"): SchedulerNode | null {
  const found = singleNodeOrSeveral(resource, when);
  return found === "several" ? null : found;
}

function singleNodeOrSeveral(
  resource: Resource,
  when: "now" | "next",
): SchedulerNode | "several" | null {
  if (resource.kind === "primitive") {
    if (when === "next") return resource.assignedTo;
    return resource.runningOn.length > 1 ? "several" : resource.runningOn[0] ?? null;
  }
  let only: SchedulerNode | null = null;
  for (const child of resource.children) {
    const place = singleNodeOrSeveral(child, when);
    if (place === "several") return "several";
    if (place === null || place === only) continue;
    if (only !== null) return "several";
    only = place;
  }
  return only;
}

/** The highest current (`now`) or assigned (`next`) role of any primitive in the resource. */
export function highestRoleOf(resource: Resource, when: "now" | "next"): ResourceRole {
  if (resource.kind === "primitive") return when === "now" ? resource.role : resource.nextRole;
  let highest: ResourceRole = "unknown";
  for (const child of resource.children) {
    const role = highestRoleOf(child, when);
    if (roleRank(role) > roleRank(highest)) highest = role;
  }
  return highest;
}

/** Whether the resource or any of its children is blocked. */
export const isResourceOrChildBlocked = (resource: Resource): boolean =>
  resource.blocked ||
  (resource.kind !== "primitive" && resource.children.some(isResourceOrChildBlocked));

/**
 * Returns the resource's current node, or null if it is inactive. If the resource is active on
 * several nodes, the first matching rule picks the node (source: pe__find_active_on):
 * - During an unfinished live migration, the source node.
 * - If the resource does not require fencing, the first node that is online and not unclean.
 * - The first node in `runningOn`.
 */
export function currentNodeOf(resource: Resource): SchedulerNode | null {
  const { runningOn } = resource;
  const [first = null] = runningOn;
  if (runningOn.length <= 1) return first;
  const source = resource.kind === "primitive" ? resource.partialMigration?.source : undefined;
  if (source !== undefined) return runningOn.includes(source) ? source : first;
  if (waitsForFencing(resource)) return first;
  return runningOn.find(({ online, unclean }) => online && !unclean) ?? first;
}

/**
 * Whether the resource requires fencing. A group or clone without its own `requires` uses that of
 * its first child.
 */
function waitsForFencing(resource: Resource): boolean {
  if (resource.kind === "primitive") return needsFencing(resource);
  const { requires } = resource.meta;
  if (requires !== undefined) return requires === "fencing" || requires === "unfencing";
  const [child] = resource.children;
  return child !== undefined && waitsForFencing(child);
}

type Mode = LocationConstraintScores["discovery"];

/**
 * Returns the `resource-discovery` settings from the location constraints of the resource and its
 * parents. Returns null if there are none.
 *
 * The first call, which directly follows the application of location constraints, caches the
 * result. A constraint for a specific role therefore counts only if that role is planned for the
 * resource at that moment. Later role changes have no effect.
 */
export function resourceDiscoveryOf(resource: Resource): ResourceProbePolicy | null {
  if (resource.discovery === undefined) resource.discovery = collect(resource);
  return resource.discovery;
}

const STRENGTH: Readonly<Record<Mode, number>> = { always: 0, never: 1, exclusive: 2 };

function collect(resource: Resource): ResourceProbePolicy | null {
  const modes = new Map<number, Mode>();
  let exclusive = false;
  for (let one: Resource | null = resource; one !== null; one = one.parent) {
    for (const { discovery, role, scores } of one.locations) {
      if (discovery === "always") continue;
      if (discovery === "exclusive") exclusive = true;
      if (role !== null && role !== resource.nextRole) continue;
      for (const node of scores.keys()) {
        const before = modes.get(node) ?? "always";
        if (STRENGTH[before] < STRENGTH[discovery]) modes.set(node, discovery);
      }
    }
  }
  return modes.size === 0 && !exclusive ? null : { exclusive, modes };
}
