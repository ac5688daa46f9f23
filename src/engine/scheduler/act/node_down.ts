/** Schedules the fencing of unclean nodes, and the shutdown of nodes that have requested it. */
import {
  childrenOf,
  type GraphAction,
  ORDERING_FLAGS,
  type Resource,
  type SchedulerNode,
  type WorkingSet,
} from "../state/mod.ts";
import {
  addActionOrdering,
  addOrderingEdgeBetweenActions,
  findOrCreateFenceAction,
  findOrCreateNodeAction,
  mayPartitionFenceNode,
} from "../graph/mod.ts";
import { orderActionsAroundFencing } from "./fence_order.ts";

/**
 * Schedules the fencing of unclean nodes and the shutdown of nodes that have requested it. Fencing
 * is skipped if no resource is managed. The DC is fenced or shut down last, so that no election
 * interrupts the plan. Source: schedule_fencing_and_shutdowns.
 */
export function scheduleFencingAndShutdowns(working: WorkingSet): void {
  const managing = working.resources.some(isManaged);
  const fencings: GraphAction[] = [];
  const shutdowns: GraphAction[] = [];
  let last: GraphAction | null = null;
  for (const node of working.nodes) {
    if (managing && node.unclean && mayPartitionFenceNode(working, node)) {
      const fencing = findOrCreateFenceAction(working, node, null, false, "node is unclean");
      orderActionsAroundFencing(working, fencing);
      if (node.dc) last = fencing;
      else addFencing(working, fencings, fencing);
    } else if (node.online && node.shutdown) {
      const shutdown = newShutdown(working, node);
      if (node.dc) last = shutdown;
      else shutdowns.push(shutdown);
    }
  }
  if (last === null) return;
  // If the DC shuts down, it waits for the other nodes' shutdowns. If it is fenced, it must not
  // wait for them. They may need resource stops that wait for this fencing, which would deadlock.
  if (last.task === "do_shutdown") {
    for (const shutdown of shutdowns) {
      addOrderingEdgeBetweenActions(shutdown, last, ORDERING_FLAGS.optional);
    }
  }
  const awaited = working.input.options.concurrentFencing ? fencings : fencings.slice(-1);
  for (const fencing of awaited) {
    addOrderingEdgeBetweenActions(fencing, last, ORDERING_FLAGS.optional);
  }
}

const isManaged = (resource: Resource): boolean =>
  resource.managed || childrenOf(resource).some(isManaged);

/** Serializes fencing actions, unless concurrent-fencing is enabled. */
function addFencing(working: WorkingSet, fencings: GraphAction[], fencing: GraphAction): void {
  const before = fencings.at(-1);
  if (!working.input.options.concurrentFencing && before !== undefined) {
    addOrderingEdgeBetweenActions(before, fencing, ORDERING_FLAGS.optional);
  }
  fencings.push(fencing);
}

function newShutdown(working: WorkingSet, node: SchedulerNode): GraphAction {
  const shutdown = findOrCreateNodeAction(working, node, "do_shutdown", `do_shutdown-${node.name}`);
  shutdown.optional = false;
  for (const action of working.actions) {
    if (action.node !== node || action.task !== "stop" || node.maintenance) continue;
    const { resource } = action;
    // Do not make the shutdown wait for resources that hb does not manage, such as those in
    // maintenance mode.
    if (resource === null || resource.maintenance) continue;
    if (!resource.managed && !resource.blocked) continue;
    action.optional = false;
    addActionOrdering(
      working,
      { action },
      { action: shutdown },
      ORDERING_FLAGS.optional | ORDERING_FLAGS.needsFirst,
    );
  }
  return shutdown;
}
