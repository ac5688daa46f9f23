/** The kernel's view of a PostgreSQL server that accepts no query. */
import { shellProgram } from "../../../base/mod.ts";
import { runProgram } from "../../../host/process/program.ts";
import { guard } from "../../../host/system/guard.ts";
import { awaitWithTimeout } from "../../../host/system/time_limit.ts";
import { type Millis, pgsqlServerOf } from "../../../model/mod.ts";
import { ENV, type Params, runAs, TIMEOUT, valuesIn } from "../probe.ts";
import ABSENCE from "./pgsql_absence.sh" with { type: "text" };
import SCRIPT from "./pgsql_processes.sh" with { type: "text" };

type Signal = "CONT" | "INT" | "QUIT" | "KILL";

type Query = "activity" | "address" | "recovery" | "senders";

export type ProcessTask = Query | Signal | "archiver" | "cut" | "reconnect";

/** Returns no output if no server was found. `target` is the process that `cut` ends. */
export async function visitProcesses(
  params: Params,
  task: ProcessTask,
  target = "",
): Promise<string> {
  const { owner, data, bin } = pgsqlServerOf(params);
  const outcome = await runAs(owner, SCRIPT, [data, task, bin, target]);
  return outcome.kind === "exited" && outcome.status === 0 ? outcome.output : "";
}

/** True only if the kernel shows that no server runs. Its user may not exist, so root inspects. */
export async function isServerAbsent(params: Params): Promise<boolean> {
  const args = ["-c", shellProgram(ABSENCE), "hb", pgsqlServerOf(params).data];
  const outcome = await runProgram({ programs: ["/bin/sh"], args, env: ENV }, { timeout: TIMEOUT });
  return outcome.kind === "exited" && outcome.status === 0;
}

/**
 * Ends a shutdown that waits only for an archiver which is 10 s behind. The checkpoint and the last
 * WAL to the standbys are complete then, and the next start or `hb rejoin` archives the rest.
 */
export function cutStuckArchiver<Outcome extends object>(
  params: Params,
  shutdown: Promise<Outcome>,
  onCut: () => void = () => {},
): Promise<Outcome> {
  return inspectDuring(shutdown, async () => {
    if (valuesIn(await visitProcesses(params, "archiver"), "killed").length > 0) onCut();
  }, 1000);
}

/** Repeats `inspect` until the operation ends. No inspection lasts into the next operation. */
export async function inspectDuring<Outcome extends object>(
  operation: Promise<Outcome>,
  inspect: () => Promise<void>,
  pause: Millis = 2000,
): Promise<Outcome> {
  while (await awaitWithTimeout(pause, operation) === null) {
    await guard.runAsync("the inspection of PostgreSQL's processes", inspect);
  }
  return await operation;
}
