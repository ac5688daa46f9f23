/**
 * Updates the scheduler's action graph to match the final plan, so that simulations print what hb
 * would really do. The two can differ, because later planning stages remove, add and reorder
 * actions. This file makes no decisions of its own.
 */
import { assert } from "../../../../base/mod.ts";
import { formatReasonClause } from "../../../../model/mod.ts";
import { GraphAction } from "../../state/action.ts";
import { ORDERING_FLAGS } from "../../state/ordering.ts";
import { type Primitive, primitivesOf, topLevelResourceOf } from "../../state/resource.ts";
import type { SchedulerNode } from "../../state/node.ts";
import type { WorkingSet } from "../../state/working_set.ts";
import {
  type PlannedAction,
  type PlannedActionId,
  type PlannedFencing,
  prerequisitesOf,
  type TransitionPlan,
} from "../../transition_plan.ts";
import {
  isResourceAgentGraphAction,
  plannedActionIdOfGraphAction,
  type ResourceAgentGraphAction,
  resourceIdInReports,
} from "./read_plan.ts";
import { resourceStatusOn } from "../input/resource_status.ts";
import type { ScheduleInput } from "../input/schedule_input.ts";

/** Changes the graph so that it has exactly the plan's resource actions and dependencies. */
export function updateGraphToMatchPlan(
  graph: WorkingSet,
  plan: TransitionPlan,
  input: ScheduleInput,
): void {
  const planned = new Map(plan.actions.map((action) => [action.id, action]));
  const shown = new Map<PlannedActionId, GraphAction>();
  for (
    const action of graph.actions.filter(isResourceAgentGraphAction).filter(({ inPlan }) => inPlan)
  ) {
    const id = plannedActionIdOfGraphAction(action);
    if (planned.has(id) && !shown.has(id)) shown.set(id, action);
    else remove(action, plan, input);
  }
  for (const action of graph.actions) {
    // Remove the `clear_failcount` actions. In hb, each node resets its own fail counts without an
    // action from the DC.
    if (action.task === "clear_failcount") action.inPlan = false;
  }
  for (const { before } of graph.actions) {
    for (const edge of before) if (!edge.action.inPlan) edge.state = "none";
  }
  for (const action of plan.actions) {
    if (!shown.has(action.id)) shown.set(action.id, add(graph, action));
  }
  for (const action of plan.actions) reorder(action, planned, shown);
}

/**
 * Inserts fencing actions at the beginning of the action graph. It also adds a stop for each
 * resource on a fenced node, because fencing stops these resources. `current` is the cluster state
 * that shows where resources run.
 */
export function prependFencingActionsToGraph(
  graph: WorkingSet,
  fences: readonly PlannedFencing[],
  current: WorkingSet,
): void {
  const roots = graph.actions.filter(({ inPlan, before }) =>
    inPlan && before.every(({ state }) => state !== "inPlan")
  );
  const steps: GraphAction[] = [];
  for (const { node: name, action, because, waits } of fences) {
    const node = graph.nodeByName.get(name) as SchedulerNode;
    const fence = append(graph, null, node, "stonith", `stonith-${name}-${action}`);
    fence.meta.set("stonith_action", action);
    fence.reason = formatReasonClause(because);
    if (waits) steps.forEach((step) => link(step, fence));
    steps.push(fence);
    for (const root of roots) link(fence, root);
    for (const lost of current.resources.flatMap(primitivesOf)) {
      if (lost.runningOn.some((one) => one.name === node.name)) {
        stopByFencing(graph, lost, node, fence);
      }
    }
  }
}

function stopByFencing(
  graph: WorkingSet,
  { id, role, failed }: Primitive,
  node: SchedulerNode,
  fence: GraphAction,
): void {
  const resource = graph.byId.get(id);
  if (resource?.kind !== "primitive") return;
  const stop = append(graph, resource, node, "stop");
  stop.pseudo = true;
  stop.added = resource.runningOn.length > 0;
  if (resource.assignedTo === null) stop.reason = "node availability";
  link(fence, stop);
  for (const one of resource.actions) if (one.task === "start" && one.inPlan) link(stop, one);
  if (stop.added) return;
  resource.runningOn.push(node);
  resource.role = role;
  resource.failed = failed;
}

