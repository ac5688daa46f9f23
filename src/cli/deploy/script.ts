/** Runs the shell scripts of `hb deploy` on a node. */
import { shellProgram } from "../../base/mod.ts";
import type { ShellScriptResult } from "../../host/mod.ts";
import type { RootShellHost } from "../ssh/host.ts";
import FILES from "./files.sh" with { type: "text" };

export const FILE_FUNCTIONS: string = shellProgram(FILES);

const READ_AND_RUN = 'script=$(cat); [ "${#script}" = "$0" ]; eval "$script"';

/**
 * The script travels on standard input, because it may be long and contain private keys. It starts
 * only if it has arrived whole, and in its own session, which Ctrl-C and a hangup do not reach.
 */
export const runDetached = (host: RootShellHost, script: string): Promise<ShellScriptResult> =>
  host.shell.run(`setsid -w sh -ec '${READ_AND_RUN}' "$input_bytes"`, script.trimEnd());
