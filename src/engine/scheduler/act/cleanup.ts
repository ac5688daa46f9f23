/** Records that are deleted: the history of a resource on a node, and its failures. */
import {
  effectiveFailcount,
  failcount,
  type GraphAction,
  ORDER,
  type Primitive,
  type Resource,
  type SchedulerNode,
  type WorkingSet,
} from "../state/mod.ts";
import { newAction, newOrdering } from "../graph/mod.ts";

/**
 * Deletes a resource's history on a node, after its stop and before its start: it is configured no
 * more, or has another agent. The history of a failed resource stays, for people to see. Source:
 * pcmk__schedule_cleanup.
 */
export function scheduleCleanup(
  working: WorkingSet,
  resource: Primitive,
  node: SchedulerNode,
  optional: boolean,
): void {
  if (resource.failed || node.unclean || !node.online) return;
  newAction(working, { resource, node, task: "delete", optional });
  // A cleanup that is done anyway only keeps its place. An optional one becomes required with the
  // stop, and requires the start.
  const flags = optional ? ORDER.impliesThen : ORDER.optional;
  newOrdering(working, { resource, task: "stop" }, { resource, task: "delete" }, flags);
  newOrdering(working, { resource, task: "delete" }, { resource, task: "start" }, flags);
}

/** Forgets the failures of a resource on a node (pe__clear_failcount). */
export function clearFailcount(
  working: WorkingSet,
  resource: Primitive,
  node: SchedulerNode,
  why: string,
): GraphAction {
  const action = newAction(working, { resource, node, task: "clear_failcount", optional: false });
  action.reason ??= why;
  return action;
}

/**
 * Forgets failures that have expired, and those of an earlier definition. This comes before
 * failures are compared with migration-threshold.
 */
export function clearPastFailures(working: WorkingSet): void {
  for (const resource of working.byId.values()) {
    if (resource.kind !== "primitive") continue;
    for (const [index, fact] of resource.facts) {
      const node = working.nodes[index] as SchedulerNode;
      const why = fact.clearFailures === undefined
        ? isOver(working, resource, node) ? "it expired" : null
        : fact.clearFailures;
      if (why !== null) clearFailcount(working, resource, node, why);
    }
  }
}

const isOver = (working: WorkingSet, resource: Primitive, node: SchedulerNode): boolean =>
  resource.meta.failureTimeout > 0 && failcount(working, resource, node) > 0 &&
  effectiveFailcount(working, resource, node) === 0;

/** Forgets the failures of resources that are configured no more, before they are stopped. */
export function clearFailcounts(working: WorkingSet): void {
  if (!working.input.options.stopOrphanResources || working.input.failures.length === 0) return;
  for (const resource of working.resources) {
    if (!isOrphan(resource)) continue;
    for (const node of working.nodes) {
      if (!node.online || effectiveFailcount(working, resource, node) === 0) continue;
      const action = clearFailcount(working, resource, node, "it is orphaned");
      newOrdering(working, { action }, { resource, task: "stop" }, ORDER.optional);
    }
  }
}

const isOrphan = (resource: Resource): resource is Primitive =>
  resource.kind === "primitive" && resource.orphan;
