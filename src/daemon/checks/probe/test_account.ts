/** Finds out as which user a syntax test runs. */
import { hasSystemd } from "../../../host/facts/host.ts";
import { runHostUtility } from "../../../host/process/run_tool.ts";
import type { AgentRef, Millis } from "../../../model/mod.ts";
import { accountQueryOf, isStartedBySystemd } from "./preflight_unit.ts";

const QUERY_TIMEOUT: Millis = 10_000;

/** True unless the unit is known to have a user, as which its syntax test runs. */
export async function testsAsRoot(agent: AgentRef): Promise<boolean> {
  return !isStartedBySystemd(agent, hasSystemd()) ||
    (await runHostUtility(accountQueryOf(agent), QUERY_TIMEOUT)).status !== 0;
}
