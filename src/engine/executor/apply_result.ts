/**
 * Applies the result of a finished operation to the executor's state of that resource
 * (`ExecutorResourceState`).
 */
import {
  type AgentAction,
  type Event,
  type FinishedOperationReport,
  type Instant,
  isPgsql,
  isVirtualIp,
  MAX_SENT_EXPLANATION_LENGTH,
  type Millis,
  truncateWithEllipsis,
  type WallTime,
} from "../../model/mod.ts";
import { recordHealthCheckStatus } from "./monitoring/check_status.ts";
import {
  adoptUnmarkedBlock,
  buildFailCountEvent,
  failcountOf,
  markHealthy,
  policyOf,
  recordOperationFailure,
} from "./failure/failures.ts";
import {
  actualAndExpectedOcfStatus,
  interpretAgentOutcome,
  type InterpretedAgentResult,
  isHardFailure,
} from "./agent/exit_status.ts";
import {
  clearMonitorScheduleAndResults,
  isMonitored,
  monitorKeyOf,
  rescheduleMonitor,
  scheduleMonitors,
} from "./monitoring/monitors.ts";
import type { RawAgentRunResult, ResourceAgentOperation } from "./operation.ts";
import { didSystemdUnitCrashAtStart, extractAgentExitReason } from "./agent/output.ts";
import {
  addToOperationHistory,
  type ExecutorResourceState,
  isPromotable,
  markResourceMigratedAway,
  markResourceStopped,
} from "./resource_record.ts";
import { adjustResultOfUnavailableAgent } from "./stop_evidence.ts";
import { didOutputEndWaitingForSystemd } from "./agent/systemd/scripts.ts";

export interface OperationResultConsequences {
  readonly events: readonly Event[];
  /**
   * True if the result changes the resource state that this node reports to the DC. A monitor that
   * repeats its previous result normally changes nothing.
   */
  readonly changesReport: boolean;
}

interface OperationContext {
  readonly wall: WallTime;
  readonly took: Millis;
  readonly now: Instant;
  readonly startFailureIsFatal: boolean;
  /** True if the resource's monitors are paused until its next probe. */
  readonly isPaused: boolean;
}

interface Result {
  readonly operation: ResourceAgentOperation;
  readonly meaning: InterpretedAgentResult;
  readonly entry: FinishedOperationReport;
  readonly ended: OperationContext;
  /** True if the agent could not be executed. */
  readonly notBegun: boolean;
}

/**
 * Updates a resource's state after its operation was cancelled. The agent may have done part of its
 * work, so a cancelled start, promotion, reload or migration marks the resource as failed.
 */
export function applyCancelledOperation(
  record: ExecutorResourceState,
  action: AgentAction,
): OperationResultConsequences {
  const changed = PARTIAL_IF_CANCELLED.has(action);
  if (changed) record.state = "failed";
  if (action === "promote") record.promoted = true;
  return { events: [], changesReport: changed };
}

const PARTIAL_IF_CANCELLED: ReadonlySet<AgentAction> = new Set([
  "start",
  "promote",
  "reload",
  "migrate_to",
  "migrate_from",
]);

