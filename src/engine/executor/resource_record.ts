/**
 * The executor's record of one local resource: its state, and its running and queued operations.
 */
import { assert } from "../../base/mod.ts";
import {
  type AgentAction,
  compareEpochs,
  type DispatchedActionId,
  type FailedResourceRetryStatus,
  type FinishedOperationReport,
  formatAgentRef,
  type Instant,
  type LiveMigrationReport,
  type Millis,
  type OperationFailCountRecord,
  type ResourceConfig,
  type ResourceId,
  type ResourceReport,
  type ResourceState,
} from "../../model/mod.ts";
import type { RetryBackoff } from "./failure/backoff.ts";
import {
  type CheckVerdict,
  next,
  NO_VERDICT,
  type VerdictEvent,
} from "./monitoring/check_verdict.ts";
import type { EffectiveCloneMetaAttributes } from "./clone_traits.ts";
import { actionAppliesResourceConfig, type RequestedResourceAction } from "./requested_action.ts";
import type { ResourceAgentOperation } from "./operation.ts";

/** The mutable state of one local resource. Only the `Executor` changes it. */
export interface ExecutorResourceState {
  readonly id: ResourceId;
  /**
   * The configured definition. Null if the resource was removed from the configuration and must be
   * stopped.
   */
  config: ResourceConfig | null;
  /**
   * The meta attributes of the clone that contains the resource. Null if the resource is not
   * cloned.
   */
  clone: EffectiveCloneMetaAttributes | null;
  /** The definition with which the resource was started. Null if it is not running. */
  runningAs: ResourceConfig | null;
  state: ResourceState;
  /** True if the resource is promoted, or might be. */
  promoted: boolean;
  migration: LiveMigrationReport | null;
  startedAt: Instant | null;
  /** The last restart outside of hb (`UnitRestart`), and the end of its start timeout. */
  restart: { readonly began: Millis; readonly until: Instant } | null;
  /**
   * The additional `CRM_meta` variables that the agent received at the start, such as the clone
   * instance number.
   */
  meta: Readonly<Record<string, string>>;
  /**
   * The agent operation that is running now. A resource runs at most one at a time, so the queued
   * action in `next` waits until it ends.
   */
  running: RunningOperation | null;
  next: RequestedResourceAction | null;
  instruction: (DispatchedActionId & { readonly finished: boolean }) | null;
  failures: readonly OperationFailCountRecord[];
  failedAt: Instant | null;
  /** When the last probe after a failed stop ended. */
  reprobedAt?: Instant;
  lastFailure: FinishedOperationReport | null;
  /** A hash of the configuration that the resource had when it last failed. */
  failedAs: string | null;
  /** The failures from before maintenance, while it lasts; see `failure/provisional.ts`. */
  baseline: FailureBaseline | null;
  backoff: RetryBackoff | null;
  interrupted?: ResourceReport["interrupted"];
  live?: ResourceReport["live"];
  lockedOut?: ResourceReport["lockedOut"];
  agentProblem?: ResourceReport["agentProblem"];
  stoppedByReboot?: ResourceReport["stoppedByReboot"];
  /** When the back-off after a failed promotion ends. `NEVER` until the instance runs again. */
  promotableAt: Instant | null;
  /** Only `updateVerdict` replaces it. */
  readonly verdict: CheckVerdict;
  /**
   * When and why hb will retry the failed resource. Null if no retry is planned. The executor
   * recomputes it on every tick, from the resource's failures and its retry delay.
   */
  retry: FailedResourceRetryStatus | null;
  /**
   * Set while an administrator may start the resource manually, for example during maintenance. The
   * string encodes the conditions that allow it, such as which nodes are in maintenance. This node
   * reports it to the DC while the resource is stopped.
   */
  manualControl: string | undefined;
  /**
   * True if the resource was last known as "started", but its monitors are paused, so that it may
   * have stopped unnoticed.
   */
  isUnmonitored: boolean;
  history: readonly FinishedOperationReport[];
  /**
   * Address conflicts: maps each affected virtual IP to the MAC address of the other host that
   * replies for it.
   */
  readonly addressConflicts: Map<string, string>;
  /** The reason why the last probe or monitor produced no result. Null if it produced one. */
  monitorProblem: string | null;
  /**
   * The time of each monitor's next run. The key combines the monitor's interval, depth and role.
   */
  readonly monitorDueAt: Map<string, Instant>;
  /** The last result of each monitor. The key combines the monitor's interval, depth and role. */
  readonly lastMonitorResults: Map<string, string>;
  /**
   * The version of this node's report in which the resource last changed.
   * `ResourceReportDeltaTracker` counts these versions.
   */
  changedIn: number;
}

type FailureBaseline = Readonly<
  Pick<ExecutorResourceState, "failures" | "failedAt" | "lastFailure" | "failedAs">
>;

interface RunningOperation {
  readonly operation: ResourceAgentOperation;
  cancelled: boolean;
  /**
   * True if one of the service's processes exited during this operation. The operation's result may
   * then be outdated, so a monitor must run afterwards.
   */
  needsRecheck: boolean;
  /**
   * True if this operation repeats a probe that has failed. Such a retry is not reported to the
   * other nodes as a pending action.
   */
  readonly isRetry: boolean;
}

/**
 * The maximum number of entries in a resource's operation history. The history keeps only the
 * latest operation for each combination of action and interval.
 */
const HISTORY_LIMIT = 8;

