/** Finds the logins whose working directory keeps a disk busy. */
import type { RunUtility } from "../../../host/system/utility.ts";

/** A service can have a terminal too, as under screen, but its stop ends that. */
const LIST = `for pid in $(ps a -o pid=); do
  grep -q :/user.slice/ "/proc/$pid/cgroup" && echo "$pid $(readlink "/proc/$pid/cwd")"
done 2>/dev/null`;

/** Returns a function that gives the PID of such a process in or below a directory. */
export async function findShells(run: RunUtility): Promise<(path: string) => number | undefined> {
  const { output } = await run(["sh", "-c", LIST], 65_536);
  const shells = [...output.matchAll(/^(\d+) (\/.*)$/gm)];
  return (path) => {
    const [, pid] = shells.find(([, , directory]) => `${directory}/`.startsWith(`${path}/`)) ?? [];
    return pid === undefined ? undefined : Number(pid);
  };
}
