/** Human-readable formatting of times, lists and votes. */
import { getOrInsertComputed } from "../../base/mod.ts";
import { formatMillis, type Millis, type WallTime } from "../../model/mod.ts";
import type { ClusterStatusSnapshot } from "../../engine/node/mod.ts";

/** By time zone. Building a format costs far more than using it. */
const WALL_TIME_FORMATS = new Map<string | undefined, Intl.DateTimeFormat>();

/** Formats a time as crm_mon does: `Sun Nov 22 08:52:13 2026`. The default zone is the host's. */
export function formatWallTime(wall: WallTime, zone?: string): string {
  const parts = getOrInsertComputed(
    WALL_TIME_FORMATS,
    zone,
    () =>
      new Intl.DateTimeFormat("en-US", {
        weekday: "short",
        month: "short",
        day: "2-digit",
        hour: "2-digit",
        minute: "2-digit",
        second: "2-digit",
        year: "numeric",
        hourCycle: "h23",
        ...(zone === undefined ? {} : { timeZone: zone }),
      }),
  ).formatToParts(wall);
  const part = (type: string): string => parts.find((found) => found.type === type)?.value ?? "";
  return `${part("weekday")} ${part("month")} ${part("day")} ` +
    `${part("hour")}:${part("minute")}:${part("second")} ${part("year")}`;
}

/** A measured time, rounded: `12ms`, `1.3s`, `2m 5s`, `3h 12m`. */
export function formatElapsedTime(age: Millis): string {
  if (age < 999.5) return `${Math.round(age)}ms`;
  if (age < 59_950) return `${(age / 1000).toFixed(1).replace(/\.0$/, "")}s`;
  const seconds = Math.round(age / 1000);
  if (seconds < 3600) return `${Math.floor(seconds / 60)}m ${seconds % 60}s`;
  if (seconds < 86_400) return `${Math.floor(seconds / 3600)}h ${Math.floor(seconds / 60) % 60}m`;
  return `${Math.floor(seconds / 86_400)}d ${Math.floor(seconds / 3600) % 24}h`;
}

/** Formats an operation as `10s-interval monitor`, or by its name alone if it does not recur. */
export const formatOperationWithInterval = (action: string, interval: Millis): string =>
  interval > 0 ? `${formatMillis(interval)}-interval ${action}` : action;

/** Joins items as `a`, `a and b` or `a, b and c`. */
export function joinWithAnd(words: readonly string[]): string {
  const last = words.at(-1) ?? "none";
  return words.length < 2 ? last : `${words.slice(0, -1).join(", ")} and ${last}`;
}

/** Joins up to three items as `a, b and c`, and abbreviates more as `a, b and 7 more`. */
export const formatAbbreviatedList = (words: readonly string[]): string =>
  joinWithAnd(words.length <= 3 ? words : [...words.slice(0, 2), `${words.length - 2} more`]);

/** Formats a number with its noun: `1 node`, `2 nodes`. */
export const countWithNoun = (number: number, one: string): string =>
  `${number} ${one}${number === 1 ? "" : "s"}`;

/** Formats the votes, such as `2 of 3 votes, wait_for_all waits for n3`. */
export function formatQuorumVotes(
  { votes, of, waitsFor, override }: ClusterStatusSnapshot["quorum"],
): string {
  const waits = waitsFor.length === 0 ? "" : `, wait_for_all waits for ${joinWithAnd(waitsFor)}`;
  return `${votes} of ${countWithNoun(of, "vote")}${waits}${
    override === undefined ? "" : ", overridden"
  }`;
}

/** Formats a time as `08:52:13` if it is today, otherwise as `Nov 22 08:52`. */
export function formatShortDateTime(wall: WallTime, now: WallTime, zone?: string): string {
  const [, month, day, time = "", year] = formatWallTime(wall, zone).split(" ");
  const [, thisMonth, today, , thisYear] = formatWallTime(now, zone).split(" ");
  const isToday = day === today && month === thisMonth && year === thisYear;
  return isToday ? time : `${month} ${day} ${time.slice(0, 5)}`;
}

/**
 * Formats the time left until a runtime setting expires, such as ` for another 5m 3s`, to be
 * appended to a sentence. Empty if the setting has no time limit.
 */
export function formatSettingExpirySuffix(left: Millis | null): string {
  if (left === null) return "";
  // An expired runtime setting may still exist. Only the DC or the node that created the setting
  // can remove it, and both may be unreachable.
  return left < 1
    ? ", time limit expired, waiting for the cluster to end it"
    : ` for another ${formatElapsedTime(left)}`;
}
