/**
 * Finds the clone instance that is on the same node as another resource. Interleaved clones use
 * this to pair their instances.
 */
import {
  type ChildResource,
  type Clone,
  highestRoleOf,
  isResourceOrChildBlocked,
  type Resource,
  type SchedulerNode,
  soleNodeOfResource,
  type WorkingSet,
} from "../state/mod.ts";
import type { ResourceRole } from "../../../model/mod.ts";
import { sortNodesByPreference } from "./node_order.ts";

/**
 * Returns the clone instance that is on the same node as `resource`. `when` selects the current
 * placement (`now`) or the planned one (`next`). If `resource` has no node, its allowed nodes are
 * tried, best first. If `role` is not null, the instance must have that role.
 */
export function findCompatibleCloneInstance(
  working: WorkingSet,
  resource: Resource,
  clone: Clone,
  role: ResourceRole | null,
  when: "now" | "next",
): ChildResource | null {
  const place = soleNodeOfResource(resource, when);
  if (place !== null) return instanceOn(clone, place, role, when);
  for (const node of sortNodesByPreference(working, resource.allowed.scores, null)) {
    const instance = instanceOn(clone, node, role, when);
    if (instance !== null) return instance;
  }
  return null;
}

/**
 * Returns the instance of the clone that is on `node`, skipping blocked instances. `when` selects
 * the current placement (`now`) or the planned one (`next`).
 */
function instanceOn(
  clone: Clone,
  node: SchedulerNode,
  role: ResourceRole | null,
  when: "now" | "next",
): ChildResource | null {
  return clone.children.find((child) =>
    soleNodeOfResource(child, when) === node &&
    (role === null || role === "unknown" || highestRoleOf(child, when) === role) &&
    !isResourceOrChildBlocked(child)
  ) ?? null;
}
