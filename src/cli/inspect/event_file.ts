/** The events that a node has kept, also where no daemon runs. */
import { parseTime } from "../../config/mod.ts";
import { ok, type Result } from "../../base/mod.ts";
import { formatLocalTime, type NodeName, nodeName, type WallTime } from "../../model/mod.ts";
import { parseEvents, type StoredEvent } from "../../views/status/mod.ts";
import type { CommandOption, ParsedArgs } from "../command.ts";
import type { World } from "../world.ts";

/** In MiB: that of one of the two files, and a little. */
const LARGEST = 8;

export const STATE_DIR: CommandOption = {
  name: "state",
  value: "DIR",
  help: "State directory (default: $STATE_DIRECTORY or /var/lib/hb)",
};

/**
 * Oldest first. The problem is a whole sentence.
 * @param daemonState the state directory of the running daemon, if it is known.
 */
export async function readEvents(
  { values }: ParsedArgs,
  world: World,
  daemonState?: string,
): Promise<Result<readonly StoredEvent[], string>> {
  // systemd gives several directories with colons between; the daemon takes the first, too.
  const [ofUnit] = world.environment("STATE_DIRECTORY")?.split(":") ?? [];
  const state = values.get("state") ?? daemonState ?? (ofUnit || "/var/lib/hb");
  const path = `${state}/history.jsonl`;
  const last = await world.readFile(path, LARGEST);
  if (!last.ok) {
    const hint = values.has("state") ? "" : "; use --state DIR to read another directory";
    return { ok: false, problem: `Cannot read ${path}: ${last.problem}${hint}` };
  }
  const before = await world.readFile(`${path}.old`, LARGEST);
  const lines = [...before.ok ? before.value.split("\n") : [], ...last.value.split("\n")];
  return ok(parseEvents(lines));
}

/** Whose events these are. The daemon may have another name for this host than the host itself. */
export const keeperOf = (events: readonly StoredEvent[], world: World): NodeName =>
  events.at(-1)?.node ?? nodeName(world.hostname());

/** A length of time ago, a time of the last 24 hours, or a date; null: it is none of them. */
export function momentOf(typed: string, now: WallTime): WallTime | null {
  const ago = parseTime(typed);
  if (ago !== null) return now - ago;
  if (/^\d\d?:\d\d(:\d\d)?$/.test(typed)) {
    const [hours = 0, minutes = 0, seconds = 0] = typed.split(":").map(Number);
    const moment = new Date(now).setHours(hours, minutes, seconds, 0);
    return moment > now ? moment - 24 * 3_600_000 : moment;
  }
  const moment = Date.parse(typed);
  return Number.isNaN(moment) ? null : moment;
}

/** `2026-12-23 03:12:04.120`, by this host's zone. */
export const formatMoment = (at: WallTime): string =>
  formatLocalTime(at).replace("T", " ").slice(0, 23);
