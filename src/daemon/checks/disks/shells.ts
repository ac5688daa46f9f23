/** Finds a login whose working directory keeps a disk busy. */
import type { RunUtility } from "../../../host/system/utility.ts";

/**
 * A service can have a terminal too, as under tmux, but it has no login UID. The path leads
 * elsewhere for a container, and for a shell that entered it before the mount. The text is compared
 * first, because any other access would hang on a dead network share.
 */
const FIND = `for pid in $(ps a -o pid=); do
  path=$(readlink "/proc/$pid/cwd")
  case $path/ in "$0"/*) ;; *) continue ;; esac
  grep -qvx 4294967295 "/proc/$pid/loginuid" && [ "$path" -ef "/proc/$pid/cwd" ] &&
    echo "$pid" && exit
done 2>/dev/null`;

/** Returns its PID, if there is one. */
export async function findShell(mountPoint: string, run: RunUtility): Promise<number | undefined> {
  const { output } = await run(["sh", "-c", FIND, mountPoint], 64);
  return /^\d+$/.test(output) ? Number(output) : undefined;
}
