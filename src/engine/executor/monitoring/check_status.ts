/** The status of a resource's health check, as this node reports it. */
import {
  type Event,
  type HealthCheckStatus,
  MAX_SENT_EXPLANATION_LENGTH,
  truncateWithEllipsis,
} from "../../../model/mod.ts";
import type { ExecutorResourceState } from "../resource_record.ts";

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
  if (state === "pending" || state === "passing") record.checkFault = undefined;
  const isRoutine = state === "pending" || (state === "passing" && before === "pending");
  return isRoutine || state === before
    ? []
    : [{ kind: "healthCheck", resource: record.id, check: name, state, detail }];
}
