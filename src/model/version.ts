/** The hb release that a node runs, for clusters with mixed versions. */
import * as v from "valibot";
import { MAX_NAME } from "./config/bounds.ts";
import { type Read, WHOLE } from "./schema.ts";

/** A version of the wire protocol; see `engine/wire`. */
export const LEVEL = v.pipe(WHOLE, v.minValue(1));

/** The release that a node advertises. */
export const RELEASE = v.object({
  /** The version as `hb version` prints it, or null if the node does not send it. */
  version: v.nullable(v.pipe(v.string(), v.maxLength(MAX_NAME))),
  /** The range of protocol levels that the node can read. */
  lowest: LEVEL,
  highest: LEVEL,
  /** See `features.ts`. Absent in releases before feature set 1. */
  featureSet: v.optional(WHOLE),
});
export interface Release extends Read<typeof RELEASE> {}
export type Levels = Omit<Release, "version">;
