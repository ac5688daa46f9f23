/** The end of an assignment: a primitive gets its node, or none (pcmk__finalize_assignment). */
import { clearFlag, type Touch } from "../graph/mod.ts";
import { type Assignment, isFit } from "./assignment.ts";
import { OCF, type Primitive, type Resource, type SchedulerNode } from "../state/mod.ts";
import type { Score } from "../../../model/mod.ts";
import { consume, release } from "./utilization.ts";

/** During assignment nobody counts changes of flags. */
const untracked: Touch = () => {};

/**
 * `node` null: it has no place, and is stopped; so too if the node cannot take it, unless `forced`.
 * `score`: its score for the node.
 */
export function finishAssignment(
  a: Assignment,
  resource: Primitive,
  node: SchedulerNode | null,
  forced: boolean,
  score: Score = 0,
): void {
  let chosen = node;
  if (!forced && chosen !== null && !isFit(a, resource.allowed, chosen)) {
    stop(resource, "no node is available for it");
    chosen = null;
  }
  withdraw(resource);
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
  consume(chosen.capacity, resource.input.utilization);
}

/** Takes its node from it, so that it can get another (pcmk__unassign_resource). */
export function withdraw(resource: Primitive): void {
  const { assignedTo: old } = resource;
  if (old === null) return;
  resource.unassigned = true;
  resource.assignedTo = null;
  const at = old.assigned.indexOf(resource);
  if (at !== -1) old.assigned.splice(at, 1);
  old.count -= 1;
  release(old.capacity, resource.input.utilization);
}

function stop(resource: Primitive, because: string | null): void {
  resource.nextRole = "stopped";
  resource.nextRoleBecause = because;
}

/** Requires its stop, and forbids its start and all monitors but those for the role `stopped`. */
function stopInstead({ actions }: Primitive, touch: Touch): void {
  for (const action of actions) {
    const watches = action.interval !== 0 && action.expects !== OCF.notRunning;
    if (action.task === "stop") clearFlag(action, "optional", touch);
    else if (action.task === "start" || watches) clearFlag(action, "runnable", touch);
  }
}

/** Takes the node from a resource that lacks what it depends on there. False: it had none. */
export function unassign(resource: Resource, touch: Touch): boolean {
  if (resource.kind !== "primitive") {
    let changed = false;
    for (const child of resource.children) if (unassign(child, touch)) changed = true;
    return changed;
  }
  const changed = resource.assignedTo !== null;
  withdraw(resource);
  resource.unassigned = false;
  resource.nextRole = "stopped";
  resource.nextRoleBecause = "unable to assign";
  stopInstead(resource, touch);
  return changed;
}
