/**
 * Keeps the service of a renamed resource running.
 *
 * The scheduler sees a removed resource and a new one with the same agent and parameters. Only a
 * probe can tell whether they are the same service, because some agents use the resource's name. If
 * the probe of the new name finds the service, the node drops the old name. Otherwise the old name
 * stops, and the new name starts after that.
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
      // Delay the action until the node has probed the resource under its new name. Do not wait for
      // a node that is shutting down, because it may never load the configuration with that name.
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
