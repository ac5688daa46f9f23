/** One resource on this node: its state, and its running and waiting operation. */
import { assert } from "../../base/mod.ts";
import {
  type AgentAction,
  type CheckStatus,
  compareEpochs,
  formatAgentRef,
  type HistoryEntry,
  type Instant,
  type InstructionId,
  type Migration,
  type Millis,
  type OperationFailures,
  type ResourceConfig,
  type ResourceId,
  type ResourceState,
  type RetryStatus,
} from "../../model/mod.ts";
import type { Backoff } from "./failure/backoff.ts";
import type { CloneTraits } from "./clone_traits.ts";
import { type RequestedAction, takesDefinition } from "./requested_action.ts";
import type { Operation } from "./operation.ts";

/** Only the `Executor` changes it. */
export interface ResourceRecord {
  readonly id: ResourceId;
  /** The configured definition; null: removed from the configuration, and to be stopped. */
  config: ResourceConfig | null;
  /** The clone that it is an instance of; null: none. */
  clone: CloneTraits | null;
  /** The definition that it was started with; null: it does not run. */
  runningAs: ResourceConfig | null;
  state: ResourceState;
  /** It is promoted, or may be. */
  promoted: boolean;
  migration: Migration | null;
  startedAt: Instant | null;
  /** Further variables that its agent got at the start, e.g. the number of the instance. */
  meta: Readonly<Record<string, string>>;
  /** One operation at a time. */
  running: RunningOperation | null;
  next: RequestedAction | null;
  instruction: (InstructionId & { readonly finished: boolean }) | null;
  failures: readonly OperationFailures[];
  failedAt: Instant | null;
  lastFailure: HistoryEntry | null;
  /** The digest of the definition that had the last failure. */
  failedAs: string | null;
  backoff: Backoff | null;
  /** The health check has failed, and has not passed on this node since. */
  hasFailedCheck: boolean;
  /** A peer has recovered from the same check failure, so this node's failure ends with its back-off. */
  isCauseGone: boolean;
  /** The duration of the last start that led to a passing check, on any node; null if unknown. */
  usualStartTime: Millis | null;
  /** Derived from the failures and the back-off at each tick. */
  retry: RetryStatus | null;
  /** Set while an administrator may start the resource manually. */
  manualControl: string | undefined;
  /** The state "started" dates from before its monitors were paused. */
  isUnmonitored: boolean;
  history: readonly HistoryEntry[];
  /** MACs of other hosts that answer for addresses of this resource, by address. */
  readonly rivals: Map<string, string>;
  /** Why the last probe or monitor has no result; null: it has one. */
  monitorProblem: string | null;
  check: CheckStatus | null;
  /** The health check is failing, so a successful monitor does not end the failure. */
  failedByCheck: boolean;
  /** When each monitor runs next. The key is `keyOf` the monitor. */
  readonly monitorDueAt: Map<string, Instant>;
  /** The last result of each monitor, under the same key. */
  readonly monitorSaid: Map<string, string>;
  /** The executor's version at its last change. */
  changedIn: number;
}

interface RunningOperation {
  readonly operation: Operation;
  cancelled: boolean;
  /** The result may predate a failure on the host. */
  needsRecheck: boolean;
  /** A repetition of a failed probe. The peers learn of it only if it succeeds. */
  readonly isRetry: boolean;
}

/** The history keeps the last operation of each action and interval, and so many of them. */
const HISTORY_LIMIT = 8;

export function newRecord(config: ResourceConfig, clone: CloneTraits | null): ResourceRecord {
  return {
    id: config.id,
    config,
    clone,
    runningAs: null,
    state: "unknown",
    promoted: false,
    migration: null,
    startedAt: null,
    meta: {},
    running: null,
    next: null,
    instruction: null,
    failures: [],
    failedAt: null,
    lastFailure: null,
    failedAs: null,
    backoff: null,
    hasFailedCheck: false,
    isCauseGone: false,
    usualStartTime: null,
    retry: null,
    manualControl: undefined,
    isUnmonitored: false,
    history: [],
    rivals: new Map(),
    monitorProblem: null,
    check: null,
    failedByCheck: false,
    monitorDueAt: new Map(),
    monitorSaid: new Map(),
    changedIn: 0,
  };
}