export function applyOperationResult(
  record: ExecutorResourceState,
  operation: ResourceAgentOperation,
  outcome: RawAgentRunResult,
  ended: OperationContext,
): OperationResultConsequences {
  const { action, interval, role } = operation;
  const isProbeOrMonitor = action === "probe" || action === "monitor";
  const noResultReason = isProbeOrMonitor ? missingResultReason(record, operation, outcome) : null;
  const notBegun = outcome.kind === "notSpawned";
  if (noResultReason !== null) {
    const isLasting = notBegun && !outcome.transient;
    return applyMissingResult(record, operation, noResultReason, isLasting, ended);
  }
  const wasUnwatched = record.monitorProblem !== null;
  const reported = interpretAgentOutcome(operation.resource.agent, action, outcome);
  if (reported.verdict === "stopped" && isStoppedByDemotion(record, operation)) {
    markResourceStopped(record);
    clearMonitorScheduleAndResults(record);
    record.lockedOut = outcome.kind === "exited" && outcome.isLocked;
    return { events: [], changesReport: true };
  }
  if (action === "probe" || action === "start") record.lockedOut = false;
  const { agentProblem } = record;
  if (isProbeOrMonitor || action === "start") {
    record.agentProblem = outcome.kind === "exited" ? outcome.agentProblem : undefined;
  }
  const proven = adjustResultOfUnavailableAgent(record, action, outcome, reported);
  const meaning = checkCrash(
    record,
    operation,
    outcome,
    checkRole(record, operation, proven),
    ended,
  );
  // A monitor that began before maintenance may have seen manual work. The next probe decides.
  if (action === "monitor" && ended.isPaused && meaning.verdict !== "running") {
    return { events: [], changesReport: false };
  }
  const { status, text } = meaning;
  const reason = truncateWithEllipsis(meaning.reason, MAX_SENT_EXPLANATION_LENGTH);
  const { wall, took } = ended;
  const origin = notBegun && !outcome.transient ? { notExecuted: true } : {};
  const entry = { action, interval, role, status, meaning: text, reason, wall, took, ...origin };
  const repeated = isRepeated(record, operation, meaning);
  if (!repeated && action !== "notify") addToOperationHistory(record, entry);
  const before = failcountOf(record);
  const state = stateOf(record);
  const result: Result = { operation, meaning, entry, ended, notBegun };
  const events = repeated ? [] : eventsOf(record, result);
  const changes = isIgnored(record, result)
    ? applyAsSuccess(record, result)
    : apply(record, result, repeated);
  const failcount = failcountOf(record);
  const answers = recordAddressConflicts(record, outcome);
  const detail = record.verdict.status?.detail;
  const checked = outcome.kind === "exited" && outcome.checkStatus !== undefined
    ? recordHealthCheckStatus(record, outcome.checkStatus)
    : [];
  return {
    events: [
      ...answers,
      ...checked,
      ...events,
      ...changes,
      ...failcount > before && action !== "probe" ? [buildFailCountEvent(record)] : [],
    ],
    changesReport: !repeated || wasUnwatched || answers.length > 0 || failcount !== before ||
      stateOf(record) !== state || record.verdict.status?.detail !== detail ||
      record.agentProblem !== agentProblem,
  };
}

/** The pgsql agent demotes by stopping the server, so the next monitor must find it stopped. */
const isStoppedByDemotion = (
  { state, history }: ExecutorResourceState,
  { action, resource }: ResourceAgentOperation,
): boolean =>
  action === "monitor" && state === "started" && isPgsql(resource.agent) &&
  history.findLast((one) => one.action !== "notify")?.action === "demote";

/**
 * Returns the reason why a probe or monitor could not determine the resource's state. Returns null
 * if the result is usable.
 *
 * If the agent cannot be executed, the state is unknown, and a running resource does not fail. The
 * exception is a probe of a resource that hb has not started on this node: a missing agent then
 * means "not installed".
 */
function missingResultReason(
  { startedAt }: ExecutorResourceState,
  { action, resource }: ResourceAgentOperation,
  outcome: RawAgentRunResult,
): string | null {
  if (outcome.kind === "notSpawned") {
    const keepsState = outcome.transient || action === "monitor" || startedAt !== null;
    return keepsState ? outcome.why : null;
  }
  const isSystemdUnresponsive = outcome.kind === "timedOut" && resource.agent.class === "systemd" &&
    didOutputEndWaitingForSystemd(outcome.output);
  return isSystemdUnresponsive ? extractAgentExitReason(outcome.output) : null;
}

/**
 * Handles a probe or monitor that could not determine the resource's state. The resource is not
 * marked as failed. The problem is logged only the first time.
 */
