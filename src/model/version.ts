/** The hb release that a node runs, for clusters with mixed versions. */
import * as v from "valibot";
import { MAX_NAME_LENGTH } from "./config/bounds.ts";
import { type Infer, WHOLE_NUMBER_SCHEMA } from "./schema.ts";

/** The releases that have added configuration keys, oldest first. */
export const RELEASES = ["0.1.0", "0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.10.0"] as const;
export type Release = typeof RELEASES[number];

/** Compares the numbers only, so that "0.5.0-rc1" does not precede 0.5.0. */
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
  /**
   * A version number for the set of optional features that the release supports; see `features.ts`.
   * Absent in releases that predate this field.
   */
  featureSet: v.optional(WHOLE_NUMBER_SCHEMA),
});
export interface HbReleaseInfo extends Infer<typeof HB_RELEASE_INFO_SCHEMA> {}
export type SupportedProtocolLevels = Omit<HbReleaseInfo, "version">;
