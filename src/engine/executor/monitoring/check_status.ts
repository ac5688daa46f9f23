/** The status of a resource's health check, as this node reports it. */
import { type CheckStatus, type Event, MAX_REASON_LENGTH, truncate } from "../../../model/mod.ts";
import type { ResourceRecord } from "../resource_record.ts";

/** Stores the status of a resource's health check. Returns an event if a problem begins or ends. */
export function recordHealthCheckStatus(
  record: ResourceRecord,
  status: CheckStatus,
): readonly Event[] {
  const before = record.check?.state ?? "pending";
  const { state } = status;
  const [name, detail] = [
    truncate(status.name, MAX_REASON_LENGTH),
    truncate(status.detail, MAX_REASON_LENGTH),
  ];
  record.check = { ...status, name, detail };
  const isRoutine = state === "pending" || (state === "passing" && before === "pending");
  return isRoutine || state === before
    ? []
    : [{ kind: "healthCheck", resource: record.id, check: name, state, detail }];
}
