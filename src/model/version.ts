/** The hb release that a node runs, for clusters with mixed versions. */
import * as v from "valibot";
import { MAX_NAME_LENGTH } from "./config/bounds.ts";
import { type Infer, WHOLE_NUMBER_SCHEMA } from "./schema.ts";

/** A version of the wire protocol; see `engine/wire`. */
export const PROTOCOL_LEVEL_SCHEMA = v.pipe(WHOLE_NUMBER_SCHEMA, v.minValue(1));

/** The release that a node advertises. */
export const HB_RELEASE_INFO_SCHEMA = v.object({
  /** The version as `hb version` prints it, or null if the node does not send it. */
  version: v.nullable(v.pipe(v.string(), v.maxLength(MAX_NAME_LENGTH))),
  /** The lowest and highest versions of the wire protocol that the node can read. */
  lowest: PROTOCOL_LEVEL_SCHEMA,
  highest: PROTOCOL_LEVEL_SCHEMA,
  /**
   * A version number for the set of optional features that the release supports; see `features.ts`.
   * Absent in releases that predate this field.
   */
  featureSet: v.optional(WHOLE_NUMBER_SCHEMA),
});
export interface HbReleaseInfo extends Infer<typeof HB_RELEASE_INFO_SCHEMA> {}
export type SupportedProtocolLevels = Omit<HbReleaseInfo, "version">;
