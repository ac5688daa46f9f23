/** A node's report of its own resources (Pacemaker: resource history). Only that node writes it. */
import * as v from "valibot";
import { DATABASE_REPORT_SCHEMA } from "../databases/report.ts";
import { dispatchedActionIdSchema, EPOCH_SCHEMA } from "./epoch.ts";
import { STANDBY_HEALTH_CHECK_REPORT_SCHEMA } from "./external_check.ts";
import { FENCING_REPORT_SCHEMA } from "../fencing.ts";
import { HEALTH_CHECK_STATUS_SCHEMA } from "../config/health_check.ts";
import type { NodeName, PingNodeName, ResourceId } from "../names.ts";
import {
  brandedNameSchema,
  GENERATION_SCHEMA,
  type Infer,
  LENGTH_LIMITED_NAME_SCHEMA,
  LENGTH_LIMITED_TEXT_SCHEMA,
  nameKeyedRecordSchema,
  WALL_CLOCK_TIMESTAMP_SCHEMA,
  WHOLE_NUMBER_SCHEMA,
  WIRE_FIELD_SCHEMAS,
  type WireOrSavedFieldSchemas,
} from "../schema.ts";
import { GENERATION_END_REASON_SCHEMA } from "./node_entry.ts";
import { OBSERVATIONS_SCHEMA } from "./observations.ts";
import { STANDBY_READINESS_REPORT_SCHEMA } from "./readiness.ts";
import { FAILED_RESOURCE_RETRY_STATUS_SCHEMA } from "./retry.ts";
import { SBD_REPORT_SCHEMA } from "../sbd.ts";
import { STAND_IN_OFFER_SCHEMA } from "./stand_in_offer.ts";
import { STRAY_RESOURCE_SCHEMA, STRAY_SERVICE_SCHEMA } from "./stray.ts";
import { WATCHDOG_DEVICE_STATUS_SCHEMA } from "../config/watchdog.ts";

/**
 * The state of a resource on one node. Three values need explanation:
 * - unknown: the resource has not been probed yet.
 * - failed: the resource is unhealthy, and may still be running.
 * - stopFailed: the stop failed, and hb leaves the resource to an administrator.
 */
const RESOURCE_STATE = v.picklist(["unknown", "stopped", "started", "failed", "stopFailed"]);
export type ResourceState = Infer<typeof RESOURCE_STATE>;

/** Whether a resource really runs on a node, whatever its `ResourceState` is. */
const LIVE_STATE = v.picklist(["running", "stopped", "unknown"]);
export type LiveState = Infer<typeof LIVE_STATE>;

/** The actions that have a configurable timeout. */
export const ACTIONS_WITH_CONFIGURABLE_TIMEOUT = [
  "start",
  "stop",
  "monitor",
  "promote",
  "demote",
  "notify",
  "reload",
  "migrate_to",
  "migrate_from",
] as const;
export type ActionWithConfigurableTimeout = typeof ACTIONS_WITH_CONFIGURABLE_TIMEOUT[number];

/**
 * The actions that the DC can send to a node for execution. All exist in Pacemaker, except
 * `announce`, which sends gratuitous ARP.
 */
export const DISPATCHED_ACTION_NAME_SCHEMA = v.picklist([
  ...ACTIONS_WITH_CONFIGURABLE_TIMEOUT.filter((action) => action !== "monitor"),
  "announce",
]);
export type DispatchedActionName = Infer<typeof DISPATCHED_ACTION_NAME_SCHEMA>;

/**
 * The actions that a node can run on a resource. `probe` is a monitor for which "stopped" is not a
 * failure. `announce` sends gratuitous ARP, and only the built-in virtual IP agent implements it.
 */
const AGENT_ACTION = v.picklist(["probe", "monitor", ...DISPATCHED_ACTION_NAME_SCHEMA.options]);
export type AgentAction = Infer<typeof AGENT_ACTION>;

