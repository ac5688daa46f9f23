/**
 * Warns if a lock file prevents a former PostgreSQL primary from starting, and explains how to
 * recover safely. The pgsql agent advises deleting the lock file, but the server would then start
 * with data that may have diverged.
 */
import {
  type Condition,
  conditionOf,
  findOutdatedReplica,
  isPgsql,
  rejoinAttributeName,
} from "../../../model/mod.ts";
import type { ClusterStatusSnapshot, ResourceStatusOnNode } from "../../../engine/node/mod.ts";
import { allReportedResources, promotedNodesOf, type ReportedResource } from "../queries.ts";

const LOCK_FILE = "PGSQL.lock";
const GUIDE = "docs/operate/postgresql.md";

export function warnOfLockedFormerPgsqlPrimaries(
  snapshot: ClusterStatusSnapshot,
): readonly Condition[] {
  return pgsqlInstancesOf(snapshot).flatMap(({ unit, resource: { id }, here }) => {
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
        `Former primary locked: ${id} cannot start on ${node}, and no node is promoted. Delete ` +
          `${LOCK_FILE} only if hb status -A shows ${id}-data-status LATEST for ${node} and ` +
          `DISCONNECT for the others (see ${GUIDE}), then run: ${cleanup}`,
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

/**
 * True if the file PGSQL.lock prevents PostgreSQL from starting on this node. If the resource has
 * failed and was then demoted, the file is assumed to exist. The pgsql agent demotes by stopping
 * the server, and leaves that file behind.
 */
export function isLockedOut({ state, lastFailure, history }: ResourceStatusOnNode): boolean {
  if (state === "started" || lastFailure === null) return false;
  const last = history.findLast(({ action }) => action === "start" || action === "demote");
  return last?.action === "demote" || lastFailure.reason.includes(LOCK_FILE);
}

export const pgsqlInstancesOf = (snapshot: ClusterStatusSnapshot): readonly ReportedResource[] =>
  allReportedResources(snapshot).filter(({ resource }) => isPgsql(resource.agent));
