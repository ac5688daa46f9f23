/** Which hb a node runs, for nodes of two versions. */
import * as v from "valibot";
import { MAX_NAME } from "./config/bounds.ts";
import { type Read, WHOLE } from "./schema.ts";

/** A level of the nodes' language; see `wire`. */
export const LEVEL = v.pipe(WHOLE, v.minValue(1));

/** What a node says of its hb. */
export const RELEASE = v.object({
  /** As `hb version` says it; null: it is not said. */
  version: v.nullable(v.pipe(v.string(), v.maxLength(MAX_NAME))),
  /** The levels that it reads. */
  lowest: LEVEL,
  highest: LEVEL,
  /** See `features.ts`. Absent in releases before feature set 1. */
  featureSet: v.optional(WHOLE),
});
export interface Release extends Read<typeof RELEASE> {}
export type Levels = Omit<Release, "version">;
