/** Runs the field test against the hosts of one of our labs. */
import { fileURLToPath } from "node:url";
import type { LinuxNamespaceSet } from "../../../src/cli/demo/lab/namespace.ts";
import { type ProgramResult, runCommand } from "../../../tools/command.ts";

const MAIN = fileURLToPath(new URL("./main.ts", import.meta.url));
const HB = fileURLToPath(new URL("../../../dist/hb", import.meta.url));

/**
 * Returns a function that runs the task in the client's namespace. The task and `hb setup` find an
 * `ssh` in `directory` that uses the lab's key, and none of the user's settings.
 */
export async function fieldTestIn(
  client: LinuxNamespaceSet,
  directory: string,
  key: string,
): Promise<(...args: readonly string[]) => Promise<ProgramResult>> {
  const ssh = `#!/bin/sh
PATH=\${PATH#*:} exec ssh -F none -i ${key} -oIdentityAgent=none -oLogLevel=error \\
  -oKexAlgorithms=curve25519-sha256 -oStrictHostKeyChecking=no -oUserKnownHostsFile=/dev/null "$@"
`;
  await Deno.writeTextFile(`${directory}/ssh`, ssh, { mode: 0o755 });
  const env = { PATH: `${directory}:${Deno.env.get("PATH")}` };
  const log = `${directory}/output`;
  return async (...args) => {
    const task = [Deno.execPath(), "run", "-A", MAIN, "--hb", HB, ...args];
    const shown = ["bash", "-o", "pipefail", "-c", '"$@" 2>&1 | tee "$0"', log, ...task];
    const argv = client.enter(shown) as [string, ...string[]];
    const { code } = await runCommand(argv, { env, inheritOutput: true });
    return { code, output: await Deno.readTextFile(log) };
  };
}
