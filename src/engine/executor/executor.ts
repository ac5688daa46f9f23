/**
 * Runs the resource operations on this node (Pacemaker: local executor), and builds the node's
 * report.
 */
import { assert } from "../../base/mod.ts";
import {
  type AgentAction,
  asInstant,
  type DispatchedActionId,
  type DispatchedActionName,
  EffectQueue,
  type Event,
  type FailureClearReason,
  type Instant,
  instantAfter,
  type LiveState,
  NEVER,
  type NodeName,
  type ResourceConfig,
  type ResourceId,
  type ResourceReport,
  type StopPurpose,
} from "../../model/mod.ts";
import { actionTimeoutOf } from "./agent/agent_traits.ts";
import { areAllChangedResourcesBusy, ResourceReportDeltaTracker } from "./changes.ts";
import { resourceIdWithoutInstanceNumber } from "./clone_traits.ts";
import {
  applyCancelledOperation,
  applyOperationResult,
  type OperationResultConsequences,
} from "./apply_result.ts";
import {
  actionAppliesResourceConfig,
  crmMetaVariablesKeptAfterStart,
  liveMigrationOf,
  type RequestedResourceAction,
  shouldCancelRunningAction,
  shouldKeepCrmMetaVariables,
} from "./requested_action.ts";
import { ResourceFailureClearer } from "./failure/failure_clearing.ts";
import type { Backend } from "./monitoring/backends.ts";
import { HealthCheckScheduler } from "./monitoring/health_checks.ts";
import { isUnproven, proveByPeer } from "./monitoring/unproven_check.ts";
import { interpretAgentOutcome } from "./agent/exit_status.ts";
import {
  clearMonitorScheduleAndResults,
  findDueMonitor,
  monitorsDueAt,
  scheduleImmediateMonitor,
  scheduleMonitors,
} from "./monitoring/monitors.ts";
import type { ExecutorEffect, FinishedOperation, ResourceAgentOperation } from "./operation.ts";
import { AgentOperationFactory } from "./operation_factory.ts";
import {
  type ExecutorResourceState,
  hasResourceFinishedStopping,
  isBlockedByFailedStop,
  isRunningUnpromoted,
  isStaleActionFromDc,
  keepDefinitionOfRemovedResource,
  markResourceStopped,
  mayResourceBeActive,
  newExecutorResourceState,
  pendingActionOf,
} from "./resource_record.ts";
import type { ResourceExecutorConfig } from "./executor_rules.ts";
import {
  MANUAL_CONTROL_UNMANAGED,
  resourceReportOf,
  resourceStatesToSave,
  restoreSavedResourceState,
  type SavedResourceState,
  type SavedResourceStates,
} from "./resource_report.ts";
import { PausedMonitors, type ResourceIdPredicate } from "./monitoring/paused_monitors.ts";
import type { UnitRestart } from "./monitoring/unit_restart.ts";
import { type LocalResource, localResourceOf } from "./local_resource.ts";
import { nextStopActionsWithoutDc } from "./local_stop.ts";
import { findFormerNames, sharesAgentWithRemovedResource, unrelatedResources } from "./orphans.ts";
import type { LocalStopOrDemoteStep } from "./stop_order.ts";
import { reprobeDueAt } from "./failure/failed_stop.ts";
import { OperationQueue } from "./operation_queue.ts";

