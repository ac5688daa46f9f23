/**
 * Schedules the actions that are needed if a resource's definition has changed since the resource
 * started. Source: pcmk__handle_rsc_config_changes.
 */
import {
  effectiveFailcount,
  enclosingCloneOf,
  findConfiguredOperation,
  isNodeAvailable,
  ORDERING_FLAGS,
  type Primitive,
  type SchedulerNode,
  type WorkingSet,
} from "../state/mod.ts";
import { getOrInsertComputed } from "../../../base/mod.ts";
import type {
  AgentClassProviderType,
  RecurringOperationState,
  ResourceStateOnNode,
} from "../input.ts";
import { clearFailcount, scheduleHistoryDeletion } from "./cleanup.ts";
import { addActionOrdering, findOrCreateResourceAction, triggerUnfencing } from "../graph/mod.ts";
import { rescheduleRecurringOperation, scheduleRecurringCancellation } from "./recurring.ts";

const BECAUSE = "resource definition change";

/**
 * Compares each node's resource history with the configuration, and schedules the restarts, reloads
 * and cleanups that the differences require.
 */
export function scheduleActionsForConfigChanges(working: WorkingSet): void {
  const primitives = [...working.byId.values()].filter((one) => one.kind === "primitive");
  const named = Map.groupBy(primitives, ({ id }) => id);
  for (const primitive of primitives) {
    const name = recordedName(primitive);
    if (name !== null) getOrInsertComputed(named, name, () => []).push(primitive);
  }
  const facts = Map.groupBy(working.input.facts, ({ node }) => node);
  for (const node of working.nodes) {
    // Nodes in maintenance mode are included, because their recurring monitors must be cancelled.
    if (!node.maintenance && !isNodeAvailable(node)) continue;
    for (const fact of facts.get(node.name) ?? []) {
      for (const primitive of named.get(fact.resource) ?? []) {
        applyFact(working, primitive, fact, node);
      }
    }
  }
}

/**
 * Returns the name that the operation history uses for the resource, or null if that is the
 * resource's ID. The instances of an anonymous clone share one name in the history.
 */
function recordedName({ id, baseId, recordedAs, unique, facts }: Primitive): string | null {
  if (recordedAs !== null && recordedAs !== id) return recordedAs;
  return unique || facts.size === 0 || baseId === id ? null : baseId;
}

function applyFact(
  working: WorkingSet,
  resource: Primitive,
  fact: ResourceStateOnNode,
  node: SchedulerNode,
): void {
  if (resource.orphan && enclosingCloneOf(resource) === null) {
    scheduleHistoryDeletion(working, resource, node, false);
    return;
  }
  if (resource.orphan) return;
  const active = resource.runningOn.includes(node);
  if (isOtherAgent(fact.agent, resource.input.agent)) replaceAgent(working, resource, active, node);
  if (!active) return;
  let changed = false;
  if (fact.definition !== "same") {
    changed = true;
    if (fact.definition === "restart") restart(working, resource, node);
    else reload(working, resource, node);
  }
  for (const recurring of fact.recurring) {
    if (applyRecurring(working, resource, recurring, node)) changed = true;
  }
  if (changed && effectiveFailcount(working, resource, node) > 0) {
    clearFailcount(working, resource, node, "action definition changed");
  }
}

const isOtherAgent = (one: AgentClassProviderType, other: AgentClassProviderType): boolean =>
  one.class !== other.class || one.provider !== other.provider || one.type !== other.type;

/**
 * Handles a changed resource agent: the old agent stops the resource, its history is deleted, and
 * the new agent starts it. Source: pcmk__rsc_agent_changed.
 */
function replaceAgent(
  working: WorkingSet,
  resource: Primitive,
  active: boolean,
  node: SchedulerNode,
): void {
  triggerUnfencing(working, resource, node, "Device definition changed");
  if (active) {
    findOrCreateResourceAction(working, { resource, node, task: "stop", optional: false });
    resource.startPending = true;
  }
  scheduleHistoryDeletion(working, resource, node, false);
}

/**
 * Forces a restart by marking the resource's start action as required. The action is created
 * without a node, because the scheduler assigns nodes later.
 */
function restart(working: WorkingSet, resource: Primitive, node: SchedulerNode): void {
  const start = findOrCreateResourceAction(working, {
    resource,
    node: null,
    task: "start",
    optional: false,
  });
  start.reason = BECAUSE;
  triggerUnfencing(working, resource, node, "Device parameters changed");
}

/**
 * Schedules a reload of the resource. The reload is cancelled if the resource must be stopped or
 * demoted anyway.
 */
function reload(working: WorkingSet, resource: Primitive, node: SchedulerNode): void {
  triggerUnfencing(working, resource, node, "Device parameters changed (reload)");
  if (!resource.managed || resource.failed) return;
  if (resource.startPending) {
    findOrCreateResourceAction(working, { resource, node, task: "stop", optional: false });
    return;
  }
  resource.reload = true;
  const action = findOrCreateResourceAction(working, {
    resource,
    node,
    task: "reload-agent",
    optional: false,
  });
  action.reason ??= BECAUSE;
  for (const task of ["stop", "demote"]) {
    const flags = ORDERING_FLAGS.optional | ORDERING_FLAGS.cancelsFirst;
    addActionOrdering(working, { action }, { resource, task }, flags);
  }
}

/**
 * Cancels or reschedules a recurring operation as needed. Returns true if its definition was
 * changed or removed (pcmk__check_action_config).
 */
function applyRecurring(
  working: WorkingSet,
  resource: Primitive,
  { name: task, interval, same, again, sinceStop }: RecurringOperationState,
  node: SchedulerNode,
): boolean {
  if (sinceStop) return false;
  const recurring = { resource, node, task, interval };
  if (resource.maintenance || node.maintenance) {
    scheduleRecurringCancellation(working, recurring);
    return false;
  }
  const configured = findConfiguredOperation(resource.input, task, interval);
  if (configured === undefined || configured.enabled === false) {
    if (working.input.options.stopOrphanActions) scheduleRecurringCancellation(working, recurring);
    return true;
  }
  if (same) return false;
  if (again) {
    findOrCreateResourceAction(working, { resource, node: null, task, interval, optional: false })
      .reason = BECAUSE;
    triggerUnfencing(working, resource, node, "Device parameters changed");
    return true;
  }
  rescheduleRecurringOperation(working, recurring);
  return true;
}
