/** Detects the time between the replacement of hb's executable and the daemon's reload. */
import { ownExecutablePath } from "../system/own_process.ts";

/** True if a daemon on this host still runs the executable that this one has replaced. */
export function isUpgradePending(own: string = ownExecutablePath()): boolean {
  return [...Deno.readDirSync("/proc")].some(({ name }) =>
    /^\d+$/.test(name) && isOldDaemon(name, own)
  );
}

/** The old file's name has a suffix: " (deleted)" (proc(5)), or that of a backup. */
function isOldDaemon(pid: string, own: string): boolean {
  try {
    const path = Deno.readLinkSync(`/proc/${pid}/exe`);
    return path !== own && path.startsWith(own) &&
      Deno.readTextFileSync(`/proc/${pid}/cmdline`).split("\0")[1] === "run";
  } catch {
    // The process has ended, or belongs to another user.
    return false;
  }
}
