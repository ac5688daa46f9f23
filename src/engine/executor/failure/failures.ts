/** Counts the failures of a resource on this node, per operation (Pacemaker: fail-count). */
import { digestOfResourceDefinition } from "../../../config/mod.ts";
import {
  type Event,
  type FailedOperation,
  type FinishedOperationReport,
  INFINITY,
  type Instant,
  instantAfter,
  isLastingPolicy,
  NEVER,
  type OnFail,
  onFailOf,
  type OperationFailCountRecord,
} from "../../../model/mod.ts";
import { backoffAfterFailure } from "./backoff.ts";
import {
  type ExecutorResourceState,
  haveSameAgentAndParams,
  updateVerdict,
} from "../resource_record.ts";

export const failcountOf = ({ failures }: Pick<ExecutorResourceState, "failures">): number =>
  Math.min(INFINITY, failures.reduce((sum, { count }) => sum + count, 0));

const thresholdOf = ({ config }: ExecutorResourceState): number =>
  config?.migrationThreshold || INFINITY;

export const hasReachedMigrationThreshold = (record: ExecutorResourceState): boolean =>
  failcountOf(record) >= thresholdOf(record);

export const buildFailCountEvent = (record: ExecutorResourceState): Event => ({
  kind: "failures",
  resource: record.id,
  count: failcountOf(record),
  threshold: record.config?.migrationThreshold ?? INFINITY,
});

/**
 * Records a failed operation. It also increases the fail count, unless `on_fail` is "ignore".
 * @param final true if a retry on this node cannot succeed. The fail count then becomes INFINITY.
 * @param mayBan if false, the fail count is kept below `migration_threshold`.
 */
export function recordOperationFailure(
  record: ExecutorResourceState,
  entry: FinishedOperationReport,
  final: boolean,
  now: Instant,
  { mayBan }: { readonly mayBan: boolean } = { mayBan: true },
): void {
  record.failedAt = now;
  record.lastFailure = entry;
  record.failedAs = digestOfFailingDefinition(record);
  const policy = policyOf(record, entry);
  // Once a resource has stopped, a failed stop is no longer a reason for fencing.
  const unresolved = entry.action === "stop" ? policy === "block" : isLastingPolicy(policy);
  if (policy === "ignore" && !entry.notExecuted) return;
  if (!final && !unresolved && !COUNTED.has(entry.action)) return;
  if (entry.action === "promote" && !unresolved) record.promotableAt = NEVER;
  record.backoff = backoffAfterFailure(record.backoff, entry.wall, now);
  if (!mayBan && failcountOf(record) + 1 >= thresholdOf(record)) return;
  const same = (each: OperationFailCountRecord) =>
    each.action === entry.action && each.interval === entry.interval;
  const count = record.failures.find(same)?.count ?? 0;
  const { action, interval, role, wall } = entry;
  record.failures = [
    ...record.failures.filter((each) => !same(each)),
    {
      action,
      interval,
      role,
      wall,
      count: final ? INFINITY : Math.min(INFINITY, count + 1),
      ...unresolved && { unresolved },
    },
  ];
}

/** Ends the lasting `on_fail` of the selected failures. Returns true if there was one. */
export function resolveFailures(
  record: ExecutorResourceState,
  selects: (policy: OnFail, failed: FailedOperation) => boolean,
): boolean {
  const ended = record.failures.filter((one) =>
    one.unresolved && selects(policyOf(record, one), one)
  );
  if (ended.length === 0) return false;
  record.failures = record.failures.map((one) =>
    ended.includes(one) ? { ...one, unresolved: false } : one
  );
  return true;
}

/**
 * Marks the last failure as unresolved if hb 0.3.0 was blocking on it, and returns true if so. That
 * release kept a block only in memory, so the first probe must show whether the failure persists.
 * Its other policies ended with the stop of the resource.
 */
export function adoptUnmarkedBlock(
  record: ExecutorResourceState,
  probed: { readonly isRunning: boolean; readonly promoted: boolean },
): boolean {
  const { lastFailure, failedAt, startedAt, runningAs, failures } = record;
  if (lastFailure === null || failedAt === null || runningAs === null) return false;
  const { action, interval } = lastFailure;
  const failure = failures.find((one) => one.action === action && one.interval === interval);
  if (failure === undefined || failure.unresolved !== undefined) return false;
  const isRepaired = probed.isRunning && action !== "start" && action !== "stop" &&
    action !== (probed.promoted ? "demote" : "promote");
  if (isRepaired || (startedAt !== null && startedAt > failedAt)) return false;
  if (policyOf(record, failure) !== "block") return false;
  record.failures = failures.map((one) => one === failure ? { ...one, unresolved: true } : one);
  return true;
}

/** Marks a resource whose monitors and health check pass. That ends a monitor's "block". */
export function markHealthy(record: ExecutorResourceState): void {
  record.state = "started";
  resolveFailures(record, (policy, { action }) => policy === "block" && action === "monitor");
}

/**
 * Returns a digest of the resource definition under which a failure occurred. This is normally the
 * definition with which the resource was started. If the agent and parameters are unchanged since
 * then, the currently configured definition is used, because a new health check applies without a
 * restart.
 */
export function digestOfFailingDefinition(
  { running, runningAs, config }: ExecutorResourceState,
): string | null {
  const used = running?.operation.resource ?? runningAs ?? config;
  if (used === null) return null;
  return digestOfResourceDefinition(
    config !== null && haveSameAgentAndParams(used, config) ? config : used,
  );
}

/** Whether the resource's agent, parameters or health check have changed since its last failure. */
export const hasDefinitionChangedSinceFailure = (
  { failedAs, config }: ExecutorResourceState,
): boolean =>
  failedAs !== null && config !== null && failedAs !== digestOfResourceDefinition(config);

/**
 * The actions whose recoverable failure (Pacemaker: soft error) increases the fail count. As in
 * Pacemaker, migration and reload are not listed: if they fail, the resource is restarted instead.
 */
const COUNTED: ReadonlySet<string> = new Set([
  "probe",
  "monitor",
  "start",
  "stop",
  "promote",
  "demote",
]);

export function clearFailures(record: ExecutorResourceState): void {
  record.failures = [];
  record.failedAt = null;
  record.lastFailure = null;
  record.baseline &&= { failures: [], failedAt: null, lastFailure: null, failedAs: null };
  record.promotableAt = null;
  updateVerdict(record, { kind: "cleared" });
  if (record.verdict.failure === null) record.failedAs = null;
}

/**
 * Returns the time at which the resource's failures expire (Pacemaker: failure-timeout). They never
 * expire after a failed stop, or after a failure with `on_fail = "block"`.
 */
export function failuresExpireAt(record: ExecutorResourceState): Instant {
  const after = record.config?.failureTimeout ?? 0;
  if (record.failedAt === null || after === 0 || record.state === "stopFailed") return NEVER;
  // Do not expire the failures while the resource waits to be retried on this node after a failed
  // health check. The service would otherwise move back and forth between nodes.
  if (record.retry?.cause === "check" && record.retry.stage === "waiting") return NEVER;
  const failed = record.lastFailure === null
    ? record.failures
    : [...record.failures, record.lastFailure];
  const blocks = failed.some((each) => policyOf(record, each) === "block");
  return blocks ? NEVER : instantAfter(record.failedAt, after);
}

export const policyOf = (record: ExecutorResourceState, failed: FailedOperation): OnFail =>
  onFailOf(record.config ?? record.runningAs, failed);