/** The definition for the agent: while the resource runs, the one that it was started with. */
export function definitionOf(record: ResourceRecord, action: AgentAction): ResourceConfig {
  const definition = takesDefinition(action)
    ? record.config ?? record.runningAs
    : record.runningAs ?? record.config;
  assert(definition !== null, "a resource that is not configured is kept with what it runs as");
  return definition;
}

/** A resource that was removed needs its last definition until it is stopped. */
export function keepDefinition(record: ResourceRecord, last: ResourceConfig | null): void {
  if (record.config === null && record.state !== "stopped") record.runningAs ??= last;
}

/** Whether both definitions describe the same service, whatever their names. */
export const isSameService = (one: ResourceConfig, other: ResourceConfig): boolean =>
  formatAgentRef(one.agent) === formatAgentRef(other.agent) &&
  sortedEntries(one.params) === sortedEntries(other.params);

const sortedEntries = (params: ResourceConfig["params"]): string =>
  JSON.stringify(Object.entries(params).sort(([one], [other]) => one < other ? -1 : 1));

export const isPromotable = (record: ResourceRecord): boolean =>
  (record.clone?.promoted ?? null) !== null;

/** The action that is under way or waits, without monitors. */
export function busyWith(record: ResourceRecord): AgentAction | null {
  if (record.next !== null) return record.next.action;
  const action = record.running?.operation.action ?? null;
  return action === "monitor" || record.running?.isRetry ? null : action;
}

/** It does not run, or cannot be stopped, and no operation would change that. */
export const isIdle = (record: ResourceRecord): boolean =>
  (record.state === "stopped" || record.state === "stopFailed") && busyWith(record) === null;

/** It runs, may run, or is being started or stopped. */
export function isActive(record: ResourceRecord): boolean {
  const busy = busyWith(record);
  // After a daemon restart, the saved definition shows that the resource was running.
  if (record.state === "unknown" && record.runningAs !== null) return true;
  return record.state === "started" || record.state === "failed" ||
    record.state === "stopFailed" || (busy !== null && busy !== "probe");
}

/** It runs well, and is neither promoted nor being promoted. */
export function isUnpromoted(record: ResourceRecord): boolean {
  const busy = busyWith(record);
  return record.state === "started" && !record.promoted && (busy === null || busy === "notify");
}

/** It could not be stopped, and no operation is under way. */
export const isStuck = (record: ResourceRecord): boolean =>
  record.state === "stopFailed" && busyWith(record) === null;

/** Whether this order, or a later one, was taken already. */
export function isStale(record: ResourceRecord, order: InstructionId): boolean {
  if (record.instruction === null) return false;
  const epochs = compareEpochs(order.epoch, record.instruction.epoch);
  return epochs < 0 || (epochs === 0 && order.serial <= record.instruction.serial);
}

export function remember(record: ResourceRecord, entry: HistoryEntry): void {
  const others = record.history.filter((old) =>
    old.action !== entry.action || old.interval !== entry.interval
  );
  record.history = [...others, entry].slice(-HISTORY_LIMIT);
}

/** It is stopped: nothing of its last run counts any more. */
export function noteStopped(record: ResourceRecord): void {
  record.state = "stopped";
  record.promoted = false;
  record.migration = null;
  record.runningAs = null;
  record.check = null;
  record.startedAt = null;
}

/** It has migrated to another node. The rest here is stopped with the definition of its start. */
export function noteMigratedAway(record: ResourceRecord): void {
  record.state = "stopped";
  record.promoted = false;
  record.startedAt = null;
}