export const OPERATION_PROMOTION_ROLE_SCHEMA = v.picklist(["promoted", "unpromoted"]);
/** The role that an operation applies to, or null if it does not depend on the role. */
export type OperationPromotionRole = Infer<typeof OPERATION_PROMOTION_ROLE_SCHEMA> | null;

/** The schema of one finished operation in a resource's operation history. */
export const operationHistoryEntrySchema = (
  { sentence, number, duration, addedLater }: WireOrSavedFieldSchemas,
) =>
  v.object({
    action: AGENT_ACTION,
    interval: duration,
    /** The role (promoted or unpromoted) that a monitor operation expected the resource to have. */
    role: addedLater(OPERATION_PROMOTION_ROLE_SCHEMA),
    /** The agent's exit status. Null if it timed out or the host could not run it. */
    status: v.nullable(number),
    /** The result as crm_mon prints it: `ok`, `not running`, `timed out`. */
    meaning: sentence,
    /** The agent's exit reason: one line, truncated. */
    reason: sentence,
    wall: WALL_CLOCK_TIMESTAMP_SCHEMA,
    took: number,
    /**
     * True if the agent is missing or not executable. The exit status in `status` then comes from
     * hb, not from the agent.
     */
    notExecuted: v.optional(v.boolean()),
    /**
     * The interval of the health check. Present only if this entry records a failed health check.
     * hb records that as a failed monitor, so the `interval` field holds the monitor's interval
     * instead.
     */
    checkInterval: v.optional(duration),
  });
export const OPERATION_HISTORY_ENTRY_SCHEMA = operationHistoryEntrySchema(WIRE_FIELD_SCHEMAS);
export interface FinishedOperationReport extends Infer<typeof OPERATION_HISTORY_ENTRY_SCHEMA> {}

/** The failures of one operation since the last cleanup or expiry. */
export const operationFailCountSchema = ({ duration, addedLater }: WireOrSavedFieldSchemas) =>
  v.object({
    action: AGENT_ACTION,
    interval: duration,
    role: addedLater(OPERATION_PROMOTION_ROLE_SCHEMA),
    /** The fail count. INFINITY marks a failure that a retry cannot fix. */
    count: WHOLE_NUMBER_SCHEMA,
    /** The time of the last failure. */
    wall: WALL_CLOCK_TIMESTAMP_SCHEMA,
    /**
     * The operation failed under a lasting `on_fail`, and the resource has not run since. Without
     * this mark, a new `on_fail` would apply to an old failure and stop a healthy service.
     */
    unresolved: v.optional(v.boolean()),
  });
const OPERATION_FAILURES = operationFailCountSchema(WIRE_FIELD_SCHEMAS);
export interface OperationFailCountRecord extends Infer<typeof OPERATION_FAILURES> {}

/** A live migration in progress on this node, to or from `node`. */
export const liveMigrationReportSchema = ({ name }: WireOrSavedFieldSchemas) =>
  v.object({ kind: v.picklist(["to", "from"]), node: name<NodeName>() });
export interface LiveMigrationReport extends Infer<ReturnType<typeof liveMigrationReportSchema>> {}

