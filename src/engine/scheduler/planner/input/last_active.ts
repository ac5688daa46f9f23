/**
 * The DC's record of the node on which each resource was last active. A node is recorded as soon as
 * the DC tells it to start the resource.
 *
 * Only `isResourcePossiblyActiveOn` and the rule for disks rely on the record for safety. All other
 * uses are placement preferences.
 *
 * A new DC begins with an empty record. It therefore waits for every node whose state is unknown.
 */
import type { ClusterState, NodeName, ResourceId, Unit } from "../../../../model/mod.ts";
import type { PlannedAction } from "../../transition_plan.ts";
import { configuredInstancesOf } from "./configured_input.ts";

type Memory = Pick<ClusterState, "lastHolders">;

export const lastActiveNodeOfResource = (
  id: ResourceId,
  { lastHolders }: Memory,
): NodeName | undefined => Object.hasOwn(lastHolders, id) ? lastHolders[id] : undefined;

/**
 * Returns the last active node of each member resource, in member order. Members without a recorded
 * node are left out.
 */
export const lastActiveNodesOfUnit = ({ members }: Unit, memory: Memory): readonly NodeName[] =>
  members.flatMap(({ id }) => lastActiveNodeOfResource(id, memory) ?? []);

/**
 * True if the resource may be running on `node`, whose state is unknown. If this DC knows the
 * resource's last active node, the resource cannot be running anywhere else. A restart or move then
 * need not wait for other unreachable nodes.
 */
export const isResourcePossiblyActiveOn = (
  id: ResourceId,
  node: NodeName,
  clusterState: Memory & Pick<ClusterState, "nodes">,
): boolean => (onlyPossiblyActiveNodeOf(id, clusterState) ?? node) === node;

/**
 * Returns the only node that may be running the resource, or undefined if any node may be. During a
 * live migration, the target counts as that node as soon as `migrate_to` has finished.
 */
export function onlyPossiblyActiveNodeOf(
  id: ResourceId,
  clusterState: Memory & Pick<ClusterState, "nodes">,
): NodeName | undefined {
  for (const { standing, resources } of clusterState.nodes) {
    if (standing === "offline") continue;
    const report = resources?.[id];
    if (report?.state === "stopped" && report.migration?.kind === "to") {
      return report.migration.node;
    }
  }
  return lastActiveNodeOfResource(id, clusterState);
}

/**
 * Returns the record of each resource's last active node, updated for the starts, promotions and
 * migrations in `actions`.
 */
export function lastActiveNodesAfterActions(
  actions: readonly PlannedAction[],
  clusterState: Memory & Pick<ClusterState, "config">,
): Memory {
  const lastHolders: Record<ResourceId, NodeName> = { ...clusterState.lastHolders };
  const limits = new Map(
    configuredInstancesOf(clusterState.config).map(({ resource, limit }) => [resource.id, limit]),
  );
  for (const { kind, resource, node } of actions) {
    const limit = limits.get(resource);
    if (limit === undefined) continue;
    const becomesActiveNode = limit.promoted > 0
      ? kind === "promote" && limit.promoted === 1
      : limit.active === 1 && (kind === "start" || kind === "migrate_from");
    if (becomesActiveNode) lastHolders[resource] = node;
  }
  return { lastHolders };
}
