/** Classifies the change that a plan makes to a resource, with crm_simulate's verbs. */
import {
  currentNodeOf,
  type GraphAction,
  type Primitive,
  roleRank,
  type SchedulerNode,
} from "../../engine/scheduler/mod.ts";
import type { ResourceRole } from "../../model/mod.ts";

export type CrmSimulateActionVerb =
  | "Start"
  | "Stop"
  | "Move"
  | "Restart"
  | "Recover"
  | "Reload"
  | "Migrate"
  | "Promote"
  | "Demote"
  | "Re-promote";

export interface PlannedResourceChange {
  readonly what: CrmSimulateActionVerb;
  readonly from: SchedulerNode | null;
  readonly to: SchedulerNode | null;
  /** The action that performs the change. If it is not runnable, the change is blocked. */
  readonly action: GraphAction;
  /**
   * The action that supplies the reason shown for this change. If null, the reason comes from
   * `action`.
   */
  readonly source: GraphAction | null;
}

/** Returns the resource's first planned change and its reason. Both are null if nothing changes. */
export function firstPlannedChangeOfResource(
  resource: Primitive,
): { readonly change: CrmSimulateActionVerb | null; readonly because: string | null } {
  const [change] = plannedResourceChangesOf(resource);
  return {
    change: change?.what ?? null,
    because: (change?.source ?? change?.action)?.reason ?? null,
  };
}

/**
 * Returns the role that the resource has before the plan runs. The scheduler sets the role of a
 * resource under recovery to `stopped` although it still runs, so that case counts as `started`.
 */
export const roleBeforePlan = ({ role, runningOn }: Primitive): ResourceRole =>
  role === "stopped" && runningOn.length > 0 ? "started" : role;

/** Returns the resource's planned changes. There are several if it stops on several nodes. */
export const plannedResourceChangesOf = (resource: Primitive): readonly PlannedResourceChange[] => [
  ...scheduledChanges(resource),
  ...resource.actions.filter(({ added, task }) => added && task === "stop")
    .flatMap((stop) => change("Stop", { from: stop.node, to: null }, stop)),
];

function scheduledChanges(resource: Primitive): readonly PlannedResourceChange[] {
  const { managed, assignedTo: to, nextRole, meta, runningOn } = resource;
  const from = currentNodeOf(resource);
  if (!managed || (from === null && to === null)) return [];
  const start = actionOn(resource, "start", to);
  const stop = actionOn(resource, "stop", start?.runnable ? from : null) ??
    // With `multiple-active=stop_unexpected`, the resource stays on one node and stops on the
    // others. So look for a stop on any node.
    (meta.multipleActive === "stop_unexpected" && runningOn.length > 1
      ? actionOn(resource, "stop", null)
      : null);
  const promote = actionOn(resource, "promote", to);
  const demote = actionOn(resource, "demote", to);
  const step: Step = { resource, from, to, start, stop, promote, demote };
  return roleBeforePlan(resource) === nextRole ? sameRole(step) : otherRole(step);
}

/** A resource's current node, its assigned node and its planned actions. */
interface Step {
  readonly resource: Primitive;
  readonly from: SchedulerNode | null;
  readonly to: SchedulerNode | null;
  readonly start: GraphAction | null;
  readonly stop: GraphAction | null;
  readonly promote: GraphAction | null;
  readonly demote: GraphAction | null;
}

/** Finds the resource's first non-recurring action for `task`. A null `node` matches any node. */
const actionOn = (
  resource: Primitive,
  task: string,
  node: SchedulerNode | null,
): GraphAction | null =>
  resource.actions.find((action) =>
    action.task === task && action.interval === 0 && !action.added &&
    (node === null || action.node === null || action.node === node)
  ) ?? null;

const change = (
  what: CrmSimulateActionVerb,
  { from, to }: Pick<Step, "from" | "to">,
  action: GraphAction | null,
  source: GraphAction | null = null,
): readonly PlannedResourceChange[] => action === null ? [] : [{ what, from, to, action, source }];

const isMove = ({ from, to }: Step): boolean => from !== null && to !== null && from !== to;

function sameRole(step: Step): readonly PlannedResourceChange[] {
  const { resource, from, to, start, stop, promote, demote } = step;
  const migration = actionOn(resource, "migrate_from", to);
  if (migration?.runnable && from !== null) return change("Migrate", step, start);
  if (resource.reload) return change("Reload", step, start);
  if (start === null || start.optional) {
    const both = demote !== null && promote !== null && !demote.optional && !promote.optional;
    return both ? change("Re-promote", step, promote, demote) : [];
  }
  if (!start.runnable) return change("Stop", { from, to: null }, stop, stop?.reason ? stop : start);
  if (isMove(step)) return change(resource.failed ? "Recover" : "Move", step, stop);
  if (resource.failed) return change("Recover", { from, to: null }, stop);
  return change("Restart", step, start);
}

function otherRole(step: Step): readonly PlannedResourceChange[] {
  const { resource, start, stop, promote, demote } = step;
  const role = roleBeforePlan(resource);
  const { nextRole } = resource;
  if (stop !== null && (nextRole === "stopped" || (start !== null && !start.runnable))) {
    return resource.runningOn.flatMap((from) => {
      const own = actionOn(resource, "stop", from);
      return change("Stop", { from, to: null }, own, own?.reason ? own : start);
    });
  }
  if (stop !== null && resource.failed && resource.stopping) {
    return change("Recover", step, stop, start);
  }
  if (isMove(step)) return change("Move", step, stop);
  if (resource.reload) return change("Reload", step, start);
  if (stop !== null && !stop.optional) return change("Restart", step, start);
  if (role === "promoted") return change("Demote", step, demote);
  if (nextRole === "promoted") return change("Promote", step, promote);
  return role === "stopped" && roleRank(nextRole) > roleRank("stopped")
    ? change("Start", step, start)
    : [];
}
