/**
 * Verifies the files that a resource needs: its agent, or its systemd unit and what the unit
 * names.
 */
import { resolve } from "node:path";
import { agentPath, explainMissingAgent, type HostFacts } from "../../../config/mod.ts";
import { type AgentRef, fullSystemdUnitName, type Millis } from "../../../model/mod.ts";
import type { StandbyReadinessProblem } from "../../../engine/node/mod.ts";
import { CHILD_PROCESS_PATH_DIRS } from "../../../host/facts/host.ts";
import { diagnoseExecFailure } from "../../../host/process/exec_problem.ts";
import { runHostUtility } from "../../../host/process/run_tool.ts";
import { runForParsing } from "../../../host/system/utility.ts";
import { findMissingSetting, UNIT_SETTINGS } from "./unit_settings.ts";

type Host = Pick<HostFacts, "fileExists" | "commandPath">;

const TIMEOUT: Millis = 10_000;
const PROPERTIES = "--property=LoadState,Unit,RootDirectory,RootImage,ExecStartPre,ExecStart," +
  UNIT_SETTINGS.join();
const REQUIRED_PROGRAM = /^Exec\w+=\{ path=(?=.* ignore_errors=no )(.+?) ; /gm;

export async function verifyAgentInstalled(
  agent: AgentRef,
  host: Host,
): Promise<StandbyReadinessProblem | null> {
  // Ask systemd instead of searching for unit files, because only systemd knows its generated and
  // masked units.
  const systemctl = agent.class === "systemd" ? host.commandPath("systemctl") : null;
  if (systemctl !== null) return await verifyUnit(fullSystemdUnitName(agent.type), systemctl, host);
  const absent = explainMissingAgent(agent, host);
  const path = agentPath(agent, absent === null ? host : { ...host, fileExists: () => true });
  if (path === null) return null;
  return absent === null
    ? await verifyProgramInstalled(path, host)
    : await fileProblem(path, absent);
}

async function verifyUnit(
  unit: string,
  systemctl: string,
  host: Host,
): Promise<StandbyReadinessProblem | null> {
  const { output } = await runForParsing(
    (argv, keptBytes) => runHostUtility(argv, TIMEOUT, keptBytes),
    [systemctl, "show", PROPERTIES, "--", unit],
    65_536,
  );
  const state = /^LoadState=(.*)$/m.exec(output)?.[1];
  if (state === undefined) {
    return { kind: "inconclusive", reason: `systemctl show failed: ${output.split("\n")[0]}` };
  }
  if (state !== "loaded") {
    const reason = state === "not-found"
      ? `${unit} is not installed`
      : `${unit} cannot be loaded (${state})`;
    return await fileProblem(`/etc/systemd/system/${unit}`, reason);
  }
  // systemd refuses to start a timer without its job.
  const job = unit.endsWith(".timer") ? /^Unit=(.+)$/m.exec(output)?.[1] : undefined;
  if (job !== undefined) {
    const shown = await runHostUtility([systemctl, "show", "-p", "LoadState", "--", job], TIMEOUT);
    if (/^LoadState=(?!loaded$)/m.test(shown.output)) {
      const reason = `${job}, which ${unit} starts, is missing or masked`;
      return await fileProblem(`/etc/systemd/system/${job}`, reason);
    }
  }
  // Skip a systemd unit that has its own root directory, because its programs are in another file
  // system tree.
  if (/^Root(Directory|Image)=./m.test(output)) return null;
  for (const [, program = ""] of output.matchAll(REQUIRED_PROGRAM)) {
    const problem = await verifyProgramInstalled(program, host);
    if (problem !== null) return problem;
  }
  const missing = await findMissingSetting(unit, output);
  return missing?.kind === "file" ? { ...missing, path: await followLinks(missing.path) } : missing;
}

export async function verifyProgramInstalled(
  name: string,
  host: Host,
): Promise<StandbyReadinessProblem | null> {
  const path = name.includes("/") ? resolve("/", name) : host.commandPath(name);
  if (path === null) return { kind: "file", path: name, reason: `${name} is not installed` };
  const problem = await diagnoseExecFailure(path, CHILD_PROCESS_PATH_DIRS.join(":"));
  return problem && await fileProblem(path, problem.why);
}

const fileProblem = async (path: string, reason: string): Promise<StandbyReadinessProblem> => ({
  kind: "file",
  path: await followLinks(path),
  reason,
});

/** It also follows a link whose target is missing. A child does that, because a mount may hang. */
async function followLinks(path: string): Promise<string> {
  const { status, output } = await runHostUtility(["realpath", "-m", "--", path], TIMEOUT);
  return status === 0 ? output : path;
}
