/**
 * Records that a resource is active on a node. If the resource is active on several nodes, its
 * `multiple-active` policy is applied.
 */
import {
  addNodeScore,
  blockActionsOnResource,
  needsFencing,
  type Primitive,
  type Resource,
  type SchedulerNode,
  type WorkingSet,
} from "../state/mod.ts";
import { INFINITY } from "../../../model/mod.ts";

export function recordResourceActiveOnNode(
  working: WorkingSet,
  resource: Resource,
  node: SchedulerNode,
): void {
  if (resource.runningOn.includes(node)) return;
  resource.runningOn.push(node);
  if (resource.kind === "primitive") {
    node.running.push(resource);
    if (node.maintenance) resource.managed = false;
  }
  if (!resource.managed) {
    addNodeScore(resource, node, INFINITY, "is not managed");
    if (!node.online) return;
    for (let one = resource.parent; one !== null; one = one.parent as typeof one) {
      one.runningOn.push(node);
    }
    return;
  }
  if (resource.kind === "primitive" && isMultiplyActive(resource)) {
    applyMultipleActive(working, resource);
  }
  if (resource.parent !== null) recordResourceActiveOnNode(working, resource.parent, node);
}

/**
 * True if the resource is active on more than one node. An unclean node is counted only if the
 * resource requires fencing. A clean node is counted only if it is online.
 */
function isMultiplyActive(resource: Primitive): boolean {
  const fenced = needsFencing(resource);
  const counted = resource.runningOn.filter(({ online, unclean }) => unclean ? fenced : online);
  return counted.length > 1;
}

function applyMultipleActive(working: WorkingSet, resource: Primitive): void {
  switch (resource.meta.multipleActive) {
    case "stop_only":
      for (const node of working.nodes) resource.allowed.scores[node.index] = -INFINITY;
      return;
    case "block": {
      blockActionsOnResource(resource);
      const { parent } = resource;
      if (parent?.kind !== "group" || parent.meta.multipleActive !== "block") return;
      for (const member of parent.children) blockActionsOnResource(member);
      return;
    }
    case "stop_start":
    case "stop_unexpected":
      return;
  }
}
