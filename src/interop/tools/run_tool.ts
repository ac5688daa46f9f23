/** Looks up and runs the imitated Pacemaker and Heartbeat tools by name. */
import { escapeUnprintable, escapeUnprintableLines, getOwnProperty } from "../../base/mod.ts";
import { attrdUpdaterTool } from "./attrd_updater.ts";
import { runCibadmin } from "./cibadmin.ts";
import { clStatusTool } from "./cl_status.ts";
import { crmTool } from "./crm.ts";
import { runCrmAttribute, runCrmFailcount, runCrmMaster, runCrmStandby } from "./crm_attribute.ts";
import { crmMonTool } from "./crm_mon.ts";
import { crmNodeTool } from "./crm_node.ts";
import { crmResourceTool } from "./crm_resource.ts";
import { runCrmSimulateCommand, runCrmVerifyCommand } from "./crm_simulate.ts";
import { crmadmin } from "./crmadmin.ts";
import { haresources2cib, hbStandbyTool, hbTakeoverTool, heartbeatTool } from "./heartbeat.ts";
import { PACEMAKER_VERSION } from "./mon/view.ts";
import { stonithAdminTool } from "./stonith_admin.ts";
import {
  type ImitatedTool,
  type ImitatedToolDependencies,
  type ImitatedToolInvocation,
  type ImitatedToolOutcome,
  ToolExitStatus,
} from "./tool.ts";

/** Tools that resource agents find on their PATH. */
const FOR_AGENTS: Readonly<Record<string, ImitatedTool>> = {
  attrd_updater: attrdUpdaterTool,
  cibadmin: runCibadmin,
  crm_attribute: runCrmAttribute,
  crm_diff: async (call) => (await import("./cib_changes/patch.ts")).crmDiffTool(call),
  crm_failcount: runCrmFailcount,
  crm_master: runCrmMaster,
  crm_mon: crmMonTool,
  crm_node: crmNodeTool,
  crm_resource: crmResourceTool,
  crm_simulate: runCrmSimulateCommand,
  crm_standby: runCrmStandby,
  crmadmin,
  // Agents call pacemakerd only for its version, to detect which tools exist.
  pacemakerd: printVersion,
  stonith_admin: stonithAdminTool,
};

const TOOLS: Readonly<Record<string, ImitatedTool>> = {
  ...FOR_AGENTS,
  cl_status: clStatusTool,
  crm: crmTool,
  crm_verify: runCrmVerifyCommand,
  haresources2cib,
  hb_standby: hbStandbyTool,
  hb_takeover: hbTakeoverTool,
  heartbeat: heartbeatTool,
  // pcs is imported on demand, so that the daemon, which loads this file, does not also load the
  // configuration converter.
  pcs: async (call) => (await import("./pcs/pcs.ts")).runImitatedPcsCommand(call),
};

export const TOOL_NAMES_ON_AGENT_PATH: readonly string[] = Object.keys(FOR_AGENTS);
export const IMITATED_TOOL_NAMES: readonly string[] = Object.keys(TOOLS).sort();

/** Runs the named tool. Returns null if there is no such tool. */
export async function runImitatedTool(
  name: string,
  args: readonly string[],
  io: ImitatedToolDependencies,
): Promise<ImitatedToolOutcome | null> {
  const tool = getOwnProperty(TOOLS, name);
  if (tool === undefined) return null;
  const { print, printError } = io;
  const call: ImitatedToolInvocation = {
    ...io,
    name,
    args,
    print: (lines) => escapeUnprintableLines(lines).forEach((line) => print(line)),
    tabulate: (lines) =>
      lines.forEach((line) => print(line.split("\t").map(escapeUnprintable).join("\t"))),
    printError: (lines) => escapeUnprintableLines(lines).forEach((line) => printError(line)),
  };
  // DRBD's handlers run `crmadmin -t 100ms --version` to detect the unit of the timeout.
  const asksVersion = (args.length === 1 || name === "crmadmin") &&
    ["--version", "-$"].includes(args.at(-1) ?? "");
  return asksVersion ? printVersion(call) : await tool(call);
}

/** The pcs release that hb imitates. */
const PCS_VERSION = "0.11.5";

function printVersion({ name, print }: ImitatedToolInvocation): number {
  print(name === "pcs" ? PCS_VERSION : `Pacemaker ${PACEMAKER_VERSION}`);
  return ToolExitStatus.ok;
}
