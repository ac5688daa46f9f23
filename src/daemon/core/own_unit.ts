/** Calls systemd about the unit that runs this daemon. */
import { parseSystemdUnitProperties } from "../../engine/executor/mod.ts";
import type { Millis } from "../../model/mod.ts";
import { runHostUtility } from "../../host/process/run_tool.ts";
import { isUnderSystemd } from "../log/systemd.ts";

/** An unresponsive systemd must not block the shutdown. */
const ANSWER_WITHIN: Millis = 5000;

/** Returns the output of a systemctl command for this daemon's unit, or "" if there is no unit. */
async function query(...command: readonly string[]): Promise<string> {
  if (!isUnderSystemd()) return "";
  const [unit] = /[^/\n]+\.service$/m.exec(Deno.readTextFileSync("/proc/self/cgroup")) ?? [];
  if (unit === undefined) return "";
  return (await runHostUtility(["systemctl", ...command, unit], ANSWER_WITHIN)).output;
}

/** Returns the unit whose main process this daemon is. Null in the foreground, or if unknown. */
export async function ownUnit(): Promise<string | null> {
  const unit = parseSystemdUnitProperties(await query("show", "--property=Id,MainPID"));
  return unit.get("MainPID") === String(Deno.pid) ? unit.get("Id") ?? null : null;
}

export const isUnitRestarting = async (): Promise<boolean> =>
  / restart /.test(await query("list-jobs", "--no-legend"));

/** Returns when the unit's previous run ended, on the monotonic clock. Null if that is unknown. */
export async function lastUnitExit(): Promise<Millis | null> {
  const micros = Number(await query("show", "--value", "-p", "InactiveEnterTimestampMonotonic"));
  return micros > 0 ? micros / 1000 : null;
}

/**
 * Moves a child out of this unit's cgroup. The scope has no default dependencies, so that it lasts
 * while hb stops at a shutdown. After a failure, the child stays where it is.
 * Source: StartTransientUnit in org.freedesktop.systemd1(5).
 */
export async function moveToOwnScope(pid: number, name: string, purpose: string): Promise<void> {
  const properties = [
    ["PIDs", "au", "1", String(pid)],
    ["Description", "s", purpose],
    ["DefaultDependencies", "b", "false"],
  ];
  await runHostUtility([
    "busctl",
    "call",
    ...["org.freedesktop.systemd1", "/org/freedesktop/systemd1"],
    ...["org.freedesktop.systemd1.Manager", "StartTransientUnit", "ssa(sv)a(sa(sv))"],
    ...[`${name}-${pid}.scope`, "fail", String(properties.length), ...properties.flat(), "0"],
  ], ANSWER_WITHIN);
}
