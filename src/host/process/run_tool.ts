/** Runs the host's utilities, such as systemctl, groupadd and firewall-cmd. */
import type { Millis } from "../../model/mod.ts";
import { COMMAND_ENV, COMMAND_PATH } from "../facts/host.ts";
import { runProgram, untilBegun } from "./program.ts";

export interface ToolEnd {
  /** The exit status. It is 127 if the program could not be started, and 124 after a timeout. */
  readonly status: number;
  /** The program's output, trimmed. */
  readonly output: string;
}

/** How long a spawn is retried if the host lacks memory or descriptors. */
const TRIED_FOR: Millis = 2000;

/** Runs a utility. `name` is an absolute path, or is searched in `COMMAND_PATH`. */
export async function runTool(
  [name, ...args]: readonly [string, ...string[]],
  timeout: Millis = 60_000,
  keptBytes?: number,
): Promise<ToolEnd> {
  const [first, ...others] = name.startsWith("/")
    ? [name]
    : COMMAND_PATH.map((directory) => `${directory}/${name}`);
  const run = () =>
    runProgram(
      { programs: [first ?? name, ...others], args, env: COMMAND_ENV },
      { timeout, ...keptBytes === undefined ? {} : { keptBytes } },
    );
  const outcome = await untilBegun(run, Math.min(timeout, TRIED_FOR));
  switch (outcome.kind) {
    case "exited":
      return { status: outcome.status, output: outcome.output.trim() };
    case "notSpawned":
      return { status: 127, output: outcome.why };
    case "timedOut":
      return { status: 124, output: `timed out after ${timeout / 1000} s` };
  }
}
