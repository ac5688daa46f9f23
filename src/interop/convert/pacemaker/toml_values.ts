/** Values of a CIB as cluster.toml writes them. */
import { readMillis, readScore } from "../../cib/mod.ts";
import { writeScore } from "../../../config/mod.ts";
import { formatMillis, type Millis } from "../../../model/mod.ts";

/** `20`, `20s`, `5min` → `"20s"`; null: it is no time, or less than `least`. */
export function timeOf(text: string | undefined, least: Millis = 1): string | null {
  const millis = readMillis(text);
  return millis === null || millis < least ? null : formatMillis(millis);
}

export const scoreOf = (text: string | undefined): string | number => writeScore(readScore(text));
