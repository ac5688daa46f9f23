/**
 * Schedules the health checks of the resources on this node, and applies their results.
 *
 * An attempt runs beside the resource's agent operations, so neither waits for the other. Probes
 * never include it: a failed check does not prove that a service is stopped. A successful start or
 * promotion stays unfinished until the check passes.
 */
import {
  type CheckCount,
  checkName,
  type CheckResult,
  type CheckStatus,
  countResult,
  earliest,
  type Event,
  type HealthCheck,
  type Instant,
  later,
  type Millis,
  NEVER,
  since,
} from "../model/mod.ts";
import { noteCheckStatus } from "./check_status.ts";
import { concludeCheckFailure, concludeCheckRecovery } from "./conclusion.ts";
import { isWatched } from "./monitors.ts";
import type { Operation, OperationEnd, Outcome } from "./operation.ts";
import { busyWith, type ResourceRecord } from "./resource_record.ts";

/** The parts of the executor that health checks use. */
export interface CheckOwner {
  /** Begins an attempt, and returns its operation id. */
  run(record: ResourceRecord, check: HealthCheck): number;
  cancel(operation: number): void;
  isPaused(record: ResourceRecord): boolean;
  changed(record: ResourceRecord, events: readonly Event[]): void;
  /** Finishes the operation that waited for the check. */
  finish(record: ResourceRecord, end: OperationEnd, now: Instant): void;
}

interface Watch {
  readonly record: ResourceRecord;
  check: HealthCheck;
  count: CheckCount;
  dueAt: Instant;
  attempt: number | null;
  /** Failures do not count before `until`. `waiting` is the agent's withheld result. */
  startup: {
    readonly from: Instant;
    readonly until: Instant;
    readonly waiting: OperationEnd | null;
  } | null;
  /** Identifies the reported result. Varying output of a failing command is not reported again. */
  reported: string;
}

/** Attempts begin in batches, so that many checks cannot delay a heartbeat. */
const BATCH_SIZE = 16;
const BATCH_PAUSE: Millis = 10;

export class HealthChecks {
  #records: readonly ResourceRecord[] = [];
  readonly #watches = new Map<ResourceRecord, Watch>();
  readonly #attempts = new Map<number, Watch>();
  #nextBatchAt = -Infinity;

  constructor(private readonly owner: CheckOwner) {}

  configure(records: Iterable<ResourceRecord>): void {
    this.#records = [...records].filter((each) => each.config?.check || this.#watches.has(each));
  }

  /** Returns true if this successful operation must wait for the check. */
  withhold(record: ResourceRecord, done: Operation, end: OperationEnd, now: Instant): boolean {
    const { action, timeout } = done;
    if (action !== "start" && action !== "migrate_from" && action !== "promote") return false;
    return this.awaitStartup(record, timeout - end.took, now, end);
  }

  /** Gives a starting service time to pass its check. Returns false if no check applies. */
  awaitStartup(
    record: ResourceRecord,
    limit: Millis,
    now: Instant,
    waiting: OperationEnd | null = null,
  ): boolean {
    const check = applicableCheck(record);
    if (check === null) return false;
    const watch = this.#watch(record, check, now);
    watch.count = { healthy: false, streak: 0 };
    watch.startup = { from: now, until: later(now, Math.max(0, limit)), waiting };
    return true;
  }

  isWithholding(record: ResourceRecord): boolean {
    return Boolean(this.#watches.get(record)?.startup?.waiting);
  }

  /** Discards the check's state, and the result of a running attempt. */
  reset(record: ResourceRecord): void {
    const watch = this.#watches.get(record);
    if (watch === undefined) return;
    this.#cancelAttempt(watch);
    this.#watches.delete(record);
    record.check = null;
    record.failedByCheck = false;
    this.owner.changed(record, []);
  }

  tick(now: Instant): void {
    const due = this.#records.flatMap((record) => {
      const watch = this.#update(record, now);
      return watch?.attempt === null && watch.dueAt <= now ? [watch] : [];
    });
    if (now < this.#nextBatchAt) return;
    if (due.length > BATCH_SIZE) this.#nextBatchAt = later(now, BATCH_PAUSE);
    due.sort((one, other) => one.dueAt - other.dueAt);
    for (const watch of due.slice(0, BATCH_SIZE)) this.#beginAttempt(watch, now);
  }

