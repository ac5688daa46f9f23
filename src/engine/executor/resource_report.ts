/**
 * Converts the executor's state of a resource into two forms: the report that other nodes receive,
 * and the state that is saved across daemon restarts.
 */
import { reportedVerdict } from "./monitoring/check_status.ts";
import { defaultProvenCheck, mustSaveProvenCheck } from "./monitoring/unproven_check.ts";
import * as v from "valibot";
import {
  brandedNameSchema,
  castSchemaType,
  formatAgentRef,
  hasFailedDemotion,
  HEALTH_CHECK_SCHEMA,
  type Infer,
  type Instant,
  lastingPolicyOf,
  liveMigrationReportSchema,
  MAX_SENT_EXPLANATION_LENGTH,
  millisBetween,
  nameKeyedRecordSchema,
  operationFailCountSchema,
  operationHistoryEntrySchema,
  RESOURCE_CONFIG_SCHEMA,
  type ResourceConfig,
  type ResourceId,
  type ResourceReport,
  SAVED_STATE_FIELD_SCHEMAS,
  truncateWithEllipsis,
} from "../../model/mod.ts";
import { type AgentTraitsMap, canReloadDefinition } from "./agent/agent_traits.ts";
import { backoffAfterFailure } from "./failure/backoff.ts";
import { digestOfFailingDefinition, failcountOf } from "./failure/failures.ts";
import { hasProvisionalFailure } from "./failure/provisional.ts";
import { type ExecutorResourceState, pendingActionOf, updateVerdict } from "./resource_record.ts";

/**
 * Marks a resource that is started but whose monitors are paused. It is a value of
 * `ResourceReport.manualControl`.
 */
export const MANUAL_CONTROL_UNMONITORED = "unmonitored";
/** Marks an unmanaged resource, which an administrator may start or stop at any time. */
export const MANUAL_CONTROL_UNMANAGED = "*";

export function resourceReportOf(
  record: ExecutorResourceState,
  agents: AgentTraitsMap,
  digest: (resource: ResourceConfig) => string,
  now: Instant,
): ResourceReport {
  const { state, promoted, migration, instruction, failures, lastFailure, history } = record;
  const { config, runningAs, addressConflicts, monitorProblem, startedAt, manualControl } = record;
  const reloads = config !== null && runningAs !== null &&
    canReloadDefinition(runningAs, config, agents);
  const awaitsStop = hasFailedDemotion(record) && lastingPolicyOf(config, failures) !== "block";
  return {
    state,
    promoted: promoted && !awaitsStop,
    migration,
    busy: pendingActionOf(record),
    instruction,
    failcount: failcountOf(record),
    failures,
    lastFailure,
    history,
    definition: runningAs === null ? null : digest(runningAs),
    reloadsTo: reloads ? digest(config) : null,
    startedFor: startedAt === null ? null : millisBetween(startedAt, now),
    ...reportedVerdict(record),
    ...record.promotableAt === null ? {} : { promotionBackoff: true },
    ...record.retry === null ? {} : { retry: record.retry },
    ...manualControl !== undefined &&
      (state === "stopped" || manualControl === MANUAL_CONTROL_UNMANAGED) && { manualControl },
    ...hasProvisionalFailure(record) && { provisional: true },
    ...record.live && { live: record.live },
    ...record.lockedOut && { lockedOut: true },
    ...record.agentProblem && state === "started" && { agentProblem: record.agentProblem },
    ...record.stoppedByReboot && state === "stopped" && { stoppedByReboot: true },
    ...record.interrupted && { interrupted: record.interrupted },
    ...record.isUnmonitored ? { manualControl: MANUAL_CONTROL_UNMONITORED } : {},
    remark: monitorProblem === null
      ? addressConflictRemark(addressConflicts) ?? metadataRemark(runningAs, agents)
      : `cannot be monitored: ${monitorProblem}`,
  };
}

const moment = castSchemaType<Instant>(SAVED_STATE_FIELD_SCHEMAS.number);

const SAVED_FAILURES = {
  failures: v.optional(v.array(operationFailCountSchema(SAVED_STATE_FIELD_SCHEMAS)), []),
  failedAt: v.nullable(moment),
  lastFailure: v.nullable(operationHistoryEntrySchema(SAVED_STATE_FIELD_SCHEMAS)),
};

