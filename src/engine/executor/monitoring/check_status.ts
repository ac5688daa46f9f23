/** The status of a resource's health check, as this node reports it. */
import {
  type Event,
  type HealthCheckStatus,
  MAX_SENT_EXPLANATION_LENGTH,
  truncateWithEllipsis,
} from "../../../model/mod.ts";
import { type ExecutorResourceState, pendingActionOf } from "../resource_record.ts";

/** Stores the status of a resource's health check. Returns an event if a problem begins or ends. */
export function recordHealthCheckStatus(
  record: ExecutorResourceState,
  status: HealthCheckStatus,
): readonly Event[] {
  const before = record.check?.state ?? "pending";
  const { state } = status;
  const [name, detail] = [
    truncateWithEllipsis(status.name, MAX_SENT_EXPLANATION_LENGTH),
    truncateWithEllipsis(status.detail, MAX_SENT_EXPLANATION_LENGTH),
  ];
  record.check = { ...status, name, detail };
  if (state === "passing" || (state === "pending" && !isDemotedForRestart(record))) {
    record.checkFault = undefined;
  }
  const isRoutine = state === "pending" || (state === "passing" && before === "pending");
  return isRoutine || state === before
    ? []
    : [{ kind: "healthCheck", resource: record.id, check: name, state, detail }];
}

/**
 * One of several primaries is demoted before its restart, so its check's fault must outlast the
 * demotion. A single primary hands over first, and is checked again as a replica.
 */
export const isDemotedForRestart = (record: ExecutorResourceState): boolean =>
  (record.clone?.promoted?.max ?? 0) > 1 &&
  (record.promoted ? pendingActionOf(record) === "demote" : wasJustDemoted(record));

export const wasJustDemoted = ({ history }: ExecutorResourceState): boolean =>
  history.findLast(({ action }) => action !== "monitor")?.action === "demote";

/** True if the health check tests this instance, and the clone has others to compare it with. */
export const isCompared = ({ clone, config, isUntested }: ExecutorResourceState): boolean =>
  !isUntested && clone !== null && !clone.unique && clone.max > 1 &&
  config?.check?.role === undefined;
