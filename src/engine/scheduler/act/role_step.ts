/** The role state machine: the actions that take a primitive from one role to an adjacent one. */
import type { ResourceRole } from "../../../model/mod.ts";
import {
  needsUnfencing,
  ORDERING_FLAGS,
  type Primitive,
  type SchedulerNode,
  type WorkingSet,
} from "../state/mod.ts";
import {
  addOrderingEdgeBetweenActions,
  findOrCreateFenceAction,
  findOrCreateResourceAction,
  orderAfterUnfencing,
  resourceActionsOnNode,
} from "../graph/mod.ts";
import { scheduleHistoryDeletion } from "./cleanup.ts";

/**
 * Returns the next role on the way from role `from` to role `to`. A resource is started before it
 * is promoted, and demoted before it is stopped.
 */
export function nextRoleTowards(from: ResourceRole, to: ResourceRole): ResourceRole {
  if (from === to) return from;
  switch (from) {
    case "unknown":
      return "stopped";
    case "stopped":
      if (to === "unknown") return "stopped";
      return to === "started" ? "started" : "unpromoted";
    case "started":
      return to === "unknown" ? "stopped" : to;
    case "unpromoted":
      return to === "promoted" ? "promoted" : "stopped";
    case "promoted":
      return to === "unknown" ? "stopped" : "unpromoted";
  }
}

/** The context shared by all role changes of one primitive. */
export interface RoleChangeContext {
  readonly working: WorkingSet;
  readonly primitive: Primitive;
  /**
   * True if the resource is active on several nodes and must stop on all but its assigned node
   * (multiple-active = stop_unexpected).
   */
  readonly stopUnexpected: boolean;
}

/**
 * Creates the actions for a change between adjacent roles. Returns false if the change is
 * impossible.
 */
export function createRoleChangeActions(
  steps: RoleChangeContext,
  from: ResourceRole,
  to: ResourceRole,
  node: SchedulerNode | null,
  optional: boolean,
): boolean {
  if (to === "stopped") {
    if (from === "stopped") return false;
    if (from === "promoted") demoteEverywhere(steps, optional);
    else stopEverywhere(steps, optional);
    return true;
  }
  switch (from) {
    case "stopped":
      if (node === null || to === "promoted") return false;
      start(steps, node, optional);
      return true;
    case "started":
    case "unpromoted":
      if (to === "promoted") {
        if (node === null) return false;
        promote(steps, node, optional);
        return true;
      }
      if (from === "unpromoted" && to === "started") stopEverywhere(steps, optional);
      return from === "unpromoted" && to === "started";
    case "promoted":
      if (to === "promoted") return false;
      demoteEverywhere(steps, optional);
      return true;
    case "unknown":
      return false;
  }
}

/**
 * Returns true if this is the node on which the resource keeps running under `multiple-active =
 * stop_unexpected`. The copies on all other nodes are stopped.
 */
const isExpected = (
  { primitive, stopUnexpected }: RoleChangeContext,
  node: SchedulerNode,
): boolean =>
  stopUnexpected && primitive.restarting && primitive.nextRole !== "stopped" &&
  primitive.nextRole !== "unknown" && primitive.assignedTo === node;

function stopEverywhere(steps: RoleChangeContext, optional: boolean): void {
  const { working, primitive } = steps;
  for (const node of primitive.runningOn) {
    if (isExpected(steps, node)) continue;
    const target = primitive.partialMigration?.target ?? null;
    // This node is the target of a half-finished live migration that will continue, so do not stop
    // the resource here.
    if (target !== null && node === target && node === primitive.assignedTo) continue;
    const needless = optional && target === null;
    const stop = findOrCreateResourceAction(working, {
      resource: primitive,
      node,
      task: "stop",
      optional: needless,
    });
    if (primitive.assignedTo === null) stop.reason = "node availability";
    else if (primitive.restarting && steps.stopUnexpected) stop.reason = "being multiply active";
    if (!primitive.managed) stop.runnable = false;
    if (working.input.options.removeAfterStop) {
      scheduleHistoryDeletion(working, primitive, node, needless);
    }
    if (needsUnfencing(primitive)) {
      addOrderingEdgeBetweenActions(
        stop,
        findOrCreateFenceAction(working, node, "on", true, null),
        ORDERING_FLAGS.impliesFirst,
      );
    }
  }
}

function start(steps: RoleChangeContext, node: SchedulerNode, optional: boolean): void {
  const { working, primitive } = steps;
  const action = findOrCreateResourceAction(working, {
    resource: primitive,
    node,
    task: "start",
    optional: true,
  });
  orderAfterUnfencing(working, primitive, node, action, ORDERING_FLAGS.impliesThen);
  if (action.runnable && !optional) action.optional = false;
  if (isExpected(steps, node)) action.pseudo = true;
}

/**
 * Creates the promote action, unless the resource cannot start on the node. In that case any
 * existing promote action there becomes unrunnable.
 */
function promote(steps: RoleChangeContext, node: SchedulerNode, optional: boolean): void {
  const { working, primitive } = steps;
  const at = (task: string) => resourceActionsOnNode(primitive, task, node);
  if (at("start").every((one) => one.runnable)) {
    const action = findOrCreateResourceAction(working, {
      resource: primitive,
      node,
      task: "promote",
      optional,
    });
    if (isExpected(steps, node)) action.pseudo = true;
  } else {
    for (const action of at("promote")) action.runnable = false;
  }
}

function demoteEverywhere(steps: RoleChangeContext, optional: boolean): void {
  const { working, primitive } = steps;
  for (const node of primitive.runningOn) {
    if (isExpected(steps, node)) continue;
    findOrCreateResourceAction(working, { resource: primitive, node, task: "demote", optional });
  }
}
