/** Recognizes a former PostgreSQL primary that its agent refuses to start. */
import type { ResourceStatusOnNode } from "../snapshot/snapshot.ts";

export const LOCK_FILE = "PGSQL.lock";

/**
 * True if the file PGSQL.lock prevents PostgreSQL from starting on this node. If the resource has
 * failed and was then demoted, the file is assumed to exist. The pgsql agent demotes by stopping
 * the server, and leaves that file behind.
 */
export function isLockedOut(
  { state, lastFailure, history, lockedOut }: ResourceStatusOnNode,
): boolean {
  if (lockedOut) return true;
  if (state === "started" || lastFailure === null) return false;
  const last = history.findLast(({ action }) => action === "start" || action === "demote");
  return last?.action === "demote" || lastFailure.reason.includes(LOCK_FILE);
}
