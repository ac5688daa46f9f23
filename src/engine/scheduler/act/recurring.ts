/**
 * Creates, cancels and reschedules recurring operations according to the resource's role. Source:
 * pcmk__create_recurring_actions.
 */
import {
  type GraphAction,
  OCF_EXIT_STATUS,
  ORDERING_FLAGS,
  type Primitive,
  type SchedulerNode,
  type WorkingSet,
} from "../state/mod.ts";
import {
  addActionOrdering,
  addOrderingEdgeBetweenActions,
  findOrCreateResourceAction,
  resourceActionsForTask,
  resourceActionsOnNode,
  triggerUnfencing,
} from "../graph/mod.ts";
import type { Millis, OperationOptions, ResourceRole } from "../../../model/mod.ts";

/** A recurring operation on one node. */
export interface RecurringOperation {
  readonly resource: Primitive;
  readonly node: SchedulerNode;
  readonly task: string;
  readonly interval: Millis;
}

/**
 * Creates the resource's recurring operations: those for its next role on its assigned node, and
 * those for the role `stopped` on the other nodes.
 */
export function scheduleRecurringOperations(working: WorkingSet, resource: Primitive): void {
  if (resource.blocked || resource.maintenance) return;
  const { assignedTo: node, nextRole, managed } = resource;
  const start = node !== null && !node.maintenance && (nextRole !== "stopped" || !managed)
    ? findOrCreateResourceAction(working, { resource, node, task: "start", optional: true })
    : null;
  for (const operation of resource.input.operations) {
    if (!isRecurring(resource, operation)) continue;
    const { name: task, interval, role } = operation;
    if (role === "stopped") monitorStopped(working, resource, task, interval);
    else if (start !== null && node !== null) {
      monitorActive(working, { resource, node, task, interval }, role, start);
    }
  }
}

const NEVER_RECURRING: ReadonlySet<string> = new Set([
  "stop",
  "start",
  "demote",
  "promote",
  "reload-agent",
  "migrate_to",
  "migrate_from",
]);

/**
 * Whether the operation should be scheduled as a recurring one. If two operations have the same
 * name and interval, neither is scheduled, because their results cannot be distinguished.
 */
function isRecurring({ input }: Primitive, operation: OperationOptions): boolean {
  const { name, interval, enabled } = operation;
  if (interval <= 0 || enabled === false || NEVER_RECURRING.has(name)) return false;
  return input.operations.every((one) =>
    one === operation || one.name !== name || one.interval !== interval
  );
}

function monitorActive(
  working: WorkingSet,
  recurring: RecurringOperation,
  role: ResourceRole | null,
  start: GraphAction,
): void {
  const { resource, node } = recurring;
  const { nextRole } = resource;
  const known = findRecurring(recurring);
  const optional = start.optional && known !== undefined && !known.reschedule;
  if (role === null ? nextRole === "promoted" : nextRole !== role) {
    if (optional) cancelForRole(working, recurring);
    return;
  }
  const monitor = findOrCreateResourceAction(working, { ...recurring, optional });
  if (!start.runnable || !node.online || node.unclean) monitor.runnable = false;
  if (nextRole === "promoted") monitor.expects = OCF_EXIT_STATUS.promoted;
  if (!resource.managed) return;
  const after = (task: string, flags: number): void =>
    addActionOrdering(working, { resource, task }, { action: monitor }, flags);
  after("start", ORDERING_FLAGS.impliesThen | ORDERING_FLAGS.needsFirst);
  after("reload-agent", ORDERING_FLAGS.impliesThen | ORDERING_FLAGS.needsFirst);
  if (nextRole === "promoted") {
    after("promote", ORDERING_FLAGS.optional | ORDERING_FLAGS.needsFirst);
  } else if (resource.role === "promoted") {
    after("demote", ORDERING_FLAGS.optional | ORDERING_FLAGS.needsFirst);
  }
}

/**
 * Cancels a recurring monitor that is configured for a role other than the resource's next role.
 * The cancellation is ordered before the role change.
 */
