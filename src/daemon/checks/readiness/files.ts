/**
 * Verifies the files that a resource needs: its agent, or its systemd unit and what the unit
 * names.
 */
import { dirname, resolve } from "node:path";
import { agentPath, explainMissingAgent, type HostFacts } from "../../../config/mod.ts";
import { type AgentRef, fullSystemdUnitName, type Millis } from "../../../model/mod.ts";
import type { StandbyReadinessProblem } from "../../../engine/node/mod.ts";
import { CHILD_PROCESS_PATH_DIRS } from "../../../host/facts/host.ts";
import { diagnoseExecFailure } from "../../../host/process/exec_problem.ts";
import { runHostUtility } from "../../../host/process/run_tool.ts";
import { runForParsing } from "../../../host/system/utility.ts";
import { findMissingSetting, UNIT_SETTINGS } from "./unit_settings.ts";

type Host = Pick<HostFacts, "fileExists" | "commandPath">;

const SYSTEMCTL_TIMEOUT: Millis = 10_000;
const PROPERTIES = "--property=LoadState,RootDirectory,RootImage,ExecStartPre,ExecStart," +
  UNIT_SETTINGS.join();
const REQUIRED_PROGRAM = /^Exec\w+=\{ path=(?=.* ignore_errors=no )(.+?) ; /gm;
/** The kernel's limit on nested symbolic links; see path_resolution(7). */
const MAX_LINKS = 40;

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
    (argv, keptBytes) => runHostUtility(argv, SYSTEMCTL_TIMEOUT, keptBytes),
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
  // Skip a systemd unit that has its own root directory, because its programs are in another file
  // system tree.
  if (/^Root(Directory|Image)=./m.test(output)) return null;
  for (const [, program = ""] of output.matchAll(REQUIRED_PROGRAM)) {
    const problem = await verifyProgramInstalled(program, host);
    if (problem !== null) return problem;
  }
  const missing = await findMissingSetting(unit, output);
  return missing?.kind === "file"
    ? { ...missing, path: await followLinks(missing.path, MAX_LINKS) }
    : missing;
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
  path: await followLinks(path, MAX_LINKS),
  reason,
});

/**
 * Resolves the symbolic links in a path. Unlike realpath(3), it also follows a link whose target is
 * missing, as on unmounted storage.
 */
async function followLinks(path: string, limit: number): Promise<string> {
  for (let prefix = path; prefix !== "/" && limit > 0; prefix = dirname(prefix)) {
    const target = await Deno.readLink(prefix).catch(() => null);
    if (target === null) continue;
    return await followLinks(
      resolve(dirname(prefix), target + path.slice(prefix.length)),
      limit - 1,
    );
  }
  return path;
}
