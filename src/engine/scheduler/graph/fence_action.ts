/** Actions that fence (STONITH) or unfence a node. */
import {
  type GraphAction,
  hasCompletedUnfencing,
  isFenceDevice,
  isUnfencingUsed,
  needsUnfencing,
  type Resource,
  type SchedulerNode,
  SCORE_NOT_ALLOWED,
  type WorkingSet,
} from "../state/mod.ts";
import { findOrCreateNodeAction } from "./create_action.ts";
import { addOrderingEdgeBetweenActions } from "./edge.ts";
import type { Millis } from "../../../model/mod.ts";

/** A fence device operation. `reboot` and `off` fence a node, and `on` unfences it. */
type FenceTask = "reboot" | "off" | "on";

/**
 * Finds or creates the action that fences a node. If `task` is null, the cluster's stonith-action
 * is used. The action stays optional unless `optional` is false and this partition may fence the
 * node. Source: pe_fence_op.
 */
export function findOrCreateFenceAction(
  working: WorkingSet,
  node: SchedulerNode,
  task: FenceTask | null,
  optional: boolean,
  because: string | null,
): GraphAction {
  const kind = task ?? working.input.options.fencingAction;
  let action = node.fencing.get(kind);
  if (action === undefined) {
    const key = `stonith-${node.name}-${kind}`;
    action = findOrCreateNodeAction(working, node, "stonith", key);
    action.meta.set("stonith_action", kind);
    node.fencing.set(kind, action);
    // If the node is unclean, record the cause of that as the reason for fencing. Later reasons do
    // not replace it.
    if (kind === working.input.options.fencingAction) action.reason ??= node.uncleanBecause;
  }
  if (!optional && mayPartitionFenceNode(working, node)) action.optional = false;
  action.reason ??= because;
  if (!optional && kind !== "on" && working.input.options.priorityFencingDelay > 0) {
    action.meta.set("priority_fencing_delay", String(fencingDelay(working, node)));
  }
  return action;
}

/**
 * Marks a node as unclean and creates its fencing action. Its resources may run elsewhere only
 * after it has been fenced.
 */
export function markUncleanAndScheduleFencing(
  working: WorkingSet,
  node: SchedulerNode,
  because: string,
): void {
  if (node.unclean) return;
  node.unclean = true;
  node.uncleanBecause = because;
  findOrCreateFenceAction(working, node, null, true, because);
}

/**
 * Whether this partition may fence the node. A partition without quorum may fence only its own
 * members, unless no-quorum-policy is `ignore`. Source: pe_can_fence.
 */
export const mayPartitionFenceNode = (working: WorkingSet, node: SchedulerNode): boolean =>
  working.fencingPossible &&
  (working.quorum || working.input.options.noQuorumPolicy === "ignore" || node.online);

/**
 * Schedules the unfencing of `node`, if it is usable: online, not unclean and not shutting down. If
 * it is null or unusable, unfences all usable nodes that may run the fence device `resource`.
 * Source: trigger_unfencing.
 */
export function triggerUnfencing(
  working: WorkingSet,
  resource: Resource | null,
  node: SchedulerNode | null,
  because: string,
): void {
  if (!isUnfencingUsed(working)) return;
  if (resource !== null && !isFenceDevice(resource)) return;
  if (node !== null && isUsable(node)) {
    findOrCreateFenceAction(working, node, "on", false, because);
    return;
  }
  if (resource === null) return;
  for (const one of working.nodes) {
    if (resource.allowed.scores[one.index] === SCORE_NOT_ALLOWED || !isUsable(one)) continue;
    findOrCreateFenceAction(working, one, "on", false, because);
  }
}

const isUsable = (node: SchedulerNode): boolean => node.online && !node.unclean && !node.shutdown;

/**
 * Makes an action wait until its node is unfenced, and schedules the unfencing if it has never been
 * done.
 *
 * This applies only to resources with requires = "unfencing" and to fence devices. Devices are
 * included because a fence agent often cannot determine their state before the node is unfenced.
 * Source: pcmk__order_vs_unfence.
 */
export function orderAfterUnfencing(
  working: WorkingSet,
  resource: Resource,
  node: SchedulerNode,
  action: GraphAction,
  flags: number,
): void {
  const concerned = isFenceDevice(resource) ? isUnfencingUsed(working) : needsUnfencing(resource);
  if (!concerned) return;
  addOrderingEdgeBetweenActions(
    findOrCreateFenceAction(working, node, "on", true, null),
    action,
    flags,
  );
  if (!hasCompletedUnfencing(node)) {
    triggerUnfencing(working, null, node, `required by ${resource.id} ${action.task}`);
  }
}

/**
 * Returns how long to delay the fencing of `target` (priority-fencing-delay). In an even split, the
 * node with the more important resources should win the fence race. The delay therefore applies
 * only if this partition has no majority and the target has the highest priority. Source: Pacemaker
 * Explained, "priority-fencing-delay".
 */
function fencingDelay(working: WorkingSet, target: SchedulerNode): Millis {
  const delay = working.input.options.priorityFencingDelay;
  if (delay <= 0 || target.online) return 0;
  const members = working.nodes.filter((node) => node.input.kind === "member");
  const online = members.filter((node) => node.online).length;
  if (online > Math.floor(members.length / 2)) return 0;
  const priorities = members.map(priorityOf);
  const top = Math.max(...priorities);
  if (top === Math.min(...priorities)) return 0;
  return priorityOf(target) < top ? 0 : delay;
}

/**
 * The sum of the priorities of the node's healthy resources. A promoted instance with a nonzero
 * priority counts 1 more.
 */
const priorityOf = ({ running }: SchedulerNode): number =>
  running.reduce((sum, { priority, role, failed }) => {
    if (priority === 0 || failed) return sum;
    return sum + priority + (role === "promoted" ? 1 : 0);
  }, 0);
