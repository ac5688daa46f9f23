/** What a node tells the others of the resources on it. Only that node ever writes it. */
import * as v from "valibot";
import { EPOCH, instructionId } from "./epoch.ts";
import { EXTERNAL_CHECK_REPORT } from "./external_check.ts";
import { FENCING_REPORT } from "../fencing.ts";
import { CHECK_STATUS } from "../config/health_check.ts";
import type { NodeName, PingName, ResourceId } from "../names.ts";
import {
  byName,
  GENERATION,
  NAME,
  named,
  ON_WIRE,
  type Read,
  SENTENCE,
  type Strictness,
  WALL_TIME,
  WHOLE,
} from "../schema.ts";
import { NODE_ENDING } from "./node_entry.ts";
import { READINESS_REPORT } from "./readiness.ts";
import { RETRY_STATUS } from "./retry.ts";
import { SBD_REPORT } from "../sbd.ts";
import { STRAY } from "./stray.ts";
import { WATCHDOG_REPORT } from "../config/watchdog.ts";

/**
 * unknown: not probed yet. failed: runs or may run, and is not well. stopFailed: could not be
 * stopped; nothing is done with it until an administrator has looked.
 */
const RESOURCE_STATE = v.picklist(["unknown", "stopped", "started", "failed", "stopFailed"]);
export type ResourceState = Read<typeof RESOURCE_STATE>;

