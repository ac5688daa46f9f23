/**
 * Updates a resource's state when its health check fails or recovers.
 *
 * A health check can fail on all nodes at the same time, for example while a backend is down. By
 * default, the resource therefore stays "started", and the node only reports how the check fails.
 * The DC decides whether to move or restart it. With `on_fail`, a failed check is a failed monitor.
 */
import {
  type ActionWithConfigurableTimeout,
  type Event,
  type FailedOperation,
  type FinishedOperationReport,
  type HealthCheck,
  type HealthCheckResult,
  type Instant,
  isWrongResponse,
  MAX_SENT_EXPLANATION_LENGTH,
  type Millis,
  truncateWithEllipsis,
} from "../../../model/mod.ts";
import {
  buildFailCountEvent,
  failcountOf,
  markHealthy,
  policyOf,
  recordOperationFailure,
} from "../failure/failures.ts";
import { wasJustDemoted } from "./check_status.ts";
import { type FailedCheck, unusualStartTime } from "./check_verdict.ts";
import { enabledMonitorsForCurrentRole, isMonitored, roleExpectedByMonitor } from "./monitors.ts";
import {
  addToOperationHistory,
  type ExecutorResourceState,
  updateVerdict,
} from "../resource_record.ts";

type HealthCheckFailure =
  & FailedCheck
  & Pick<FinishedOperationReport, "reason" | "interval" | "wall" | "took">;

/**
 * Whether to give up waiting for a starting service to pass its health check, before the operation
 * times out.
 *
 * Some services respond with errors while they start. So an error response ends the wait only after
 * several times the usual start time. A service that does not respond at all gets the full timeout,
 * because it may be in a long crash recovery.
 */
export function shouldStopWaitingForHealthCheck(
  record: ExecutorResourceState,
  { interval }: HealthCheck,
  result: HealthCheckResult,
  waited: Millis,
): boolean {
  if (result.verdict !== "failed" || result.isTemporary || !isWrongResponse(result)) {
    return false;
  }
  // A TLS error will not go away by waiting.
  if (result.cause === "tls" && !result.isHangUp) return true;
  return waited >= unusualStartTime(record.verdict, interval);
}

/** A failed check is recorded as a failure of the first monitor for the current role. */
const monitorOf = (record: ExecutorResourceState): FailedOperation => ({
  action: "monitor",
  interval: (enabledMonitorsForCurrentRole(record)[0] ?? record.config?.check)?.interval ?? 0,
  role: roleExpectedByMonitor(record),
});

/**
 * True if a start or promotion must be reported as failed when the resource's health check never
 * passes. The resource's `on_fail` settings decide this.
 */
export const shouldFailOperationOnFailedCheck = (
  record: ExecutorResourceState,
  action: ActionWithConfigurableTimeout,
): boolean =>
  policyOf(record, { action, interval: 0, role: null }) !== "restart" ||
  !["restart", "ignore", "block"].includes(policyOf(record, monitorOf(record)));

/**
 * True if this start retries a resource whose health check has failed on this node and will
 * probably fail again. Such a start does not wait for the check to pass. Waiting would delay
 * dependent resources by a full start timeout on every retry.
 */
export const isStartRetryLikelyToFailHealthCheck = (
  { verdict, backoff, retry }: ExecutorResourceState,
): boolean =>
  verdict.failure !== null && backoff?.passedElsewhere === false &&
  (retry?.stage === "due" || backoff.failures > 1);

/** True if `on_fail` makes a failed check a failed monitor. */
export const failsAsMonitor = (record: ExecutorResourceState): boolean =>
  policyOf(record, monitorOf(record)) !== "restart";

export function applyHealthCheckFailure(
  record: ExecutorResourceState,
  failure: HealthCheckFailure,
  now: Instant,
): readonly Event[] {
  if (failsAsMonitor(record)) {
    updateVerdict(record, { kind: "failedAsMonitor" });
    if (record.state !== "started") return [];
    record.state = "failed";
    return countFailure(record, failure, now, { mayBan: true });
  }
  if (record.state !== "started") return [];
  const facts = { wasDemoted: wasJustDemoted(record), isRetryDue: record.retry?.stage === "due" };
  const isCounted = record.verdict.episode === "alive" && !facts.isRetryDue;
  if (!updateVerdict(record, { kind: "failed", ...failure, ...facts }) || isCounted) return [];
  record.retry = null;
  return countFailure(record, failure, now, { mayBan: false });
}

function countFailure(
  record: ExecutorResourceState,
  check: HealthCheckFailure,
  now: Instant,
  limit: { readonly mayBan: boolean },
): readonly Event[] {
  const { interval, role } = monitorOf(record);
  const reason = truncateWithEllipsis(check.reason, MAX_SENT_EXPLANATION_LENGTH);
  const result = { action: "monitor", meaning: "error", reason, took: check.took } as const;
  const entry = {
    ...result,
    interval,
    role,
    status: 1,
    wall: check.wall,
    checkInterval: check.interval,
  };
  const before = failcountOf(record);
  addToOperationHistory(record, entry);
  recordOperationFailure(record, entry, false, now, limit);
  const failure = { rc: 1, targetRc: record.promoted ? 8 : 0, interval };
  return [
    { kind: "operation", resource: record.id, good: false, ...result, failure },
    ...failcountOf(record) > before ? [buildFailCountEvent(record)] : [],
  ];
}

/**
 * Updates the resource's state after its health check passes again.
 *
 * With `on_fail` set to "ignore" or "block", a failed check leaves the resource in the state
 * "failed". Such a resource now returns to "started" if its monitors pass too.
 */
export function applyHealthCheckRecovery(record: ExecutorResourceState): void {
  if (!isMonitored(record)) return;
  const { failsResource } = record.verdict;
  updateVerdict(record, { kind: "passed", history: record.history });
  if (!failsResource) return;
  const monitorsPass = record.lastMonitorResults.values().every((key) =>
    key.startsWith("running ")
  );
  if (monitorsPass) markHealthy(record);
}