export function newExecutorResourceState(
  config: ResourceConfig,
  clone: EffectiveCloneMetaAttributes | null,
): ExecutorResourceState {
  return {
    id: config.id,
    config,
    clone,
    runningAs: null,
    state: "unknown",
    promoted: false,
    migration: null,
    startedAt: null,
    restart: null,
    meta: {},
    running: null,
    next: null,
    instruction: null,
    failures: [],
    failedAt: null,
    lastFailure: null,
    failedAs: null,
    baseline: null,
    backoff: null,
    promotableAt: null,
    verdict: next(NO_VERDICT, { kind: "proven", check: config.check ?? null }),
    retry: null,
    manualControl: undefined,
    isUnmonitored: false,
    history: [],
    addressConflicts: new Map(),
    monitorProblem: null,
    monitorDueAt: new Map(),
    lastMonitorResults: new Map(),
    changedIn: 0,
  };
}

/** Applies `event` to the verdict of the health check. Returns false if `next` ignored it. */
export function updateVerdict(record: ExecutorResourceState, event: VerdictEvent): boolean {
  const before = record.verdict;
  return Object.assign(record, { verdict: next(before, event) }).verdict !== before;
}

/**
 * Returns the resource configuration to pass to the agent. `start`, `migrate_from` and `reload` use
 * the current configuration. Other actions use the configuration with which the resource was
 * started. If the preferred one is missing, the other is used.
 */
export function resourceConfigForAction(
  record: ExecutorResourceState,
  action: AgentAction,
): ResourceConfig {
  const definition = actionAppliesResourceConfig(action)
    ? record.config ?? record.runningAs
    : record.runningAs ?? record.config;
  assert(definition !== null, "a resource that is not configured is kept with what it runs as");
  return definition;
}

/** Keeps the last definition of a removed resource, which is needed to stop it. */
export function keepDefinitionOfRemovedResource(
  record: ExecutorResourceState,
  last: ResourceConfig | null,
): void {
  if (record.config === null && record.state !== "stopped") record.runningAs ??= last;
}

/**
 * Whether two resource definitions have the same agent and parameters. The resource names may
 * differ.
 */
export const haveSameAgentAndParams = (one: ResourceConfig, other: ResourceConfig): boolean =>
  formatAgentRef(one.agent) === formatAgentRef(other.agent) &&
  sortedEntries(one.params) === sortedEntries(other.params);

const sortedEntries = (params: ResourceConfig["params"]): string =>
  JSON.stringify(Object.entries(params).sort(([one], [other]) => one < other ? -1 : 1));

export const isPromotable = (record: ExecutorResourceState): boolean =>
  (record.clone?.promoted ?? null) !== null;

/** Returns the queued or running action, or null. Monitors and probe retries do not count. */
export function pendingActionOf(record: ExecutorResourceState): AgentAction | null {
  if (record.next !== null) return record.next.action;
  const action = record.running?.operation.action ?? null;
  return action === "monitor" || record.running?.isRetry ? null : action;
}

/** Whether the resource is stopped or has failed to stop, and has no pending action. */
export const hasResourceFinishedStopping = (record: ExecutorResourceState): boolean =>
  (record.state === "stopped" || record.state === "stopFailed") && pendingActionOf(record) === null;

/** Whether the resource is running, may be running, or is being started or stopped. */
export function mayResourceBeActive(record: ExecutorResourceState): boolean {
  const busy = pendingActionOf(record);
  // After a daemon restart, the resource's state is unknown until it is probed. If the resource was
  // running before the restart (`runningAs` is set), it may still be running.
  if (record.state === "unknown" && record.runningAs !== null) return true;
  return record.state === "started" || record.state === "failed" ||
    record.state === "stopFailed" || (busy !== null && busy !== "probe");
}

/** Whether the resource is running and healthy, and is neither promoted nor being promoted. */
export function isRunningUnpromoted(record: ExecutorResourceState): boolean {
  const busy = pendingActionOf(record);
  return record.state === "started" && !record.promoted && (busy === null || busy === "notify");
}

/** Whether the resource's stop has failed and no action is pending. */
export const isBlockedByFailedStop = (record: ExecutorResourceState): boolean =>
  record.state === "stopFailed" && pendingActionOf(record) === null;

/**
 * True if an action sent by the DC is a duplicate or outdated, because this node has already
 * accepted the same or a later action for the resource. `order` is the action's ID.
 */
export function isStaleActionFromDc(
  record: ExecutorResourceState,
  order: DispatchedActionId,
): boolean {
  if (record.instruction === null) return false;
  const epochs = compareEpochs(order.epoch, record.instruction.epoch);
  return epochs < 0 || (epochs === 0 && order.serial <= record.instruction.serial);
}

export function addToOperationHistory(
  record: ExecutorResourceState,
  entry: FinishedOperationReport,
): void {
  const others = record.history.filter((old) =>
    old.action !== entry.action || old.interval !== entry.interval
  );
  record.history = [...others, entry].slice(-HISTORY_LIMIT);
}

/** Marks the resource as stopped, and resets the state of its last run. */
export function markResourceStopped(record: ExecutorResourceState): void {
  record.state = "stopped";
  record.promoted = false;
  record.migration = null;
  record.runningAs = null;
  updateVerdict(record, { kind: "stopped" });
  record.startedAt = null;
}

/**
 * Marks the resource as migrated to another node. The configuration with which it ran (`runningAs`)
 * is kept, because this node still needs it for the stop that follows a migration.
 */
export function markResourceMigratedAway(record: ExecutorResourceState): void {
  record.state = "stopped";
  record.promoted = false;
  record.startedAt = null;
}
