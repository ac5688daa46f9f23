/**
 * Ends a program with all that it has started.
 *
 * A child may have left the process group, for example by setsid. So each run has a mark in its
 * environment, which its children inherit. Only a child that has cleared its environment is not
 * found. Source: proc(5), /proc/PID/environ.
 */

/** The variable that holds the mark. */
export const MARK = "HB_RUN";

export const newMark = (): string => crypto.randomUUID();

/** A killed process may have started another one just before. */
const ROUNDS = 5;

/** Kills all processes with the mark. */
export async function killEscaped(mark: string): Promise<void> {
  for (let round = 0; round < ROUNDS; round += 1) {
    const found = await findEscaped(mark);
    if (found.length === 0) return;
    for (const pid of found) {
      try {
        Deno.kill(pid, "SIGKILL");
      } catch {
        // It has ended by itself.
      }
    }
  }
}

async function findEscaped(mark: string): Promise<readonly number[]> {
  const sought = `${MARK}=${mark}`;
  const pids: number[] = [];
  for await (const { name } of Deno.readDir("/proc")) {
    if (!/^\d+$/.test(name)) continue;
    // A dead process that nobody has waited for has no environment any more.
    const environment = await Deno.readTextFile(`/proc/${name}/environ`).catch(() => "");
    if (environment.split("\0").includes(sought)) pids.push(Number(name));
  }
  return pids;
}

/** Kills a process group, or asks it to end. */
export function killGroup(leader: number, signal: "SIGKILL" | "SIGTERM" = "SIGKILL"): void {
  try {
    Deno.kill(-leader, signal);
  } catch {
    // It has ended already.
  }
}
