/**
 * Warns if a lock file prevents a former PostgreSQL primary from starting, and explains how to
 * recover safely. The pgsql agent advises deleting the lock file, but the server would then start
 * with data that may have diverged.
 */
import {
  banAppliesToNode,
  type Condition,
  conditionOf,
  dataStatusName,
  findOutdatedReplica,
  isPgsql,
  type NodeName,
  rejoinAttributeName,
  SYNCHRONOUS_STANDBY,
} from "../../../model/mod.ts";
import type { ClusterStatusSnapshot } from "../../../engine/node/mod.ts";
import { isLockedOut, LOCK_FILE } from "../locked_out.ts";
import { allReportedResources, promotedNodesOf, type ReportedResource } from "../queries.ts";

const GUIDE = "docs/operate/postgresql.md";

export function warnOfLockedFormerPgsqlPrimaries(
  snapshot: ClusterStatusSnapshot,
): readonly Condition[] {
  return pgsqlInstancesOf(snapshot).flatMap((instance) => {
    const { unit, resource: { id }, here } = instance;
    if (!isLockedOut(here)) return [];
    const { node } = here;
    const [primary] = promotedNodesOf(unit, snapshot);
    const cleanup = `hb cleanup ${id} --node ${node}`;
    if (findOutdatedReplica(snapshot, unit.name, node)?.cause === "diverged") {
      return conditionOf(
        "former_primary_newer",
        `Former primary has newer data: ${node} may have the only copy of some commits of ${id}, ` +
          "because a replica without them was promoted. Copy its data directory to a safe place " +
          "before you change anything there (see docs/operate/replicas.md)",
        { node, resource: id },
      );
    }
    const automatic = snapshot.nodes.find(({ name }) => name === node)
      ?.attributes.transient[rejoinAttributeName(id)];
    return primary === undefined
      ? conditionOf(
        "former_primary_locked",
        `Former primary locked: ${id} cannot start on ${node}, and no node is promoted. ` +
          (mayUnlock(instance, snapshot)
            ? `No other node can take over, so delete ${LOCK_FILE} there (see ${GUIDE}), then run: ${cleanup}`
            : `Keep ${LOCK_FILE}, because another node should be promoted (see ${GUIDE})`),
        { node, resource: id },
      )
      : conditionOf(
        "former_primary_not_rejoined",
        `Former primary not rejoined: the data of ${id} on ${node} may have diverged, so do ` +
          `not just delete ${LOCK_FILE}. To resynchronize it from ${primary}, run on ${node}: ` +
          `hb rejoin ${id}${automatic === undefined ? "" : ` (auto_rejoin: ${automatic})`}`,
        { node, resource: id },
      );
  });
}

/** The agent may elect a node with one of these marks. The last needs asynchronous replication. */
const FIT_MARKS: readonly (string | undefined)[] = [
  undefined,
  "LATEST",
  SYNCHRONOUS_STANDBY,
  "STREAMING|ASYNC",
];

export const markOn = (
  node: NodeName,
  { resource }: ReportedResource,
  snapshot: ClusterStatusSnapshot,
): string | undefined =>
  snapshot.nodes.find(({ name }) => name === node)?.attributes
    .permanent[dataStatusName(resource.id)];

/** True if the comparison of the copies has excluded a current replica in favour of this one. */
export const hasWonComparison = (
  { unit, here }: ReportedResource,
  snapshot: ClusterStatusSnapshot,
): boolean =>
  !findOutdatedReplica(snapshot, unit.name, here.node) &&
  (snapshot.outdatedReplicas ?? []).some((one) =>
    one.unit === unit.name && one.cause === "unknown" && one.objection?.rival === here.node
  );

export const hasFitMark = (
  node: NodeName,
  instance: ReportedResource,
  snapshot: ClusterStatusSnapshot,
): boolean => FIT_MARKS.includes(markOn(node, instance, snapshot));

/** True if hb would promote this instance, and no other, in a clone without a primary. */
export function mayUnlock(instance: ReportedResource, snapshot: ClusterStatusSnapshot): boolean {
  const { unit, resource, here } = instance;
  const isCurrent = (node: NodeName): boolean => !findOutdatedReplica(snapshot, unit.name, node);
  const isElectable = (node: NodeName): boolean =>
    isCurrent(node) && hasFitMark(node, instance, snapshot);
  const isAllowed = (node: NodeName): boolean =>
    !snapshot.nodes.some(({ name, standby }) => name === node && standby) &&
    !snapshot.bans?.some((ban) => ban.resource === unit.name && banAppliesToNode(ban, node));
  const hasRival = snapshot.nodes.some(({ name, witness, standing }) => {
    if (name === here.node || witness || standing === "offline" || !isElectable(name)) return false;
    const there = resource.on.find(({ node }) => node === name);
    if (standing !== "online" || there?.state !== "stopped" || there.busy !== null) return true;
    return isAllowed(name) && there.lastFailure?.action !== "start";
  });
  if (hasRival || !isAllowed(here.node)) return false;
  if (hasWonComparison(instance, snapshot)) return true;
  // If the saved state was lost, the lock file is the only sign that the data may be old.
  const hasMarks = snapshot.nodes.some(({ name }) =>
    markOn(name, instance, snapshot) !== undefined
  );
  return hasMarks && isElectable(here.node);
}

export const pgsqlInstancesOf = (snapshot: ClusterStatusSnapshot): readonly ReportedResource[] =>
  allReportedResources(snapshot).filter(({ resource }) => isPgsql(resource.agent));
