/** Sends notifications to systemd (sd_notify(3)). */
import { joinIntoOneLine } from "./line.ts";
import { sendToUnixSocket } from "../../host/net/socket.ts";
import { clearTimeout, setTimeout } from "../../host/system/timers.ts";
import type { Millis } from "../../model/mod.ts";

type Field = "READY" | "RELOADING" | "STOPPING" | "WATCHDOG_USEC" | "STATUS";

const RETRY: Millis = 100;

/** The newest value of each field that systemd has not received, oldest first. */
const unsent = new Map<Field, string>();
let retry: ReturnType<typeof setTimeout> | undefined;

export const isUnderSystemd = (): boolean => Deno.env.get("NOTIFY_SOCKET") !== undefined;

/**
 * Sends one field to systemd, if systemd started this process. `text` is joined into one line,
 * because systemd would read a second line as another field, such as MAINPID=.
 */
export function notifySystemd(field: Field, text = "1"): void {
  const path = Deno.env.get("NOTIFY_SOCKET");
  if (!path) return;
  unsent.delete(field);
  unsent.set(field, joinIntoOneLine(text));
  flush(path);
}

/** systemd's socket may hold only 11 messages, and systemd stops a daemon whose READY is lost. */
function flush(path: string): void {
  clearTimeout(retry);
  for (const [field, text] of unsent) {
    if (sendToUnixSocket(path, `${field}=${text}`)?.name === "EAGAIN") {
      retry = setTimeout(() => flush(path), RETRY);
      return;
    }
    unsent.delete(field);
  }
}

/** Returns the unit's WatchdogSec=, or null if it sets none for this process. */
export function unitWatchdogTimeout(): Millis | null {
  const pid = Deno.env.get("WATCHDOG_PID");
  const micros = Number(Deno.env.get("WATCHDOG_USEC"));
  return (pid === undefined || Number(pid) === Deno.pid) && micros > 0 ? micros / 1000 : null;
}