/** The state of one resource that survives a daemon restart. */
const SAVED_RESOURCE = v.object({
  ...SAVED_FAILURES,
  failedAs: v.optional(v.string()),
  baseline: v.optional(v.object({ ...SAVED_FAILURES, failedAs: v.nullable(v.string()) })),
  backoff: v.optional(
    v.object({
      failures: SAVED_STATE_FIELD_SCHEMAS.number,
      at: moment,
      wall: SAVED_STATE_FIELD_SCHEMAS.number,
      passedElsewhere: v.boolean(),
    }),
  ),
  hasFailedCheck: v.optional(v.boolean()),
  stoppedByReboot: v.optional(v.boolean()),
  provenCheck: v.optional(v.nullable(HEALTH_CHECK_SCHEMA)),
  /**
   * The definition with which the resource was started, so that it is stopped with the same
   * parameters.
   */
  running: v.nullable(RESOURCE_CONFIG_SCHEMA),
  startedAt: v.nullable(moment),
  promoted: v.optional(v.boolean(), false),
  migration: SAVED_STATE_FIELD_SCHEMAS.addedLater(
    liveMigrationReportSchema(SAVED_STATE_FIELD_SCHEMAS),
  ),
  /** The additional `CRM_meta` variables that the agent received when it started the resource. */
  meta: v.optional(nameKeyedRecordSchema(v.string()), {}),
});
export interface SavedResourceState extends Infer<typeof SAVED_RESOURCE> {}

export const SAVED_RESOURCE_STATES_SCHEMA = nameKeyedRecordSchema(
  SAVED_RESOURCE,
  brandedNameSchema<ResourceId>(),
);
export type SavedResourceStates = Infer<typeof SAVED_RESOURCE_STATES_SCHEMA>;

/** Returns the state to save for the resources that run on this node or have failures. */
export const resourceStatesToSave = (
  records: readonly ExecutorResourceState[],
): SavedResourceStates =>
  Object.fromEntries(
    records.filter((record) =>
      record.failures.length > 0 || record.verdict.failure !== null || record.runningAs !== null ||
      record.stoppedByReboot || mustSaveProvenCheck(record)
    )
      .map((record) => [record.id, savedRecord(record)]),
  );

const savedRecord = (record: ExecutorResourceState): SavedResourceState => {
  const { failures, failedAt, lastFailure, runningAs, startedAt, promoted } = record;
  const { migration, meta, failedAs, baseline, backoff, verdict } = record;
  return {
    ...{ failures, failedAt, lastFailure, running: runningAs },
    ...{ startedAt, promoted, migration, meta },
    ...failedAs && { failedAs },
    ...baseline && hasProvisionalFailure(record) && { baseline },
    ...backoff && { backoff },
    ...verdict.failure && { hasFailedCheck: true },
    ...record.stoppedByReboot && { stoppedByReboot: true },
    ...mustSaveProvenCheck(record) && { provenCheck: verdict.proven },
  };
};

/** Of an earlier boot's state, only the fact that a resource was running still matters. */
export const resourceStatesAfterReboot = (saved: SavedResourceStates): SavedResourceStates =>
  Object.fromEntries(
    Object.entries(saved).filter(([, one]) => one.running !== null || one.stoppedByReboot).map((
      [id],
    ): [string, SavedResourceState] => [id, {
      ...{ failures: [], failedAt: null, lastFailure: null, running: null, startedAt: null },
      ...{ promoted: false, migration: null, meta: {}, stoppedByReboot: true },
    }]),
  );

export function restoreSavedResourceState(
  record: ExecutorResourceState,
  { running, hasFailedCheck = false, provenCheck, ...rest }: SavedResourceState,
): void {
  Object.assign(record, { ...rest, runningAs: running } satisfies Partial<ExecutorResourceState>);
  const proven = provenCheck === undefined ? defaultProvenCheck(record) : provenCheck;
  updateVerdict(record, { kind: "restored", hasFailed: hasFailedCheck, proven });
  // Older hb versions did not save `failedAs` (a digest of the resource definition that failed) or
  // the retry back-off. If the resource has failed, compute whichever is missing.
  if (record.failedAt === null) return;
  record.failedAs ??= digestOfFailingDefinition(record);
  record.backoff ??= backoffAfterFailure(null, record.lastFailure?.wall ?? 0, record.failedAt);
}

function metadataRemark(running: ResourceConfig | null, agents: AgentTraitsMap): string | null {
  const problem = running && agents.get(formatAgentRef(running.agent))?.problem;
  return problem
    ? truncateWithEllipsis(
      `agent meta-data unavailable, using provisional timeouts: ${problem}`,
      MAX_SENT_EXPLANATION_LENGTH,
    )
    : null;
}

function addressConflictRemark(rivals: ReadonlyMap<string, string>): string | null {
  const found = [...rivals].map(([address, mac]) => `${mac} for ${address}`);
  return found.length === 0
    ? null
    : `duplicate IP address: another host replies (${found.join(", ")}); remove the address ` +
      "from that host";
}
