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
  MAX_SENT_EXPLANATION_LENGTH,
  type Millis,
  type ResourceReport,
  truncateWithEllipsis,
} from "../../../model/mod.ts";
import {
  buildFailCountEvent,
  failcountOf,
  markHealthy,
  policyOf,
  recordOperationFailure,
} from "../failure/failures.ts";
import { isWrongResponse } from "./check_record.ts";
import { wasJustDemoted } from "./check_status.ts";
import { enabledMonitorsForCurrentRole, isMonitored, roleExpectedByMonitor } from "./monitors.ts";
import { addToOperationHistory, type ExecutorResourceState } from "../resource_record.ts";

export interface HealthCheckFailure
  extends Pick<FinishedOperationReport, "reason" | "interval" | "wall" | "took"> {
  readonly detail: string;
  readonly isSilent: boolean;
  /** True if the failure is still too brief to justify a move. */
  readonly isTolerable: boolean;
  /** True if the service has not passed its health check since it started. */
  readonly isStarting: boolean;
}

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
  if (result.cause === "tls") return true;
  return waited >= unusualStartTime(record, interval);
}

const SLOW_START_FACTOR = 4;

const unusualStartTime = ({ usualStartTime }: ExecutorResourceState, interval: Millis): Millis =>
  usualStartTime === null
    ? Infinity
    : Math.max(2000, 3 * interval, SLOW_START_FACTOR * usualStartTime);

/**
 * Whether the health check also failed on a peer, and then recovered there without a restart. The
 * cause of the failure was then probably external to both nodes, such as a backend outage.
 */
export function hasPeerRecoveredWithoutRestart(
  record: ExecutorResourceState,
  { history, lastFailure }: ResourceReport,
): boolean {
  const start = history.findLast(({ action }) => action === "start" || action === "promote");
  if (start === undefined) return false;
  if (lastFailure?.checkInterval !== undefined && lastFailure.wall >= start.wall) return true;
  // A brief delay may be chance, and an error may be part of every start. Together they are evidence.
  return start.took >=
    (record.failedResponse?.isShared
      ? SLOW_START_FACTOR * (record.usualStartTime ?? Infinity)
      : unusualStartTime(record, record.config?.check?.interval ?? 0));
}

/**
 * Records the resource's usual start time, which is the duration of the longest start or promotion
 * in `history`. Pass only the history of a node on which the resource is healthy.
 */
export function recordUsualStartDuration(
  record: ExecutorResourceState,
  history: readonly FinishedOperationReport[],
): void {
  const starts = history.filter(({ action }) => action === "start" || action === "promote");
  if (starts.length > 0) record.usualStartTime = Math.max(...starts.map(({ took }) => took));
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
  { hasFailedCheck, backoff, retry }: ExecutorResourceState,
): boolean =>
  hasFailedCheck && backoff?.passedElsewhere === false &&
  (retry?.stage === "due" || backoff.failures > 1);

export function applyHealthCheckFailure(
  record: ExecutorResourceState,
  failure: HealthCheckFailure,
  now: Instant,
): readonly Event[] {
  if (policyOf(record, monitorOf(record)) !== "restart") {
    record.failedByCheck = true;
    if (record.state !== "started") return [];
    record.state = "failed";
    return countFailure(record, failure, now, { mayBan: true });
  }
  const isKnown = record.hasFailedCheck;
  // A demotion gets the grace period of a start, but it does not count as the service's restart.
  const isDemoted = failure.isStarting && wasJustDemoted(record);
  const hasFrozen = failure.isSilent && (isDemoted || record.checkFault === "wrongResponse");
  const counts = isKnown ? hasFrozen || record.retry?.stage === "due" : !failure.isTolerable;
  if (record.state !== "started" || !counts) return [];
  const response = failure.isSilent ? "noResponse" : "wrongResponse";
  const fault = failure.isStarting ? "sinceStart" : isKnown ? "persistent" : response;
  record.checkFault = hasFrozen ? "noResponse" : fault;
  record.hasFailedCheck = true;
  record.isCauseGone = false;
  record.failedResponse = failure.isSilent ? null : { detail: failure.detail, isShared: false };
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
  // An untested instance would otherwise attract the address that it has just lost.
  if (!record.isUntested) record.hasFailedCheck = false;
  recordUsualStartDuration(record, record.history);
  if (!record.failedByCheck) return;
  record.failedByCheck = false;
  const monitorsPass = record.lastMonitorResults.values().every((key) =>
    key.startsWith("running ")
  );
  if (monitorsPass) markHealthy(record);
}