function applyMissingResult(
  record: ExecutorResourceState,
  operation: ResourceAgentOperation,
  why: string,
  isLasting: boolean,
  { now }: OperationContext,
): OperationResultConsequences {
  const { action } = operation;
  const wasReported = record.monitorProblem !== null;
  record.monitorProblem = truncateWithEllipsis(why, MAX_SENT_EXPLANATION_LENGTH);
  if (action === "monitor") rescheduleMonitor(record, operation, now);
  else if (isLasting) record.state = "started";
  if (action === "probe" && record.state === "started") scheduleMonitors(record, now);
  return {
    events: wasReported ? [] : [{ kind: "notLooked", resource: record.id, action, why }],
    changesReport: !wasReported,
  };
}

/**
 * Treats a systemd service that crashes right after its start like a failed start: the monitor's
 * failure becomes a hard failure. This applies only if the option start-failure-is-fatal is set.
 */
function checkCrash(
  record: ExecutorResourceState,
  { action, resource }: ResourceAgentOperation,
  outcome: RawAgentRunResult,
  meaning: InterpretedAgentResult,
  { startFailureIsFatal, now }: OperationContext,
): InterpretedAgentResult {
  const crashed = action === "monitor" && resource.agent.class === "systemd" &&
    outcome.kind === "exited" && meaning.verdict !== "running" &&
    (didSystemdUnitCrashAtStart(outcome.output) || isCrashLoop(record, now));
  return crashed && startFailureIsFatal
    ? {
      ...meaning,
      severity: "hard",
      reason: `${meaning.reason || "the unit has stopped"}, right after its start`,
    }
    : meaning;
}

/**
 * The thresholds of a crash loop. A resource is in one if it has failed `failures` times, and the
 * last failure came within `uptime` milliseconds of its start. This replaces systemd's start limit,
 * whose default is five starts in ten seconds.
 */
const CRASH_LOOP: { readonly failures: number; readonly uptime: Millis } = {
  failures: 5,
  uptime: 2000,
};

/**
 * Whether the resource is in a crash loop: it has failed repeatedly, and has again exited soon
 * after its start. Any exit counts, including SIGKILL and a clean exit. The stored fail count does
 * not include the current failure yet, so 1 is added.
 */
const isCrashLoop = (record: ExecutorResourceState, now: Instant): boolean =>
  record.startedAt !== null && now - record.startedAt < CRASH_LOOP.uptime &&
  failcountOf(record) + 1 >= CRASH_LOOP.failures;

const stateOf = ({ state, promoted }: ExecutorResourceState): string => `${state} ${promoted}`;

/** Fails a monitor that finds a promotable instance in the wrong role. */
function checkRole(
  record: ExecutorResourceState,
  { action }: ResourceAgentOperation,
  meaning: InterpretedAgentResult,
): InterpretedAgentResult {
  if (action !== "monitor" || meaning.verdict !== "running" || !isPromotable(record)) {
    return meaning;
  }
  if (meaning.promoted === record.promoted) return meaning;
  const reason = `it is ${meaning.promoted ? "promoted and should not be" : "not promoted"}`;
  return { ...meaning, verdict: "failed", severity: "soft", reason: meaning.reason || reason };
}

/** True for a failed action with `on_fail = "ignore"`. A failed monitor stays visible instead. */
const isIgnored = (record: ExecutorResourceState, { meaning, entry, notBegun }: Result): boolean =>
  entry.action !== "monitor" && entry.action !== "notify" && meaning.verdict !== "done" &&
  !notBegun && policyOf(record, entry) === "ignore";

function applyAsSuccess(record: ExecutorResourceState, result: Result): readonly Event[] {
  const { meaning, entry, ended } = result;
  const events = apply(record, { ...result, meaning: { ...meaning, verdict: "done" } }, false);
  // An earlier failure that still awaits its recovery must remain the last failure.
  if (record.state !== "failed") recordOperationFailure(record, entry, false, ended.now);
  return events;
}

