/** Schedules the recurring monitors of a resource. */
import {
  type Instant,
  instantAfter,
  type MonitorConfig,
  NEVER,
  type OperationPromotionRole,
} from "../../../model/mod.ts";
import { policyOf } from "../failure/failures.ts";
import { type ExecutorResourceState, isPromotable } from "../resource_record.ts";

type MonitorKey = Pick<MonitorConfig, "interval" | "depth" | "role">;

/**
 * Returns the key that identifies a monitor. A monitor without a role has the same key as one with
 * the role `unpromoted`.
 */
export const monitorKeyOf = ({ interval, depth, role }: MonitorKey): string =>
  `${interval} ${depth} ${role ?? "unpromoted"}`;

/**
 * Returns the role that a monitor expects a promotable clone instance to have. Null if the resource
 * is not promotable.
 */
export const roleExpectedByMonitor = (record: ExecutorResourceState): OperationPromotionRole =>
  !isPromotable(record) ? null : record.promoted ? "promoted" : "unpromoted";

/**
 * Returns the enabled monitors for the current role. Monitors without a role apply to unpromoted
 * instances.
 */
export const enabledMonitorsForCurrentRole = (
  record: ExecutorResourceState,
): readonly MonitorConfig[] =>
  ((record.config ?? record.runningAs)?.monitors ?? []).filter(({ role, enabled }) =>
    enabled !== false && (role === "promoted") === record.promoted
  );

/**
 * Restarts all monitor intervals. A promotable clone is monitored immediately, because many agents
 * set their promotion score only in a monitor.
 */
export function scheduleMonitors(record: ExecutorResourceState, now: Instant): void {
  clearMonitorScheduleAndResults(record);
  for (const monitor of enabledMonitorsForCurrentRole(record)) {
    const wait = isPromotable(record) ? 0 : monitor.interval;
    record.monitorDueAt.set(
      monitorKeyOf(monitor),
      instantAfter(now, wait + (monitor.startDelay ?? 0)),
    );
  }
}

export function clearMonitorScheduleAndResults(record: ExecutorResourceState): void {
  record.monitorDueAt.clear();
  record.lastMonitorResults.clear();
}

/**
 * Schedules the next run of a monitor, unless a new configuration removed the monitor while it ran.
 */
export function rescheduleMonitor(
  record: ExecutorResourceState,
  key: MonitorKey,
  now: Instant,
): void {
  const monitor = enabledMonitorsForCurrentRole(record).find((each) =>
    monitorKeyOf(each) === monitorKeyOf(key)
  );
  if (monitor !== undefined) {
    record.monitorDueAt.set(monitorKeyOf(key), instantAfter(now, monitor.interval));
  }
}

export const lowestDepthMonitor = (record: ExecutorResourceState): MonitorConfig | undefined =>
  enabledMonitorsForCurrentRole(record).toSorted((one, other) => one.depth - other.depth)[0];

/**
 * Schedules a started resource's monitor to run now, or as soon as its current operation ends. If
 * there are several monitors, the one with the lowest check depth runs.
 */
export function scheduleImmediateMonitor(record: ExecutorResourceState, now: Instant): void {
  const { running, state } = record;
  // If an operation is in progress, run the monitor after it ends. After a start, no extra monitor
  // is needed, because the service has just been launched.
  if (running !== null) running.needsRecheck = running.operation.action !== "start";
  if (running !== null || state !== "started") return;
  const first = lowestDepthMonitor(record);
  if (first !== undefined) record.monitorDueAt.set(monitorKeyOf(first), now);
}

/** Returns a monitor that is due and may run now, or null. */
export function findDueMonitor(record: ExecutorResourceState, now: Instant): MonitorConfig | null {
  if (monitorsDueAt(record) > now || record.next !== null) return null;
  const due = (monitor: MonitorConfig) =>
    (record.monitorDueAt.get(monitorKeyOf(monitor)) ?? NEVER) <= now;
  return enabledMonitorsForCurrentRole(record).find(due) ?? null;
}

/** Returns the time at which the next monitor is due. */
export function monitorsDueAt(record: ExecutorResourceState): Instant {
  let first = NEVER;
  if (!isMonitored(record) || record.running !== null) return first;
  for (const due of record.monitorDueAt.values()) if (due < first) first = due;
  return first;
}

/**
 * True if the resource's recurring monitors should run. They run for a started resource. After a
 * failed monitor, they continue only if `on_fail` is "ignore" or "block".
 */
export function isMonitored(record: ExecutorResourceState): boolean {
  if (record.state === "started") return true;
  if (record.state !== "failed" || record.lastFailure?.action !== "monitor") return false;
  const onFail = policyOf(record, record.lastFailure);
  return onFail === "ignore" || onFail === "block";
}
