/** Actions that clear a resource's operation history or fail count on a node. */
import {
  effectiveFailcount,
  type GraphAction,
  ORDERING_FLAGS,
  type Primitive,
  type Resource,
  type SchedulerNode,
  totalFailcount,
  type WorkingSet,
} from "../state/mod.ts";
import { addActionOrdering, findOrCreateResourceAction } from "../graph/mod.ts";

/**
 * Schedules the deletion of a resource's history on a node, between its stop and its start. It is
 * used for orphans and for resources whose agent has changed. A failed resource keeps its history,
 * so that administrators can see the failure. Source: pcmk__schedule_cleanup.
 */
export function scheduleHistoryDeletion(
  working: WorkingSet,
  resource: Primitive,
  node: SchedulerNode,
  optional: boolean,
): void {
  if (resource.failed || node.unclean || !node.online) return;
  findOrCreateResourceAction(working, { resource, node, task: "delete", optional });
  // Delete the history after the stop and before the start. An optional deletion becomes required
  // if the stop is required. The start then becomes required too.
  const flags = optional ? ORDERING_FLAGS.impliesThen : ORDERING_FLAGS.optional;
  addActionOrdering(working, { resource, task: "stop" }, { resource, task: "delete" }, flags);
  addActionOrdering(working, { resource, task: "delete" }, { resource, task: "start" }, flags);
}

/** Schedules an action that clears a resource's fail count on a node (pe__clear_failcount). */
export function clearFailcount(
  working: WorkingSet,
  resource: Primitive,
  node: SchedulerNode,
  why: string,
): GraphAction {
  const action = findOrCreateResourceAction(working, {
    resource,
    node,
    task: "clear_failcount",
    optional: false,
  });
  action.reason ??= why;
  return action;
}

/**
 * Clears fail counts that have expired or that belong to an earlier resource definition. This must
 * run before fail counts are compared with migration-threshold.
 */
export function clearObsoleteFailcounts(working: WorkingSet): void {
  for (const resource of working.byId.values()) {
    if (resource.kind !== "primitive") continue;
    for (const [index, fact] of resource.facts) {
      const node = working.nodes[index] as SchedulerNode;
      const why = fact.clearFailures === undefined
        ? hasFailcountExpired(working, resource, node) ? "it expired" : null
        : fact.clearFailures;
      if (why !== null) clearFailcount(working, resource, node, why);
    }
  }
}

const hasFailcountExpired = (
  working: WorkingSet,
  resource: Primitive,
  node: SchedulerNode,
): boolean =>
  resource.meta.failureTimeout > 0 && totalFailcount(working, resource, node) > 0 &&
  effectiveFailcount(working, resource, node) === 0;

/** Clears the fail counts of orphaned resources, ordered before their stops. */
export function clearOrphanFailcounts(working: WorkingSet): void {
  if (!working.input.options.stopOrphanResources || working.input.failures.length === 0) return;
  for (const resource of working.resources) {
    if (!isOrphan(resource)) continue;
    for (const node of working.nodes) {
      if (!node.online || effectiveFailcount(working, resource, node) === 0) continue;
      const action = clearFailcount(working, resource, node, "it is orphaned");
      addActionOrdering(working, { action }, { resource, task: "stop" }, ORDERING_FLAGS.optional);
    }
  }
}

const isOrphan = (resource: Resource): resource is Primitive =>
  resource.kind === "primitive" && resource.orphan;
