/**
 * The engine state that survives a daemon restart. The daemon writes it to disk atomically, and
 * passes it to the engine at the next start.
 */
import * as v from "valibot";
import { SAVED_RESOURCE_STATES_SCHEMA } from "../executor/mod.ts";
import {
  brandedNameSchema,
  buildRuntimeSettingSchema,
  fenceAttemptSchema,
  GENERATION_SCHEMA,
  type Infer,
  MAX_SAVED_EPOCH,
  MAX_SAVED_LOGICAL_TIMESTAMP,
  nameKeyedRecordSchema,
  type NodeName,
  PEER_GENERATION_RECORD_SCHEMA,
  type ResourceId,
  SAVED_STATE_FIELD_SCHEMAS,
  wholeNumberSchemaUpTo,
} from "../../model/mod.ts";
import { SAVED_CONFIG_REVISION_SCHEMA } from "../reconfiguration/mod.ts";

const stamp = wholeNumberSchemaUpTo(MAX_SAVED_LOGICAL_TIMESTAMP);

export const SAVED_STATE_SCHEMA = v.object({
  /** The fence device calls that this node has made. */
  fencing: v.optional(v.array(fenceAttemptSchema(SAVED_STATE_FIELD_SCHEMAS)), []),
  /** Digests of the fence devices with which this node was unfenced in the same boot. */
  unfenced: v.optional(v.array(v.string())),
  /** This node's transient attributes. Valid only in the same boot. */
  attributes: v.optional(nameKeyedRecordSchema(v.string()), {}),
  /**
   * The kernel's boot ID. Saved readings of the monotonic clock (`Instant`) are valid only within
   * the same boot.
   */
  boot: v.string(),
  /** The generation that saved this state. */
  generation: v.optional(GENERATION_SCHEMA, 0),
  /** The highest epoch counter seen. */
  epoch: wholeNumberSchemaUpTo(MAX_SAVED_EPOCH),
  settings: nameKeyedRecordSchema(buildRuntimeSettingSchema(v.string(), v.string(), stamp)),
  /**
   * Keeps one-time requests, such as a cleanup, from running twice. The key is the runtime setting
   * that carries the request. The value is the logical timestamp of the last such request that this
   * node executed.
   */
  cleaned: nameKeyedRecordSchema(stamp),
  resources: SAVED_RESOURCE_STATES_SCHEMA,
  /**
   * Some resources may keep running when this node loses its lease (`LeaseExemptionTracker`). This
   * lists those for which the peers had not yet acknowledged that exception. Absent if an older hb
   * without this feature saved the state.
   */
  unacknowledged: v.optional(v.array(brandedNameSchema<ResourceId>())),
  /**
   * Each peer's last generation and how it ended (`NodeEntries`). Absent if an older hb saved the
   * state.
   */
  nodes: v.optional(
    nameKeyedRecordSchema(PEER_GENERATION_RECORD_SCHEMA, brandedNameSchema<NodeName>()),
  ),
  /** The state of cluster-wide changes of cluster.toml. Absent if an older hb saved the state. */
  revision: v.optional(SAVED_CONFIG_REVISION_SCHEMA),
});
export interface SavedState extends Infer<typeof SAVED_STATE_SCHEMA> {}
