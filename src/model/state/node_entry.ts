/**
 * The saved record of one peer: the generation of its last known daemon, and whether that daemon
 * shut down or was fenced. See src/engine/safety.md, "Node entries".
 */
import * as v from "valibot";
import { GENERATION_SCHEMA, type Infer } from "../schema.ts";

/**
 * The evidence that a node's last daemon process can no longer start resources. The values are
 * ordered from weakest to strongest:
 *
 * - `added`: the node was added to the configuration and has never joined.
 * - `left`: the node shut down cleanly.
 * - `fenced`: the node was fenced, possibly only by a watchdog or by revoking its storage access.
 * - `off`: a fence device or an administrator confirmed that the node was powered off.
 */
export const GENERATION_END_REASON_SCHEMA = v.picklist(["added", "left", "fenced", "off"]);
export type GenerationEndReason = Infer<typeof GENERATION_END_REASON_SCHEMA>;

export const PEER_GENERATION_RECORD_SCHEMA = v.object({
  /** The node's last known generation, or 0 if none is known. */
  generation: GENERATION_SCHEMA,
  /**
   * How the node's last known daemon ended, such as by shutdown or fencing. Absent if that daemon
   * may still be running.
   */
  ending: v.optional(GENERATION_END_REASON_SCHEMA),
});
export interface PeerGenerationRecord extends Infer<typeof PEER_GENERATION_RECORD_SCHEMA> {}
