/** Assigns a primitive to its chosen node, or unassigns it (pcmk__finalize_assignment). */
import { type ActionFlagChangeListener, clearActionFlag } from "../graph/mod.ts";
import { isEligibleNode, type NodeAssignmentScratchState } from "./assignment.ts";
import {
  OCF_EXIT_STATUS,
  type Primitive,
  type Resource,
  type SchedulerNode,
} from "../state/mod.ts";
import type { Score } from "../../../model/mod.ts";
import { addNodeCapacity, consumeNodeCapacity } from "./utilization.ts";

/**
 * A listener that ignores changes to an action's flags, such as `optional` and `runnable`. During
 * node assignment, these changes do not need to be propagated to other actions yet.
 */
const untracked: ActionFlagChangeListener = () => {};

/**
 * Assigns the primitive to `node`. `score` is its score on that node. Plans a stop instead if
 * `node` is null or cannot run the primitive. If `forced` is true, the node is accepted without
 * that check.
 */
export function assignPrimitiveOrStop(
  a: NodeAssignmentScratchState,
  resource: Primitive,
  node: SchedulerNode | null,
  forced: boolean,
  score: Score = 0,
): void {
  let chosen = node;
  if (!forced && chosen !== null && !isEligibleNode(a, resource.allowed, chosen)) {
    stop(resource, "no node is available for it");
    chosen = null;
  }
  undoAssignment(resource);
  resource.unassigned = false;
  if (chosen === null) {
    stop(
      resource,
      resource.nextRole === "stopped" ? resource.nextRoleBecause : "no node can run it",
    );
    stopInstead(resource, untracked);
    return;
  }
  resource.assignedTo = chosen;
  a.assignedScore[resource.index] = score;
  chosen.assigned.unshift(resource);
  chosen.count += 1;
  consumeNodeCapacity(chosen.capacity, resource.input.utilization);
}

/** Undoes a primitive's assignment, so that it can be assigned again (pcmk__unassign_resource). */
export function undoAssignment(resource: Primitive): void {
  const { assignedTo: old } = resource;
  if (old === null) return;
  resource.unassigned = true;
  resource.assignedTo = null;
  const at = old.assigned.indexOf(resource);
  if (at !== -1) old.assigned.splice(at, 1);
  old.count -= 1;
  addNodeCapacity(old.capacity, resource.input.utilization);
}

function stop(resource: Primitive, because: string | null): void {
  resource.nextRole = "stopped";
  resource.nextRoleBecause = because;
}

/**
 * Changes the primitive's planned actions so that it stops. Marks its stop action as required, and
 * its start and monitors as unrunnable. Monitors that check that it is stopped stay runnable.
 */
function stopInstead({ actions }: Primitive, touch: ActionFlagChangeListener): void {
  for (const action of actions) {
    const watches = action.interval !== 0 && action.expects !== OCF_EXIT_STATUS.notRunning;
    if (action.task === "stop") clearActionFlag(action, "optional", touch);
    else if (action.task === "start" || watches) clearActionFlag(action, "runnable", touch);
  }
}

/**
 * Removes a resource's node assignment and plans to stop it. Call this if a resource that it
 * depends on will not run on the same node. Returns false if it had no assignment.
 */
export function unassignAndStop(resource: Resource, touch: ActionFlagChangeListener): boolean {
  if (resource.kind !== "primitive") {
    let changed = false;
    for (const child of resource.children) if (unassignAndStop(child, touch)) changed = true;
    return changed;
  }
  const changed = resource.assignedTo !== null;
  undoAssignment(resource);
  resource.unassigned = false;
  resource.nextRole = "stopped";
  resource.nextRoleBecause = "unable to assign";
  stopInstead(resource, touch);
  return changed;
}
