/**
 * Restarts a PostgreSQL server in its role. The agent cannot do that: it starts every server as a
 * standby, and refuses to start a former primary.
 *
 * Invariants:
 * - After an abort, the server is either not started again, or has a PID file.
 * - The server gets the user, limits, options and environment of the agent's start, except for the
 *   monitor's password and the variables that describe an operation.
 */
import { shellProgram } from "../../../base/mod.ts";
import type { RawAgentRunResult } from "../../../engine/executor/mod.ts";
import { describeProgramFailure, runProgram } from "../../../host/process/program.ts";
import { newProcessTreeId } from "../../../host/process/kill.ts";
import { type Millis, pgsqlServerOf } from "../../../model/mod.ts";
import { numberIn, type Params } from "../probe.ts";
import { cutStuckArchiver } from "./pgsql_processes.ts";
import SCRIPT from "./pgsql_restart.sh" with { type: "text" };

/** No monitor runs during a step. After this time, the next one judges the server. */
const TIMEOUTS = { prepare: 600_000, stop: 120_000, launch: 30_000, await: 120_000 } as const;

type Step = keyof typeof TIMEOUTS;

export interface Restartable {
  readonly params: Params;
  readonly agentEnv: Readonly<Record<string, string>>;
}

/**
 * Returns the reason for a failure, or null.
 * @param exclusively runs its work while no operation of the agent does. A stop aborts the signal.
 */
export async function restartPgsql(
  server: Restartable,
  exclusively: (work: (signal: AbortSignal) => Promise<string | null>) => Promise<string | null>,
): Promise<string | null> {
  const prepared = await runStep(server, "prepare");
  if (prepared.kind !== "exited" || prepared.status !== 0) return problemOf(prepared);
  const links = numberIn(prepared.output, "links") ?? 0;
  return await exclusively(async (signal) => {
    const stopped = await cutStuckArchiver(server.params, runStep(server, "stop", links, signal));
    if (signal.aborted) return "hb must stop it";
    return problemOf(stopped) ?? problemOf(await runStep(server, "launch")) ??
      problemOf(await runStep(server, "await", links, signal));
  });
}

const problemOf = (outcome: RawAgentRunResult): string | null =>
  describeProgramFailure(outcome, "timed out")?.replace(/^exit status \d+; /, "") ?? null;

/**
 * The agent's way to the server's user: its library sets PATH and the locale, and PAM the limits.
 * With `trace_ra`, that library would name a file after the script, and write the password into it.
 */
const AS_OWNER = `OCF_TRACE_RA=0; . "$OCF_ROOT/lib/heartbeat/ocf-shellfuncs"
exec runuser --session-command "$@"`;

function runStep(
  { params, agentEnv }: Restartable,
  step: Step,
  links = 0,
  signal?: AbortSignal,
): Promise<RawAgentRunResult> {
  const { owner, data, bin, psql, host, port } = pgsqlServerOf(params);
  const [config, logfile] = [
    params["config"] || `${data}/postgresql.conf`,
    params["logfile"] || "/dev/null",
  ];
  const libraries = params["pglibs"] ?? "/usr/lib";
  const { OCF_RESKEY_monitor_password: password = "", ...inherited } = agentEnv;
  const timeout: Millis = TIMEOUTS[step];
  return runProgram(
    {
      programs: ["/bin/sh"],
      args: [
        ...["-c", AS_OWNER, "hb", shellProgram(SCRIPT), "--", owner],
        ...["hb", step, data, bin, config, logfile, `${links}`],
        ...[psql, "-XAtqw", "-U", owner, "-d", params["pgdb"] || "template1"],
        ...host ? ["-h", host] : [],
      ],
      env: {
        ...inherited,
        PGPORT: port,
        ...libraries !== "" && { LD_LIBRARY_PATH: libraries },
        ...step !== "launch" && { PGPASSWORD: password },
      },
    },
    { timeout, signal, sparedMark: newProcessTreeId() },
  );
}