function cancelForRole(working: WorkingSet, recurring: RecurringOperation): void {
  const { resource } = recurring;
  const action = newCancel(working, recurring);
  const task = changeOfRole(resource);
  if (task !== null) {
    addActionOrdering(working, { action }, { resource, task }, ORDERING_FLAGS.needsFirst);
  }
}

function changeOfRole({ role, nextRole }: Primitive): string | null {
  switch (role) {
    case "started":
    case "unpromoted":
      if (nextRole === "promoted") return "promote";
      return nextRole === "stopped" ? "stop" : null;
    case "promoted":
      return "demote";
    case "stopped":
    case "unknown":
      return null;
  }
}

/**
 * Schedules monitors that check that the resource is not running (role `stopped`). They run on
 * every node except the node to which the resource is assigned. Source: Pacemaker's
 * recurring_op_for_inactive.
 */
function monitorStopped(
  working: WorkingSet,
  resource: Primitive,
  task: string,
  interval: Millis,
): void {
  // Anonymous clone instances are interchangeable, so a monitor for the role `stopped` would be
  // meaningless for them.
  if (!resource.unique) return;
  for (const node of working.nodes) {
    const recurring = { resource, node, task, interval };
    const known = findRecurring(recurring);
    if (node === resource.assignedTo) {
      if (known !== undefined) cancelBeforeStart(working, recurring);
      continue;
    }
    const monitor = findOrCreateResourceAction(working, {
      ...recurring,
      optional: known !== undefined,
    });
    monitor.expects = OCF_EXIT_STATUS.notRunning;
    if (resource.managed) {
      for (const probe of resourceActionsOnNode(resource, "monitor", node)) {
        addOrderingEdgeBetweenActions(probe, monitor, ORDERING_FLAGS.needsFirst);
      }
    }
    orderAfterStops(working, recurring, monitor);
    if (!node.online || node.unclean) monitor.runnable = false;
  }
}

function cancelBeforeStart(working: WorkingSet, recurring: RecurringOperation): void {
  const { resource } = recurring;
  const action = newCancel(working, recurring);
  if (resource.nextRole !== "started" && resource.nextRole !== "unpromoted") return;
  addActionOrdering(working, { action }, { resource, task: "start" }, ORDERING_FLAGS.needsFirst);
}

function orderAfterStops(
  working: WorkingSet,
  { resource, node }: RecurringOperation,
  monitor: GraphAction,
): void {
  for (const stop of resourceActionsOnNode(resource, "stop", node)) {
    if (!stop.optional && !monitor.optional && !resource.managed) monitor.optional = true;
    if (!stop.runnable) monitor.runnable = false;
    if (resource.managed) {
      const flags = ORDERING_FLAGS.impliesThen | ORDERING_FLAGS.needsFirst;
      addActionOrdering(working, { action: stop }, { action: monitor }, flags);
    }
  }
}

const findRecurring = (
  { resource, node, task, interval }: RecurringOperation,
): GraphAction | undefined =>
  resourceActionsForTask(resource, task, interval).find((one) => one.node === node);

/** Creates an action that cancels a recurring operation on a node. */
function newCancel(working: WorkingSet, recurring: RecurringOperation): GraphAction {
  const action = findOrCreateResourceAction(working, { ...recurring, optional: false });
  action.turnIntoCancel();
  return action;
}

/**
 * Cancels a recurring operation that is no longer wanted, ordered after any stop of the resource.
 */
export function scheduleRecurringCancellation(
  working: WorkingSet,
  recurring: RecurringOperation,
): void {
  const action = newCancel(working, recurring);
  const { resource } = recurring;
  addActionOrdering(working, { resource, task: "stop" }, { action }, ORDERING_FLAGS.optional);
}

/** Reschedules a recurring operation whose definition has changed (pcmk__reschedule_recurring). */
export function rescheduleRecurringOperation(
  working: WorkingSet,
  recurring: RecurringOperation,
): void {
  const { resource, node } = recurring;
  triggerUnfencing(working, resource, node, "Device parameters changed (reschedule)");
  findOrCreateResourceAction(working, { ...recurring, optional: true }).reschedule = true;
}
