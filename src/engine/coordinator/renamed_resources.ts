/**
 * Keeps the service of a renamed resource running.
 *
 * To the scheduler, a rename looks like a removed resource plus a new one with the same agent and
 * parameters. They may still be different services, because some agents identify a service by the
 * resource's name. The node therefore probes the new resource first:
 * - If the probe finds the service running, the node forgets the old resource without stopping it.
 * - Otherwise the old resource is stopped, and then the new one is started.
 */
import { resourceIdWithoutInstanceNumber } from "../executor/mod.ts";
import { candidateIdsOfRenamedResource, type ClusterState, isMember } from "../../model/mod.ts";
import { type PlannedAction, resourceStatusOn, type TransitionPlan } from "../scheduler/mod.ts";

export function delayActionsForRenamedResources(
  transition: TransitionPlan,
  { nodes, definitions }: Pick<ClusterState, "nodes" | "definitions">,
): TransitionPlan {
  const unprobed = new Set<PlannedAction>();
  const successors = new Set<string>();
  for (const action of transition.actions) {
    const node = nodes.find(({ name }) => name === action.node);
    const definition = node?.resources?.[action.resource]?.definition;
    if (node === undefined || !isMember(node)) continue;
    for (const id of candidateIdsOfRenamedResource(action.resource, definition, definitions)) {
      successors.add(id);
      // Delay the action until the node has probed the resource under its new name. A node that is
      // shutting down is an exception, because it may never load the configuration that has the new
      // name.
      const isUnknown = resourceStatusOn(node, { id }).state === "unknown";
      if (isUnknown && node.standing !== "leaving") unprobed.add(action);
    }
  }
  if (successors.size === 0) return transition;
  const actions = transition.actions.map((action) =>
    unprobed.has(action) ||
      (action.kind === "start" && successors.has(resourceIdWithoutInstanceNumber(action.resource)))
      ? { ...action, waits: true }
      : action
  );
  return { ...transition, actions };
}
