/** Sorts the actions of a plan in execution order, and formats one output line for each. */
import { formatBulletLine } from "../crm_mon/mod.ts";
import {
  childrenOf,
  type GraphAction,
  OperationHistoryNameIndex,
  type Resource,
  resourceAliasInOperationHistory,
  type WorkingSet,
} from "../../engine/scheduler/mod.ts";

/**
 * Returns the plan's actions in the order in which crm_simulate executes them. It passes repeatedly
 * over the remaining actions, in the order of `planOrder`, and executes each one whose
 * prerequisites are done.
 */
export function actionsInExecutionOrder(working: WorkingSet): readonly GraphAction[] {
  let waiting = planOrder(working);
  const done = new Set<GraphAction>();
  for (let before = -1; before !== done.size;) {
    before = done.size;
    waiting = waiting.filter((action) => {
      const ready = action.before.every((edge) => edge.state !== "inPlan" || done.has(edge.action));
      if (ready) done.add(action);
      return !ready;
    });
  }
  return [...done];
}

/**
 * Finds a cycle of actions in which each waits for the next. Returns an empty list if there is
 * none. `order` is the result of `actionsInExecutionOrder`, which omits the actions in a cycle.
 */
export function findActionCycle(
  working: WorkingSet,
  order: readonly GraphAction[],
): readonly GraphAction[] {
  const done = new Set(order);
  const next = (action: GraphAction | undefined): GraphAction | undefined =>
    action?.before.find((edge) => edge.state === "inPlan" && !done.has(edge.action))?.action;
  const way: GraphAction[] = [];
  let at = working.actions.find((action) => action.inPlan && !done.has(action));
  while (at !== undefined && !way.includes(at)) {
    way.push(at);
    at = next(at);
  }
  return at === undefined ? [] : way.slice(way.indexOf(at));
}

/**
 * Lists the plan's actions, grouped by resource:
 * - A group's actions come before those of its members.
 * - A clone's actions come after those of its instances.
 * - Actions without a resource come last.
 * - Within one resource, the most recently created action comes first.
 */
function planOrder(working: WorkingSet): readonly GraphAction[] {
  const actions = new Set<GraphAction>();
  const addOwn = (of: readonly GraphAction[]): void => {
    for (const action of of.toReversed()) if (action.inPlan) actions.add(action);
  };
  const add = (resource: Resource): void => {
    if (resource.kind !== "clone") addOwn(resource.actions);
    for (const child of childrenOf(resource)) add(child);
    addOwn(resource.actions);
  };
  for (const resource of working.resources) add(resource);
  addOwn(working.actions);
  return [...actions];
}

export function formatSimulatedActionLines(working: WorkingSet): readonly string[] {
  const names = new OperationHistoryNameIndex(working);
  return actionsInExecutionOrder(working).map((action) =>
    formatBulletLine(1, lineOf(action, names))
  );
}

function lineOf(action: GraphAction, names: OperationHistoryNameIndex): string {
  const { task, node, resource } = action;
  if (task === "stonith") return `Fencing ${node?.name} (${action.meta.get("stonith_action")})`;
  if (task === "do_shutdown") return `Cluster action:  do_shutdown on ${node?.name}`;
  if (task === "clear_failcount" || task === "lrm_delete") {
    const name = resource?.kind === "primitive" ? names.newName(resource) : resource?.id;
    return `Cluster action:  ${task} for ${name} on ${node?.name}`;
  }
  if (action.pseudo || resource?.kind !== "primitive") {
    return `Pseudo action:   ${pseudoKey(action)}`;
  }
  const interval = action.interval === 0 || task === "delete" ? "" : `=${action.interval}`;
  const name = names.shownName(resource).padEnd(15);
  return `Resource action: ${name} ${task}${interval} on ${node?.name}`;
}

/**
 * Returns the name to print for a pseudo action. If the operation history records the resource
 * under an alias, that alias is used, as in crm_simulate.
 */
function pseudoKey({ resource, key, task, interval, meta }: GraphAction): string {
  const name = resource === null ? null : resourceAliasInOperationHistory(resource);
  if (name === null) return key;
  if (task !== "notify") return `${name}_${task}_${interval}`;
  return `${name}_${meta.get("notify_type")}_notify_${meta.get("notify_operation")}_0`;
}
