/**
 * Schedules the health checks of the resources on this node, and applies their results.
 *
 * - A health check runs concurrently with the resource's agent operations.
 * - A probe never runs the health check, because a failed check does not prove that the service is
 *   stopped.
 * - A successful start or promotion is not reported until the health check passes or the operation
 *   times out. Meanwhile, the agent's monitor runs between the checks, to detect a service that has
 *   exited. The start of a stateless service may end earlier (`early_starts.ts`).
 * - A restart outside of hb gets the same grace period (`unit_restart.ts`), and so does the restart
 *   of a backend (`backends.ts`).
 */
import { getOrInsertComputed } from "../../../base/mod.ts";
import { ipAddressesAddedByResource } from "../../../config/mod.ts";
import {
  advanceRiseFallCounter,
  earliestInstant,
  type Event,
  type HealthCheck,
  healthCheckDisplayName,
  healthCheckEndpoint,
  type HealthCheckResult,
  type HealthCheckStatus,
  type Instant,
  instantAfter,
  isIpAddressAgent,
  isUnanswered,
  isWrongResponse,
  type Millis,
  millisBetween,
  type MonitorConfig,
  NEVER,
  type NodeName,
  type ResourceReport,
  type RiseFallCounter,
} from "../../../model/mod.ts";
import {
  applyHealthCheckFailure,
  applyHealthCheckRecovery,
  failsAsMonitor,
  isStartRetryLikelyToFailHealthCheck,
  shouldFailOperationOnFailedCheck,
  shouldStopWaitingForHealthCheck,
} from "./check_failures.ts";
import { type Backend, stateOfBackend } from "./backends.ts";
import { recentFailures } from "../failure/backoff.ts";
import { ATTEMPTS_AFTER_ERROR, CheckRecord } from "./check_record.ts";
import { CheckPeers, type Rivals } from "./check_peers.ts";
import { BRIEF, reactionTo } from "./check_reaction.ts";
import { ErrorRate } from "./error_rate.ts";
import { recordHealthCheckStatus } from "./check_status.ts";
import { asWarning, onlyWarns, prove } from "./unproven_check.ts";
import { interpretAgentOutcome } from "../agent/exit_status.ts";
import { isMonitored, lowestDepthMonitor } from "./monitors.ts";
import type {
  FinishedOperation,
  RawAgentRunResult,
  ResourceAgentOperation,
  RestartDetection,
} from "../operation.ts";
import {
  type ExecutorResourceState,
  pendingActionOf,
  resourceConfigForAction,
  updateVerdict,
} from "../resource_record.ts";

/** The executor callbacks that `HealthCheckScheduler` uses. */
export interface HealthCheckSchedulerCallbacks {
  /** Begins one run of a health check, and returns its operation id. */
  run(
    record: ExecutorResourceState,
    check: HealthCheck,
    detectsRestart: RestartDetection | null,
  ): number;
  /**
   * Runs the agent's monitor action, and returns its operation id. This detects a service that
   * exits while its start or promotion is waiting for the health check.
   */
  monitor(record: ExecutorResourceState, monitor: MonitorConfig): number;
  cancel(operation: number): void;
  isPaused(record: ExecutorResourceState): boolean;
  backendsOf(record: ExecutorResourceState): readonly Backend[];
  mayEndStartEarly(record: ExecutorResourceState): boolean;
  changed(record: ExecutorResourceState, events: readonly Event[]): void;
  /** Finishes the start, migration or promotion that waited for the health check to pass. */
  finish(record: ExecutorResourceState, end: FinishedOperation, now: Instant): void;
  save(): void;
}

interface Watch {
  readonly record: ExecutorResourceState;
  check: HealthCheck;
  count: RiseFallCounter;
  readonly recent: CheckRecord;
  /** Counts wrong responses. */
  readonly errors: ErrorRate;
  /** Also counts the attempts without a response. */
  readonly misses: ErrorRate;
  /** The peers that were failing when the last attempt began. */
  rivals: Rivals;
  dueAt: Instant;
  attempt: { readonly id: number; readonly kind: "check" | "monitor" } | null;
  startup: Startup | null;
  /** The number of further passes after which one has tested an address that has arrived. */
  stalePasses: number;
  /**
   * The state and cause of the last reported health check result, used to suppress duplicates. It
   * excludes the check command's output, which may vary while the same failure lasts.
   */
  reported: string;
}

