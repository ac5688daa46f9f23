/** Decides which failures a node may retry, and when. */
import {
  type FailedResourceRetryStatus,
  type Instant,
  instantAfter,
  type Millis,
  NEVER,
  type WallTime,
} from "../../../model/mod.ts";
import { disruptiveRetryDelay, nonDisruptiveRetryDelay, type RetryBackoff } from "./backoff.ts";
import { hasReachedMigrationThreshold, policyOf } from "./failures.ts";
import { isCompared } from "../monitoring/check_status.ts";
import type { ExecutorResourceState } from "../resource_record.ts";

/**
 * Whether hb may retry a stopped resource by itself. False if a stop has failed, or if a failed
 * operation has an `on_fail` other than "restart".
 */
export function mayRetryStoppedResource(record: ExecutorResourceState): boolean {
  return record.state === "stopped" &&
    record.failures.every((failed) =>
      failed.action !== "stop" && policyOf(record, failed) === "restart"
    );
}

interface Schedule {
  readonly cause: FailedResourceRetryStatus["cause"];
  readonly backoff: RetryBackoff;
  /**
   * Two delays, both measured from the last failure. After `due`, hb may retry the resource on this
   * node. After `overdue`, hb may retry it even if that requires moving running services.
   */
  readonly due: Millis;
  readonly overdue: Millis;
}

function scheduleOf(record: ExecutorResourceState, isEnabled: boolean): Schedule | null {
  const { backoff, verdict, failures } = record;
  if (backoff === null) return null;
  const short = nonDisruptiveRetryDelay(backoff.failures);
  // A running instance shows its own recovery. A shorter delay would only restart it sooner.
  const isShortened = backoff.passedElsewhere &&
    !(isCompared(record) && record.state === "started");
  // `long` is the delay before a retry that may move a running service back to this node. It is
  // reduced to the short delay if the failed health check has since passed on another node.
  const long = isShortened ? short : disruptiveRetryDelay(backoff.failures);
  if (hasReachedMigrationThreshold(record)) {
    if (!isEnabled || !mayRetryStoppedResource(record)) return null;
    // Retry a failed probe with another probe, not with a start. If the agent cannot work on this
    // node, a start would fail. The stop that must follow a failed start would then fail too.
    return failures.some(({ action }) => action === "probe")
      ? { cause: "probe", backoff, due: short, overdue: Infinity }
      : { cause: "failures", backoff, due: short, overdue: long };
  }
  if (verdict.failure === null) return null;
  const due = isEnabled || isShortened ? long : Infinity;
  return { cause: "check", backoff, due, overdue: Infinity };
}

/** Returns the resource's retry status. Null if it has no failure that hb retries. */
export function resourceRetryStatusOf(
  record: ExecutorResourceState,
  isEnabled: boolean,
  now: Instant,
): FailedResourceRetryStatus | null {
  const schedule = scheduleOf(record, isEnabled);
  if (schedule === null) return null;
  const { cause, backoff: { at, wall }, due, overdue } = schedule;
  const wallAfter = (delay: Millis): WallTime | null =>
    delay === Infinity ? null : Math.round(wall + delay);
  const stage = now >= instantAfter(at, overdue)
    ? "overdue"
    : now >= instantAfter(at, due)
    ? "due"
    : "waiting";
  return { cause, stage, dueAt: wallAfter(due), overdueAt: wallAfter(overdue) };
}

/**
 * Returns when the retry of a failed resource enters its next stage. The stages are "waiting",
 * "due" and "overdue". Returns `NEVER` if there is no next stage.
 */
export function retryStageEndsAt(record: ExecutorResourceState, isEnabled: boolean): Instant {
  const schedule = scheduleOf(record, isEnabled);
  const stage = record.retry?.stage ?? "overdue";
  if (schedule === null || stage === "overdue") return NEVER;
  return instantAfter(schedule.backoff.at, stage === "waiting" ? schedule.due : schedule.overdue);
}
