/**
 * Clears a resource's failures when their cause may be gone. Also tracks whether and when hb will
 * retry each failed resource.
 */
import {
  earliestInstant,
  type Event,
  type FailureClearReason,
  type Instant,
  instantAfter,
  isStartedAndNotStopping,
  NEVER,
  type ResourceReport,
} from "../../../model/mod.ts";
import { backoffAfterFailure, nonDisruptiveRetryDelay } from "./backoff.ts";
import { isCompared } from "../monitoring/check_status.ts";
import { isFailing } from "../monitoring/check_verdict.ts";
import {
  clearFailures,
  failuresExpireAt,
  hasDefinitionChangedSinceFailure,
  resolveFailures,
} from "./failures.ts";
import { interpretAgentOutcome, isHardFailure } from "../agent/exit_status.ts";
import type { FinishedOperation } from "../operation.ts";
import {
  type ExecutorResourceState,
  pendingActionOf,
  resourceConfigForAction,
  updateVerdict,
} from "../resource_record.ts";
import {
  mayRetryStoppedResource,
  resourceRetryStatusOf,
  retryStageEndsAt,
} from "./retry_schedule.ts";
import { keepBaseline, restoreBaseline } from "./provisional.ts";
import { cleanupConfirmsStop } from "../stop_evidence.ts";

/** The executor callbacks that `ResourceFailureClearer` uses. */
export interface FailureClearerCallbacks {
  isRetryEnabled(): boolean;
  /**
   * Marks the resource as changed, so that the node's next report to the DC includes it, and emits
   * `events`. If `events` is not empty, it also saves the resource's state to disk.
   */
  changed(record: ExecutorResourceState, events: readonly Event[]): void;
  save(): void;
}

export class ResourceFailureClearer {
  constructor(private readonly owner: FailureClearerCallbacks) {}

  /**
   * Clears the resource's failures. It also causes a new probe, unless the resource is started or
   * has an action pending.
   */
  cleanUp(record: ExecutorResourceState, why: FailureClearReason): void {
    if (cleanupConfirmsStop(record)) record.startedAt = null;
    this.#clear(record, why);
    record.lockedOut = false;
    if (record.verdict.failure === null) record.backoff = null;
    if (record.state === "started" || pendingActionOf(record) !== null) return;
    record.state = "unknown";
    this.owner.changed(record, []);
  }

  /**
   * Called when the DC requests a start of the resource. If failures had banned the resource from
   * this node, the start is a retry, and the failures are cleared. The retry delay is not reset, so
   * that it grows if the retry fails.
   */
  noteStart(record: ExecutorResourceState): void {
    resolveFailures(record, () => true);
    const { cause, stage } = record.retry ?? {};
    if (cause !== "failures" || stage === "waiting") return;
    const { lastFailure, failedAt, failedAs } = record;
    this.#clear(record, "retry");
    // An instance is retried while the service works elsewhere. Its failure still ranks this node.
    if (record.clone !== null) Object.assign(record, { lastFailure, failedAt, failedAs });
  }

  /**
   * Clears a failed probe, start or health check, because the cause of the failure may be gone. For
   * example, hb has verified that this host can start the resource again.
   */
  noteReady(record: ExecutorResourceState): void {
    const action = record.lastFailure?.action;
    const isExplained = action === "probe" || action === "start" || record.verdict.failure !== null;
    if (isExplained && mayRetryStoppedResource(record)) this.cleanUp(record, "verified");
  }

  /** Withdraws provisional failures after maintenance. Call it after each operation too. */
  noteMaintenance(record: ExecutorResourceState, isOn: boolean): void {
    if (isOn) return keepBaseline(record);
    if (record.baseline === null) return;
    if (restoreBaseline(record)) {
      this.owner.changed(record, [{
        kind: "failuresForgotten",
        resource: record.id,
        why: "maintenance",
      }]);
    }
    // An operation that outlasts maintenance may have seen the manual work too.
    if (pendingActionOf(record) !== null) keepBaseline(record);
  }