function append(
  graph: WorkingSet,
  resource: Primitive | null,
  node: SchedulerNode,
  task: string,
  key: string | null = null,
): GraphAction {
  const action = new GraphAction(graph.actions.length, resource, node, task, 0, key);
  action.optional = false;
  action.inPlan = true;
  graph.actions.push(action);
  resource?.actions.push(action);
  return action;
}

function link(first: GraphAction, { before }: GraphAction): void {
  const type = ORDERING_FLAGS.optional;
  before.push({ action: first, given: type, type, state: "inPlan", seenFirst: -1, seenThen: -1 });
}

function remove(
  action: ResourceAgentGraphAction,
  { blocked }: TransitionPlan,
  { nodes }: ScheduleInput,
): void {
  const { resource, task } = action;
  const node = nodes.find(({ name }) => name as string === action.node.name);
  // The start may already have happened. With `overlap = true`, a resource starts on its new node
  // before it stops on the old node.
  const isDone = task === "start" && node !== undefined &&
    !resource.runningOn.includes(action.node) &&
    resourceStatusOn(node, { id: resourceIdInReports(resource) }).state === "on";
  const removed = new Set<GraphAction>([action]);
  for (const one of removed) {
    one.inPlan = false;
    for (const { action: next } of one.after) {
      if (!next.before.some((edge) => edge.action === one && edge.state === "inPlan")) continue;
      const isObsolete = next.pseudo
        ? !isDone
        : next.task === "monitor" && next.interval > 0 && next.resource === resource;
      if (isObsolete && task !== "notify") removed.add(next);
    }
  }
  if (isDone) return;
  const why = blocked.find(({ unit }) => unit as string === topLevelResourceOf(resource).id);
  action.runnable = false;
  if (why !== undefined) action.reason = formatReasonClause(why.reason);
}

function add(
  graph: WorkingSet,
  { kind, resource: id, node: name, meta, because }: PlannedAction,
): GraphAction {
  const node = graph.nodeByName.get(name);
  const instances = graph.resources.flatMap(primitivesOf).filter((one) =>
    resourceIdInReports(one) === id
  );
  const isThere = (one: Primitive): boolean =>
    one.assignedTo === node || one.runningOn.some((on) => on === node);
  const resource = instances.find(isThere) ?? instances[0];
  assert(resource !== undefined && node !== undefined, "a plan names an unknown resource or node");
  const task = kind === "reload" ? "reload-agent" : kind;
  const action = append(graph, resource, node, task);
  action.added = true;
  action.reason = formatReasonClause(because);
  for (const [key, value] of Object.entries(meta)) action.meta.set(key, value);
  return action;
}

/**
 * Makes the action's incoming edges in the graph match its prerequisites in the plan, by removing
 * and adding edges.
 */
function reorder(
  action: PlannedAction,
  planned: ReadonlyMap<PlannedActionId, PlannedAction>,
  shown: ReadonlyMap<PlannedActionId, GraphAction>,
): void {
  const then = shown.get(action.id) as GraphAction;
  const allowed = prerequisitesOf(action, planned);
  const missing = new Set(action.after);
  for (const edge of then.before.filter(({ state }) => state === "inPlan")) {
    const earlier = backToExecutableActions(edge.action).filter(isResourceAgentGraphAction).map(
      plannedActionIdOfGraphAction,
    );
    if (earlier.some((id) => !allowed.has(id))) edge.state = "none";
    else earlier.forEach((id) => missing.delete(id));
  }
  for (const id of missing) link(shown.get(id) as GraphAction, then);
}

/**
 * Walks backwards from `action` through the graph, and returns all actions that it visits. The walk
 * continues past pseudo actions, but stops at any action that runs a resource agent.
 */
function backToExecutableActions(action: GraphAction): readonly GraphAction[] {
  const found = new Set([action]);
  for (const one of found) {
    if (isResourceAgentGraphAction(one)) continue;
    for (const edge of one.before) if (edge.state === "inPlan") found.add(edge.action);
  }
  return [...found];
}
