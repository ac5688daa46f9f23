/** Runs a service's `on_drain` command, which asks its clients to leave a draining node. */
import type { Millis, ResourceConfig } from "../../../model/mod.ts";
import { runHostUtility } from "../../../host/process/run_tool.ts";
import type { RunUtility } from "../../../host/system/utility.ts";
import { fileScanner } from "../observe/scanner.ts";
import { runHealthCheckOnce } from "../probe/run_check.ts";
import { type Comparison, explainPendingEdit, explainUsersEdit } from "./pending_edits.ts";
import { runPreflightCommand } from "./preflight.ts";
import { readInfluence } from "./test_scan.ts";

const TIMEOUT: Millis = 20_000;

const run: RunUtility = (argv, keptBytes) => runHostUtility(argv, TIMEOUT, keptBytes);

interface Context extends Comparison {
  readonly isDue: () => boolean;
  readonly log: (level: "info" | "warning", text: string) => void;
}

/**
 * The command is usually a reload, which could end a working service if its files are broken. An
 * inconclusive preflight therefore prevents it too. Returns true if the command succeeded.
 */
export async function runOnDrain(
  service: ResourceConfig,
  context: Context,
): Promise<boolean> {
  const [{ id, agent, onDrain, preflight }, { isDue, log }] = [service, context];
  if (onDrain === undefined || !isDue()) return false;
  const fail = (why: string): false => {
    log("warning", `Clients not asked to leave: ${why}; busy connections to ${id} may be cut`);
    return false;
  };
  const influence = await readInfluence(service, context.resources);
  const [problem, usersEdit, edit] = await Promise.all([
    preflight && runPreflightCommand(agent, preflight, influence, new Set()),
    explainUsersEdit(agent, influence, run),
    explainPendingEdit(service, context, run, fileScanner),
  ]);
  if (!isDue()) return false;
  if (problem) return fail(problem.reason);
  if (usersEdit !== null) return fail(usersEdit);
  if (edit !== null) return fail(edit);
  const { verdict, detail } = await runHealthCheckOnce({ command: onDrain, timeout: TIMEOUT }, {});
  if (verdict !== "passed") return fail(`on_drain failed: ${detail}`);
  log("info", `Draining: on_drain asked the clients of ${id} to leave`);
  return true;
}
