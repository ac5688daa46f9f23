/**
 * Creates the actions that take a primitive from its current node and role to the assigned ones.
 */
import {
  currentNodeOf,
  needsFencing,
  type Primitive,
  roleRank,
  type SchedulerNode,
  type WorkingSet,
} from "../state/mod.ts";
import { abortDanglingMigrations, canLiveMigrate, scheduleMigration } from "./migration.ts";
import { findOrCreateResourceAction } from "../graph/mod.ts";
import { createRoleChangeActions, nextRoleTowards, type RoleChangeContext } from "./role_step.ts";
import { scheduleRecurringOperations } from "./recurring.ts";

/**
 * Creates every action that the primitive might need, and marks the unneeded ones as optional.
 * Source: pcmk__primitive_create_actions.
 */
export function createPrimitiveActions(working: WorkingSet, primitive: Primitive): void {
  if (primitive.nextRole === "unknown") {
    primitive.nextRole = primitive.assignedTo === null ? "stopped" : "started";
    primitive.nextRoleBecause = "assignment";
  }
  const activity = activityOf(primitive);
  const { current } = activity;
  abortDanglingMigrations(working, primitive);
  const moving = current !== null && primitive.assignedTo !== null &&
    current !== primitive.assignedTo && roleRank(primitive.nextRole) >= roleRank("started");
  const migrating = moving && canLiveMigrate(primitive, current) &&
    keepsMigration(primitive, current, activity.nodes);
  const severed = abortPartialMigration(primitive, migrating);
  const several = !severed && primitive.partialMigration === null &&
    isMultiplyActive(primitive, activity);
  const { multipleActive } = primitive.meta;
  const stopUnexpected = several && multipleActive === "stop_unexpected";
  const recover = several && (stopUnexpected || multipleActive === "stop_start");

  if (primitive.startPending) {
    const { assignedTo: node } = primitive;
    findOrCreateResourceAction(working, {
      resource: primitive,
      node,
      task: "start",
      optional: true,
    }).shown = true;
  }
  const { needStop, needPromote } = moving
    ? { needStop: true, needPromote: false }
    : recoveryInPlace(working, primitive, current);
  const steps: RoleChangeContext = { working, primitive, stopUnexpected };
  restart(steps, current, needStop || severed || recover, needPromote);
  changeRole(steps);
  scheduleRecurringOperations(working, primitive);
  if (migrating) scheduleMigration(working, primitive, current);
}

interface Activity {
  /**
   * The node on which the resource runs, or null if it is inactive. If it runs on several nodes,
   * `currentNodeOf` picks one.
   */
  readonly current: SchedulerNode | null;
  readonly nodes: number;
  /** The number of nodes that run the resource and are online and not unclean. */
  readonly clean: number;
}

function activityOf(primitive: Primitive): Activity {
  const { runningOn } = primitive;
  let clean = 0;
  for (const { online, unclean } of runningOn) if (online && !unclean) clean += 1;
  return { current: currentNodeOf(primitive), nodes: runningOn.length, clean };
}

/**
 * Whether a live migration may proceed. A half-finished migration may continue only if its source
 * and target are unchanged, and the resource runs on no third node.
 */
function keepsMigration(primitive: Primitive, current: SchedulerNode, nodes: number): boolean {
  const under = primitive.partialMigration;
  return under === null ||
    nodes === 2 && current === under.source && primitive.assignedTo === under.target;
}

/**
 * Aborts a half-finished live migration that cannot continue. Returns true if it aborted one; the
 * resource must then stop on both nodes.
 */
function abortPartialMigration(primitive: Primitive, migrating: boolean): boolean {
  if (primitive.partialMigration === null || migrating) return false;
  primitive.partialMigration = null;
  return true;
}

/**
 * Whether the resource is active on more than one node. Copies on offline or unclean nodes are
 * counted only if the resource requires fencing before it is recovered.
 */
const isMultiplyActive = (primitive: Primitive, { nodes, clean }: Activity): boolean =>
  (needsFencing(primitive) ? nodes : clean) > 1;

/**
 * Decides whether a resource that stays on its node must be restarted or promoted again, for
 * example after a failure.
 */
function recoveryInPlace(
  working: WorkingSet,
  primitive: Primitive,
  current: SchedulerNode | null,
): { readonly needStop: boolean; readonly needPromote: boolean } {
  if (primitive.failed) {
    if (primitive.stopping) return { needStop: true, needPromote: false };
    return { needStop: false, needPromote: primitive.nextRole === "promoted" };
  }
  if (primitive.blocked) return { needStop: true, needPromote: false };
  const { assignedTo: node } = primitive;
  if (roleRank(primitive.role) > roleRank("started") && current !== null && node !== null) {
    const start = findOrCreateResourceAction(working, {
      resource: primitive,
      node,
      task: "start",
      optional: true,
    });
    return { needStop: !start.optional, needPromote: false };
  }
  return { needStop: false, needPromote: false };
}

/**
 * Creates the actions of a restart: stop the resource on its current node, and bring it back to its
 * role on the assigned node. The actions are marked optional unless a restart is really needed.
 * Source: schedule_restart_actions.
 */
function restart(
  steps: RoleChangeContext,
  current: SchedulerNode | null,
  stop: boolean,
  promote: boolean,
): void {
  const { primitive } = steps;
  let role = primitive.role;
  primitive.restarting = true;
  while (role !== "stopped") {
    const next = nextRoleTowards(role, "stopped");
    if (!createRoleChangeActions(steps, role, next, current, !stop)) break;
    role = next;
  }
  while (
    roleRank(primitive.role) <= roleRank(primitive.nextRole) && role !== primitive.role &&
    !primitive.blocked
  ) {
    const next = nextRoleTowards(role, primitive.role);
    const required = stop || next === "promoted" && promote;
    if (!createRoleChangeActions(steps, role, next, primitive.assignedTo, !required)) break;
    role = next;
  }
  primitive.restarting = false;
}

function changeRole(steps: RoleChangeContext): void {
  const { primitive } = steps;
  let role = primitive.role;
  while (role !== primitive.nextRole) {
    const next = nextRoleTowards(role, primitive.nextRole);
    if (!createRoleChangeActions(steps, role, next, primitive.assignedTo, false)) break;
    role = next;
  }
}
