/** The actions of a primitive: from where and what it is, to where and what it is to be. */
import {
  activeNode,
  needsFencing,
  type Primitive,
  rank,
  type SchedulerNode,
  type WorkingSet,
} from "../state/mod.ts";
import { abortDanglingMigrations, canMigrate, scheduleMigration } from "./migration.ts";
import { newAction } from "../graph/mod.ts";
import { nextOnTheWay, type Steps, takeStep } from "./role_step.ts";
import { scheduleRecurring } from "./recurring.ts";

/**
 * Makes every action that the primitive may need. Those that turn out needless stay optional.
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
    current !== primitive.assignedTo && rank(primitive.nextRole) >= rank("started");
  const migrating = moving && canMigrate(primitive, current) &&
    keepsMigration(primitive, current, activity.nodes);
  const severed = severMigration(primitive, migrating);
  const several = !severed && primitive.partialMigration === null && isSeveral(primitive, activity);
  const { multipleActive } = primitive.meta;
  const stopUnexpected = several && multipleActive === "stop_unexpected";
  const recover = several && (stopUnexpected || multipleActive === "stop_start");

  if (primitive.startPending) {
    const { assignedTo: node } = primitive;
    newAction(working, { resource: primitive, node, task: "start", optional: true }).shown = true;
  }
  const { needStop, needPromote } = moving
    ? { needStop: true, needPromote: false }
    : whatStayingNeeds(working, primitive, current);
  const steps: Steps = { working, primitive, stopUnexpected };
  restart(steps, current, needStop || severed || recover, needPromote);
  changeRole(steps);
  scheduleRecurring(working, primitive);
  if (migrating) scheduleMigration(working, primitive, current);
}

interface Activity {
  /** The node that counts, of all where it is active: see `activeNode`. */
  readonly current: SchedulerNode | null;
  readonly nodes: number;
  /** How many of them are online and clean. */
  readonly clean: number;
}

function activityOf(primitive: Primitive): Activity {
  const { runningOn } = primitive;
  let clean = 0;
  for (const { online, unclean } of runningOn) if (online && !unclean) clean += 1;
  return { current: activeNode(primitive), nodes: runningOn.length, clean };
}

/** A migration that is under way goes on only if nothing else has changed. */
function keepsMigration(primitive: Primitive, current: SchedulerNode, nodes: number): boolean {
  const under = primitive.partialMigration;
  return under === null ||
    nodes === 2 && current === under.source && primitive.assignedTo === under.target;
}

/** Gives up a migration that cannot go on. Both nodes then need a stop. */
function severMigration(primitive: Primitive, migrating: boolean): boolean {
  if (primitive.partialMigration === null || migrating) return false;
  primitive.partialMigration = null;
  return true;
}

/** Whether it is active on several nodes. Unclean ones count only if it waits for their fencing. */
const isSeveral = (primitive: Primitive, { nodes, clean }: Activity): boolean =>
  (needsFencing(primitive) ? nodes : clean) > 1;

/** What a resource that stays needs: a stop because of its failure, or another promote. */
function whatStayingNeeds(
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
  if (rank(primitive.role) > rank("started") && current !== null && node !== null) {
    const start = newAction(working, { resource: primitive, node, task: "start", optional: true });
    return { needStop: !start.optional, needPromote: false };
  }
  return { needStop: false, needPromote: false };
}

/**
 * Down to a stop on the old node, and up again on the new one. The actions are optional unless the
 * restart is needed. Source: schedule_restart_actions.
 */
function restart(
  steps: Steps,
  current: SchedulerNode | null,
  stop: boolean,
  promote: boolean,
): void {
  const { primitive } = steps;
  let role = primitive.role;
  primitive.restarting = true;
  while (role !== "stopped") {
    const next = nextOnTheWay(role, "stopped");
    if (!takeStep(steps, role, next, current, !stop)) break;
    role = next;
  }
  while (
    rank(primitive.role) <= rank(primitive.nextRole) && role !== primitive.role &&
    !primitive.blocked
  ) {
    const next = nextOnTheWay(role, primitive.role);
    const required = stop || next === "promoted" && promote;
    if (!takeStep(steps, role, next, primitive.assignedTo, !required)) break;
    role = next;
  }
  primitive.restarting = false;
}

function changeRole(steps: Steps): void {
  const { primitive } = steps;
  let role = primitive.role;
  while (role !== primitive.nextRole) {
    const next = nextOnTheWay(role, primitive.nextRole);
    if (!takeStep(steps, role, next, primitive.assignedTo, false)) break;
    role = next;
  }
}