function apply(record: ExecutorResourceState, result: Result, repeated: boolean): readonly Event[] {
  if (!result.notBegun) record.monitorProblem = null;
  const { operation: { action }, meaning, entry, ended: { now } } = result;
  const good = meaning.verdict === "done";
  switch (action) {
    case "probe":
      return applyProbe(record, result);
    case "monitor":
      applyMonitor(record, result, repeated);
      return [];
    case "start":
    case "migrate_from":
      applyStart(record, result);
      return [];
    case "stop":
      applyStop(record, result);
      return [];
    case "demote":
      applyDemote(record, result);
      return [];
    case "promote":
    case "reload":
      if (action === "promote") record.promoted = true;
      if (good) applyRole(record, now);
      else applyFailure(record, result);
      return [];
    case "migrate_to":
      if (good) markResourceMigratedAway(record);
      else applyFailure(record, result);
      return [];
    case "notify":
      // As in Pacemaker, a failed notification is recorded in the history but has no other effect.
      if (!good) record.history = [...record.history.filter((old) => old.action !== action), entry];
      return [];
    case "announce":
      return [];
  }
}

function applyProbe(
  record: ExecutorResourceState,
  { meaning, entry, ended }: Result,
): readonly Event[] {
  const { now } = ended;
  const isRunning = meaning.verdict === "running" || meaning.verdict === "done";
  if (adoptUnmarkedBlock(record, { isRunning, promoted: meaning.promoted })) {
    // A DC that still runs hb 0.3.0 blocks only on these states.
    record.state = record.lastFailure?.action === "stop" ? "stopFailed" : "failed";
    record.promoted ||= meaning.promoted && isPromotable(record);
    if (isMonitored(record)) scheduleMonitors(record, now);
    return [];
  }
  // If the probe fails, a promoted instance stays recorded as promoted. The failure does not prove
  // that the instance was demoted.
  const staysPromoted = record.promoted && meaning.verdict === "failed";
  record.promoted = (meaning.promoted || staysPromoted) && isPromotable(record);
  switch (meaning.verdict) {
    case "running":
    case "done":
      record.state = "started";
      record.runningAs ??= record.config;
      record.startedAt ??= now;
      scheduleMonitors(record, now);
      return [{ kind: "adopted", resource: record.id }];
    case "stopped":
      markResourceStopped(record);
      // A hard error together with "stopped" means that the resource's software is not installed on
      // this node. Record a failure now, so that the DC does not try to start the resource here
      // later.
      if (isHardFailure(meaning)) recordOperationFailure(record, entry, true, now);
      return [];
    case "failed":
      record.state = "failed";
      record.runningAs ??= record.config;
      // After a daemon restart, the probe finds the failure that the monitor ignores or blocks on.
      if (record.startedAt !== null && isMonitored(record)) scheduleMonitors(record, now);
      else recordOperationFailure(record, entry, isHardFailure(meaning), now);
      return [];
  }
}

/** A monitor that keeps reporting the same failure increases the fail count only once. */
function applyMonitor(record: ExecutorResourceState, result: Result, repeated: boolean): void {
  const { operation, meaning, entry, ended: { now } } = result;
  rescheduleMonitor(record, operation, now);
  record.lastMonitorResults.set(monitorKeyOf(operation), resultKeyOf(meaning));
  if (meaning.verdict === "running") {
    if (!record.verdict.failsResource) markHealthy(record);
    return;
  }
  record.state = "failed";
  if (meaning.promoted && isPromotable(record)) record.promoted = true;
  if (!repeated) recordOperationFailure(record, entry, isHardFailure(meaning), now);
}

/**
 * Applies the result of a start. With Pacemaker's start-failure-is-fatal option, a failed start
 * bans the resource from this node.
 *
 * If the agent could not be executed at all, the resource stays stopped. If the cause was
 * temporary, such as a lack of memory, the fail count increases only by one.
 */
