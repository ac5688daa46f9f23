/**
 * Parses the scalar values of a CIB as leniently as Pacemaker does. Source: Pacemaker Explained.
 */
import type { Millis, ResourceRole, Score } from "../../model/mod.ts";
import {
  type NodeHealthColorScores,
  parseScoreText as readText,
} from "../../engine/scheduler/mod.ts";
import { parseIsoDuration } from "./iso_time.ts";

/** Returns the keyword that equals the text, ignoring case, or null if none does. */
export const readCibEnumValue = <const Word extends string>(
  text: string | undefined,
  words: readonly Word[],
): Word | null => words.find((word) => word === text?.toLowerCase()) ?? null;

/** Parses the integer at the start of the text. Null if there is none. */
export function readCibInteger(text: string | undefined): number | null {
  const found = Number.parseInt(text ?? "", 10);
  return Number.isNaN(found) ? null : found;
}

/** Parses a score. A missing or invalid value is 0. */
export const readCibScore = (
  text: string | undefined,
  health: NodeHealthColorScores | null = null,
): Score => text === undefined ? 0 : readText(text, health);

const UNITS: readonly (readonly [string, number])[] = [
  ["msec", 1],
  ["ms", 1],
  ["usec", 0.001],
  ["us", 0.001],
  ["sec", 1000],
  ["s", 1000],
  ["min", 60_000],
  ["m", 60_000],
  ["hr", 3_600_000],
  ["h", 3_600_000],
];

/** Parses a duration such as `20`, `20s`, `5min` or `100ms`. Null if it is invalid. */
export function parseCibDurationMillis(text: string | undefined): Millis | null {
  const found = /^\s*([+-]?\d+)\s*(.*)$/s.exec(text ?? "");
  if (found === null) return null;
  const [, number = "", unit = ""] = found;
  if (unit === "") return Number(number) * 1000;
  const known = UNITS.find(([name]) => unit.toLowerCase().startsWith(name));
  return known === undefined ? null : Math.trunc(Number(number) * known[1]);
}

/**
 * Parses an interval like `parseCibDurationMillis`, or in ISO 8601 format (`PT5M`). An invalid
 * value is 0.
 */
export const readCibInterval = (text: string | undefined): Millis =>
  Math.max(0, (text?.startsWith("P") ? parseIsoDuration(text) : parseCibDurationMillis(text)) ?? 0);

/**
 * Parses a role, including the deprecated names Master and Slave. Null if the text is not a role.
 */
export function readCibRole(text: string | undefined): ResourceRole | null {
  const word = readCibEnumValue(text, [...ROLES, "slave", "master"]);
  return word === "slave" ? "unpromoted" : word === "master" ? "promoted" : word;
}

const ROLES = ["stopped", "started", "unpromoted", "promoted", "unknown"] as const;
