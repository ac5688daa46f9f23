/**
 * A resource as cluster.toml defines it. The saved state uses the same schema, because a resource
 * must be stopped with the definition that started it, even after a daemon restart.
 */
import * as v from "valibot";
import { AGENT_REF_SCHEMA } from "./agent_ref.ts";
import { HEALTH_CHECK_SCHEMA } from "./health_check.ts";
import type { NodeName, ResourceId } from "../names.ts";
import {
  ACTIONS_WITH_CONFIGURABLE_TIMEOUT,
  type ActionWithConfigurableTimeout,
  OPERATION_PROMOTION_ROLE_SCHEMA,
} from "../state/report.ts";
import type { OnFail, ResourceMetaAttributes } from "./resource_options.ts";
import {
  castSchemaType,
  type Infer,
  nameKeyedRecordSchema,
  SAVED_STATE_FIELD_SCHEMAS,
} from "../schema.ts";

/**
 * Builds the schema of a record whose keys are agent actions, such as `start`. Keys that this hb
 * release does not know are dropped.
 */
const byAction = <Value>(value: v.GenericSchema<unknown, Value>) =>
  v.pipe(
    v.record(v.string(), v.unknown()),
    v.transform((all) =>
      Object.fromEntries(
        ACTIONS_WITH_CONFIGURABLE_TIMEOUT.flatMap((key) => key in all ? [[key, all[key]]] : []),
      )
    ),
    castSchemaType<Partial<Record<ActionWithConfigurableTimeout, Value>>>(
      v.record(v.string(), value),
    ),
  );

const { number, duration, addedLater } = SAVED_STATE_FIELD_SCHEMAS;
/**
 * The schema of `on_fail`. It accepts any string, because a newer hb release may have saved values
 * that this one does not know. The values in cluster.toml are validated by its parser.
 */
const ON_FAIL = castSchemaType<OnFail>(v.string());
const META = castSchemaType<ResourceMetaAttributes>(
  nameKeyedRecordSchema(v.union([v.string(), v.boolean(), number])),
);

/**
 * A recurring monitor. As in Pacemaker, the interval identifies it, so it must be unique within a
 * resource.
 */
const MONITOR_CONFIG = v.object({
  interval: duration,
  /**
   * The depth of the check, which the agent receives as OCF_CHECK_LEVEL. The ordinary monitor has
   * depth 0.
   */
  depth: duration,
  /**
   * For a promotable clone, the role in which this monitor runs. Null means the started or
   * unpromoted role.
   */
  role: addedLater(OPERATION_PROMOTION_ROLE_SCHEMA),
  /**
   * The timeout of this monitor. If it is absent, the resource's general monitor timeout applies.
   */
  timeout: v.optional(duration),
  onFail: v.optional(ON_FAIL),
  /** The delay between the resource's start and the first monitor. */
  startDelay: v.optional(duration),
  /** If false, the monitor does not run. */
  enabled: v.optional(v.boolean()),
});
export interface MonitorConfig extends Infer<typeof MONITOR_CONFIG> {}

export const RESOURCE_CONFIG_SCHEMA = v.object({
  id: castSchemaType<ResourceId>(v.string()),
  agent: AGENT_REF_SCHEMA,
  params: nameKeyedRecordSchema(v.string()),
  /** The preferred nodes, best first. Ignored for a group member. */
  prefer: v.array(castSchemaType<NodeName>(v.string())),
  /**
   * The recurring monitors, with the ordinary one (depth 0, no role) first. Empty if the resource
   * is unmonitored.
   */
  monitors: v.array(MONITOR_CONFIG),
  /**
   * The action timeouts from cluster.toml. An action that has none uses the timeout in the agent's
   * meta-data, or else 20 seconds.
   */
  timeouts: byAction(duration),
  /**
   * The `on_fail` policy for each action, as set on the resource or in [defaults.operation]. The
   * `monitor` entry applies only to the default monitor (depth 0, no role).
   */
  onFail: v.optional(byAction(ON_FAIL), {}),
  /**
   * The meta attributes that cluster.toml sets. `migrationThreshold`, `failureTimeout` and
   * `stickiness` are not included, because they have their own fields.
   */
  meta: v.optional(META, {}),
  /** The node capacity that the resource consumes. */
  utilization: v.optional(nameKeyedRecordSchema(number), {}),
  /**
   * The fail count at which the resource must leave a node. With INFINITY, monitor failures never
   * move it.
   */
  migrationThreshold: duration,
  /** The time after which failures expire, or 0 for never. */
  failureTimeout: duration,
  /** The score for staying on the current node. The default is 0, or 1 for a cloned resource. */
  stickiness: number,
  /** If true, the resource may run on two nodes while it moves. */
  overlap: v.optional(v.boolean()),
  /** If true, the resource runs on all nodes, also without quorum. */
  stateless: v.optional(v.boolean()),
  check: v.optional(HEALTH_CHECK_SCHEMA),
  /** A command that tests whether a node could start the resource. Never empty. */
  preflight: v.optional(v.array(v.string())),
  /** A command that makes a stateless service close its connections gracefully. Never empty. */
  onDrain: v.optional(v.array(v.string())),
  /** The files and directories that should be the same on all nodes. Never empty. */
  compare: v.optional(v.array(v.string())),
  /** Shell patterns for the files that `compare` omits. Never empty. */
  compareExclude: v.optional(v.array(v.string())),
});
export interface ResourceConfig extends Infer<typeof RESOURCE_CONFIG_SCHEMA> {
  /** `check` and `preflight` have their defaults from `knownDefaultsOf`. */
  readonly knownService?: true;
}
