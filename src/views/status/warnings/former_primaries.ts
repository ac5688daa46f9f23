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
import { type ClusterStatusSnapshot, isLockedOut, LOCK_FILE } from "../../../engine/node/mod.ts";
import { allReportedResources, promotedNodesOf } from "../queries.ts";

const GUIDE = "docs/operate/postgresql.md";

export function warnOfLockedFormerPgsqlPrimaries(
  snapshot: ClusterStatusSnapshot,
): readonly Condition[] {
  return allReportedResources(snapshot).flatMap(({ unit, resource: { id, agent }, here }) => {
    if (!isPgsql(agent) || !isLockedOut(here)) return [];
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
    const duty = snapshot.duties?.find((one) => one.resource === id && one.node === node);
    const automatic = snapshot.nodes.find(({ name }) => name === node)
      ?.attributes.transient[rejoinAttributeName(id)];
    return primary === undefined
      ? conditionOf(
        "former_primary_locked",
        `Former primary locked: ${id} cannot start on ${node}, and no node is promoted. ` +
          (duty?.kind === "unlock" && duty.isAutomatic
            ? "No other node can take over, so hb is unlocking it"
            : duty?.kind === "unlock"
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
