/** Runs a service's `on_drain` command, which asks its clients to leave a draining node. */
import type { Millis, ResourceConfig } from "../../../model/mod.ts";
import { runHealthCheckOnce } from "../probe/run_check.ts";
import { runPreflightCommand } from "./preflight.ts";

const TIMEOUT: Millis = 20_000;

/**
 * The command is usually a reload, which could end a working service if its files are broken. An
 * inconclusive preflight therefore prevents it too.
 */
export async function runOnDrain(
  { id, agent, onDrain, preflight }: ResourceConfig,
  isDue: () => boolean,
  log: (level: "info" | "warning", text: string) => void,
): Promise<void> {
  if (onDrain === undefined || !isDue()) return;
  const warn = (why: string): void =>
    log("warning", `Clients not asked to leave: ${why}; busy connections to ${id} may be cut`);
  const problem = preflight && await runPreflightCommand(agent, preflight, new Set());
  if (!isDue()) return;
  if (problem) return warn(problem.reason);
  const { verdict, detail } = await runHealthCheckOnce({ command: onDrain, timeout: TIMEOUT }, {});
  if (verdict === "passed") log("info", `Draining: on_drain asked the clients of ${id} to leave`);
  else warn(`on_drain failed: ${detail}`);
}
