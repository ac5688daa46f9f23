/**
 * Names the next step for a former PostgreSQL primary. The pgsql agent advises deleting its lock
 * file, which would start the node with data that may have diverged.
 */
import { formatAgentRef } from "../../../model/mod.ts";
import type { ResourceOnNode, Snapshot } from "../../../engine/node/mod.ts";
import { type Warning, warning } from "../document.ts";
import { allReportedResources, promotedOn } from "../queries.ts";

const LOCK_FILE = "PGSQL.lock";
const GUIDE = "docs/operate/postgresql.md";

export function warnOfFormerPrimaries(snapshot: Snapshot): readonly Warning[] {
  return allReportedResources(snapshot).flatMap(({ unit, resource: { id, agent }, here }) => {
    if (formatAgentRef(agent) !== "ocf:heartbeat:pgsql" || !isLockedOut(here)) return [];
    const { node } = here;
    const [primary] = promotedOn(unit, snapshot);
    const cleanup = `hb cleanup ${id} --node ${node}`;
    return warning(
      primary === undefined
        ? `Former primary locked: ${id} cannot start on ${node}, and no node is promoted. Delete ` +
          `${LOCK_FILE} only if hb status -A shows ${id}-data-status LATEST for ${node} and ` +
          `DISCONNECT for the others (see ${GUIDE}), then run: ${cleanup}`
        : `Former primary not rejoined: the data of ${id} on ${node} may have diverged, so do ` +
          `not just delete ${LOCK_FILE}. Resynchronize it from ${primary} with pg_rewind or ` +
          `pg_basebackup (see ${GUIDE}), then run: ${cleanup}`,
    );
  });
}

/** The agent demotes by stopping the server, so the lock applies before any start has failed. */
function isLockedOut({ state, lastFailure, history }: ResourceOnNode): boolean {
  if (state === "started" || lastFailure === null) return false;
  const last = history.findLast(({ action }) => action === "start" || action === "demote");
  return last?.action === "demote" || lastFailure.reason.includes(LOCK_FILE);
}
