/** Converts CIB values to their cluster.toml format. */
import { parseCibDurationMillis, readCibScore } from "../../cib/mod.ts";
import { encodeScoreAsToml } from "../../../config/mod.ts";
import { formatMillis, type Millis } from "../../../model/mod.ts";

/**
 * Converts a duration such as `20`, `20s` or `5min` to hb's format. Null if it is invalid or less
 * than `min`.
 */
export function toTomlDuration(text: string | undefined, min: Millis = 1): string | null {
  const millis = parseCibDurationMillis(text);
  return millis === null || millis < min ? null : formatMillis(millis);
}

export const toTomlScore = (text: string | undefined): string | number =>
  encodeScoreAsToml(readCibScore(text));
