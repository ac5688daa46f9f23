/** What the probes of all databases share. */
import { shellProgram } from "../../base/mod.ts";
import type { RawAgentRunResult } from "../../engine/executor/mod.ts";
import { EXEC_AS_USER_SCRIPT } from "../../host/process/as_user.ts";
import { runProgram } from "../../host/process/program.ts";
import { bootNow } from "../../host/system/clock.ts";
import { setTimeout } from "../../host/system/timers.ts";
import type { DatabaseReport, Millis, ResourceConfig } from "../../model/mod.ts";

export type Params = ResourceConfig["params"];

export interface Sample {
  readonly facts: DatabaseReport;
  /** Why the server did not answer. */
  readonly failure?: string;
  /** The delay before the next sample. */
  readonly pause: Millis;
}

export interface Probe {
  sample(params: Params): Promise<Sample>;
  /** The agent is about to start the server. Returns the facts that hold meanwhile. */
  noteStart(): DatabaseReport;
}

export const TIMEOUT: Millis = 5000;

export const ENV = { PATH: "/usr/sbin:/usr/bin:/sbin:/bin", LC_ALL: "C" } as const;

/** The files belong to the database's user, so root does not touch them. */
export const runAs = (
  user: string,
  script: string,
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
): Promise<RawAgentRunResult> =>
  runProgram(
    {
      programs: ["/bin/sh"],
      args: ["-c", EXEC_AS_USER_SCRIPT, "hb", "sh", "-c", shellProgram(script), "hb", ...args],
      env: { ...ENV, USER: user, ...env },
    },
    { timeout: TIMEOUT, keptBytes: 65_536 },
  );

/** Root looks a user up itself, because that user controls the output of `runAs`. */
export async function idsOf(user: string): Promise<Readonly<Record<"uid" | "gid", number>> | null> {
  const args = ["-c", 'echo "uid:$(id -u -- "$0")"; echo "gid:$(id -g -- "$0")"', user];
  const outcome = await runProgram({ programs: ["/bin/sh"], args, env: ENV }, { timeout: TIMEOUT });
  const output = outcome.kind === "exited" ? outcome.output : "";
  const [uid, gid] = [numberIn(output, "uid"), numberIn(output, "gid")];
  return uid === undefined || gid === undefined ? null : { uid, gid };
}

export const sleep = (time: Millis): Promise<void> =>
  new Promise((resolve) => setTimeout(resolve, time));

export async function holdsWithin(time: Millis, test: () => Promise<boolean>): Promise<boolean> {
  for (const end = bootNow() + time; !await test(); await sleep(200)) {
    if (bootNow() >= end) return false;
  }
  return true;
}

/** Returns the values of all lines of the form `name:value`. */
export const valuesIn = (text: string, name: string): readonly string[] =>
  `\n${text}`.split(`\n${name}:`).slice(1).flatMap((rest) => rest.split(/\r?\n/, 1));

export function numberIn(text: string, name: string): number | undefined {
  const value = Number(valuesIn(text, name)[0] || NaN);
  return Number.isSafeInteger(value) && value >= 0 ? value : undefined;
}