export const RESOURCE_REPORT_SCHEMA = v.object({
  state: RESOURCE_STATE,
  /** True while the resource is, or may be, promoted. `hasFailedDemotion` is the exception. */
  promoted: v.boolean(),
  /**
   * The direction and the other node of the resource's live migration, or null. The value is kept
   * until the next start or stop on this node has finished.
   */
  migration: v.nullable(liveMigrationReportSchema(WIRE_FIELD_SCHEMAS)),
  /**
   * The running operation that may change the resource's state, or null. A running monitor is not
   * shown here.
   */
  busy: v.nullable(AGENT_ACTION),
  /**
   * The last action that this node accepted from the DC for the resource, and whether that action
   * has finished.
   */
  instruction: v.nullable(
    v.object({ ...dispatchedActionIdSchema(WIRE_FIELD_SCHEMAS).entries, finished: v.boolean() }),
  ),
  /**
   * The number of failures since the last cleanup or expiry. The value INFINITY bans the resource
   * from this node.
   */
  failcount: WHOLE_NUMBER_SCHEMA,
  /** The failures per operation, ordered by each operation's first failure. */
  failures: v.array(OPERATION_FAILURES),
  lastFailure: v.nullable(OPERATION_HISTORY_ENTRY_SCHEMA),
  /**
   * The most recent operations, oldest first. A recurring monitor appears only when its result
   * changes.
   */
  history: v.array(OPERATION_HISTORY_ENTRY_SCHEMA),
  /**
   * The hash of the configuration with which the resource was started. Null while it is stopped.
   */
  definition: v.nullable(LENGTH_LIMITED_NAME_SCHEMA),
  /**
   * The hash of the resource's changed configuration, if a reload can apply the change without a
   * restart. Otherwise null.
   */
  reloadsTo: v.nullable(LENGTH_LIMITED_NAME_SCHEMA),
  /** How long the resource had been running on this node when the report was written. */
  startedFor: v.nullable(v.number()),
  /** A warning about a running resource, for example that another host answers for its address. */
  remark: v.nullable(LENGTH_LIMITED_TEXT_SCHEMA),
  /** The status of the resource's health check. Absent unless one is active. */
  check: v.optional(HEALTH_CHECK_STATUS_SCHEMA),
  /**
   * The failing check's `Episode` (`check_verdict.ts`). A restart may cure `noResponse` and
   * `persistent`. `wrongResponse` is any milder fault, also that of a busy server.
   */
  checkFault: v.optional(v.picklist(["sinceStart", "wrongResponse", "noResponse", "persistent"])),
  /**
   * The nodes whose instance fails the health check while this one does better. Present only if the
   * check runs on several instances, and can send its request to this one.
   */
  outdoes: v.optional(v.array(WIRE_FIELD_SCHEMAS.name<NodeName>())),
  /** Beside `outdoes`: about how many recent attempts got a wrong response (`error_rate.ts`). */
  checkErrors: v.optional(WHOLE_NUMBER_SCHEMA),
  /** Present if a lost lease stopped the resource: `engine/node/resources/interruptions.ts`. */
  interrupted: v.optional(v.picklist(["noLease", "rejoining", "earlier"])),
  /** True from a demotion that left PostgreSQL stopped and locked, until a cleanup or a probe. */
  lockedOut: v.optional(v.boolean()),
  /** Why the agent of a database fails, although the server answers. */
  agentProblem: v.optional(LENGTH_LIMITED_TEXT_SCHEMA),
  /** The resource ran here until a reboot, and maintenance has kept hb from starting it since. */
  stoppedByReboot: v.optional(v.boolean()),
  /** True from a failed promotion until its back-off ends. */
  promotionBackoff: v.optional(v.boolean()),
  /** The resource failed during maintenance; see `engine/executor/failure/provisional.ts`. */
  provisional: v.optional(v.boolean()),
  /**
   * The state of the back-off before hb retries the failed resource. Absent if the resource has no
   * failure to retry.
   */
  retry: v.optional(FAILED_RESOURCE_RETRY_STATUS_SCHEMA),
  /**
   * Present if an administrator may have started or stopped the resource manually, so that the
   * reported state may be outdated. `engine/node/resources/manual_control.ts` explains the value.
   */
  manualControl: v.optional(LENGTH_LIMITED_NAME_SCHEMA),
  /** Present while an administrator controls a resource that has a start guard. */
  live: v.optional(LIVE_STATE),
});
export interface ResourceReport extends Infer<typeof RESOURCE_REPORT_SCHEMA> {}

/**
 * True if there is evidence that the resource runs or has run on the node. A failed probe alone
 * does not count as evidence.
 */