export class Executor {
  readonly #records = new Map<ResourceId, ExecutorResourceState>();
  readonly #byOperation = new Map<number, ExecutorResourceState>();
  readonly #changes = new ResourceReportDeltaTracker();
  readonly #paused = new PausedMonitors();
  readonly #workload = new OperationQueue();
  /** The maximum number of agents that run concurrently. */
  maxConcurrentAgents = Infinity;
  readonly #effects = new EffectQueue<ExecutorEffect>();
  readonly #checks: HealthCheckScheduler = new HealthCheckScheduler({
    run: (record, check, detectsRestart) =>
      this.#runForHealthCheck(this.#operations.checkAttempt(record, check, detectsRestart)),
    monitor: (record, monitor) =>
      this.#runForHealthCheck(this.#operations.monitor(record, monitor)),
    cancel: (operation) => this.#effects.push({ kind: "cancelAgent", operation }),
    isPaused: (record) => this.#paused.isPaused(record),
    backendsOf: (record) => this.#backendsOf(record),
    mayEndStartEarly: ({ id }) => this.#rules.earlyStarts?.has(id) === true,
    changed: (record, events) => this.#noteChange(record, events),
    finish: (record, end, now) => this.#conclude(record, end, now),
    save: () => this.#saved += 1,
  });
  readonly #failures = new ResourceFailureClearer({
    isRetryEnabled: () => this.#rules.retryFailed,
    changed: (record, events) => this.#noteChange(record, events),
    save: () => this.#saved += 1,
  });
  readonly #operations = new AgentOperationFactory(() => this.#rules);
  #saved = 0;
  /** The time of the last call of `tick` or `finished`. */
  #lastInput = asInstant(0);
  #rules: ResourceExecutorConfig;

  constructor(
    rules: ResourceExecutorConfig,
    saved: SavedResourceStates,
    private readonly digest: (resource: ResourceConfig) => string,
  ) {
    this.#rules = rules;
    for (const [config, clone] of rules.instances) {
      this.#records.set(config.id, newExecutorResourceState(config, clone));
    }
    for (const [id, savedResource] of Object.entries(saved)) {
      this.#restore(id as ResourceId, savedResource);
    }
    this.#checks.configure(this.#records.values());
  }

  #backendsOf({ id }: ExecutorResourceState): readonly Backend[] {
    return (this.#rules.backends?.get(id) ?? []).flatMap((backend) => {
      const record = this.#records.get(backend);
      if (!record?.config) return [];
      return { record, startTimeout: actionTimeoutOf(record.config, "start", this.#rules.agents) };
    });
  }

  #restore(id: ResourceId, savedResource: SavedResourceState): void {
    const record = this.#records.get(id) ??
      (savedResource.running && newExecutorResourceState({ ...savedResource.running, id }, null));
    if (!record) return;
    if (!this.#records.has(id)) record.config = null;
    restoreSavedResourceState(record, savedResource);
    this.#records.set(id, record);
  }

  /**
   * Applies a new configuration. New resources are probed. A resource that is no longer configured
   * is still tracked until it has stopped.
   */
  configure(rules: ResourceExecutorConfig, now: Instant): void {
    this.#rules = rules;
    const wanted = new Map(rules.instances.map((each) => [each[0].id, each]));
    for (const record of this.#records.values()) {
      const before = record.config;
      const [config, clone] = wanted.get(record.id) ?? [null, record.clone];
      record.config = config;
      record.clone = clone;
      keepDefinitionOfRemovedResource(record, before);
      if (isUnproven(record)) this.#saved += 1;
      // Report each running resource to the DC again, because the new configuration may change its
      // report. The report includes a digest of the resource's configuration and whether a reload
      // can apply the change.
      if (record.runningAs !== null) this.#changes.note(record);
      if (record.config !== before && record.state === "started") scheduleMonitors(record, now);
    }
    for (const [id, [config, clone]] of wanted) {
      if (this.#records.has(id)) continue;
      const record = newExecutorResourceState(config, clone);
      this.#records.set(id, record);
      this.#changes.noteAdded(id);
      this.#changes.note(record);
    }
    this.#dropRemoved(this.#records.values());
    this.#checks.configure(this.#records.values());
  }

  /** Increases with each change that must be reported to the other nodes. */
  get version(): number {
    return this.#changes.version;
  }

  /** Increases with each change that must be saved to survive a daemon restart. */
  get savedVersion(): number {
    return this.#saved;
  }

  /**
   * Executes an action that the DC has sent. Ignores the action if it is a duplicate or outdated.
   */
  order(
    id: ResourceId,
    action: DispatchedActionName,
    instruction: DispatchedActionId,
    meta: Readonly<Record<string, string>> = {},
    purpose?: StopPurpose,
  ): void {
    const record = this.#records.get(id);
    if (record === undefined || isStaleActionFromDc(record, instruction)) return;
    record.instruction = { ...instruction, finished: false };
    this.#changes.note(record);
    this.#begin(record, { action, meta, purpose });
  }

  /**
   * Skips an action that the DC has sent. Reports it as finished without executing it, so that the
   * DC computes a new plan.
   */
  decline(id: ResourceId, instruction: DispatchedActionId): void {
    const record = this.#records.get(id);
    if (record === undefined || isStaleActionFromDc(record, instruction)) return;
    record.instruction = { ...instruction, finished: true };
    this.#changes.note(record);
  }

  /**
   * Stops this node's resources without a DC. Each call begins the stops and demotions that can run
   * next. Resources for which `spared` returns true keep running.
   *
   * @returns true once no resource is left to stop.
   */
  stopLocally(order: readonly LocalStopOrDemoteStep[], spared: ResourceIdPredicate): boolean {
    const records = [...this.#records.values()].filter(({ id }) => !spared(id));
    for (const [record, action] of nextStopActionsWithoutDc(order, records)) {
      this.#begin(record, { action, meta: {}, isLocal: true, purpose: "final" });
    }
    return records.every(hasResourceFinishedStopping);
  }

  /** Stops a resource without a DC, even if it counts as stopped. */
  stopFinally(id: ResourceId): void {
    const record = this.#records.get(id);
    if (record) this.#begin(record, { action: "stop", meta: {}, isLocal: true, purpose: "final" });
  }

  markInterrupted(id: ResourceId, mark: ResourceReport["interrupted"]): void {
    const record = this.#records.get(id);
    if (record === undefined || record.interrupted === mark) return;
    record.interrupted = mark;
    this.#changes.note(record);
  }

  /** Resources that run, may run, or are being started or stopped. */
  active(): readonly ResourceId[] {
    return [...this.#records.values()].filter(mayResourceBeActive).map(({ id }) => id);
  }

  /** Returns the ids of all resources and clone instances that this node knows. */
  ids(): readonly ResourceId[] {
    return [...this.#records.keys()];
  }

  unrelatedTo(ids: ReadonlySet<ResourceId>): readonly ResourceId[] {
    return unrelatedResources(ids, [...this.#records.values()]);
  }

  /** The active resources, and those whose probe has not finished. */
  notStopped(): readonly ResourceId[] {
    return [...this.#records.values()]
      .filter((record) => record.state === "unknown" || mayResourceBeActive(record)).map(({ id }) =>
        id
      );
  }

  /** Whether any resource is still in the state "unknown". */
  get isProbing(): boolean {
    return this.#records.values().some(({ state }) => state === "unknown");
  }

  get isStopping(): boolean {
    return this.#records.values().some((record) => pendingActionOf(record) === "stop");
  }

  /** Probes stopped resources again, because an administrator may have started them manually. */
  reprobe(which: (id: ResourceId, manualControl: string | undefined) => boolean): void {
    for (const record of this.#records.values()) {
      if (record.state !== "stopped" || record.running !== null) continue;
      if (!which(record.id, record.manualControl)) continue;
      record.state = "unknown";
      this.#changes.note(record);
    }
  }

  /**
   * Updates each resource's `manualControl` field. The field is a hash of the conditions that allow
   * a manual start, such as maintenance mode. It is unset if none applies. The node sends it to the
   * DC with each stopped resource; see `engine/node/resources/manual_control.ts`.
   */
  tagManualControl(tagOf: (id: ResourceId) => string | undefined): void {
    for (const record of this.#records.values()) {
      const tag = tagOf(record.id);
      if (tag === record.manualControl) continue;
      // The last monitor of a resource that is managed again may precede a manual move.
      if (record.manualControl === MANUAL_CONTROL_UNMANAGED && record.state === "started") {
        this.#paused.requireProbe(record);
        record.isUnmonitored = true;
      }
      this.#changes.note(record);
      record.manualControl = tag;
      if (tag === undefined) record.live = undefined;
    }
  }

  /** Ignores a result that arrives after the manual control has ended. */
  noteLiveState(id: ResourceId, live: LiveState): void {
    const record = this.#records.get(id);
    if (record?.manualControl === undefined || record.live === live) return;
    record.live = live;
    this.#changes.note(record);
  }

  localResources(which: ResourceIdPredicate): readonly LocalResource[] {
    return [...this.#records.values()].filter(({ id }) => which(id)).map(localResourceOf);
  }

  /**
   * Marks started resources as unmonitored while maintenance pauses their monitors. `isInDoubt`
   * must return true if another node also reports running the resource. The resource is then probed
   * once, to check whether it still runs here.
   */
  verifyUnmonitored(isInDoubt: (id: ResourceId) => boolean): void {
    for (const record of this.#records.values()) {
      const wasUnmonitored = record.isUnmonitored;
      const isUnverified = record.state === "started" &&
        (this.#paused.isPaused(record) || (wasUnmonitored && pendingActionOf(record) === "probe"));
      record.isUnmonitored = isUnverified && !isInDoubt(record.id);
      if (record.isUnmonitored === wasUnmonitored) continue;
      if (wasUnmonitored && isUnverified) record.state = "unknown";
      this.#changes.note(record);
    }
  }

  reportOf(id: ResourceId, now: Instant): ResourceReport | undefined {
    const record = this.#records.get(id);
    return record && resourceReportOf(record, this.#rules.agents, this.digest, now);
  }

  /** A report's `busy` omits monitors. */
  isMonitoring(id: ResourceId): boolean {
    return this.#records.get(id)?.running?.operation.action === "monitor";
  }

  /** Whether the resource is running and healthy, and is neither promoted nor being promoted. */
  isUnpromoted(id: ResourceId): boolean {
    const record = this.#records.get(id);
    return record !== undefined && isRunningUnpromoted(record);
  }

  /** Whether the resource is starting or healthy, and no stop or probe is pending. */
  isMeantToRun(id: ResourceId): boolean {
    const record = this.#records.get(id);
    if (record === undefined || this.#paused.isPaused(record)) return false;
    const busy = pendingActionOf(record);
    if (busy === "start") return record.next === null;
    return record.state === "started" && record.running?.operation.action !== "stop" &&
      (busy === null || busy === "announce" || busy === "notify" || busy === "reload");
  }

  /** Returns the resources whose stop has failed and that have no operation in progress. */
  stuck(): readonly ResourceId[] {
    return [...this.#records.values()].filter(isBlockedByFailedStop).map(({ id }) => id);
  }

  /**
   * Clears the failures of a resource, and probes it again unless it is healthy.
   * @param id the resource, or null for all resources.
   */
  cleanUp(id: ResourceId | null, why: FailureClearReason = "cleanup"): void {
    const named = id === null ? undefined : this.#records.get(id);
    if (named !== undefined) return this.#failures.cleanUp(named, why);
    // The instances of a globally unique clone are stored as `web:0`, `web:1`, …, so compare their
    // base names.
    for (const record of this.#records.values()) {
      if (id === null || resourceIdWithoutInstanceNumber(record.id) === id) {
        this.#failures.cleanUp(record, why);
      }
    }
  }

  /** Makes the resource's monitor due immediately, because one of its processes has exited. */
  noteProcessExit(id: ResourceId, now: Instant): void {
    const record = this.#records.get(id);
    if (record === undefined) return;
    scheduleImmediateMonitor(record, now);
    this.#checks.noteProcessExit(record, now);
  }

  /**
   * Clears the failed probes, starts and health checks of those resources that are stopped. Call it
   * when the cause may be gone: an interface regains its carrier, or readiness passes again.
   */
  noteReady(resources: ReadonlySet<string>): void {
    for (const record of this.#records.values()) {
      if (resources.has(resourceIdWithoutInstanceNumber(record.id))) {
        this.#failures.noteReady(record);
      }
    }
  }

  /** Takes the reports of a peer that has the same configuration. */
  notePassedChecks(reports: Readonly<Record<ResourceId, ResourceReport>>): void {
    for (const [id, report] of Object.entries(reports)) {
      const record = this.#records.get(id as ResourceId);
      if (record !== undefined && proveByPeer(record, report)) this.#saved += 1;
    }
  }

  notePeerReports(
    peer: NodeName,
    reports: Readonly<Record<ResourceId, ResourceReport>>,
    now: Instant,
  ): void {
    for (const [id, report] of Object.entries(reports)) {
      const record = this.#records.get(id as ResourceId);
      if (record === undefined) continue;
      if (report.state === "started") this.#forgetReboot(record);
      this.#failures.notePeerReport(record, report);
      this.#checks.notePeerReport(record, peer, report, now);
    }
  }

  /** Remembers a live migration to this node, which may leave the resource here if its source fails. */
  noteMigration(id: ResourceId, source: NodeName): void {
    const record = this.#records.get(id);
    if (record?.state !== "stopped" || record.migration !== null) return;
    record.migration = { kind: "from", node: source };
    this.#changes.note(record);
  }

  notePeerLoss(peer: NodeName): void {
    this.#checks.forgetPeer(peer);
  }

  /**
   * Sets the resources whose monitors are paused. If a resource was paused and no longer matches
   * `which`, it is probed.
   */
  pauseMonitors(which: ResourceIdPredicate): void {
    const resumed = new Set(this.#paused.pause(which, this.#records.values()).map(({ id }) => id));
    for (const record of this.#records.values()) {
      this.#failures.noteMaintenance(record, which(record.id));
      if (!which(record.id)) this.#forgetReboot(record);
    }
    this.reprobe((id) => resumed.has(id));
  }

  #forgetReboot(record: ExecutorResourceState): void {
    if (!record.stoppedByReboot) return;
    record.stoppedByReboot = false;
    this.#changes.note(record);
    this.#saved += 1;
  }

  #begin(record: ExecutorResourceState, requested: RequestedResourceAction): void {
    if (record.running === null) return this.#execute(record, requested);
    record.next = requested;
    this.#changes.note(record);
    if (shouldCancelRunningAction(record.running.operation.action, requested.action)) {
      this.#cancel(record);
    }
  }

  #cancel(record: ExecutorResourceState): void {
    if (record.running === null || record.running.cancelled) return;
    // The agent may have succeeded already, so that the operation is only waiting for the health
    // check. In that case, finish the operation instead of cancelling it.
    const succeeded = this.#checks.interrupt(record);
    if (succeeded !== null) return this.#conclude(record, succeeded, this.#lastInput);
    record.running.cancelled = true;
    const { id, action } = record.running.operation;
    if (this.#workload.withdraw(id)) {
      this.#end(record, action, applyCancelledOperation(record, action));
    } else this.#effects.push({ kind: "cancelAgent", operation: id });
  }

  #execute(record: ExecutorResourceState, requested: RequestedResourceAction): void {
    const { action, meta } = requested;
    if (action === "start") this.#failures.noteStart(record);
    if (shouldKeepCrmMetaVariables(action)) record.meta = crmMetaVariablesKeptAfterStart(meta);
    const operation = this.#operations.action(record, requested);
    if (actionAppliesResourceConfig(action)) {
      // Record the resource's new configuration before the agent runs. The service may use that
      // configuration as soon as the operation begins.
      record.runningAs = operation.resource;
      record.addressConflicts.clear();
      this.#saved += 1;
    }
    record.migration = liveMigrationOf(requested) ?? record.migration;
    if (action !== "notify" && action !== "announce") {
      clearMonitorScheduleAndResults(record);
      this.#checks.reset(record);
    }
    this.#run(record, operation);
    this.#changes.note(record);
  }

  #run(record: ExecutorResourceState, operation: ResourceAgentOperation, isRetry = false): void {
    assert(record.running === null, "a resource has one operation at a time");
    record.running = { operation, cancelled: false, needsRecheck: false, isRetry };
    this.#byOperation.set(operation.id, record);
    this.#workload.submit(operation);
  }

  /**
   * Runs an agent operation on behalf of a health check, and returns the operation's id. It may run
   * concurrently with another operation on the same resource.
   */
  #runForHealthCheck(operation: ResourceAgentOperation): number {
    this.#effects.push({ kind: "runAgent", operation });
    return operation.id;
  }

  finished(end: FinishedOperation, now: Instant): void {
    this.#lastInput = now;
    const { operation, outcome } = end;
    const restart = outcome.kind === "notSpawned" ? undefined : outcome.restart;
    if (restart !== undefined) this.#noteRestart(operation, restart, now);
    if (this.#checks.finished(end, now)) return;
    const record = this.#byOperation.get(operation);
    if (record === undefined || record.running === null) return;
    const { operation: done, cancelled, isRetry } = record.running;
    this.#workload.end(operation);
    if (isRetry && !cancelled) {
      this.#byOperation.delete(operation);
      record.running = null;
      if (record.config !== null) this.#failures.noteRepeatedProbe(record, end, now);
      if (record.next !== null) this.#runNextOrFinish(record, "probe");
      return this.#dropRemoved([record]);
    }
    if (outcome.kind === "timedOut" && restart && now < (record.restart?.until ?? now)) {
      // The monitor waits for the unit's job, which may take longer than the monitor's timeout.
      this.#end(record, done.action, applyCancelledOperation(record, done.action));
      return scheduleImmediateMonitor(record, now);
    }
    this.#checks.noteOperation(done, now);
    if (cancelled || record.config?.check === undefined) return this.#conclude(record, end, now);
    const succeeded =
      interpretAgentOutcome(done.resource.agent, done.action, outcome).verdict === "done";
    if (succeeded && this.#checks.withhold(record, done, end, now)) return;
    // The service may still be starting up in two cases:
    // - A probe found it running after a daemon restart interrupted its start.
    // - It was demoted or reloaded, which may restart it.
    const mayBeStarting = done.action === "probe"
      ? record.runningAs !== null && record.startedAt === null
      : done.action === "demote" || done.action === "reload";
    this.#conclude(record, end, now);
    if (mayBeStarting && record.state === "started" && record.running === null) {
      this.#checks.awaitStartup(
        record,
        actionTimeoutOf(done.resource, "start", this.#rules.agents),
        now,
      );
    }
  }

  /** Logs a restart outside of hb once, and begins its start timeout. */
  #noteRestart(operation: number, { began, age }: UnitRestart, now: Instant): void {
    const record = this.#byOperation.get(operation) ?? this.#checks.recordOf(operation);
    if (!record?.config || began <= (record.restart?.began ?? -Infinity)) return;
    const timeout = actionTimeoutOf(record.config, "start", this.#rules.agents);
    record.restart = { began, until: instantAfter(now, timeout - age) };
    this.#effects.emit({ kind: "unitRestarted", resource: record.id, timeout });
    this.#checks.noteRestart(record, record.restart.until, now);
  }

  #conclude(
    record: ExecutorResourceState,
    { outcome, wall, took }: FinishedOperation,
    now: Instant,
  ): void {
    assert(record.running !== null, "only a running operation can finish");
    const { operation: done, cancelled, needsRecheck } = record.running;
    const { startFailureIsFatal } = this.#rules;
    const ended = { wall, took, now, startFailureIsFatal, isPaused: this.#paused.isPaused(record) };
    const isAdoption = done.action === "probe" && record.runningAs === null;
    const conclusion = cancelled
      ? applyCancelledOperation(record, done.action)
      : applyOperationResult(record, done, outcome, ended);
    this.#end(record, done.action, conclusion);
    if (needsRecheck) scheduleImmediateMonitor(record, now);
    if (record.state === "started") this.#forgetReboot(record);
    if (done.action === "start") this.#checks.noteStarted(record, now);
    if (isAdoption && record.state === "started") this.#adoptOrphans(record, done.resource);
    if (done.action !== "stop" || (record.config !== null && done.resource.id === record.id)) {
      return;
    }
    // Stopping a former name proves nothing about the current one, and may have stopped others.
    this.reprobe((id) => id === record.id);
    for (const other of this.#records.values()) {
      if (sharesAgentWithRemovedResource(other, done.resource)) {
        scheduleImmediateMonitor(other, now);
      }
    }
  }

  /**
   * Drops the former names of a service without stopping it. An edited resource keeps its former
   * definition, so that the DC restarts it and its dependents as after any other edit.
   */
  #adoptOrphans(record: ExecutorResourceState, probed: ResourceConfig): void {
    const found = findFormerNames(probed, [...this.#records.values()]);
    if (found === null) return;
    if (found.isEdited) record.runningAs = found.from;
    for (const orphan of found.orphans) {
      this.#cancel(orphan);
      clearMonitorScheduleAndResults(orphan);
      markResourceStopped(orphan);
      this.#noteChange(orphan, [{ kind: "renamed", resource: record.id, from: orphan.id }]);
    }
    this.#dropRemoved(found.orphans);
  }

  #noteChange(record: ExecutorResourceState, events: readonly Event[]): void {
    this.#effects.emit(...events);
    this.#changes.note(record);
    if (events.length > 0) this.#saved += 1;
  }

  #end(
    record: ExecutorResourceState,
    done: AgentAction,
    { events, changesReport }: OperationResultConsequences,
  ): void {
    keepDefinitionOfRemovedResource(record, record.running?.operation.resource ?? null);
    if (record.running !== null) this.#byOperation.delete(record.running.operation.id);
    record.running = null;
    if (done === "start" || done === "stop") this.#paused.noteProbe(record);
    this.#effects.emit(...events);
    if (changesReport || done !== "monitor") {
      this.#changes.note(record);
      this.#saved += 1;
    }
    this.#runNextOrFinish(record, done);
    this.#failures.noteMaintenance(record, this.#paused.isInMaintenance(record));
    this.#dropRemoved([record]);
  }

  /**
   * Begins the resource's queued operation. If there is none, marks the action that the DC ordered
   * as finished.
   */
  #runNextOrFinish(record: ExecutorResourceState, done: AgentAction): void {
    if (record.next !== null) {
      const next = record.next;
      record.next = null;
      // Skip the queued action if the resource no longer has a definition. That happens if it was
      // removed from the configuration and has just stopped.
      if ((record.config ?? record.runningAs) !== null) return this.#execute(record, next);
    }
    if (record.instruction !== null && done !== "monitor" && done !== "probe") {
      record.instruction = { ...record.instruction, finished: true };
    }
  }

  /** Clears outdated failures, and starts the probes and monitors that are due. */
  tick(now: Instant): void {
    this.#lastInput = now;
    for (const record of this.#records.values()) {
      this.#failures.tick(record, now);
      // Probes and monitors wait for the agents' meta-data, which provides their timeouts.
      if (this.#rules.areAgentsKnown) this.#monitorIfDue(record, now);
    }
    this.#checks.tick(now);
  }

  #monitorIfDue(record: ExecutorResourceState, now: Instant): void {
    const isUnknown = record.state === "unknown" || this.#paused.needsProbe(record);
    if (isUnknown && record.running === null) {
      this.#paused.noteProbe(record);
      this.#run(record, this.#operations.probe(record));
      return this.#changes.note(record);
    }
    const due = findDueMonitor(record, now);
    const repeatsProbe = this.#reprobeDueAt(record) <= now ||
      (record.retry?.cause === "probe" && record.retry.stage === "due" && record.running === null);
    if ((due === null && !repeatsProbe) || this.#paused.isPaused(record)) return;
    if (due !== null) this.#run(record, this.#operations.monitor(record, due));
    else this.#run(record, this.#operations.probe(record), true);
  }

  #reprobeDueAt(record: ExecutorResourceState): Instant {
    return this.#rules.retryFailed ? reprobeDueAt(record) : NEVER;
  }

  deadline(): Instant {
    let earliest = NEVER;
    for (const record of this.#records.values()) {
      const due = this.#rules.areAgentsKnown
        ? Math.min(monitorsDueAt(record), this.#reprobeDueAt(record))
        : NEVER;
      const isNext = due < earliest && !this.#paused.isPaused(record);
      earliest = Math.min(
        earliest,
        this.#failures.deadline(record),
        isNext ? due : NEVER,
      ) as Instant;
    }
    return Math.min(earliest, this.#workload.deadline, this.#checks.deadline()) as Instant;
  }

  /** Returns the changes since version `base`, or the full report if `base` is 0. */
  changesSince(base: number, now: Instant): {
    readonly resources: Readonly<Record<ResourceId, ResourceReport>>;
    readonly gone: readonly ResourceId[];
  } {
    const { records, gone } = this.#changes.since(base, this.#records.values());
    // A former name lingers until its last monitor ends. Its service has not stopped.
    const lingers = (record: ExecutorResourceState): boolean =>
      record.config === null && record.state === "stopped" && pendingActionOf(record) === null;
    const reports = records.filter((record) => !lingers(record)).map((record) =>
      [record.id, resourceReportOf(record, this.#rules.agents, this.digest, now)] as const
    );
    const dropped = records.filter(lingers).map(({ id }) => id);
    return { resources: Object.fromEntries(reports), gone: [...gone, ...dropped] };
  }

  /**
   * True if every resource that has changed since report version `base` has an operation in
   * progress.
   */
  hasOnlyPendingSince(base: number): boolean {
    return areAllChangedResourcesBusy(this.#changes.since(base, this.#records.values()));
  }

  saved(): SavedResourceStates {
    return resourceStatesToSave([...this.#records.values()]);
  }

  drain(now: Instant): readonly ExecutorEffect[] {
    const begun = this.#workload.begin(this.maxConcurrentAgents, now);
    this.#effects.push(...begun.map((operation) => ({ kind: "runAgent", operation } as const)));
    return this.#effects.drain();
  }

  /** Deletes the records of resources that were removed from the configuration and have stopped. */
  #dropRemoved(records: Iterable<ExecutorResourceState>): void {
    for (const record of records) {
      if (record.config !== null || record.state !== "stopped" || record.running !== null) continue;
      this.#records.delete(record.id);
      this.#changes.noteRemoved(record.id);
      this.#saved += 1;
    }
  }
}
