/**
 * Decides whether a failure is cleared, either by `failure-timeout` or because the resource's
 * parameters changed.
 */
import { stripInstanceSuffix } from "../../../model/mod.ts";
import type { CibPrimitive } from "../primitive.ts";
import {
  isProbe,
  OCF_EXIT_STATUS,
  OPERATION_EXECUTION_STATUS,
  type OperationHistoryEntry,
} from "./entry.ts";
import type { FailcountTotal } from "./failcount.ts";
import type { LrmResource } from "./records.ts";

export interface FailureExpiryDecision {
  readonly expired: boolean;
  /** The reason to clear the fail counts, or null to keep them. */
  readonly clear: string | null;
}

const VALID: FailureExpiryDecision = { expired: false, clear: null };

export interface FailureExpiryInput {
  readonly entry: OperationHistoryEntry;
  /** The total fail count of the resource on the node where the operation ran. */
  readonly failures: FailcountTotal;
  /** The current time, in seconds since 1970. */
  readonly now: number;
  /** The `failure-timeout` in seconds. With 0, failures never expire. */
  readonly timeout: number;
  /** Returns true if the operation ran with parameters other than the configured ones. */
  readonly redefined: () => boolean;
}

export function decideResourceFailureExpiry(
  { entry, failures, now, timeout, redefined }: FailureExpiryInput,
): FailureExpiryDecision {
  if (entry.execution === OPERATION_EXECUTION_STATUS.notInstalled) return VALID;
  const { count, last } = failures;
  const timed = timeout > 0 && entry.changed !== null;
  const current = timed && !hasFailcountExpired(count, last, timeout, now) ? count : 0;
  let expired = timed && now >= (entry.changed as number) + timeout;
  let clear: string | null = null;
  if (expired && count > 0) {
    if (current === 0) clear = "it expired";
    else expired = false;
  }
  const lastFailure = entry.id.endsWith("_last_failure_0");
  if (!expired && lastFailure && ["start", "monitor"].includes(entry.task) && redefined()) {
    clear = "resource parameters have changed";
  }
  return { expired: expired && !isProbeResult(entry), clear };
}

/**
 * Returns true if the latest failure is older than the timeout. The whole fail count then expires;
 * failures do not expire one by one.
 */
const hasFailcountExpired = (count: number, last: number, timeout: number, now: number): boolean =>
  count > 0 && last > 0 && now > last + timeout;

const PROBE_RESULTS: readonly number[] = [
  OCF_EXIT_STATUS.ok,
  OCF_EXIT_STATUS.notRunning,
  OCF_EXIT_STATUS.promoted,
  OCF_EXIT_STATUS.degraded,
  OCF_EXIT_STATUS.degradedPromoted,
];

/**
 * True if the history entry is a probe that determined the resource's state. Such a result never
 * expires.
 */
const isProbeResult = (entry: OperationHistoryEntry): boolean =>
  isProbe(entry) && PROBE_RESULTS.includes(entry.exit);

/**
 * Returns true if an operation with `on-fail=block` has failed in the resource's history. Such a
 * failure must never expire.
 *
 * @param entry the only history entry to check, or null to check all entries.
 */
export function hasBlockingFailure(
  { blocking }: CibPrimitive,
  record: LrmResource,
  entry: OperationHistoryEntry | null,
): boolean {
  if (blocking.length === 0) return false;
  const name = stripInstanceSuffix(record.id);
  const entries = entry === null ? record.entries : [entry];
  return blocking.some((operation) =>
    entries.some((one) =>
      one.task === operation.name && one.interval === operation.interval && isFailureOf(name, one)
    )
  );
}

const isFailureOf = (
  name: string,
  { id, task, interval, exit, expected }: OperationHistoryEntry,
): boolean =>
  id === `${name}_last_failure_0` ||
  (id === `${name}_${task}_${interval}` && exit !== expected);
