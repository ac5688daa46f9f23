/** Sends notifications to systemd (sd_notify(3)), and feeds systemd's service watchdog. */
import { joinIntoOneLine } from "./line.ts";
import { sendToUnixSocket } from "../../host/net/socket.ts";
import type { Millis } from "../../model/mod.ts";

type Field = "READY" | "RELOADING" | "STOPPING" | "WATCHDOG" | "STATUS";

/**
 * Sends one field to systemd, if systemd started this process. `text` is joined into one line,
 * because systemd would read a second line as another field, such as MAINPID=.
 */
export function notifySystemd(field: Field, text = "1"): void {
  const path = Deno.env.get("NOTIFY_SOCKET");
  if (path) sendToUnixSocket(path, `${field}=${joinIntoOneLine(text)}`);
}

/**
 * Feeds systemd's watchdog (WatchdogSec) periodically, as long as `isAlive` returns true. Does
 * nothing if that watchdog is not enabled for this process.
 */
export function feedSystemdWatchdog(isAlive: () => boolean): void {
  const interval = watchInterval(Deno.env.get("WATCHDOG_USEC"), Deno.env.get("WATCHDOG_PID"));
  if (interval === null) return;
  setInterval(() => {
    if (isAlive()) notifySystemd("WATCHDOG");
  }, interval);
}

/**
 * Returns the interval for feeding systemd's watchdog, or null if it is not enabled for this
 * process. The interval is a third of the timeout; sd_watchdog_enabled(3) recommends at most half.
 */
function watchInterval(micros: string | undefined, pid: string | undefined): Millis | null {
  const isMine = pid === undefined || Number(pid) === Deno.pid;
  return isMine && Number(micros) > 0 ? Number(micros) / 3000 : null;
}
