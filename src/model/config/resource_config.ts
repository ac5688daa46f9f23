/**
 * A resource as cluster.toml defines it. The definition that one runs with outlives the daemon, for it is
 * stopped as it was started; so this is also how the saved state has it.
 */
import * as v from "valibot";
import { AGENT_REF } from "./agent_ref.ts";
import { HEALTH_CHECK } from "./health_check.ts";
import type { NodeName, ResourceId } from "../names.ts";
import { OPERATION_ROLE, TIMED_ACTIONS, type TimedAction } from "../state/report.ts";
import type { OnFail, ResourceMeta } from "./resource_options.ts";
import { byName, type Read, SAVED, typed } from "../schema.ts";

/** By action; of those that are not known to this hb nothing is kept. */
const byAction = <Value>(value: v.GenericSchema<unknown, Value>) =>
  v.pipe(
    v.record(v.string(), v.unknown()),
    v.transform((all) =>
      Object.fromEntries(TIMED_ACTIONS.flatMap((key) => key in all ? [[key, all[key]]] : []))
    ),
    typed<Partial<Record<TimedAction, Value>>>(v.record(v.string(), value)),
  );

const { number, duration, addedLater } = SAVED;
/** Words and options are checked in cluster.toml; a later hb may have more of them. */
const ON_FAIL = typed<OnFail>(v.string());
const META = typed<ResourceMeta>(byName(v.union([v.string(), v.boolean(), number])));

/** No two of one resource have the same interval, by which Pacemaker tells them apart. */
const MONITOR_CONFIG = v.object({
  interval: duration,
  /** OCF_CHECK_LEVEL; 0 is the ordinary monitor. */
  depth: duration,
  /** Of a promotable clone: the role in which it runs; null: started or unpromoted. */
  role: addedLater(OPERATION_ROLE),
  /** Absent: the resource's timeout for monitors, then as that goes on. */
  timeout: v.optional(duration),
  onFail: v.optional(ON_FAIL),
  /** After the start, before the first. */
  startDelay: v.optional(duration),
  /** False: not run. */
  enabled: v.optional(v.boolean()),
});
export interface MonitorConfig extends Read<typeof MONITOR_CONFIG> {}

export const RESOURCE_CONFIG = v.object({
  id: typed<ResourceId>(v.string()),
  agent: AGENT_REF,
  params: byName(v.string()),
  /** Nodes that this resource would rather run on, the best first; of use outside a group only. */
  prefer: v.array(typed<NodeName>(v.string())),
  /** Recurring monitors; the plain one (depth 0, no role) comes first. Empty: never monitored. */
  monitors: v.array(MONITOR_CONFIG),
  /** Only what the file sets; else the agent's meta-data, else 20 s. */
  timeouts: byAction(duration),
  /** Only what the file sets or [defaults.operation] says; `monitor` is that of the plain one. */
  onFail: v.optional(byAction(ON_FAIL), {}),
  /** Only what the file sets, and neither migrationThreshold, failureTimeout nor stickiness. */
  meta: v.optional(META, {}),
  /** What it uses of what nodes have. */
  utilization: v.optional(byName(number), {}),
  /** Failures on a node after which it must move; INFINITY: never for failures of the monitor. */
  migrationThreshold: duration,
  /** Time after which failures are forgotten; 0: never. */
  failureTimeout: duration,
  /** 0; 1 for what is cloned. */
  stickiness: number,
  /** It may run on two nodes while it moves; absent: not. */
  overlap: v.optional(v.boolean()),
  check: v.optional(HEALTH_CHECK),
  /** A command that tests whether a node could start the resource. Never empty. */
  preflight: v.optional(v.array(v.string())),
});
export interface ResourceConfig extends Read<typeof RESOURCE_CONFIG> {}
