/** One version of cluster.toml. It contains no secret, so the status may show it. */
import * as v from "valibot";
import { MAX_SAVED_LOGICAL_TIMESTAMP } from "./bounds.ts";
import type { NodeName } from "../names.ts";
import {
  brandedNameSchema,
  type Infer,
  LENGTH_LIMITED_NAME_SCHEMA,
  LENGTH_LIMITED_TEXT_SCHEMA,
  WALL_CLOCK_TIMESTAMP_SCHEMA,
  wholeNumberSchemaUpTo,
} from "../schema.ts";

export const REVISION_SCHEMA = v.object({
  /**
   * The revision number, which is higher than that of the parent revision. The file that a node
   * first starts with is revision 1.
   */
  number: wholeNumberSchemaUpTo(MAX_SAVED_LOGICAL_TIMESTAMP),
  /**
   * A keyed hash of the text of cluster.toml. It uses the cluster key that was current when the
   * revision was made.
   */
  digest: LENGTH_LIMITED_NAME_SCHEMA,
  /** The digest of the revision that this one was based on, or null for the first revision. */
  parent: v.nullable(LENGTH_LIMITED_NAME_SCHEMA),
  /** The user who made the change, or null if unknown, as for a reload. */
  who: v.nullable(LENGTH_LIMITED_TEXT_SCHEMA),
  /** The node on which the change was made. */
  node: brandedNameSchema<NodeName>(),
  when: WALL_CLOCK_TIMESTAMP_SCHEMA,
  /** A summary of the command, such as "set defaults.stickiness" or "reload". */
  what: LENGTH_LIMITED_TEXT_SCHEMA,
});
export interface ConfigRevision extends Infer<typeof REVISION_SCHEMA> {}
