/** Which monitors of a resource run, and when. */
import {
  type Instant,
  later,
  type MonitorConfig,
  NEVER,
  type OnFail,
  type OperationRole,
} from "../../../model/mod.ts";
import { failureAsks } from "../failure/failures.ts";
import { isPromotable, type ResourceRecord } from "../resource_record.ts";

type MonitorKey = Pick<MonitorConfig, "interval" | "depth" | "role">;

/** A monitor that is configured without a role runs with the role `unpromoted`; both have one key. */
export const keyOf = ({ interval, depth, role }: MonitorKey): string =>
  `${interval} ${depth} ${role ?? "unpromoted"}`;

/** The role that a monitor of a promotable clone must find; null for other resources. */
export const roleOf = (record: ResourceRecord): OperationRole =>
  !isPromotable(record) ? null : record.promoted ? "promoted" : "unpromoted";

/** The monitors for the present role. Those without a role are for unpromoted instances. */
export const monitorsOf = (record: ResourceRecord): readonly MonitorConfig[] =>
  ((record.config ?? record.runningAs)?.monitors ?? []).filter(({ role, enabled }) =>
    enabled !== false && (role === "promoted") === record.promoted
  );

/**
 * Starts all intervals anew. A promotable clone is monitored at once, because many agents set their
 * promotion score only then.
 */
export function scheduleMonitors(record: ResourceRecord, now: Instant): void {
  clearMonitors(record);
  for (const monitor of monitorsOf(record)) {
    const wait = isPromotable(record) ? 0 : monitor.interval;
    record.monitorDueAt.set(keyOf(monitor), later(now, wait + (monitor.startDelay ?? 0)));
  }
}

export function clearMonitors(record: ResourceRecord): void {
  record.monitorDueAt.clear();
  record.monitorSaid.clear();
}

/** A new configuration may have removed the monitor while it ran. */
export function rescheduleMonitor(record: ResourceRecord, key: MonitorKey, now: Instant): void {
  const monitor = monitorsOf(record).find((each) => keyOf(each) === keyOf(key));
  if (monitor !== undefined) record.monitorDueAt.set(keyOf(key), later(now, monitor.interval));
}

export const shallowestMonitor = (record: ResourceRecord): MonitorConfig | undefined =>
  monitorsOf(record).toSorted((one, other) => one.depth - other.depth)[0];

/** Makes the shallowest monitor of a started resource due now, or after the running operation. */
export function hastenMonitor(record: ResourceRecord, now: Instant): void {
  const { running, state } = record;
  // A start replaces the process that has exited.
  if (running !== null) running.needsRecheck = running.operation.action !== "start";
  if (running !== null || state !== "started") return;
  const first = shallowestMonitor(record);
  if (first !== undefined) record.monitorDueAt.set(keyOf(first), now);
}

/** The monitor that is due and may run now. */
export function dueMonitor(record: ResourceRecord, now: Instant): MonitorConfig | null {
  if (monitorsDueAt(record) > now || record.next !== null) return null;
  const due = (monitor: MonitorConfig) => (record.monitorDueAt.get(keyOf(monitor)) ?? NEVER) <= now;
  return monitorsOf(record).find(due) ?? null;
}

/** When the next monitor is due. */
export function monitorsDueAt(record: ResourceRecord): Instant {
  let first = NEVER;
  if (!isWatched(record) || record.running !== null) return first;
  for (const due of record.monitorDueAt.values()) if (due < first) first = due;
  return first;
}

/** A failed resource is monitored only if its failure does not lead to a restart. */
export function isWatched(record: ResourceRecord): boolean {
  if (record.state === "started") return true;
  if (record.state !== "failed" || record.lastFailure?.action !== "monitor") return false;
  const asks: OnFail | null = failureAsks(record, record.lastFailure);
  return asks === "ignore" || asks === "block";
}