export const isResourceKnownToHaveRun = (
  { state, history }: Pick<ResourceReport, "state" | "history">,
): boolean =>
  state === "started" ||
  ((state === "failed" || state === "stopFailed") &&
    history.findLast(({ action }) => action !== "stop")?.action !== "probe");

/**
 * True between a failed demotion and the stop. The instance may still be promoted, but its report
 * has `promoted: false`, because a DC with hb 0.3.0 would otherwise repeat the demotion forever.
 */
export const hasFailedDemotion = (
  { state, lastFailure }: Pick<ResourceReport, "state" | "lastFailure">,
): boolean => state === "failed" && lastFailure?.action === "demote";

/** The resource is started, and no stop has begun. */
export const isStartedAndNotStopping = (
  { state, busy }: Pick<ResourceReport, "state" | "busy">,
): boolean => state === "started" && busy !== "stop";

/**
 * True if the resource's health check is failing. The resource may still be running, because hb
 * does not always stop it for that.
 */
export const isHealthCheckFailing = (
  { check, retry }: Pick<ResourceReport, "check" | "retry">,
): boolean => check?.state === "failing" && retry?.cause === "check";

/** The report of a stopped resource without any history. */
export const STOPPED_RESOURCE_REPORT: ResourceReport = {
  state: "stopped",
  promoted: false,
  migration: null,
  busy: null,
  instruction: null,
  failcount: 0,
  failures: [],
  lastFailure: null,
  history: [],
  definition: null,
  reloadsTo: null,
  startedFor: null,
  remark: null,
};

/**
 * The state that a node has not written to disk yet: changed runtime settings, and peers that are
 * running again.
 */
const UNSAVED = v.object({
  /**
   * The keys of the unsaved runtime settings. Absent if the daemon has not saved any settings yet.
   */
  settings: v.optional(v.array(LENGTH_LIMITED_NAME_SCHEMA)),
  /**
   * The peers that are running again, although this node's saved state may still list them as shut
   * down or fenced.
   */
  returns: v.array(brandedNameSchema<NodeName>()),
  /** Why the write failed, or null while it is in progress. */
  problem: v.nullable(LENGTH_LIMITED_TEXT_SCHEMA),
});
export interface PendingStateFileWriteReport extends Infer<typeof UNSAVED> {}