  notePeerReport(record: ExecutorResourceState, report: ResourceReport): void {
    // Another node took over while this one was away, so there is nothing left to keep stopped.
    const isReplaced = record.clone === null && isStartedAndNotStopping(report) &&
      (record.state === "stopped" || record.state === "unknown");
    if (isReplaced && resolveFailures(record, (policy) => policy !== "standby")) {
      this.owner.changed(record, []);
      this.owner.save();
    }
    if (report.check === undefined) return;
    const { backoff, config, verdict } = record;
    const mayBeUntested = report.outdoes === undefined && record.state === "started" &&
      (verdict.isUntested || isCompared(record));
    const isFirstPass = report.check.state === "passing" && backoff?.passedElsewhere === false &&
      !mayBeUntested;
    const interval = config?.check?.interval ?? 0;
    updateVerdict(record, { kind: "peerReported", report, isFirstPass, interval });
    if (!isFirstPass) return;
    record.backoff = { ...backoff, passedElsewhere: true };
    this.owner.save();
  }

  /**
   * Handles the result of repeating a probe that had failed. If it fails again, the resource stays
   * banned from this node, and hb waits longer before the next attempt. Otherwise, hb clears the
   * failure and probes the resource normally. After a failed stop, it must find the resource stopped.
   */
  noteRepeatedProbe(
    record: ExecutorResourceState,
    { outcome, wall }: FinishedOperation,
    now: Instant,
  ): void {
    const meaning = interpretAgentOutcome(
      resourceConfigForAction(record, "probe").agent,
      "probe",
      outcome,
    );
    if (record.state === "stopFailed") {
      record.reprobedAt = now;
      const hasPart = "output" in outcome && /^PartRuns=/m.test(outcome.output);
      if (meaning.verdict === "stopped" && !isHardFailure(meaning) && !hasPart) {
        this.cleanUp(record, "verified");
      }
      return;
    }
    if (!isHardFailure(meaning) && meaning.verdict !== "failed") {
      return this.cleanUp(record, "verified");
    }
    record.backoff = backoffAfterFailure(record.backoff, wall, now);
    this.#updateRetry(record, now);
  }

  tick(record: ExecutorResourceState, now: Instant): void {
    if (record.failedAs === null && record.retry === null) return;
    // Clear the failures if the resource's configuration has changed since it failed, but only once
    // it is cleanly started or stopped. Clearing them earlier would skip the `on_fail` recovery, or
    // unblock a resource whose stop has failed.
    const isSettled = record.state === "started" || record.state === "stopped";
    if (isSettled && pendingActionOf(record) === null && hasDefinitionChangedSinceFailure(record)) {
      updateVerdict(record, { kind: "redefined" });
      this.cleanUp(record, "redefined");
    }
    this.#updateRetry(record, now);
    this.#timePromotionBackoff(record, now);
    const { cause, stage } = record.retry ?? {};
    const { verdict } = record;
    if (
      verdict.failure?.isCauseGone && cause === "check" && stage === "due" && !isFailing(verdict)
    ) {
      this.#clear(record, "recovered");
    } else if (failuresExpireAt(record) <= now) this.#clear(record, "expired");
    else return;
    this.#updateRetry(record, now);
  }

  deadline(record: ExecutorResourceState): Instant {
    if (record.failedAs === null) return NEVER;
    const stageEndsAt = retryStageEndsAt(record, this.owner.isRetryEnabled());
    return earliestInstant(
      earliestInstant(failuresExpireAt(record), stageEndsAt),
      record.promotableAt ?? NEVER,
    );
  }

  /** The delay begins after the instance's recovery, because other promotions wait for that. */
  #timePromotionBackoff(record: ExecutorResourceState, now: Instant): void {
    const { promotableAt, state, promoted, backoff } = record;
    if (promotableAt === null) return;
    if (promotableAt <= now || (state === "started" && promoted)) {
      record.promotableAt = null;
      this.owner.changed(record, []);
    } else if (promotableAt === NEVER && state === "started" && pendingActionOf(record) === null) {
      record.promotableAt = instantAfter(now, nonDisruptiveRetryDelay(backoff?.failures ?? 1));
    }
  }

  #clear(record: ExecutorResourceState, why: FailureClearReason): void {
    const known = record.failures.length > 0 || record.lastFailure !== null;
    clearFailures(record);
    if (known) {
      this.owner.changed(record, [{ kind: "failuresForgotten", resource: record.id, why }]);
    }
  }

  #updateRetry(record: ExecutorResourceState, now: Instant): void {
    const retry = resourceRetryStatusOf(record, this.owner.isRetryEnabled(), now);
    if (JSON.stringify(retry) === JSON.stringify(record.retry)) return;
    record.retry = retry;
    this.owner.changed(record, []);
  }
}
