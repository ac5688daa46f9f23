/**
 * A plan by Pacemaker's judgement can have two flaws. Each is found in the finished plan; then the
 * scheduler runs again, with an input that avoids it.
 */
import { baseOf } from "../../../executor/mod.ts";
import { INFINITY, type NodeName } from "../../../../model/mod.ts";
import type { AimedLocation, PrimitiveInput, ResourceInput, SchedulerInput } from "../../input.ts";
import type { GraphAction } from "../../state/action.ts";
import { cloneOf, type Primitive, type Resource, topOf } from "../../state/resource.ts";
import type { WorkingSet } from "../../state/working_set.ts";
import { allBefore } from "../../transition_plan.ts";
import { atNode } from "../input/configured_input.ts";
import { readPlan } from "../output/read_plan.ts";

/**
 * Something is stopped or demoted for the sake of an instance that cannot start, or be promoted, yet.
 * Example: a web server comes after a clone of a database. The clone is to get one more instance, whose
 * node is still unknown. Pacemaker restarts the web server for it, in this plan and each that follows.
 * Null: there is no such instance.
 */
export function withoutWaitingInstances<Input extends SchedulerInput>(
  working: WorkingSet,
  input: Input,
): Input | null {
  const waiting = working.actions.filter(isWaiting);
  const forgone = working.actions.some(isRestart) ? waiting.flatMap(forgoneBy) : [];
  const stays = working.actions.flatMap((action) => stayOf(action, waiting));
  if (forgone.length + stays.length === 0) return null;
  const { constraints } = input;
  const locations = [...constraints.locations, ...stays];
  return { ...input, forgone, constraints: { ...constraints, locations } };
}

/** The start or promotion of an instance that has its node, and cannot be done. */
const isWaiting = ({ resource, node, task, optional, runnable }: GraphAction): boolean =>
  (task === "start" || task === "promote") && !optional && !runnable && node !== null &&
  resource?.kind === "primitive" && cloneOf(resource) !== null;

const forgoneBy = ({ resource, node, task }: GraphAction) =>
  task === "start" && resource !== null && node !== null
    ? [{ resource: resource.id, node: node.name }]
    : [];

const isRestart = ({ task, inPlan, node, resource }: GraphAction): boolean =>
  task === "stop" && inPlan && resource?.kind === "primitive" &&
  startsOf(resource).some((start) => start.node === node);

const startsOf = ({ actions }: Primitive): readonly GraphAction[] =>
  actions.filter(({ task, inPlan }) => task === "start" && inPlan);

/**
 * An instance stays promoted while the one that is to take its place cannot be promoted. A demotion that
 * has begun goes on: the promotion elsewhere waits for nothing else.
 */
function stayOf(
  { resource, node, task, inPlan }: GraphAction,
  waiting: readonly GraphAction[],
): readonly AimedLocation[] {
  if (task !== "demote" || !inPlan || node === null || resource?.kind !== "primitive") return [];
  if (resource.pendingTask === "demote") return [];
  const clone = topOf(resource);
  const isForWaiting = waiting.some((one) =>
    one.task === "promote" && one.node !== node && topOf(one.resource as Resource) === clone
  );
  const why = "kept here until it can be promoted elsewhere";
  const stay = atNode(why, clone.id, node.name as NodeName, INFINITY);
  return isForWaiting ? [{ ...stay, aim: "stay", role: "promoted" }] : [];
}

/**
 * A live migration waits for an action that waits for this migration. Example: a virtual machine is to
 * migrate after the start of a web server. The server needs the machine's room on the old node.
 * Pacemaker gives up such a plan half way. Here the machine is stopped, the server started, and then
 * the machine.
 * Null: there is no such migration.
 */
export function withoutCircularMigrations<Input extends SchedulerInput>(
  working: WorkingSet,
  input: Input,
): Input | null {
  const circular = circularMigrationsIn(working);
  if (circular.size === 0) return null;
  const restarted = (one: PrimitiveInput): PrimitiveInput =>
    circular.has(one.id) ? { ...one, meta: { ...one.meta, allowMigrate: false } } : one;
  return { ...input, resources: input.resources.map((one) => eachPrimitive(one, restarted)) };
}

const MIGRATES: ReadonlySet<string> = new Set(["migrate_to", "migrate_from"]);

function circularMigrationsIn(working: WorkingSet): ReadonlySet<string> {
  if (!working.actions.some(({ task, inPlan }) => inPlan && MIGRATES.has(task))) return new Set();
  const { actions } = readPlan(working, () => false, () => ({ kind: "plan" }));
  const byId = new Map(actions.map((action) => [action.id, action]));
  const circular = actions.filter((action) =>
    MIGRATES.has(action.kind) && allBefore(action, byId).has(action.id)
  );
  return new Set(circular.map(({ resource }) => baseOf(resource)));
}

export function eachPrimitive<Input extends ResourceInput>(
  resource: Input,
  change: (one: PrimitiveInput) => PrimitiveInput,
): Input {
  switch (resource.kind) {
    case "primitive":
      return change(resource) as Input;
    case "group":
      return { ...resource, members: resource.members.map(change) };
    case "clone":
      return { ...resource, child: eachPrimitive(resource.child, change) };
  }
}
