/** Generates background load during a measurement. */

/** An endless shell loop that occupies one processor. */
export const PROCESSOR = "while :; do :; done";

/**
 * Runs the shell `scripts` concurrently until `act` finishes. They receive `directory` as `$ROOM`.
 */
export async function besideHogs<Value>(
  scripts: readonly string[],
  act: () => Promise<Value>,
  room = "",
): Promise<Value> {
  const hogs = scripts.map((script) => begin(script, room));
  try {
    return await act();
  } finally {
    for (const { pid } of hogs) Deno.kill(-pid, "SIGKILL");
    await Promise.all(hogs.map(({ status }) => status));
  }
}

/** The setpriv(1) arguments that kill a child process when this process exits, for any reason. */
export const ENDING_WITH_THIS = ["--pdeathsig", "KILL"] as const;

/** Spawns the script in its own process group, so that its children can be killed with it. */
const begin = (script: string, room: string): Deno.ChildProcess =>
  new Deno.Command("setpriv", {
    args: [...ENDING_WITH_THIS, "setsid", "sh", "-c", script],
    env: { ROOM: room },
    stdin: "null",
    stdout: "null",
    stderr: "null",
  }).spawn();