function applyStart(record: ExecutorResourceState, result: Result): void {
  const { operation, meaning, entry, ended, notBegun } = result;
  const { now, startFailureIsFatal } = ended;
  record.promoted = meaning.promoted && isPromotable(record);
  if (meaning.verdict === "done") {
    record.state = "started";
    record.migration = null;
    record.startedAt = now;
    return scheduleMonitors(record, now);
  }
  // If the agent could not be executed, nothing has changed on the host. The built-in virtual IP
  // agent is an exception. It may have added some addresses before it ran out of file descriptors.
  const isUntouched = notBegun && !isVirtualIp(operation.resource.agent);
  if (isUntouched && operation.action === "start" && record.state === "stopped") {
    markResourceStopped(record);
    return recordOperationFailure(record, entry, isHardFailure(meaning), now);
  }
  record.state = "failed";
  record.startedAt = null;
  const fatal = operation.action === "start" && startFailureIsFatal && !notBegun;
  recordOperationFailure(record, entry, fatal || isHardFailure(meaning), now);
}

function applyStop(record: ExecutorResourceState, { meaning, entry, ended }: Result): void {
  clearMonitorScheduleAndResults(record);
  if (meaning.verdict !== "done") {
    record.state = "stopFailed";
    record.promoted ||= meaning.promoted && isPromotable(record);
    return recordOperationFailure(record, entry, true, ended.now);
  }
  markResourceStopped(record);
  record.addressConflicts.clear();
}

/**
 * Applies the result of a demotion.
 *
 * If the demotion failed, the instance may be promoted until a stop or a probe proves otherwise.
 *
 * If the demotion succeeded, a resource that had already failed stays failed. The exception is a
 * failure with `on_fail = "demote"`, which the demotion repairs.
 */
function applyDemote(record: ExecutorResourceState, result: Result): void {
  const { meaning, entry, ended: { now } } = result;
  if (meaning.verdict !== "done") {
    record.state = "failed";
    clearMonitorScheduleAndResults(record);
    return recordOperationFailure(record, entry, isHardFailure(meaning), now);
  }
  record.promoted = false;
  const failure = record.state === "failed" ? record.lastFailure : null;
  if (failure !== null && policyOf(record, failure) !== "demote") {
    return clearMonitorScheduleAndResults(record);
  }
  applyRole(record, now);
}

function applyRole(record: ExecutorResourceState, now: Instant): void {
  record.state = "started";
  scheduleMonitors(record, now);
}

function applyFailure(record: ExecutorResourceState, { meaning, entry, ended }: Result): void {
  record.state = "failed";
  recordOperationFailure(record, entry, isHardFailure(meaning), ended.now);
}

/**
 * Returns the events to log for a finished operation. There are none for probes, or for successful
 * monitors and notifications.
 */
function eventsOf(
  record: ExecutorResourceState,
  { operation, meaning, entry }: Result,
): readonly Event[] {
  const { action, reason, took, interval } = entry;
  const good = meaning.verdict === "done" || meaning.verdict === "running";
  const quiet = action === "probe" || (good && (action === "monitor" || action === "notify"));
  if (quiet) return [];
  const fields = { resource: record.id, action, good, meaning: meaning.text, reason, took };
  if (good) return [{ kind: "operation", ...fields }];
  const failure = { ...actualAndExpectedOcfStatus(operation, meaning, record.promoted), interval };
  return [{ kind: "operation", ...fields, failure }];
}

function recordAddressConflicts(
  record: ExecutorResourceState,
  outcome: RawAgentRunResult,
): readonly Event[] {
  if (outcome.kind !== "exited") return [];
  return outcome.notes.map(({ address, mac }) => {
    if (mac === null) record.addressConflicts.delete(address);
    else record.addressConflicts.set(address, mac);
    return { kind: "addressAnswered", resource: record.id, address, mac };
  });
}

const resultKeyOf = ({ verdict, status, text }: InterpretedAgentResult): string =>
  `${verdict} ${status} ${text}`;

/** Whether a recurring monitor has the same result as in its previous run. */
const isRepeated = (
  record: ExecutorResourceState,
  operation: ResourceAgentOperation,
  meaning: InterpretedAgentResult,
): boolean =>
  operation.action === "monitor" &&
  record.lastMonitorResults.get(monitorKeyOf(operation)) === resultKeyOf(meaning);
