/**
 * Restarts a PostgreSQL server in its role. The agent cannot do that: it starts every server as a
 * standby, and refuses to start a former primary.
 *
 * Invariant: after an abort, the server is either not started again, or has a PID file.
 */
import { shellProgram } from "../../../base/mod.ts";
import type { RawAgentRunResult } from "../../../engine/executor/mod.ts";
import { describeProgramFailure, runProgram } from "../../../host/process/program.ts";
import { newProcessTreeId } from "../../../host/process/kill.ts";
import { type Millis, pgsqlServerOf } from "../../../model/mod.ts";
import { ENV, numberIn, type Params } from "../probe.ts";
import { cutStuckArchiver } from "./pgsql_processes.ts";
import SCRIPT from "./pgsql_restart.sh" with { type: "text" };

/** No monitor runs during a step. After this time, the next one judges the server. */
const TIMEOUTS = { prepare: 600_000, stop: 120_000, launch: 30_000, await: 120_000 } as const;

type Step = keyof typeof TIMEOUTS;

/**
 * Returns the reason for a failure, or null.
 * @param exclusively runs its work while no operation of the agent does. A stop aborts the signal.
 */
export async function restartPgsql(
  params: Params,
  exclusively: (work: (signal: AbortSignal) => Promise<string | null>) => Promise<string | null>,
): Promise<string | null> {
  const prepared = await runStep(params, "prepare");
  if (prepared.kind !== "exited" || prepared.status !== 0) return problemOf(prepared);
  const links = numberIn(prepared.output, "links") ?? 0;
  return await exclusively(async (signal) => {
    const stopped = await cutStuckArchiver(params, runStep(params, "stop", links, signal));
    if (signal.aborted) return "hb must stop it";
    return problemOf(stopped) ?? problemOf(await runStep(params, "launch")) ??
      problemOf(await runStep(params, "await", links, signal));
  });
}

const problemOf = (outcome: RawAgentRunResult): string | null =>
  describeProgramFailure(outcome, "timed out")?.replace(/^exit status \d+; /, "") ?? null;

/** runuser gives the server the limits that it gets from the agent. */
function runStep(
  params: Params,
  step: Step,
  links = 0,
  signal?: AbortSignal,
): Promise<RawAgentRunResult> {
  const { owner, data, bin, psql, host, port } = pgsqlServerOf(params);
  const timeout: Millis = TIMEOUTS[step];
  return runProgram({
    programs: ["/usr/bin/env"],
    args: [
      ...["runuser", "-u", owner, "--"],
      ...params["pglibs"] ? ["env", `LD_LIBRARY_PATH=${params["pglibs"]}`] : [],
      ...["sh", "-c", shellProgram(SCRIPT), "hb", step, data, bin],
      params["config"] || `${data}/postgresql.conf`,
      params["logfile"] || "/dev/null",
      `${links}`,
      ...[psql, "-XAtqw", "-U", owner, "-d", params["pgdb"] || "template1"],
      ...host ? ["-h", host] : [],
    ],
    env: {
      PATH: ENV.PATH,
      PGPORT: port,
      ...step !== "launch" && { PGPASSWORD: params["monitor_password"] ?? "" },
    },
  }, { timeout, signal, sparedMark: newProcessTreeId() });
}
