/** Programs that hb needs of its host besides agents: systemctl, groupadd, firewall-cmd. */
import type { Millis } from "../../model/mod.ts";
import { COMMAND_PATH } from "../facts/host.ts";
import { runProgram, untilBegun } from "./program.ts";

export interface ToolEnd {
  /** 127: there is no such program. */
  readonly status: number;
  /** What it said, without the line end. */
  readonly output: string;
}

/** A command waits no longer for a host without memory. */
const TRIED_FOR: Millis = 2000;

/** @param name a path, or searched in the usual directories. */
export async function runTool(
  [name, ...args]: readonly [string, ...string[]],
  timeout: Millis = 60_000,
  keptBytes?: number,
): Promise<ToolEnd> {
  const [first, ...others] = name.startsWith("/")
    ? [name]
    : COMMAND_PATH.map((directory) => `${directory}/${name}`);
  const env = { PATH: COMMAND_PATH.join(":"), LANG: "C.UTF-8" };
  const run = () =>
    runProgram(
      { programs: [first ?? name, ...others], args, env },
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
