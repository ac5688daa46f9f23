/** Messages to systemd (sd_notify(3)), and its watchdog. */
import { oneLine } from "./line.ts";
import { sendToUnixSocket } from "../../host/net/socket.ts";
import type { Millis } from "../../model/mod.ts";

type Field = "READY" | "RELOADING" | "STOPPING" | "WATCHDOG" | "STATUS";

/**
 * Sends one field to systemd, if that has started this process. A second line of `text` would be
 * another field for systemd, even MAINPID=, so it is made one line.
 */
export function notify(field: Field, text = "1"): void {
  const path = Deno.env.get("NOTIFY_SOCKET");
  if (path) sendToUnixSocket(path, `${field}=${oneLine(text)}`);
}

/** Feeds systemd's watchdog (WatchdogSec), if it watches this process, as long as `isAlive`. */
export function feedSystemdWatchdog(isAlive: () => boolean): void {
  const interval = watchInterval(Deno.env.get("WATCHDOG_USEC"), Deno.env.get("WATCHDOG_PID"));
  if (interval === null) return;
  setInterval(() => {
    if (isAlive()) notify("WATCHDOG");
  }, interval);
}

/** A third of systemd's limit, which advises at most half. Source: sd_watchdog_enabled(3). */
function watchInterval(micros: string | undefined, pid: string | undefined): Millis | null {
  const isMine = pid === undefined || Number(pid) === Deno.pid;
  return isMine && Number(micros) > 0 ? Number(micros) / 3000 : null;
}
