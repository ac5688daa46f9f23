/**
 * Works around two known defects in plans that follow Pacemaker's rules. If a plan has one of these
 * defects, this module corrects the scheduler's input, and the scheduler runs again.
 */
import { resourceIdWithoutInstanceNumber } from "../../../executor/mod.ts";
import { INFINITY, type NodeName } from "../../../../model/mod.ts";
import type {
  PlannerLocationConstraint,
  SchedulerInput,
  SchedulerPrimitiveInput,
  SchedulerResourceInput,
} from "../../input.ts";
import type { GraphAction } from "../../state/action.ts";
import {
  enclosingCloneOf,
  type Primitive,
  type Resource,
  topLevelResourceOf,
} from "../../state/resource.ts";
import type { WorkingSet } from "../../state/working_set.ts";
import { prerequisitesOf } from "../../transition_plan.ts";
import { locationConstraintForNode } from "../input/configured_input.ts";
import { extractPlanFromActionGraph } from "../output/read_plan.ts";

/**
 * Returns a scheduler input that postpones the start or promotion of blocked clone instances.
 * Without this, the plan would stop or demote other resources for an action that cannot run yet.
 * Returns null if the plan needs no such correction.
 *
 * Example: a web server is ordered after a database clone. A new database instance is due to start
 * on a node whose state is unknown, so that start is blocked. Pacemaker would still restart the web
 * server in every plan.
 */
export function deferBlockedCloneInstances<Input extends SchedulerInput>(
  working: WorkingSet,
  input: Input,
): Input | null {
  const waiting = working.actions.filter(isWaiting);
  const deferred = working.actions.some(isRestart) ? waiting.flatMap(deferredInstanceOf) : [];
  const stays = working.actions.flatMap((action) => promotedRolePinOf(action, waiting));
  if (deferred.length + stays.length === 0) return null;
  const { constraints } = input;
  const locations = [...constraints.locations, ...stays];
  return { ...input, deferredInstances: deferred, constraints: { ...constraints, locations } };
}

/**
 * True if the action is a required start or promotion of a clone instance, but cannot run yet. Only
 * instances that are already assigned to a node count.
 */
const isWaiting = ({ resource, node, task, optional, runnable }: GraphAction): boolean =>
  (task === "start" || task === "promote") && !optional && !runnable && node !== null &&
  resource?.kind === "primitive" && enclosingCloneOf(resource) !== null;

const deferredInstanceOf = ({ resource, node, task }: GraphAction) =>
  task === "start" && resource !== null && node !== null
    ? [{ resource: resource.id, node: node.name }]
    : [];

const isRestart = ({ task, inPlan, node, resource }: GraphAction): boolean =>
  task === "stop" && inPlan && resource?.kind === "primitive" &&
  startsOf(resource).some((start) => start.node === node);

const startsOf = ({ actions }: Primitive): readonly GraphAction[] =>
  actions.filter(({ task, inPlan }) => task === "start" && inPlan);

/**
 * Returns a location constraint that cancels a premature demotion by keeping the promoted role on
 * its current node. A demotion is premature if the instance that should take over cannot be
 * promoted yet.
 *
 * Returns no constraint if the demotion has already begun. In that case the other instance is only
 * waiting for the demotion to finish.
 */
function promotedRolePinOf(
  { resource, node, task, inPlan }: GraphAction,
  waiting: readonly GraphAction[],
): readonly PlannerLocationConstraint[] {
  if (task !== "demote" || !inPlan || node === null || resource?.kind !== "primitive") return [];
  if (resource.pendingTask === "demote") return [];
  const clone = topLevelResourceOf(resource);
  const isForWaiting = waiting.some((one) =>
    one.task === "promote" && one.node !== node &&
    topLevelResourceOf(one.resource as Resource) === clone
  );
  const why = "kept here until it can be promoted elsewhere";
  const stay = locationConstraintForNode(why, clone.id, node.name as NodeName, INFINITY);
  return isForWaiting ? [{ ...stay, aim: "stay", role: "promoted" }] : [];
}

/**
 * Returns a scheduler input that avoids a deadlock between a live migration and another action.
 * Returns null if the plan has no such deadlock.
 *
 * Example: a virtual machine must migrate after a web server starts, but the web server needs the
 * capacity that the machine still uses. Pacemaker abandons such a plan halfway. hb disables the
 * migration: it stops the machine, starts the web server, and then starts the machine.
 */
export function withoutCircularMigrations<Input extends SchedulerInput>(
  working: WorkingSet,
  input: Input,
): Input | null {
  const circular = circularMigrationsIn(working);
  if (circular.size === 0) return null;
  const restarted = (one: SchedulerPrimitiveInput): SchedulerPrimitiveInput =>
    circular.has(one.id) ? { ...one, meta: { ...one.meta, allowMigrate: false } } : one;
  return { ...input, resources: input.resources.map((one) => mapPrimitives(one, restarted)) };
}

const MIGRATES: ReadonlySet<string> = new Set(["migrate_to", "migrate_from"]);

function circularMigrationsIn(working: WorkingSet): ReadonlySet<string> {
  if (!working.actions.some(({ task, inPlan }) => inPlan && MIGRATES.has(task))) return new Set();
  const { actions } = extractPlanFromActionGraph(working, () => false, () => ({ kind: "plan" }));
  const byId = new Map(actions.map((action) => [action.id, action]));
  const circular = actions.filter((action) =>
    MIGRATES.has(action.kind) && prerequisitesOf(action, byId).has(action.id)
  );
  return new Set(circular.map(({ resource }) => resourceIdWithoutInstanceNumber(resource)));
}

export function mapPrimitives<Input extends SchedulerResourceInput>(
  resource: Input,
  change: (one: SchedulerPrimitiveInput) => SchedulerPrimitiveInput,
): Input {
  switch (resource.kind) {
    case "primitive":
      return change(resource) as Input;
    case "group":
      return { ...resource, members: resource.members.map(change) };
    case "clone":
      return { ...resource, child: mapPrimitives(resource.child, change) };
  }
}
