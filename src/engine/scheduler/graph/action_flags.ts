/**
 * Reads and clears action flags. Clearing `optional` makes an action required, and clearing
 * `runnable` blocks it.
 */
import type { Clone, GraphAction, Group, SchedulerNode } from "../state/mod.ts";
import {
  findLatestResourceAction,
  instanceTaskOfCloneAction,
  memberTaskOfCollectiveTask,
} from "./find_action.ts";

/**
 * A callback that is called after one of an action's flags has changed. It lets the scheduler
 * propagate the change to other actions.
 */
export type ActionFlagChangeListener = (action: GraphAction) => void;

export type GraphActionFlagName = "optional" | "runnable" | "migrateRunnable";

/** Clears a flag. Returns true if it was set. */
export function clearActionFlag(
  action: GraphAction,
  flag: GraphActionFlagName,
  touch: ActionFlagChangeListener,
): boolean {
  if (!action[flag]) return false;
  action[flag] = false;
  touch(action);
  return true;
}

/**
 * Clears a flag of `action`, and records the action `because` as the cause. No cause is recorded if
 * both actions belong to the same resource.
 */
export function clearActionFlagWithReason(
  action: GraphAction,
  flag: GraphActionFlagName,
  because: GraphAction,
  touch: ActionFlagChangeListener,
): void {
  if (!clearActionFlag(action, flag, touch) || action.resource === because.resource) return;
  if (action.reason === null && flag !== "optional") action.awaits = because;
  const change = flag === "optional" ? "required" : "unrunnable";
  const whose = because.resource === null ? "" : ` ${because.resource.id}`;
  const reason = `${change}${whose} ${because.task}`;
  action.reason = flag === "migrateRunnable" ? reason : action.reason ?? reason;
}

/** An action's boolean flags as bits, so that several can be tested at once. */
export const ACTION_FLAG_BITS = { optional: 1, runnable: 2, migrateRunnable: 4 } as const;

export const actionFlagsAsBitmask = (action: GraphAction): number =>
  (action.optional ? ACTION_FLAG_BITS.optional : 0) |
  (action.runnable ? ACTION_FLAG_BITS.runnable : 0) |
  (action.migrateRunnable ? ACTION_FLAG_BITS.migrateRunnable : 0);

/**
 * Returns an action's flags as `ACTION_FLAG_BITS` bits, considering only `node` if one is given. A
 * group's or clone's action derives its flags from its children's actions. Source: Pacemaker's
 * method `action_flags`.
 */
export function effectiveActionFlags(
  action: GraphAction,
  node: SchedulerNode | null,
  touch: ActionFlagChangeListener,
): number {
  const { resource } = action;
  switch (resource?.kind) {
    case "group":
      return groupFlags(action, resource, node, touch);
    case "clone":
      return cloneFlags(action, resource, node, touch);
    default:
      return actionFlagsAsBitmask(action);
  }
}

/**
 * Returns the flags of a group's action. It is required if any member's action is required, and
 * runnable if every member's action is runnable.
 */
function groupFlags(
  action: GraphAction,
  group: Group,
  node: SchedulerNode | null,
  touch: ActionFlagChangeListener,
): number {
  let optional = true;
  let runnable = true;
  const task = memberTaskOfCollectiveTask(action.task);
  for (const member of group.children) {
    const part = findLatestResourceAction(member, task, node);
    if (part === null) {
      if (task !== "stop" && task !== "demote") runnable = false;
      continue;
    }
    if (!part.optional) {
      if (optional) clearActionFlag(action, "optional", touch);
      optional = false;
    }
    if (task !== action.task && runnable && !part.runnable) {
      runnable = false;
      clearActionFlag(action, "runnable", touch);
    }
  }
  return (optional ? ACTION_FLAG_BITS.optional : 0) | (runnable ? ACTION_FLAG_BITS.runnable : 0);
}

/**
 * Returns the flags of a clone's action. It is required if any instance's action is required, and
 * runnable if any instance's action is runnable.
 */
function cloneFlags(
  action: GraphAction,
  clone: Clone,
  node: SchedulerNode | null,
  touch: ActionFlagChangeListener,
): number {
  let optional = true;
  let runnable = false;
  const task = instanceTaskOfCloneAction(action);
  for (const instance of clone.children) {
    const place = instance.kind === "primitive" ? node : null;
    const part = findLatestResourceAction(instance, task, place);
    if (part === null) continue;
    const flags = effectiveActionFlags(part, node, touch);
    if ((flags & ACTION_FLAG_BITS.optional) === 0) {
      if (optional) clearActionFlag(action, "optional", touch);
      optional = false;
    }
    if ((flags & ACTION_FLAG_BITS.runnable) !== 0) runnable = true;
  }
  if (!runnable && node === null) clearActionFlag(action, "runnable", touch);
  return (optional ? ACTION_FLAG_BITS.optional : 0) | (runnable ? ACTION_FLAG_BITS.runnable : 0);
}
