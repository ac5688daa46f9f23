/** Sends notifications to systemd (sd_notify(3)). */
import { joinIntoOneLine } from "./line.ts";
import { sendToUnixSocket } from "../../host/net/socket.ts";
import type { Millis } from "../../model/mod.ts";

type Field = "READY" | "RELOADING" | "STOPPING" | "WATCHDOG" | "WATCHDOG_USEC" | "STATUS";

export const isUnderSystemd = (): boolean => Deno.env.get("NOTIFY_SOCKET") !== undefined;

/**
 * Sends one field to systemd, if systemd started this process. `text` is joined into one line,
 * because systemd would read a second line as another field, such as MAINPID=.
 */
export function notifySystemd(field: Field, text = "1"): void {
  const path = Deno.env.get("NOTIFY_SOCKET");
  if (path) sendToUnixSocket(path, `${field}=${joinIntoOneLine(text)}`);
}

/** Returns the unit's WatchdogSec=, or null if it sets none for this process. */
export function unitWatchdogTimeout(): Millis | null {
  const pid = Deno.env.get("WATCHDOG_PID");
  const micros = Number(Deno.env.get("WATCHDOG_USEC"));
  return (pid === undefined || Number(pid) === Deno.pid) && micros > 0 ? micros / 1000 : null;
}
