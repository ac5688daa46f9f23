/** Queries on a resource's `requires` setting, and on unfencing. */
import type { Primitive, Resource } from "./resource.ts";
import type { WorkingSet } from "./working_set.ts";
import type { SchedulerNode } from "./node.ts";

/** Whether the resource may start only after all unclean nodes have been fenced. */
export const needsFencing = (resource: Resource): boolean =>
  resource.kind === "primitive" &&
  (resource.requires === "fencing" || resource.requires === "unfencing");

/** Whether the resource may start only on a node that has been unfenced. */
export const needsUnfencing = (resource: Resource): boolean =>
  resource.kind === "primitive" && resource.requires === "unfencing";

export const isFenceDevice = (resource: Resource): resource is Primitive =>
  resource.kind === "primitive" && resource.input.agent.class === "stonith";

/**
 * True if a fence device or a resource requires unfencing. Nodes must then be unfenced before they
 * are used.
 */
export const isUnfencingUsed = (working: WorkingSet): boolean => working.input.options.unfencing;

/** Whether the node has been unfenced since it was last fenced (pcmk__node_unfenced). */
export function hasCompletedUnfencing({ attributes }: SchedulerNode): boolean {
  const when = attributes.get("#node-unfenced");
  return when !== undefined && when !== "0";
}
