/** Assigns resources to nodes. */
import type { Resource, SchedulerNode, WorkingSet } from "../state/mod.ts";
import { newAssignmentState, type NodeAssignmentScratchState } from "./assignment.ts";
import { sortResourcesForAssignment } from "./resource_order.ts";
import { assignPrimitive } from "./primitive.ts";
import { assignGroupMembersToNodes } from "./group.ts";
import { assignClone } from "./clone.ts";

/**
 * Assigns a node to every resource and a role to every promotable instance (allocate_resources).
 */
export function assignAllResources(working: WorkingSet): void {
  const a = newAssignmentState(working);
  if (working.input.options.placementStrategy !== "default") sortResourcesForAssignment(a);
  for (const resource of working.resources) assignResource(a, resource, null);
}

/**
 * Assigns a resource to a node and returns that node. Returns null if the resource cannot be
 * placed. Also returns null for a clone, which may run on several nodes. Source: Pacemaker's method
 * `assign`.
 */
export function assignResource(
  a: NodeAssignmentScratchState,
  resource: Resource,
  preferred: SchedulerNode | null,
): SchedulerNode | null {
  switch (resource.kind) {
    case "primitive":
      return assignPrimitive(a, resource, preferred);
    case "group":
      return assignGroupMembersToNodes(a, resource, preferred);
    case "clone":
      assignClone(a, resource, preferred);
      return null;
  }
}
