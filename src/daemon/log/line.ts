/** Formats an event as one log line. */
import { escapeUnprintable } from "../../base/mod.ts";
import { formatLocalTime, type NodeName, type WallTime } from "../../model/mod.ts";

export type LogLevel = "debug" | "info" | "warning" | "error";

/** The syslog severity number of each log level. Source: RFC 5424, 6.2.1. */
export const SYSLOG_SEVERITIES: Readonly<Record<LogLevel, number>> = {
  error: 3,
  warning: 4,
  info: 6,
  debug: 7,
};

/** Returns a line such as `2026-03-05T12:00:00.123+01:00 node1 warning: text`. */
export function formatLogLine(
  wall: WallTime,
  node: NodeName,
  level: LogLevel,
  text: string,
): string {
  return `${formatLocalTime(wall)} ${node} ${level}: ${joinIntoOneLine(text)}`;
}

/** Joins lines with ` | `, so that an agent's output cannot look like further events. */
export const joinIntoOneLine = (text: string): string =>
  escapeUnprintable(text.trim().replace(/[\r\n]+/g, " | "));