  deadline(): Instant {
    let next = NEVER;
    for (const { attempt, dueAt } of this.#watches.values()) {
      if (attempt === null) next = earliest(next, dueAt);
    }
    return Math.max(next, this.#nextBatchAt) as Instant;
  }

  /** Returns false if the operation is not a current attempt. */
  finished(end: OperationEnd, now: Instant): boolean {
    const watch = this.#attempts.get(end.operation);
    if (watch === undefined) return false;
    this.#update(watch.record, now);
    if (!this.#attempts.delete(end.operation)) return true;
    watch.attempt = null;
    const result = resultOf(end.outcome);
    watch.count = countResult(watch.count, result, watch.check);
    if (watch.startup === null) this.#apply(watch, result, end, now);
    else this.#applyDuringStartup(watch, watch.startup, result, end, now);
    return true;
  }

  /** Follows changes of the resource's state, role and configuration. */
  #update(record: ResourceRecord, now: Instant): Watch | null {
    const check = applicableCheck(record);
    const watch = this.#watches.get(record);
    const waiting = watch?.startup?.waiting;
    if (check === null || !(waiting || this.#isCheckable(record))) {
      this.reset(record);
      if (waiting) this.owner.finish(record, waiting, now);
      return null;
    }
    if (watch === undefined) return this.#watch(record, check, now);
    if (watch.check !== check && JSON.stringify(watch.check) !== JSON.stringify(check)) {
      this.#cancelAttempt(watch);
      watch.count = { ...watch.count, streak: 0 };
      // The same change may also restart the service, for example on another port.
      if (watch.startup === null) watch.dueAt = later(now, check.interval);
      watch.reported = "";
    }
    watch.check = check;
    return watch;
  }

  #isCheckable(record: ResourceRecord): boolean {
    const busy = busyWith(record);
    return (busy === null || busy === "notify" || busy === "announce") &&
      (isWatched(record) || (record.state === "failed" && record.failedByCheck)) &&
      !this.owner.isPaused(record);
  }

  #watch(record: ResourceRecord, check: HealthCheck, now: Instant): Watch {
    this.reset(record);
    const count = { healthy: true, streak: 0 };
    const watch = { record, check, count, dueAt: now, attempt: null, startup: null, reported: "" };
    this.#watches.set(record, watch);
    this.#report(watch, "pending", { cause: null, detail: "no result yet" });
    return watch;
  }

  #beginAttempt(watch: Watch, now: Instant): void {
    const { record, check, startup } = watch;
    const left = startup === null ? Infinity : Math.max(1000, Math.ceil(startup.until - now));
    watch.attempt = this.owner.run(record, { ...check, timeout: Math.min(check.timeout, left) });
    watch.dueAt = later(now, check.interval);
    this.#attempts.set(watch.attempt, watch);
  }

  #cancelAttempt(watch: Watch): void {
    if (watch.attempt === null) return;
    this.#attempts.delete(watch.attempt);
    this.owner.cancel(watch.attempt);
    watch.attempt = null;
  }

  #applyDuringStartup(
    watch: Watch,
    { from, until, waiting }: NonNullable<Watch["startup"]>,
    result: CheckResult,
    end: OperationEnd,
    now: Instant,
  ): void {
    const { record, check } = watch;
    const waited = since(from, now);
    const cannotRun = result.verdict === "unknown" && result.cause !== "exhausted";
    if (!watch.count.healthy && !cannotRun && (now < until || result.verdict === "passed")) {
      watch.dueAt = later(now, Math.min(check.interval, 1000, Math.max(20, waited / 4)));
      return this.#report(watch, "pending", result);
    }
    // A check that cannot run must not keep the service down on every node.
    const failed = result.verdict === "failed";
    watch.count = { healthy: !failed, streak: 0 };
    watch.startup = null;
    if (failed && waiting !== null) this.reset(record);
    else this.#apply(watch, result, end, now);
    if (waiting === null) return;
    const outcome: Outcome = failed
      ? { kind: "exited", status: 1, output: failureText(check, result), notes: [] }
      : waiting.outcome;
    const took = Math.round(waiting.took + waited);
    this.owner.finish(record, { ...waiting, outcome, wall: end.wall, took }, now);
  }

  #apply(watch: Watch, result: CheckResult, { wall, took }: OperationEnd, now: Instant): void {
    const { record, check, count } = watch;
    if (result.verdict === "unknown") return this.#report(watch, "unknown", result);
    if (count.streak > 0) return;
    if (count.healthy) {
      if (record.failedByCheck) concludeCheckRecovery(record);
      return this.#report(watch, "passing", result);
    }
    const failure = { reason: failureText(check, result), interval: check.interval, wall, took };
    this.#report(watch, "failing", result, concludeCheckFailure(record, failure, now));
  }

  /** @param failure the events of a failed monitor, which already name the check. */
  #report(
    watch: Watch,
    state: CheckStatus["state"],
    { cause, detail }: Pick<CheckResult, "cause" | "detail">,
    failure: readonly Event[] = [],
  ): void {
    const key = `${state} ${cause ?? detail}`;
    if (key === watch.reported && failure.length === 0) return;
    watch.reported = key;
    const events = noteCheckStatus(watch.record, { name: checkName(watch.check), state, detail });
    this.owner.changed(watch.record, failure.length > 0 ? failure : events);
  }
}

function applicableCheck({ config, promoted, running }: ResourceRecord): HealthCheck | null {
  const check = config?.check;
  const role = promoted || running?.operation.action === "promote" ? "promoted" : "unpromoted";
  return check !== undefined && (check.role ?? role) === role ? check : null;
}

const resultOf = (outcome: Outcome): CheckResult =>
  (outcome.kind === "exited" ? outcome.checkResult : undefined) ??
    { verdict: "unknown", cause: "exhausted", detail: "the check did not run" };

const failureText = (check: HealthCheck, { detail }: CheckResult): string =>
  `health check ${checkName(check)} failed: ${detail}`;
