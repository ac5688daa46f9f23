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
  /** The version of hb that each peer last ran. */
  versions: v.optional(nameKeyedRecordSchema(v.string(), brandedNameSchema<NodeName>())),
  /** See `KnownRecords`. */
  lacksRecords: v.optional(v.boolean()),
  /** The fence device calls that this node has made. */
  fencing: v.optional(v.array(fenceAttemptSchema(SAVED_STATE_FIELD_SCHEMAS)), []),
  /** Digests of the fence devices that have unfenced this node since it booted. */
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
  /** The highest epoch number that this node has seen. */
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
   * A resource can be exempt from stopping when this node loses its lease (see
   * `LeaseExemption`). This field lists the resources whose exemption the peers had not
   * acknowledged yet. It is absent in files from older hb versions.
   */
  unacknowledged: v.optional(v.array(brandedNameSchema<ResourceId>())),
  /**
   * The last known generation of each peer's daemon, and how it ended, for example by a clean
   * shutdown (see `NodeEntries`). Absent in files from older hb versions.
   */
  nodes: v.optional(
    nameKeyedRecordSchema(PEER_GENERATION_RECORD_SCHEMA, brandedNameSchema<NodeName>()),
  ),
  /**
   * This node's progress in replicating revisions of cluster.toml across the cluster. Absent in
   * files from older hb versions.
   */
  revision: v.optional(SAVED_CONFIG_REVISION_SCHEMA),
});
export interface SavedState extends Infer<typeof SAVED_STATE_SCHEMA> {}
