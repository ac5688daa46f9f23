/** The state that outlives the daemon. `io` writes it whole or not at all, and gives it back at the next start. */
import * as v from "valibot";
import { SAVED_RESOURCES } from "../executor/mod.ts";
import {
  byName,
  fenceAttempt,
  GENERATION,
  MAX_SAVED_EPOCH,
  MAX_SAVED_STAMP,
  named,
  NODE_ENTRY,
  type NodeName,
  type Read,
  type ResourceId,
  SAVED,
  setting,
  upTo,
} from "../../model/mod.ts";
import { SAVED_REVISION } from "../reconfiguration/mod.ts";

const stamp = upTo(MAX_SAVED_STAMP);

export const SAVED_STATE = v.object({
  /** The calls of fence devices that this node has made. */
  fencing: v.optional(v.array(fenceAttempt(SAVED)), []),
  /** Digests of the fence devices with which this node was unfenced in the same boot. */
  unfenced: v.optional(v.array(v.string())),
  /** This node's transient attributes, of the same boot. */
  attributes: v.optional(byName(v.string()), {}),
  /** The kernel's boot id: instants of another boot mean nothing. */
  boot: v.string(),
  /** The life that has saved it. */
  generation: v.optional(GENERATION, 0),
  /** The highest epoch counter seen. */
  epoch: upTo(MAX_SAVED_EPOCH),
  settings: byName(setting(v.string(), v.string(), stamp)),
  /**
   * Settings that each node carries out once, and this one has: by key their counters. At first these
   * were clean-ups only, hence the name.
   */
  cleaned: byName(stamp),
  resources: SAVED_RESOURCES,
  /** See `LeaseExemption`. Absent if a version without lease exemptions saved the state. */
  unacknowledged: v.optional(v.array(named<ResourceId>())),
  /** See `NodeEntries`. Absent if a version without them saved the state. */
  nodes: v.optional(byName(NODE_ENTRY, named<NodeName>())),
  /** Absent if a version without transactions saved the state. */
  revision: v.optional(SAVED_REVISION),
});
export interface SavedState extends Read<typeof SAVED_STATE> {}
