/**
 * Orders resource actions relative to fencing. Once a node is fenced, the stop actions on it count
 * as done. Start actions wait for the fencing. Source: Pacemaker's pcmk__order_vs_fence.
 */
import {
  childrenOf,
  type GraphAction,
  needsFencing,
  ORDERING_FLAGS,
  type Primitive,
  type Resource,
  type SchedulerNode,
  SCORE_NOT_ALLOWED,
  topLevelResourceOf,
  type WorkingSet,
} from "../state/mod.ts";
import {
  addOrderingEdgeBetweenActions,
  findLatestResourceAction,
  resourceActionsForTask,
} from "../graph/mod.ts";
import { notifyAfterFencing } from "./notifications.ts";

/** Orders the actions of all resources around the fencing of a node. */
export function orderActionsAroundFencing(working: WorkingSet, fencing: GraphAction): void {
  const node = fencing.node as SchedulerNode;
  for (const resource of working.resources) orderResource(working, resource, fencing, node);
}

function orderResource(
  working: WorkingSet,
  resource: Resource,
  fencing: GraphAction,
  node: SchedulerNode,
): void {
  if (resource.kind !== "primitive") {
    for (const child of childrenOf(resource)) orderResource(working, child, fencing, node);
  } else if (resource.managed) {
    orderStarts(resource, fencing, node);
    implyStops(working, resource, fencing, node);
    implyDemotes(resource, fencing, node);
  }
}

function orderStarts(primitive: Primitive, fencing: GraphAction, node: SchedulerNode): void {
  for (const action of primitive.actions) {
    if (action.needs === "fencing") {
      addOrderingEdgeBetweenActions(fencing, action, ORDERING_FLAGS.optional);
    } else if (
      action.needs === "quorum" && action.task === "start" &&
      primitive.allowed.scores[node.index] !== SCORE_NOT_ALLOWED && !isKnown(primitive, node)
    ) {
      // The resource's state on the node to be fenced is unknown, so it may be running there. It
      // must not start on any node until the fencing is complete.
      addOrderingEdgeBetweenActions(
        fencing,
        action,
        ORDERING_FLAGS.optional | ORDERING_FLAGS.needsFirst,
      );
    }
  }
}

/**
 * Whether the resource's state on the node is known. Instances of an anonymous clone share one
 * probe, so a result for any instance counts for all.
 */
function isKnown(primitive: Primitive, node: SchedulerNode): boolean {
  if (primitive.known[node.index] === 1) return true;
  const { parent } = primitive;
  if (parent?.kind !== "clone" || parent.unique) return false;
  return parent.children.some((one) => one.known[node.index] === 1);
}

function implyStops(
  working: WorkingSet,
  primitive: Primitive,
  fencing: GraphAction,
  node: SchedulerNode,
): void {
  const stops = actionsOn(primitive, "stop", node);
  if (stops.length === 0) return;
  const awaits = needsFencing(primitive);
  const wholeStop = findLatestResourceAction(topLevelResourceOf(primitive), "stop", null);
  for (const stop of stops) {
    stop.pseudo = stop.runnable = true;
    if (awaits) {
      addOrderingEdgeBetweenActions(fencing, stop, ORDERING_FLAGS.always);
      if (wholeStop !== null) {
        addOrderingEdgeBetweenActions(fencing, wholeStop, ORDERING_FLAGS.always);
      }
    }
    if (primitive.notify) notifyAfterFencing(working, stop, primitive, fencing);
  }
}

function implyDemotes(primitive: Primitive, fencing: GraphAction, node: SchedulerNode): void {
  for (const demote of actionsOn(primitive, "demote", node)) {
    if (node.online && !node.unclean && !primitive.failed) continue;
    demote.pseudo = demote.runnable = true;
    if (needsFencing(primitive)) {
      addOrderingEdgeBetweenActions(
        fencing,
        demote,
        ORDERING_FLAGS.always | ORDERING_FLAGS.optional,
      );
    }
  }
}

/**
 * Returns the primitive's actions of type `task`, such as "stop", on `node`. As a side effect, such
 * actions that have no node yet are assigned to `node`.
 */
const actionsOn = (primitive: Primitive, task: string, node: SchedulerNode): GraphAction[] =>
  resourceActionsForTask(primitive, task).filter((action) => (action.node ??= node) === node);
