/** The instance of a clone that goes with another clone's instance: the one on the same node. */
import {
  type Clone,
  type Instance,
  isBlocked,
  placeOf,
  type Resource,
  roleOf,
  type SchedulerNode,
  type WorkingSet,
} from "../state/mod.ts";
import type { Role } from "../../../model/mod.ts";
import { sortedNodes } from "./node_order.ts";

/**
 * The instance on the node of `resource` (`now` or `next`). If `resource` has no node, the first
 * instance on any node that it may have, the best first. `role`: the role that the instance must
 * have; null: any.
 */
export function compatibleInstance(
  working: WorkingSet,
  resource: Resource,
  clone: Clone,
  role: Role | null,
  when: "now" | "next",
): Instance | null {
  const place = placeOf(resource, when);
  if (place !== null) return instanceOn(clone, place, role, when);
  for (const node of sortedNodes(working, resource.allowed.scores, null)) {
    const instance = instanceOn(clone, node, role, when);
    if (instance !== null) return instance;
  }
  return null;
}

/** The clone's instance on this node (`now` or `next`), unless it is blocked. */
function instanceOn(
  clone: Clone,
  node: SchedulerNode,
  role: Role | null,
  when: "now" | "next",
): Instance | null {
  return clone.children.find((child) =>
    placeOf(child, when) === node &&
    (role === null || role === "unknown" || roleOf(child, when) === role) && !isBlocked(child)
  ) ?? null;
}