/** The grace period after a service starts, during which its health check is allowed to fail. */
interface Startup {
  readonly from: Instant;
  until: Instant;
  /** The number of restarts outside of hb since the check last passed. */
  restarts: number;
  /**
   * The operation that is waiting for the health check to pass, or null if there is none. `end` is
   * the result that its agent has already returned.
   */
  waiting: { readonly action: CheckedAction; readonly end: FinishedOperation } | null;
  /** No operation shows that the service is not ready, so the check's status must. */
  isShown: boolean;
  monitorDueAt: Instant;
}

type CheckedAction = "start" | "migrate_from" | "promote";

/**
 * The maximum number of health checks that begin at the same moment. Starting more could delay a
 * heartbeat.
 */
const BATCH_SIZE = 16;
const BATCH_PAUSE: Millis = 10;

/** More restarts without a passed check are a crash loop, as of a unit that a socket activates. */
const MAX_RESTARTS = 2;

const NO_RESULT = { cause: null, detail: "no result yet" } as const;

const mayBeRestarted = ({ config, state }: ExecutorResourceState): boolean =>
  config?.agent.class === "systemd" && state === "started";

export class HealthCheckScheduler {
  #records: readonly ExecutorResourceState[] = [];
  readonly #watches = new Map<ExecutorResourceState, Watch>();
  readonly #attempts = new Map<number, Watch>();
  readonly #peers = new WeakMap<ExecutorResourceState, CheckPeers>();
  #nextBatchAt = -Infinity;

  constructor(private readonly owner: HealthCheckSchedulerCallbacks) {}

  configure(records: Iterable<ExecutorResourceState>): void {
    this.#records = [...records].filter((each) => each.config?.check || this.#watches.has(each));
  }

  /**
   * Delays the result of a successful start, migration or promotion until the resource's health
   * check passes. Returns false if no health check applies. In that case, the caller must finish
   * the operation.
   */
  withhold(
    record: ExecutorResourceState,
    done: ResourceAgentOperation,
    end: FinishedOperation,
    now: Instant,
  ): boolean {
    const { action, timeout } = done;
    if (action !== "start" && action !== "migrate_from" && action !== "promote") return false;
    const waiting = isStartRetryLikelyToFailHealthCheck(record) ? null : { action, end };
    if (waiting !== null) return this.awaitStartup(record, timeout - end.took, now, waiting);
    this.owner.finish(record, end, now);
    if (record.running === null) this.awaitStartup(record, timeout - end.took, now);
    return true;
  }

  /**
   * Begins the grace period in which a newly started service may fail its health check. Returns
   * false if no health check applies.
   */
  awaitStartup(
    record: ExecutorResourceState,
    limit: Millis,
    now: Instant,
    waiting: Startup["waiting"] = null,
  ): boolean {
    const check = applicableCheck(record);
    if (check === null) return false;
    const watch = this.#watch(record, check, now);
    watch.count = { healthy: false, streak: 0 };
    const monitor = waiting && lowestDepthMonitor(record);
    const monitorDueAt = monitor
      ? instantAfter(now, monitor.interval + (monitor.startDelay ?? 0))
      : NEVER;
    watch.startup = {
      from: now,
      until: instantAfter(now, Math.max(0, limit)),
      restarts: 0,
      waiting,
      isShown: false,
      monitorDueAt,
    };
    return true;
  }

  /** Repeats the checks that may need this resource, because their last pass preceded its start. */
  noteStarted(started: ExecutorResourceState, now: Instant): void {
    for (const watch of [...this.#watches.values()]) {
      const backend = this.owner.backendsOf(watch.record).find(({ record }) => record === started);
      if (backend && stateOfBackend(backend, now) === "warming") this.#waitFor(backend, watch, now);
    }
  }

  /** Begins a grace period for a backend, unless the check had failed before. */
  #waitFor({ startTimeout }: Backend, { record, startup }: Watch, now: Instant): boolean {
    if (startup !== null || record.verdict.failure !== null) return false;
    this.awaitStartup(record, startTimeout, now);
    const begun = this.#watches.get(record)?.startup;
    if (begun) begun.isShown = true;
    return true;
  }

