/**
 * Prevents a resource from starting if it has a mandatory colocation with a resource that cannot
 * start.
 */
import type { ActionFlagPropagator } from "./flag_propagation.ts";
import { type GraphAction, type Resource, topLevelResourceOf } from "../state/mod.ts";
import { clearActionFlag, findLatestResourceAction, forEachInReverse } from "../graph/mod.ts";
import { INFINITY } from "../../../model/mod.ts";

/**
 * If a start or promotion is unrunnable, blocks the resources that have a mandatory colocation with
 * the action's resource. Does nothing if another instance of that resource can still be started or
 * promoted.
 */
export function blockColocationDependents(s: ActionFlagPropagator, action: GraphAction): void {
  const { resource, task, runnable } = action;
  if (runnable || resource === null || (task !== "start" && task !== "promote")) return;
  const top = topLevelResourceOf(resource);
  if (top.kind !== "primitive") {
    for (const child of top.children) {
      const other = findLatestResourceAction(child, task, null);
      if (other === null || other.runnable) return;
    }
  }
  for (const colocation of top.withThis) {
    if (colocation.score < INFINITY) continue;
    if (task === "promote" && colocation.primaryRole !== "promoted") continue;
    const blocked = colocation.dependentRole === "promoted" ? "promote" : "start";
    block(s, colocation.dependent, blocked, `colocation with ${resource.id}`);
  }
}

function block(s: ActionFlagPropagator, resource: Resource, task: string, because: string): void {
  forEachInReverse(resource.actions, (action) => {
    if (action.task !== task || !clearActionFlag(action, "runnable", s.touch)) return;
    action.reason ??= because;
    blockColocationDependents(s, action);
    s.update(action);
  });
  if (resource.kind === "primitive") return;
  for (const child of resource.children) block(s, child, task, because);
}
