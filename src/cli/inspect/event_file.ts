/**
 * Reads a node's event history from its state directory, which also works if the daemon is not
 * running.
 */
import { parseDurationMillis } from "../../config/mod.ts";
import { ok, type Result } from "../../base/mod.ts";
import { asNodeName, formatLocalTime, type NodeName, type WallTime } from "../../model/mod.ts";
import { type ParsedHistoryFileEvent, parseEventHistoryLines } from "../../views/status/mod.ts";
import type { CommandOption, ParsedArgs } from "../command.ts";
import type { CliIo } from "../io.ts";

/**
 * The size limit in MiB for reading history.jsonl or history.jsonl.old. It is slightly above the
 * size that these files can reach.
 */
const MAX_FILE_MIB = 8;

export const STATE_DIR_OPTION: CommandOption = {
  name: "state",
  value: "DIR",
  help: "State directory (default: $STATE_DIRECTORY or /var/lib/hb)",
};

/**
 * Returns the lines of the history files, oldest first, or a complete error message.
 * @param daemonState the state directory of the running daemon, if it is known.
 */
export async function readStoredLines(
  { values }: ParsedArgs,
  io: CliIo,
  daemonState?: string,
): Promise<Result<readonly string[], string>> {
  // $STATE_DIRECTORY may list several directories, separated by colons. Use the first one, as the
  // daemon does.
  const [ofUnit] = io.environment("STATE_DIRECTORY")?.split(":") ?? [];
  const state = values.get("state") ?? daemonState ?? (ofUnit || "/var/lib/hb");
  const path = `${state}/history.jsonl`;
  const last = await io.readFile(path, MAX_FILE_MIB);
  if (!last.ok) {
    const hint = values.has("state") ? "" : "; use --state DIR to read another directory";
    return { ok: false, problem: `Cannot read ${path}: ${last.problem}${hint}` };
  }
  const before = await io.readFile(`${path}.old`, MAX_FILE_MIB);
  return ok([...before.ok ? before.value.split("\n") : [], ...last.value.split("\n")]);
}

export async function readStoredEvents(
  given: ParsedArgs,
  io: CliIo,
): Promise<Result<readonly ParsedHistoryFileEvent[], string>> {
  const lines = await readStoredLines(given, io);
  return lines.ok ? ok(parseEventHistoryLines(lines.value)) : lines;
}

/** Returns the node that recorded the events. Its name can differ from the host name. */
export const nodeThatRecordedEvents = (
  events: readonly ParsedHistoryFileEvent[],
  io: CliIo,
): NodeName => events.at(-1)?.node ?? asNodeName(io.hostname());

/**
 * Parses a time argument: `2h` or `1d` (ago), `03:10` (within the last 24 hours), `today` or
 * `yesterday` (from midnight, as in journalctl) or a date. Returns null for any other text.
 */
export function parseTimestampOrAgeArgument(typed: string, now: WallTime): WallTime | null {
  const ago = parseDurationMillis(typed.replace(/min$/, "m"));
  if (ago !== null) return now - ago;
  const daysAgo = ["today", "yesterday"].indexOf(typed);
  if (daysAgo >= 0) {
    const day = new Date(now);
    return new Date(day.getFullYear(), day.getMonth(), day.getDate() - daysAgo).getTime();
  }
  if (/^\d\d?:\d\d(:\d\d)?$/.test(typed)) {
    const [hours = 0, minutes = 0, seconds = 0] = typed.split(":").map(Number);
    const moment = new Date(now).setHours(hours, minutes, seconds, 0);
    return moment > now ? moment - 24 * 3_600_000 : moment;
  }
  const moment = Date.parse(typed);
  return Number.isNaN(moment) ? null : moment;
}

/** Formats a time in the local time zone, e.g. `2026-12-23 03:12:04.120`. */
export const formatEventTime = (at: WallTime): string =>
  formatLocalTime(at).replace("T", " ").slice(0, 23);
