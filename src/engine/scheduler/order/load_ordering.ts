/**
 * Orderings for utilization-based placement: on each node, resources stop and free their capacity
 * before others start.
 */
import {
  type GraphAction,
  ORDERING_FLAGS,
  type Primitive,
  type SchedulerNode,
  SCORE_NOT_ALLOWED,
  type WorkingSet,
} from "../state/mod.ts";
import { addActionOrdering, findOrCreatePseudoAction } from "../graph/mod.ts";

/**
 * Makes resources free a node's capacity before other resources use it. This applies only if the
 * placement strategy uses utilization.
 *
 * Each node has a `load_stopped` pseudo action. The resource's stops are ordered before that
 * action, and its starts after it.
 */
export function addUtilizationOrderings(working: WorkingSet, resource: Primitive): void {
  if (working.input.options.placementStrategy === "default") return;
  if (resource.input.utilization.size === 0) return;
  for (const node of resource.runningOn) {
    const end = { action: loadStopped(working, node) };
    addActionOrdering(working, { resource, task: "stop" }, end, ORDERING_FLAGS.load);
  }
  for (const node of working.nodes) {
    if (resource.allowed.scores[node.index] === SCORE_NOT_ALLOWED) continue;
    const end = { action: loadStopped(working, node) };
    addActionOrdering(working, end, { resource, task: "start" }, ORDERING_FLAGS.load);
    addActionOrdering(working, end, { resource, task: "migrate_to" }, ORDERING_FLAGS.load);
  }
}

/**
 * Returns the node's `load_stopped` pseudo action. It completes once all resources that stop on the
 * node have freed their capacity.
 */
function loadStopped(working: WorkingSet, node: SchedulerNode): GraphAction {
  const action = findOrCreatePseudoAction(working, `load_stopped_${node.name}`);
  if (action.node === null) {
    action.node = node;
    action.optional = false;
  }
  return action;
}
