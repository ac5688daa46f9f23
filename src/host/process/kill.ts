/**
 * Kills a program with all its descendants.
 *
 * Killing the process group is not enough, because a child may have left it, for example with
 * setsid. Each run of a program therefore gets a unique ID in an environment variable, which its
 * children inherit. Only a child that has cleared its environment escapes. Source: proc(5),
 * /proc/PID/environ.
 */

/** The environment variable whose value identifies one run of a program and all its descendants. */
export const PROCESS_TREE_ID_VARIABLE = "HB_RUN";

export const newProcessTreeId = (): string => crypto.randomUUID();

/**
 * The maximum number of searches for processes to kill. One is not enough, because a process may
 * fork just before it is killed.
 */
const ROUNDS = 5;

/** Kills all processes whose HB_RUN environment variable equals `mark`. */
export async function killProcessTreeById(mark: string): Promise<void> {
  for (let round = 0; round < ROUNDS; round += 1) {
    const found = await findProcessTree(mark);
    if (found.length === 0) return;
    for (const pid of found) {
      try {
        Deno.kill(pid, "SIGKILL");
      } catch {
        // The process has already exited.
      }
    }
  }
}

/** Returns the PIDs of the processes whose HB_RUN environment variable equals `mark`. */
export async function findProcessTree(mark: string): Promise<readonly number[]> {
  const sought = `${PROCESS_TREE_ID_VARIABLE}=${mark}`;
  const pids: number[] = [];
  for await (const { name } of Deno.readDir("/proc")) {
    if (!/^\d+$/.test(name)) continue;
    // A zombie has no environment.
    const environment = await Deno.readTextFile(`/proc/${name}/environ`).catch(() => "");
    if (environment.split("\0").includes(sought)) pids.push(Number(name));
  }
  return pids;
}

/** Sends a signal to a process group. */
export function signalProcessGroup(
  leader: number,
  signal: "SIGKILL" | "SIGTERM" = "SIGKILL",
): void {
  try {
    Deno.kill(-leader, signal);
  } catch {
    // The group has already exited.
  }
}
