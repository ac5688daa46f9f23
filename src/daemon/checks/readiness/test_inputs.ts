/** Reads the state of a syntax test's inputs, other than the files that a scan watches. */
import { shellProgram } from "../../../base/mod.ts";
import { hasSystemd } from "../../../host/facts/host.ts";
import { runHostUtility } from "../../../host/process/run_tool.ts";
import { type AgentRef, fullSystemdUnitName, type Millis } from "../../../model/mod.ts";
import { isStartedBySystemd } from "../probe/preflight_unit.ts";
import SCRIPT from "./test_inputs.sh" with { type: "text" };

export const INPUT_TIMEOUT: Millis = 10_000;

/** Returns a text that changes with the unit, the program or any package, or null if unknown. */
export async function readInstallation(agent: AgentRef, program: string): Promise<string | null> {
  const unit = isStartedBySystemd(agent, hasSystemd()) ? fullSystemdUnitName(agent.type) : "";
  const { status, output } = await runHostUtility(
    ["sh", "-c", `${shellProgram(SCRIPT)}describe_installation "$@"`, "sh", unit, program],
    INPUT_TIMEOUT,
  );
  return status === 0 ? output : null;
}
