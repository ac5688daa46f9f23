/**
 * A failure during maintenance is provisional, because hb may have seen an administrator's
 * unfinished work. It is counted and reported like any other, so that alarms work. When maintenance
 * ends, it is withdrawn and a probe decides. Otherwise, it could move a repaired service.
 *
 * The baseline is the resource's failures from before maintenance, which are never withdrawn.
 */
import type { AgentAction } from "../../../model/mod.ts";
import { type ExecutorResourceState, pendingActionOf } from "../resource_record.ts";
import { clearFailures } from "./failures.ts";

/** A probe cannot show that a failed stop, role change or migration has been completed. */
const DISPROVABLE: ReadonlySet<AgentAction> = new Set(["probe", "monitor", "start"]);

export function keepBaseline(record: ExecutorResourceState): void {
  const { failures, failedAt, lastFailure, failedAs } = record;
  record.baseline ??= { failures, failedAt, lastFailure, failedAs };
}

export function hasProvisionalFailure(
  { baseline, state, failures, failedAt, lastFailure }: ExecutorResourceState,
): boolean {
  if (baseline === null || state === "stopFailed") return false;
  // `failure_timeout` clears the count, but not the state.
  if (lastFailure === null) return state === "failed";
  if (failedAt === baseline.failedAt) return false;
  // A lasting `on_fail` is the administrator's decision.
  if ([...baseline.failures, ...failures].some(({ unresolved }) => unresolved)) return false;
  const added = failures.filter(({ action, wall }) =>
    !baseline.failures.some((old) => old.action === action && old.wall === wall)
  );
  return [...added, lastFailure].every(({ action }) => DISPROVABLE.has(action));
}

/** Returns true if it has withdrawn a failure. The resource then needs a probe. */
export function restoreBaseline(record: ExecutorResourceState): boolean {
  const restored = hasProvisionalFailure(record) ? record.baseline : null;
  record.baseline = null;
  if (restored === null) return false;
  if (restored.failedAt === null) clearFailures(record);
  else Object.assign(record, restored);
  const isChanging = (pendingActionOf(record) ?? "probe") !== "probe";
  if (record.state !== "started" && !isChanging) record.state = "unknown";
  return true;
}
