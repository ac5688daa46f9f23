/** The hb release that a node runs, for clusters with mixed versions. */
import * as v from "valibot";
import { MAX_NAME_LENGTH } from "./config/bounds.ts";
import { type Infer, WHOLE_NUMBER_SCHEMA } from "./schema.ts";

/** The oldest release beside which this one works (`old_peers.ts`). */
export const LAST_RELEASE = "0.10.0";
export type Release = typeof LAST_RELEASE | "0.11.0";

/** Compares the numbers only, so that "0.10.0-rc1" does not precede 0.10.0. */
export function precedesRelease(version: string, release: Release): boolean {
  const numbers = version.split(".").map((part) => parseInt(part));
  const differences = release.split(".").map((part, at) => (numbers[at] ?? 0) - Number(part));
  return (differences.find((one) => one !== 0) ?? 0) < 0;
}

/** A version of the wire protocol; see `engine/wire`. */
export const PROTOCOL_LEVEL_SCHEMA = v.pipe(WHOLE_NUMBER_SCHEMA, v.minValue(1));

/** The release that a node advertises. */
export const HB_RELEASE_INFO_SCHEMA = v.object({
  /** The version as `hb version` prints it, or null if the node does not send it. */
  version: v.nullable(v.pipe(v.string(), v.maxLength(MAX_NAME_LENGTH))),
  /** The lowest and highest versions of the wire protocol that the node can read. */
  lowest: PROTOCOL_LEVEL_SCHEMA,
  highest: PROTOCOL_LEVEL_SCHEMA,
  /** See `features.ts`. */
  featureSet: v.optional(WHOLE_NUMBER_SCHEMA),
});
export interface HbReleaseInfo extends Infer<typeof HB_RELEASE_INFO_SCHEMA> {}
export type SupportedProtocolLevels = Omit<HbReleaseInfo, "version">;
