/** Generates background load during a measurement. */

/** An endless shell loop that occupies one processor. */
export const CPU_HOG_SCRIPT = "while :; do :; done";

/**
 * Runs the shell `scripts` concurrently until `act` finishes. The scripts find `directory` in the
 * environment variable `ROOM`.
 */
export async function withBackgroundLoad<Value>(
  scripts: readonly string[],
  act: () => Promise<Value>,
  directory = "",
): Promise<Value> {
  const hogs = scripts.map((script) => spawnHog(script, directory));
  try {
    return await act();
  } finally {
    for (const { pid } of hogs) Deno.kill(-pid, "SIGKILL");
    await Promise.all(hogs.map(({ status }) => status));
  }
}

/** The setpriv(1) arguments that kill a child process when this process exits, for any reason. */
export const DIE_WITH_PARENT_ARGS = ["--pdeathsig", "KILL"] as const;

/** Spawns the script in its own process group, so that its children can be killed with it. */
const spawnHog = (script: string, directory: string): Deno.ChildProcess =>
  new Deno.Command("setpriv", {
    args: [...DIE_WITH_PARENT_ARGS, "setsid", "sh", "-c", script],
    env: { ROOM: directory },
    stdin: "null",
    stdout: "null",
    stderr: "null",
  }).spawn();
