/** Runs the host's utilities, such as systemctl, groupadd and firewall-cmd. */
import { Buffer } from "node:buffer";
import type { Millis } from "../../model/mod.ts";
import { CHILD_PROCESS_BASE_ENV, CHILD_PROCESS_PATH_DIRS } from "../facts/host.ts";
import type { UtilityResult } from "../system/utility.ts";
import { retryTransientSpawn, runProgram } from "./program.ts";

export interface HostUtilityResult extends UtilityResult {
  /** The exit status. It is 127 if the program could not be started, and 124 after a timeout. */
  readonly status: number;
  /** The program's output, trimmed. */
  readonly output: string;
}

/** The status of a utility that timed out, as in timeout(1). */
const TIMED_OUT_EXIT_STATUS = 124;

/**
 * How long hb keeps trying to start a program while the host is out of memory or file descriptors.
 */
const SPAWN_RETRY_LIMIT: Millis = 2000;

/** Runs a utility. `name` is an absolute path, or is searched in `CHILD_PROCESS_PATH_DIRS`. */
export async function runHostUtility(
  [name, ...args]: readonly [string, ...string[]],
  timeout: Millis = 60_000,
  keptBytes?: number,
): Promise<HostUtilityResult> {
  const [first, ...others] = name.startsWith("/")
    ? [name]
    : CHILD_PROCESS_PATH_DIRS.map((directory) => `${directory}/${name}`);
  const run = () =>
    runProgram(
      { programs: [first ?? name, ...others], args, env: CHILD_PROCESS_BASE_ENV },
      { timeout, ...keptBytes === undefined ? {} : { keptBytes } },
    );
  const outcome = await retryTransientSpawn(run, Math.min(timeout, SPAWN_RETRY_LIMIT));
  switch (outcome.kind) {
    case "exited": {
      const { status, output } = outcome;
      const isTruncated = Buffer.byteLength(output) >= (keptBytes ?? Infinity);
      return { status, output: output.trim(), ...isTruncated && { isTruncated } };
    }
    case "notSpawned":
      return { status: 127, output: outcome.why };
    case "timedOut":
      return { status: TIMED_OUT_EXIT_STATUS, output: `timed out after ${timeout / 1000} s` };
  }
}