  /** Returns the resource whose health check began this operation. */
  recordOf(operation: number): ExecutorResourceState | undefined {
    return this.#attempts.get(operation)?.record;
  }

  /** Lets a service that was restarted outside of hb fail its health check until `until`. */
  noteRestart(record: ExecutorResourceState, until: Instant, now: Instant): void {
    if (until <= now || !this.#watches.has(record) || !this.#awaitsRestarts(record)) return;
    if (this.#watches.get(record)?.startup === null) this.awaitStartup(record, 0, now);
    const startup = this.#watches.get(record)?.startup;
    if (!startup || startup.waiting !== null) return;
    startup.restarts += 1;
    startup.until = startup.restarts > MAX_RESTARTS ? now : until;
  }

  /**
   * A restart does not excuse an earlier failure. Nor do clients wait for it if another instance of
   * the clone can serve them.
   */
  #awaitsRestarts(record: ExecutorResourceState): boolean {
    return mayBeRestarted(record) && record.verdict.failure === null &&
      this.#peersOf(record).compared.size === 0;
  }

  /**
   * The query of systemd delays the result, by up to a second on a busy host. With a peer, a restart
   * changes only the reaction to a refusal.
   */
  #restartDetection({ record, check, recent, startup }: Watch): RestartDetection | null {
    if (startup !== null || !mayBeRestarted(record)) return null;
    if (this.#awaitsRestarts(record)) return "onFailure";
    return this.#peersOf(record).compared.size > 0 && recent.refusals < check.fall
      ? "onRefusal"
      : null;
  }

  /**
   * Stops waiting for a starting service to pass its health check. Returns the agent's result for
   * the operation that was waiting, or null if there was none.
   */
  interrupt(record: ExecutorResourceState): FinishedOperation | null {
    const end = this.#watches.get(record)?.startup?.waiting?.end ?? null;
    if (end !== null) this.reset(record);
    return end;
  }

  /**
   * Handles the exit of one of the service's processes. If a start or promotion is waiting for the
   * health check, the agent's monitor runs immediately.
   */
  noteProcessExit(record: ExecutorResourceState, now: Instant): void {
    const watch = this.#watches.get(record);
    if (!watch?.startup?.waiting) return;
    this.#cancelAttempt(watch);
    watch.startup.monitorDueAt = watch.dueAt = now;
  }

  /** Checks this instance immediately when a peer's check fails, because the DC waits for that. */
  notePeerReport(
    record: ExecutorResourceState,
    peer: NodeName,
    report: ResourceReport,
    now: Instant,
  ): void {
    if (report.check === undefined && !this.#peers.has(record)) return;
    const peers = this.#peersOf(record);
    const isKnown = peers.compared.has(peer) || peers.failing.has(peer);
    const wasRival = peers.rivals.has(peer);
    peers.note(peer, report, now);
    const watch = this.#watches.get(record);
    if (watch === undefined) return;
    this.#setOutdone(watch, record.verdict.outdoes);
    if (peers.rivals.has(peer) && !wasRival) watch.dueAt = earliestInstant(watch.dueAt, now);
    if (peers.failing.has(peer) && !isKnown) watch.recent.isLate = true;
  }

  /**
   * Notes each virtual IP that starts here, because it may bring a peer's fault along. A check of
   * that address has only tested loopback, so it is repeated.
   */
  noteOperation({ action, resource }: ResourceAgentOperation, now: Instant): void {
    if (action !== "start" || !isIpAddressAgent(resource.agent)) return;
    const addresses = ipAddressesAddedByResource(resource, 0).map(({ address }) => address);
    for (const watch of this.#watches.values()) {
      const { recent, check, record: { config, verdict: { status } } } = watch;
      recent.noteAddress(check, now);
      if (!config?.stateless || status?.state !== "passing") continue;
      if (!addresses.includes(healthCheckEndpoint(check)?.host ?? "")) continue;
      [watch.stalePasses, watch.dueAt] = [watch.attempt === null ? 1 : 2, now];
      this.#report(watch, "passing", { ...status, cause: null, isStale: true });
    }
  }

  /** A peer that is gone can take no clients. */
  forgetPeer(peer: NodeName): void {
    for (const record of this.#records) this.#peers.get(record)?.forget(peer);
  }

  #peersOf(record: ExecutorResourceState): CheckPeers {
    return getOrInsertComputed(this.#peers, record, () => new CheckPeers());
  }

  #setOutdone({ record, misses: { count: errors } }: Watch, peers: readonly NodeName[]): void {
    const outdoes = peers.filter((peer) => this.#peersOf(record).rivals.has(peer));
    if (updateVerdict(record, { kind: "compared", outdoes, errors })) {
      this.owner.changed(record, []);
    }
  }

  /** Discards the state of a resource's health check, and cancels the check if it is running. */
  reset(record: ExecutorResourceState): void {
    const watch = this.#watches.get(record);
    if (watch === undefined) return;
    this.#cancelAttempt(watch);
    this.#watches.delete(record);
    updateVerdict(record, { kind: "reset" });
    this.owner.changed(record, []);
  }

  tick(now: Instant): void {
    const due = this.#records.flatMap((record) => {
      const watch = this.#update(record, now);
      return watch?.attempt === null && watch.dueAt <= now ? [watch] : [];
    });
    if (now < this.#nextBatchAt) return;
    if (due.length > BATCH_SIZE) this.#nextBatchAt = instantAfter(now, BATCH_PAUSE);
    due.sort((one, other) => one.dueAt - other.dueAt);
    for (const watch of due.slice(0, BATCH_SIZE)) this.#beginAttempt(watch, now);
  }

  deadline(): Instant {
    let next = NEVER;
    for (const { attempt, dueAt } of this.#watches.values()) {
      if (attempt === null) next = earliestInstant(next, dueAt);
    }
    return Math.max(next, this.#nextBatchAt) as Instant;
  }

  /**
   * Handles the result of a health check or monitor that this class started. Returns false if the
   * result belongs to any other operation.
   */
  finished(end: FinishedOperation, now: Instant): boolean {
    const watch = this.#attempts.get(end.operation);
    if (watch === undefined) return false;
    this.#update(watch.record, now);
    if (!this.#attempts.delete(end.operation)) return true;
    const wasMonitor = watch.attempt?.kind === "monitor";
    watch.attempt = null;
    if (wasMonitor) {
      this.#applyMonitor(watch, end, now);
      return true;
    }
    const result = withoutFullQueue(resultOf(end.outcome), watch);
    const changing = result.verdict === "failed" &&
      this.owner.backendsOf(watch.record).find((one) => stateOfBackend(one, now) === "changing");
    if (changing && this.#waitFor(changing, watch, now)) return true;
    const wasHealthy = watch.count.healthy;
    if (result.verdict === "passed" && !result.isUntested && prove(watch.record)) this.owner.save();
    if (watch.count.healthy && watch.recent.isUnconfirmed(result, watch.check, now)) {
      watch.count = { healthy: true, streak: 1 };
      const gain = watch.check.interval * (1 - 1 / ATTEMPTS_AFTER_ERROR);
      watch.dueAt = Math.max(now, watch.dueAt - gain) as Instant;
    } else watch.count = advanceRiseFallCounter(watch.count, result, watch.check);
    this.#compare(watch, result, wasHealthy, now);
    if (watch.startup === null) this.#apply(watch, result, end, now);
    else this.#applyDuringStartup(watch, watch.startup, result, end, now);
    return true;
  }

  #compare(watch: Watch, result: HealthCheckResult, wasHealthy: boolean, now: Instant): void {
    const { record, check, count: { healthy }, recent, errors, misses, rivals, startup } = watch;
    const [failures, peers] = [recentFailures(record.backoff, now), this.#peersOf(record)];
    // A starting service is expected to refuse connections.
    if (startup === null || result.cause !== "refused") recent.add(result, healthy, failures, now);
    if ((healthy || (wasHealthy && isUnanswered(result))) && check.isPatient) {
      const others = peers.compared.size > 0 ? [...peers.errors.values()] : null;
      errors.add(isWrongResponse(result) ? result.detail : null, others, now);
      misses.add(isMiss(result) ? result.detail : null, others, now);
    }
    const isPass = result.verdict === "passed";
    this.#setOutdone(watch, isPass ? recent.outdo(rivals, check, failures, now) : []);
  }

  /**
   * Creates, updates or removes the state of a resource's health check. Call it after the
   * resource's state, role or configuration has changed.
   */
  #update(record: ExecutorResourceState, now: Instant): Watch | null {
    const check = applicableCheck(record);
    const watch = this.#watches.get(record);
    const waiting = watch?.startup?.waiting;
    if (check === null || !(waiting || this.#isCheckable(record))) {
      this.reset(record);
      if (waiting) this.owner.finish(record, waiting.end, now);
      return null;
    }
    if (watch === undefined) return this.#watch(record, check, now);
    const isChanged = watch.check !== check &&
      JSON.stringify(watch.check) !== JSON.stringify(check);
    watch.check = check;
    if (isChanged) {
      this.#cancelAttempt(watch);
      watch.count = { healthy: watch.startup === null && !record.verdict.failsResource, streak: 0 };
      // Wait one interval before running a changed health check, because the same configuration
      // change may also restart the service, for example on another port.
      if (watch.startup === null) watch.dueAt = instantAfter(now, check.interval);
      watch.reported = "";
      this.#report(watch, "pending", NO_RESULT);
    }
    return watch;
  }

  #isCheckable(record: ExecutorResourceState): boolean {
    const busy = pendingActionOf(record);
    return (busy === null || busy === "notify" || busy === "announce") &&
      (isMonitored(record) || (record.state === "failed" && record.verdict.failsResource)) &&
      !this.owner.isPaused(record);
  }

  #watch(record: ExecutorResourceState, check: HealthCheck, now: Instant): Watch {
    this.reset(record);
    const count = { healthy: true, streak: 0 };
    const watch: Watch = {
      record,
      check,
      count,
      recent: new CheckRecord(this.#peersOf(record).failing.size > 0),
      errors: new ErrorRate(),
      misses: new ErrorRate(),
      rivals: new Map(),
      dueAt: now,
      attempt: null,
      startup: null,
      stalePasses: 0,
      reported: "",
    };
    this.#watches.set(record, watch);
    this.#report(watch, "pending", NO_RESULT);
    return watch;
  }

  #beginAttempt(watch: Watch, now: Instant): void {
    const { record, check, startup } = watch;
    const monitor = startup !== null && startup.monitorDueAt <= now && lowestDepthMonitor(record);
    if (monitor) {
      watch.attempt = { id: this.owner.monitor(record, monitor), kind: "monitor" };
    } else {
      const left = startup === null ? Infinity : Math.max(1000, Math.ceil(startup.until - now));
      const limited = { ...check, timeout: Math.min(check.timeout, left) };
      const id = this.owner.run(record, limited, this.#restartDetection(watch));
      watch.attempt = { id, kind: "check" };
      watch.rivals = new Map(this.#peersOf(record).rivals);
      watch.dueAt = instantAfter(now, check.interval);
    }
    this.#attempts.set(watch.attempt.id, watch);
  }

  #cancelAttempt(watch: Watch): void {
    if (watch.attempt === null) return;
    this.#attempts.delete(watch.attempt.id);
    this.owner.cancel(watch.attempt.id);
    watch.attempt = null;
  }

  /**
   * Handles a monitor result that arrives while a start or promotion waits for the health check to
   * pass. Fails the start or promotion if the monitor finds the service stopped. Ignores other
   * monitor failures.
   */
  #applyMonitor({ record, startup }: Watch, end: FinishedOperation, now: Instant): void {
    if (startup === null) return;
    startup.monitorDueAt = instantAfter(now, lowestDepthMonitor(record)?.interval ?? Infinity);
    const { agent } = resourceConfigForAction(record, "monitor");
    const { verdict, reason } = interpretAgentOutcome(agent, "monitor", end.outcome);
    if (verdict !== "stopped") return;
    this.reset(record);
    const detail = reason === "" ? "" : `: ${reason}`;
    const failure = `the service exited before its health check passed${detail}`;
    this.#finishWaiting(record, startup, failure, end, now);
  }

  #applyDuringStartup(
    watch: Watch,
    startup: Startup,
    result: HealthCheckResult,
    end: FinishedOperation,
    now: Instant,
  ): void {
    const { record, check } = watch;
    const { from, until, waiting } = startup;
    const cannotRun = result.verdict === "unknown" && result.cause !== "exhausted";
    const waited = millisBetween(from, now);
    const backends = this.owner.backendsOf(record).map((one) => stateOfBackend(one, now));
    const mayStillPass = result.verdict === "passed" ||
      backends.includes("changing") || backends.includes("warming") ||
      (now < until &&
        (backends.includes("absent") ||
          !shouldStopWaitingForHealthCheck(record, check, result, waited)));
    if (!watch.count.healthy && !cannotRun && mayStillPass) {
      watch.dueAt = instantAfter(now, Math.min(check.interval, 1000, Math.max(20, waited / 4)));
      const hasResponded = result.cause === "status" || result.cause === "body";
      // After a 4xx status, the server can already serve its other pages, also to a later member.
      const lacksOnlyPage = record.config?.stateless && "isClientError" in result;
      const endsEarly = waited >= BRIEF &&
        (lacksOnlyPage || (hasResponded && this.owner.mayEndStartEarly(record)));
      const endsStart = waiting !== null && result.verdict === "failed" &&
        (endsEarly || now >= until) &&
        !shouldFailOperationOnFailedCheck(record, waiting.action);
      if (endsStart) [startup.waiting, startup.isShown, startup.monitorDueAt] = [null, true, NEVER];
      const isStarting = startup.isShown && result.verdict === "failed";
      this.#report(watch, "pending", { ...result, isStarting });
      if (endsStart) this.#finishWaiting(record, { ...startup, waiting }, null, end, now);
      return;
    }
    // A health check that could not be executed does not count as failed. Otherwise, a broken check
    // would keep the service down on every node.
    const failed = result.verdict === "failed";
    watch.count = { healthy: !failed, streak: 0 };
    watch.startup = null;
    watch.recent.endPatience();
    const counts = failed && !onlyWarns(record);
    if (counts && waiting !== null && shouldFailOperationOnFailedCheck(record, waiting.action)) {
      this.reset(record);
      return this.#finishWaiting(record, startup, failureText(check, result), end, now);
    }
    this.#finishWaiting(record, startup, null, end, now);
    // The call above may have launched the resource's next operation, which resets the health
    // check. In that case, discard this check result.
    if (this.#watches.get(record) === watch) this.#apply(watch, result, end, now, true);
  }

  /**
   * Finishes a start, migration or promotion that was waiting for the resource's health check to
   * pass.
   * @param failure an error message that makes the operation fail, or null to use the agent's
   * result.
   */
  #finishWaiting(
    record: ExecutorResourceState,
    { from, waiting }: Startup,
    failure: string | null,
    { wall }: FinishedOperation,
    now: Instant,
  ): void {
    if (waiting === null) return;
    const outcome: RawAgentRunResult = failure === null
      ? waiting.end.outcome
      : { kind: "exited", status: 1, output: failure, notes: [] };
    const took = Math.round(waiting.end.took + millisBetween(from, now));
    this.owner.finish(record, { ...waiting.end, outcome, wall, took }, now);
  }

  #apply(
    watch: Watch,
    result: HealthCheckResult,
    { wall, took }: FinishedOperation,
    now: Instant,
    isStarting = false,
  ): void {
    const { record, check, count, recent, errors, misses } = watch;
    if (result.verdict === "unknown") return this.#report(watch, "unknown", result);
    const isFlaky = count.healthy && (errors.isFlaky || misses.isFlaky) && !failsAsMonitor(record);
    if (isFlaky ? !isMiss(result) : count.streak > 0) return;
    const isUntested = result.verdict === "passed" && result.isUntested === true;
    if (updateVerdict(record, { kind: "tested", isUntested })) this.owner.changed(record, []);
    if (count.healthy && !isFlaky) {
      applyHealthCheckRecovery(record);
      watch.stalePasses = Math.max(0, watch.stalePasses - 1);
      const marks = { frequentError: misses.frequentError, isStale: watch.stalePasses > 0 };
      return this.#report(watch, "passing", { ...result, ...marks });
    }
    if (onlyWarns(record)) {
      return this.#report(watch, "failing", { ...asWarning(result), reaction: "warn" });
    }
    const facts = recent.factsAfter(result, check, now);
    // A nearly full server leaves some requests unanswered too, and must keep its clients.
    const symptom = !isFlaky ? facts.symptom : errors.isFlaky ? "flaky" : "busy";
    const isCloned = record.clone !== null && !record.clone.promoted && record.clone.max > 1;
    const reaction = reactionTo({
      isRestarting: now < (record.restart?.until ?? now),
      ...facts,
      symptom,
      isPatient: check.isPatient === true && (result.cause !== "tls" || symptom !== "wrong"),
      isCloned,
      mayReopen: "hasProcess" in result,
      hasRequests: "hasRequests" in result,
      hasPeer: this.#peersOf(record).compared.size > 0,
      startTime: record.verdict.usualStartTime ?? 0,
    });
    const remark = isFlaky
      ? " for some of the requests"
      : symptom === "busy"
      ? "; the server is alive, and may be overloaded"
      : "";
    const shown = { ...result, detail: result.detail + remark };
    const failure = {
      reason: failureText(check, shown),
      detail: result.detail,
      reaction,
      interval: check.interval,
      wall,
      took,
      isStarting,
    };
    const status = failsAsMonitor(record)
      ? shown
      : { ...shown, symptom: recent.nameOf(symptom, now), reaction };
    this.#report(watch, "failing", status, applyHealthCheckFailure(record, failure, now));
  }

  /**
   * Records a change of the health check's status, and emits an event for it.
   * @param failure the events that report a resource failure caused by this check. If there are
   * any, they are emitted instead of the status event, because they already name the check.
   */
  #report(
    watch: Watch,
    state: HealthCheckStatus["state"],
    { verdict, cause, detail, certificate, symptom, reaction, isStarting, isStale, frequentError }:
      & Pick<HealthCheckResult, "cause" | "detail">
      & Partial<Pick<HealthCheckResult, "verdict">>
      & Pick<
        HealthCheckStatus,
        "certificate" | "symptom" | "reaction" | "isStarting" | "isStale" | "frequentError"
      >,
    failure: readonly Event[] = [],
  ): void {
    const marks = [certificate?.notAfter, symptom, reaction, !isStarting, !isStale, !frequentError];
    const key = [state, cause ?? detail, ...marks].join();
    if (key === watch.reported && failure.length === 0) return;
    watch.reported = key;
    const status = {
      name: healthCheckDisplayName(watch.check),
      state,
      detail,
      ...certificate && { certificate },
      ...symptom && { symptom },
      ...reaction && { reaction },
      ...isStarting && { isStarting },
      ...isStale && { isStale },
      ...state === "pending" && verdict === "failed" && { hasFailed: true },
      ...frequentError && { frequentError },
    };
    const events = recordHealthCheckStatus(watch.record, status);
    this.owner.changed(watch.record, failure.length > 0 ? failure : events);
  }
}

function applicableCheck({ config, promoted, running }: ExecutorResourceState): HealthCheck | null {
  const check = config?.check;
  const role = promoted || running?.operation.action === "promote" ? "promoted" : "unpromoted";
  return check !== undefined && (check.role ?? role) === role ? check : null;
}

const resultOf = (outcome: RawAgentRunResult): HealthCheckResult =>
  (outcome.kind === "exited" ? outcome.checkResult : undefined) ??
    { verdict: "unknown", cause: "exhausted", detail: "the check did not run" };

const isMiss = (result: HealthCheckResult): boolean =>
  isWrongResponse(result) || isUnanswered(result);

/** With `fall` or `on_fail`, any failure interrupts the service. A full one passes its TCP check. */
function withoutFullQueue(result: HealthCheckResult, { check, record }: Watch): HealthCheckResult {
  const isFull = result.verdict === "failed" && result.isQueueStalled && result.sign !== undefined;
  return isFull && (!check.isPatient || failsAsMonitor(record))
    ? { verdict: "passed", cause: null, detail: `connected, but ${result.detail}` }
    : result;
}

const failureText = (check: HealthCheck, { detail }: HealthCheckResult): string =>
  `health check ${healthCheckDisplayName(check)} failed: ${detail}`;
