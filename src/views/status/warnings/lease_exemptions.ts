/**
 * Warnings about resources that may keep running on a node that has lost quorum, for example
 * because of maintenance mode.
 */
import { type Condition, conditionOf, type ResourceId } from "../../../model/mod.ts";
import type { ClusterStatusSnapshot } from "../../../engine/node/mod.ts";
import { mayBeOff } from "../fence_state.ts";
import { joinWithAnd } from "../format.ts";

const MAX_NAMED = 5;

export const warnOfResourcesRunningWithoutQuorum = (
  snapshot: ClusterStatusSnapshot,
): readonly Condition[] => [
  ...warnOfResourcesOnOfflineNodes(snapshot),
  ...[describeUnacknowledgedMaintenance(snapshot)].flatMap((text) =>
    text === null ? [] : conditionOf("maintenance_unacknowledged", text, { node: snapshot.node })
  ),
];

/**
 * Returns a warning while maintenance mode has not been acknowledged by a majority of nodes, and
 * null otherwise. Until the acknowledgement, this node still stops its resources if it loses
 * quorum.
 */
export const describeUnacknowledgedMaintenance = (
  { unacknowledged = [], node }: ClusterStatusSnapshot,
): string | null =>
  unacknowledged.length === 0
    ? null
    : `Maintenance not acknowledged by a majority of nodes: ${node} still stops ` +
      `${named(unacknowledged)} if it loses quorum or hb shuts down. Bring the other nodes online`;

/**
 * Warns of resources that may still run on an offline node, because this uncertainty can block
 * their failover. Unmanaged resources and nodes in maintenance are skipped.
 */
export function warnOfResourcesOnOfflineNodes(
  { nodes, units }: ClusterStatusSnapshot,
): readonly Condition[] {
  return nodes.flatMap((node) => {
    const { name, maintenance, mayRun = [] } = node;
    if (maintenance || mayRun.length === 0) return [];
    const managed = units.flatMap(({ resources }) => resources)
      .flatMap(({ id, managed }) => managed && mayRun.includes(id) ? id : []);
    return managed.length === 0 ? [] : conditionOf(
      "resource_state_unknown",
      `Unknown resource state on ${name}: ${named(managed)} may still run there, which can block ` +
        `a failover. Bring ${name} online` +
        (mayBeOff(node) ? ` or, if it is powered off, run: hb fence confirm ${name}` : ""),
      { node: name },
    );
  });
}

const named = (ids: readonly ResourceId[]): string =>
  joinWithAnd(
    ids.length > MAX_NAMED ? [...ids.slice(0, MAX_NAMED), `${ids.length - MAX_NAMED} more`] : ids,
  );