export const NODE_REPORT_SCHEMA = v.object({
  node: brandedNameSchema<NodeName>(),
  generation: GENERATION_SCHEMA,
  /** The report's version, which increases with every change within one generation. */
  version: WHOLE_NUMBER_SCHEMA,
  configDigest: LENGTH_LIMITED_NAME_SCHEMA,
  /** The DC and epoch that the node followed when it wrote this report, or null. */
  follows: v.nullable(v.object({ node: brandedNameSchema<NodeName>(), epoch: EPOCH_SCHEMA })),
  /**
   * The time since the node was last isolated, or null if it never was. A node is isolated while
   * all its links are down or it has no lease.
   */
  cutOffFor: v.nullable(v.number()),
  /** The transient attributes that agents have set on this node since it last joined. */
  attributes: nameKeyedRecordSchema(LENGTH_LIMITED_TEXT_SCHEMA),
  /**
   * The dampening delay of each transient attribute, in milliseconds. Absent if the delays are
   * unchanged, or if there are none.
   */
  delays: v.optional(nameKeyedRecordSchema(WHOLE_NUMBER_SCHEMA)),
  /**
   * Acknowledges the attribute updates that peers have sent to this node. For each peer, it names
   * the last update that this node has applied, by the peer's generation and a serial number.
   */
  written: nameKeyedRecordSchema(
    v.object({ generation: GENERATION_SCHEMA, serial: WHOLE_NUMBER_SCHEMA }),
    brandedNameSchema<NodeName>(),
  ),
  fencing: FENCING_REPORT_SCHEMA,
  /**
   * The nodes that were fenced, or that an administrator confirmed as powered off. The value is the
   * node's latest generation that was fenced or confirmed.
   */
  fenced: nameKeyedRecordSchema(GENERATION_SCHEMA, brandedNameSchema<NodeName>()),
  /**
   * The nodes that are known to have shut down cleanly, each with its last generation. Absent if
   * there is none.
   */
  left: v.optional(nameKeyedRecordSchema(GENERATION_SCHEMA, brandedNameSchema<NodeName>())),
  /** The last known generation of each unreachable node. Absent if there is none. */
  unreachable: v.optional(nameKeyedRecordSchema(GENERATION_SCHEMA, brandedNameSchema<NodeName>())),
  /**
   * For each unreachable node, the known reason why its daemon last stopped, such as shutdown or
   * fencing. Absent if there are no entries.
   */
  endings: v.optional(
    nameKeyedRecordSchema(GENERATION_END_REASON_SCHEMA, brandedNameSchema<NodeName>()),
  ),
  /**
   * The state that the node has not saved to disk yet. Absent if everything is saved, or if the
   * node runs an older hb.
   */
  unsaved: v.optional(UNSAVED),
  /**
   * Why the last write of the state failed. Absent if it succeeded, or if the node runs an older
   * hb.
   */
  saveProblem: v.optional(LENGTH_LIMITED_TEXT_SCHEMA),
  /** The state of the node's watchdog device. Null if none is configured. */
  watchdog: v.nullable(WATCHDOG_DEVICE_STATUS_SCHEMA),
  /** One entry for each SBD device that can fence the node. */
  sbd: v.optional(v.array(SBD_REPORT_SCHEMA)),
  /**
   * The results of the node's advance checks of whether it could start each resource. Absent if the
   * results are unchanged, or if the node runs an older hb.
   */
  readiness: v.optional(STANDBY_READINESS_REPORT_SCHEMA),
  /** Absent if they are unchanged, if the node never had any, or if it runs an older hb. */
  observations: v.optional(OBSERVATIONS_SCHEMA),
  /** The results of the node's external health checks. Absent if none fails. */
  externalChecks: v.optional(STANDBY_HEALTH_CHECK_REPORT_SCHEMA),
  /** Absent if no node may stand in for this one. */
  standIns: v.optional(v.array(STAND_IN_OFFER_SCHEMA)),
  /** The node has yet to store or refuse a standby or ban with `keepServices`. */
  isJudging: v.optional(v.boolean()),
  /** The node may have forgotten replica records; see `known_records.ts`. */
  lacksRecords: v.optional(v.boolean()),
  /** The node's `trustWindowOf`. Absent if its trust does not expire. */
  trustWindow: v.optional(WHOLE_NUMBER_SCHEMA),
  /** By resource. Absent if the node has no replicated database, or runs an older hb. */
  databases: v.optional(nameKeyedRecordSchema(DATABASE_REPORT_SCHEMA)),
  /**
   * The resources that are active or enabled at boot on this node outside of hb's control. Absent
   * if there are none, or if the node runs an older hb.
   */
  strays: v.optional(v.array(STRAY_RESOURCE_SCHEMA)),
  /** Further strays, in a field that an older hb ignores. */
  strayServices: v.optional(v.array(STRAY_SERVICE_SCHEMA)),
  /** The reachability of each ping node. A ping node without a result yet is omitted. */
  pings: nameKeyedRecordSchema(v.boolean(), brandedNameSchema<PingNodeName>()),
  resources: nameKeyedRecordSchema(RESOURCE_REPORT_SCHEMA, brandedNameSchema<ResourceId>()),
});
export interface NodeReport extends Infer<typeof NODE_REPORT_SCHEMA> {}
export type RecognizedDcAndEpoch = NonNullable<NodeReport["follows"]>;
export type LastAppliedAttributeUpdate = NodeReport["written"][NodeName];
