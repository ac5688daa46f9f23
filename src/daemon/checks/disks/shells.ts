/** Finds a login whose working directory keeps a disk busy. */
import type { RunUtility } from "../../../host/system/utility.ts";

/**
 * A service can have a terminal too, as under tmux, but it has no login UID. A shell that entered
 * the directory before the mount is on another device. The path comes first, because stat would
 * hang on a dead network share.
 */
const FIND = `for pid in $(ps a -o pid=); do
  case $(readlink "/proc/$pid/cwd")/ in "$0"/*) ;; *) continue ;; esac
  grep -qvx 4294967295 "/proc/$pid/loginuid" &&
    [ "$(stat -Lc %d "/proc/$pid/cwd")" = "$(stat -c %d "$0")" ] && echo "$pid" && exit
done 2>/dev/null`;

/** Returns its PID, if there is one. */
export async function findShell(mountPoint: string, run: RunUtility): Promise<number | undefined> {
  const { output } = await run(["sh", "-c", FIND, mountPoint], 64);
  return /^\d+$/.test(output) ? Number(output) : undefined;
}
