/**
 * Creates the actions of resources, and decides whether each is initially optional and runnable.
 * Source: Pacemaker's custom_action.
 */
import { type GraphAction, type Resource, roleRank, type WorkingSet } from "../state/mod.ts";
import { findOrCreateGraphAction, type GraphActionKeyFields } from "./create_action.ts";
import { markUncleanAndScheduleFencing } from "./fence_action.ts";

interface ActionSpec extends GraphActionKeyFields {
  readonly resource: Resource;
  readonly optional: boolean;
}

/**
 * Finds or creates an action of a resource. Once any call passes `spec.optional: false`, the action
 * stays required. For an unmanaged resource, however, a non-recurring action on a node is always
 * optional.
 */
export function findOrCreateResourceAction(working: WorkingSet, spec: ActionSpec): GraphAction {
  const { resource, optional } = spec;
  const action = findOrCreateGraphAction(working, spec);
  if (!action.pseudo && action.node !== null && !resource.managed && action.interval === 0) {
    action.optional = true;
  } else if (!optional) {
    action.optional = false;
  }
  judgeRunnable(working, resource, action);
  return action;
}

/**
 * Finds or creates a pseudo action of a group or clone, which marks the beginning or the completion
 * of its children's actions.
 */
export function newResourcePseudoAction(
  working: WorkingSet,
  resource: Resource,
  task: string,
  optional: boolean,
  runnable: boolean,
): GraphAction {
  const action = findOrCreateResourceAction(working, { resource, node: null, task, optional });
  action.pseudo = true;
  if (runnable) action.runnable = true;
  return action;
}

function judgeRunnable(working: WorkingSet, resource: Resource, action: GraphAction): void {
  if (action.pseudo) return;
  const node = action.node;
  if (node === null) {
    action.runnable = false;
  } else if (action.task === "lrm_delete") {
    // Deleting a resource's history is always runnable, because the DC does it without contacting
    // the node.
    action.runnable = true;
  } else if (!node.online) {
    action.runnable = false;
    if (resource.managed && action.task === "stop" && !node.unclean) {
      markUncleanAndScheduleFencing(working, node, "stop is unrunnable");
    }
  } else if (node.pending) {
    action.runnable = false;
  } else if (action.needs === "nothing") {
    action.reason = null;
    action.runnable = true;
  } else {
    judgeQuorum(working, resource, action);
  }
}

function judgeQuorum(working: WorkingSet, resource: Resource, action: GraphAction): void {
  switch (quorumPolicy(working, resource)) {
    case "stop":
      action.runnable = false;
      action.reason = "no quorum";
      return;
    case "freeze":
      if (!isActive(resource) || roleRank(resource.nextRole) > roleRank(resource.role)) {
        action.runnable = false;
        action.reason = "quorum freeze";
      }
      return;
    case "ignore":
    case "fence":
      action.runnable = true;
  }
}

/**
 * The effective no-quorum-policy for this resource. With "demote", a promotable instance keeps
 * running unpromoted, and other resources stop.
 */
function quorumPolicy(
  working: WorkingSet,
  resource: Resource,
): "stop" | "freeze" | "ignore" | "fence" {
  if (working.quorum) return "ignore";
  const policy = working.input.options.noQuorumPolicy;
  if (policy !== "demote") return policy;
  if (resource.role !== "promoted" && resource.role !== "unpromoted") return "stop";
  if (resource.nextRole === "promoted") {
    resource.nextRole = "unpromoted";
    resource.nextRoleBecause = "no-quorum-policy=demote";
  }
  return "ignore";
}

/**
 * True if the resource is active on a node that is online or unclean. An unmanaged resource also
 * counts as active on a cleanly offline node.
 */
function isActive(resource: Resource): boolean {
  if (resource.kind !== "primitive") return resource.children.some(isActive);
  return resource.runningOn.some((node) => node.unclean || node.online || !resource.managed);
}
