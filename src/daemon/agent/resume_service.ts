/**
 * Resumes a suspended service with SIGCONT. A service that has received SIGSTOP would otherwise
 * ignore its stop command until the command times out.
 */
import type { ResourceAgentOperation } from "../../engine/executor/mod.ts";
import { fullSystemdUnitName, isInProcessAgent } from "../../model/mod.ts";
import { PROCESS_TREE_ID_VARIABLE } from "../../host/process/kill.ts";
import { runHostUtility } from "../../host/process/run_tool.ts";
import { readPidFiles } from "./pid_file.ts";

/**
 * Sends SIGCONT to the suspended processes of a service. If systemd does not run the service, its
 * processes are:
 * - those in its PID files;
 * - those whose environment contains `mark`, the ID of the operation that started the service;
 * - the descendants of both.
 */
export async function resumeSuspendedService(
  { resource: { agent }, pidFiles = [] }: ResourceAgentOperation,
  mark: string | undefined,
): Promise<void> {
  if (isInProcessAgent(agent)) return;
  if (agent.class === "systemd") {
    const unit = fullSystemdUnitName(agent.type);
    await resumeUnits([unit]);
    // The processes of a wrapper, such as Debian's postfix.service, belong to its parts.
    const parts = await partsOf(unit);
    if (parts.length > 0) await resumeUnits(parts);
    return;
  }
  const roots = new Set((await readPidFiles(pidFiles)).map((text) => parseInt(text)));
  for await (const { name } of Deno.readDir("/proc")) {
    const pid = Number(name);
    if (!(pid > 1) || (await statOf(pid)).state !== "T") continue;
    if (!await belongs(pid, roots, mark)) continue;
    try {
      Deno.kill(pid, "SIGCONT");
    } catch {
      // The process has exited.
    }
  }
}

const resumeUnits = (units: readonly string[]): Promise<unknown> =>
  runHostUtility(["systemctl", "kill", "--signal=SIGCONT", "--", ...units]);

/** Returns the units with `PartOf=unit`. systemctl quotes a name that contains a backslash. */
async function partsOf(unit: string): Promise<readonly string[]> {
  const { status, output } = await runHostUtility(
    ["systemctl", "show", "--property=ConsistsOf", "--value", "--", unit],
  );
  return status === 0 ? output.replaceAll(/"|\\(?=\\)/g, "").match(/\S+/g) ?? [] : [];
}

async function belongs(pid: number, roots: ReadonlySet<number>, mark?: string): Promise<boolean> {
  for (; pid > 1; pid = (await statOf(pid)).parent) {
    if (roots.has(pid)) return true;
    if (
      mark && (await read(`/proc/${pid}/environ`)).includes(`${PROCESS_TREE_ID_VARIABLE}=${mark}`)
    ) {
      return true;
    }
  }
  return false;
}

async function statOf(pid: number): Promise<{ readonly state: string; readonly parent: number }> {
  const text = await read(`/proc/${pid}/stat`);
  const [state = "", parent] = text.slice(text.lastIndexOf(")") + 2).split(" ");
  return { state, parent: Number(parent) };
}

const read = (path: string): Promise<string> => Deno.readTextFile(path).catch(() => "");