/** What has a timeout of its own. */
export const TIMED_ACTIONS = [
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
export type TimedAction = typeof TIMED_ACTIONS[number];

/** What the coordinator can ask of a resource. Names and meanings: Pacemaker's; `announce`: hb's. */
export const ORDER_ACTION = v.picklist([
  ...TIMED_ACTIONS.filter((action) => action !== "monitor"),
  "announce",
]);
export type OrderAction = Read<typeof ORDER_ACTION>;

/**
 * `probe` is a monitor that may find the resource stopped without that being a failure; `announce`
 * tells the network again where an address lives (agents other than the built-in have nothing to do).
 */
const AGENT_ACTION = v.picklist(["probe", "monitor", ...ORDER_ACTION.options]);
export type AgentAction = Read<typeof AGENT_ACTION>;

export const OPERATION_ROLE = v.picklist(["promoted", "unpromoted"]);
/** Whether an operation was meant for a promoted instance; null: it has nothing to do with roles. */
export type OperationRole = Read<typeof OPERATION_ROLE> | null;

/** One finished operation, for people to read. */
export const historyEntry = ({ sentence, number, duration, addedLater }: Strictness) =>
  v.object({
    action: AGENT_ACTION,
    interval: duration,
    /** Of a monitor: the role that it looked for. */
    role: addedLater(OPERATION_ROLE),
    /** The agent's exit status; null: it timed out, or the host lacked what it takes to run it. */
    status: v.nullable(number),
    /** What that means, in the words of crm_mon: `ok`, `not running`, `timed out`. */
    meaning: sentence,
    /** What the agent said of it: one line, bounded. */
    reason: sentence,
    wall: WALL_TIME,
    took: number,
    /** The agent is missing or not executable, so `status` is not its own. */
    notExecuted: v.optional(v.boolean()),
    /** A health check with this interval failed. `interval` is that of the monitor it counts for. */
    checkInterval: v.optional(duration),
  });
export const HISTORY_ENTRY = historyEntry(ON_WIRE);
export interface HistoryEntry extends Read<typeof HISTORY_ENTRY> {}

/** The failures of one operation since the last cleanup or expiry. */
export const operationFailures = ({ duration, addedLater }: Strictness) =>
  v.object({
    action: AGENT_ACTION,
    interval: duration,
    role: addedLater(OPERATION_ROLE),
    /** INFINITY: one that trying again cannot mend. */
    count: WHOLE,
    /** The last of them. */
    wall: WALL_TIME,
  });
const OPERATION_FAILURES = operationFailures(ON_WIRE);
export interface OperationFailures extends Read<typeof OPERATION_FAILURES> {}

/** A live migration that has begun here: towards `node`, or from there. */
export const migration = ({ name }: Strictness) =>
  v.object({ kind: v.picklist(["to", "from"]), node: name<NodeName>() });
export interface Migration extends Read<ReturnType<typeof migration>> {}

export const RESOURCE_REPORT = v.object({
  state: RESOURCE_STATE,
  /** True only while it is, or may be, promoted. */
  promoted: v.boolean(),
  /** Kept until the next start or stop here has ended. */
  migration: v.nullable(migration(ON_WIRE)),
  /** The operation under way that may change the state; monitors do not count. */
  busy: v.nullable(AGENT_ACTION),
  /** The last order taken for it, and whether it is finished. */
  instruction: v.nullable(
    v.object({ ...instructionId(ON_WIRE).entries, finished: v.boolean() }),
  ),
  /** Failures since the last cleanup or expiry; INFINITY: must not run here. */
  failcount: WHOLE,
  /** The same by operation, in the order of the first failure of each. */
  failures: v.array(OPERATION_FAILURES),
  lastFailure: v.nullable(HISTORY_ENTRY),
  /** Recent operations, oldest first, bounded; a recurring monitor only when its result changes. */
  history: v.array(HISTORY_ENTRY),
  /** The digest of the definition it was started with; null while it is stopped. */
  definition: v.nullable(NAME),
  /** The digest of the definition that a reload alone would give it; null: there is none. */
  reloadsTo: v.nullable(NAME),
  /** How long it has been started here without a break, when the report was made. */
  startedFor: v.nullable(v.number()),
  /** What people should know of it though it runs, e.g. that another host answers for its address. */
  remark: v.nullable(SENTENCE),
  /** Absent unless a health check is active. */
  check: v.optional(CHECK_STATUS),
  /** Absent unless the resource has a failure that hb retries. */
  retry: v.optional(RETRY_STATUS),
  /** Absent unless an administrator may have changed the state unnoticed (`engine/node/resources/manual_control.ts`). */
  manualControl: v.optional(NAME),
});
export interface ResourceReport extends Read<typeof RESOURCE_REPORT> {}

/** The resource runs or has run there. A failed probe alone does not show that. */
export const isKnownToRun = (
  { state, history }: Pick<ResourceReport, "state" | "history">,
): boolean =>
  state === "started" ||
  ((state === "failed" || state === "stopFailed") &&
    history.findLast(({ action }) => action !== "stop")?.action !== "probe");

/** The resource's own health check fails, although hb may keep it running. */
export const failsCheck = ({ check, retry }: Pick<ResourceReport, "check" | "retry">): boolean =>
  check?.state === "failing" && retry?.cause === "check";

/** The report of a stopped resource without any history. */
export const STOPPED_REPORT: ResourceReport = {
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

/** The parts of a node's cluster record that are not on its disk. */
const UNSAVED = v.object({
  /** The keys of runtime settings. Absent if the daemon has not saved any yet. */
  settings: v.optional(v.array(NAME)),
  /** The nodes that have returned, while the disk may still have their endings. */
  returns: v.array(named<NodeName>()),
  /** Null while the write is in progress. */
  problem: v.nullable(SENTENCE),
});
export interface Unsaved extends Read<typeof UNSAVED> {}

export const NODE_REPORT = v.object({
  node: named<NodeName>(),
  generation: GENERATION,
  /** Rises with every change within one generation. */
  version: WHOLE,
  configDigest: NAME,
  /** Whom the node followed when it made this report, and in which epoch; null: no one. */
  follows: v.nullable(v.object({ node: named<NodeName>(), epoch: EPOCH })),
  /** How long ago it was cut off: no link of its own worked, or too few heard it. Null: never. */
  cutOffFor: v.nullable(v.number()),
  /** This node's transient attributes: what agents said of it since it last joined. */
  attributes: byName(SENTENCE),
  /** The dampening of `attributes` in milliseconds. Absent if unchanged, or if there is none. */
  delays: v.optional(byName(WHOLE)),
  /** Of each node that wrote to `attributes`: its life then, and the last of its writes that was taken. */
  written: byName(v.object({ generation: GENERATION, serial: WHOLE }), named<NodeName>()),
  fencing: FENCING_REPORT,
  /** Nodes known to be off by fencing or an operator's word, and the last life that this is true of. */
  fenced: byName(GENERATION, named<NodeName>()),
  /** The same for nodes that are known to have shut down cleanly. Absent if there is none. */
  left: v.optional(byName(GENERATION, named<NodeName>())),
  /** The last known generation of each unreachable node. Absent if there is none. */
  unreachable: v.optional(byName(GENERATION, named<NodeName>())),
  /** The sender's testimony on how those generations ended. Absent if there is none. */
  endings: v.optional(byName(NODE_ENDING, named<NodeName>())),
  /** Absent if everything is saved, or if the node runs an older hb. */
  unsaved: v.optional(UNSAVED),
  /** Why the last write of the state failed. Absent if it succeeded, or if the node runs an older hb. */
  saveProblem: v.optional(SENTENCE),
  /** Null: none is configured. */
  watchdog: v.nullable(WATCHDOG_REPORT),
  /** One entry for each SBD device that can fence the node. */
  sbd: v.optional(v.array(SBD_REPORT)),
  /** Absent if unchanged, or if the node runs an older hb. */
  readiness: v.optional(READINESS_REPORT),
  /** Absent if no external health check fails. */
  externalChecks: v.optional(EXTERNAL_CHECK_REPORT),
  /** Absent if there are none, or if the node runs an older hb. */
  strays: v.optional(v.array(STRAY)),
  /** Which ping nodes it reaches; absent: it does not know yet. */
  pings: byName(v.boolean(), named<PingName>()),
  resources: byName(RESOURCE_REPORT, named<ResourceId>()),
});
export interface NodeReport extends Read<typeof NODE_REPORT> {}
export type Following = NonNullable<NodeReport["follows"]>;
export type LastWrite = NodeReport["written"][NodeName];
