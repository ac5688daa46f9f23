/** Selects the actions that enter the plan, and their prerequisites (pcmk__create_graph). */
import {
  type Clone,
  type GraphAction,
  type IncomingEdge,
  ORDERING_FLAGS,
  type Resource,
  type WorkingSet,
} from "../state/mod.ts";
import { effectiveActionFlags, forEachInReverse } from "../graph/mod.ts";
import { createCloneNotifyActions } from "../act/mod.ts";

/**
 * Selects the actions that belong in the plan, and the ordering edges that they must wait for.
 * Marks both as `inPlan`.
 */
export function selectActionsForPlan(working: WorkingSet): void {
  for (const resource of working.resources) addResource(working, resource);
  forEachInReverse(working.actions, add);
}

function addResource(working: WorkingSet, resource: Resource): void {
  if (resource.kind === "clone") return addClone(working, resource);
  forEachInReverse(resource.actions, add);
  if (resource.kind === "group") {
    for (const member of resource.children) addResource(working, member);
  }
}

function addClone(working: WorkingSet, clone: Clone): void {
  forEachInReverse(clone.actions, (action) => effectiveActionFlags(action, null, () => {}));
  createCloneNotifyActions(working, clone);
  for (const instance of clone.children) addResource(working, instance);
  forEachInReverse(clone.actions, add);
}

function add(action: GraphAction): void {
  if (action.inPlan || !belongsToPlan(action)) return;
  action.inPlan = true;
  mergeDuplicates(action.before);
  for (const edge of action.before) if (isAwaited(action, edge)) edge.state = "inPlan";
}

/**
 * Whether the edges are sorted by strictly ascending action id. Most edge lists are, and then need
 * no search for duplicates.
 */
function isAscending(edges: readonly IncomingEdge[]): boolean {
  for (let index = 1; index < edges.length; index += 1) {
    if ((edges[index - 1] as IncomingEdge).action.id >= (edges[index] as IncomingEdge).action.id) {
      return false;
    }
  }
  return true;
}

/** Merges edges from the same action into one edge that has all their flags. */
function mergeDuplicates(edges: IncomingEdge[]): void {
  if (isAscending(edges)) return;
  edges.sort((one, other) => one.action.id - other.action.id);
  let kept = edges[0] as IncomingEdge;
  for (const edge of edges.slice(1)) {
    if (edge.action !== kept.action) {
      kept = edge;
      continue;
    }
    kept.type |= edge.type;
    edge.state = "duplicate";
  }
}

/**
 * Whether an action belongs in the plan: it will be executed, or it is a pseudo action that orders
 * executed actions.
 */
function belongsToPlan(action: GraphAction): boolean {
  const { resource, node, task } = action;
  if (!action.runnable || (action.optional && !action.shown)) return false;
  // Leave out all actions of an unmanaged resource, except monitors and their cancellations.
  if (resource !== null && !resource.managed && task !== "monitor" && action.interval === 0) {
    return false;
  }
  if (action.pseudo || task === "stonith" || task === "do_shutdown") return true;
  if (node === null) return false;
  // Deleting a resource's history does not need the node to be online, because the DC does it.
  return task === "delete" || task === "lrm_delete" || (node.online && !node.unclean);
}

const PASSIVE = ORDERING_FLAGS.optional | ORDERING_FLAGS.showsFirst | ORDERING_FLAGS.showsThen;

/**
 * Returns true if `action` must wait for the action at the other end of `edge`. Side effect:
 * disables the edge if it is a utilization or anti-colocation ordering that does not apply.
 */
function isAwaited(action: GraphAction, edge: IncomingEdge): boolean {
  const { action: input, type } = edge;
  if (edge.state === "inPlan") return true;
  if (type === ORDERING_FLAGS.none || edge.state === "duplicate") return false;
  if (!input.runnable) {
    if ((type & ~PASSIVE) === 0) return false;
    if ((type & (ORDERING_FLAGS.oneOrMore | ORDERING_FLAGS.migration)) !== 0) return false;
  }
  if ((type & ORDERING_FLAGS.unlessFirstMigrates) !== 0 && input.migrateRunnable) return false;
  const isStop = input.task === "stop" && input.interval === 0;
  if (type === ORDERING_FLAGS.optional && input.migrateRunnable && isStop) return false;
  if (type === ORDERING_FLAGS.load || type === ORDERING_FLAGS.apart) {
    const applies = type === ORDERING_FLAGS.load
      ? loadOrderingApplies(action, input)
      : antiColocationOrderingApplies(action, input);
    if (!applies) edge.type = ORDERING_FLAGS.none;
    return applies;
  }
  if (isStop && isStuckForClone(action, input)) return false;
  return !input.optional || input.shown || input.inPlan;
}

/**
 * Returns true if `action` must wait for the given `load_stopped` pseudo action, which signals that
 * stops have freed a node's capacity. A live migration waits for `load_stopped` on its target node.
 */
function loadOrderingApplies(action: GraphAction, { node, optional }: GraphAction): boolean {
  if (action.resource !== null && action.task === "migrate_to") {
    const { assignedTo } = action.resource;
    return node !== null && node === assignedTo;
  }
  return node !== null && node === action.node && !optional;
}

function antiColocationOrderingApplies(
  action: GraphAction,
  { node, optional }: GraphAction,
): boolean {
  return !optional && (node === null || action.node === null || node === action.node);
}

/**
 * Returns true if a clone's `action` is ordered after an action of another resource that is failed
 * and unmanaged. The clone must not wait for such a resource to stop.
 */
function isStuckForClone(action: GraphAction, { resource }: GraphAction): boolean {
  return resource !== null && resource !== action.resource && resource.failed &&
    !resource.managed && action.resource?.kind === "clone";
}

/**
 * Breaks the deadlock in which two resources swap nodes by live migration, and each waits for the
 * other to free capacity. Source: pcmk__disable_invalid_orderings.
 */
export function breakUtilizationOrderingCycles(working: WorkingSet): void {
  if (working.input.options.placementStrategy === "default") return;
  for (let index = working.actions.length - 1; index >= 0; index -= 1) {
    const action = working.actions[index] as GraphAction;
    if (action.resource === null || action.task !== "migrate_to") continue;
    for (const edge of action.before) {
      if (
        edge.type === ORDERING_FLAGS.load && isAwaited(action, edge) &&
        comesAfter(edge.action, action)
      ) {
        edge.type = ORDERING_FLAGS.none;
      }
    }
  }
}

/** Whether `action` waits for `other`, directly or transitively. */
function comesAfter(action: GraphAction, other: GraphAction): boolean {
  const seen = new Set([action]);
  const open = [action];
  for (let next = open.pop(); next !== undefined; next = open.pop()) {
    if (next === other) return true;
    for (const edge of next.before) {
      if (seen.has(edge.action) || !isAwaited(next, edge)) continue;
      seen.add(edge.action);
      open.push(edge.action);
    }
  }
  return false;
}
