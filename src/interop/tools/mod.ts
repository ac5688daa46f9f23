/**
 * Implements the command-line tools of Pacemaker and Heartbeat on top of hb. Resource agents call
 * them, for example to set promotion scores, and so do administrators' scripts. The originals work
 * only with their own daemons.
 *
 * An agent calls a tool such as /run/hb/bin/crm_attribute, which runs inside the daemon if possible
 * and otherwise as `hb tool crm_attribute`. An administrator calls a symlink to hb such as
 * `crm_mon`, which runs as `hb tool crm_mon`.
 *
 * Both paths lead to `runImitatedTool`. A tool reads the status, sends requests to the control
 * socket, or returns work for its caller (`HbCommandsToRun`, `ConfigEditToApply`).
 *
 * Invariants
 * - Options, output and exit statuses match Pacemaker 2.1, Heartbeat 3 and crmsh 4.
 * - An unsupported request fails and names the command to use instead.
 * - If a tool that makes a change exits with 0, the daemon has accepted the change.
 */
export { didToolCallFailWithMessage, FAILED_TOOL_CALL_URL_PATH } from "./agent_calls.ts";
export type { PcsClusterSetupRequest, PcsNodeActionRequest } from "./pcs/cluster_request.ts";
export { IMITATED_TOOL_NAMES, runImitatedTool, TOOL_NAMES_ON_AGENT_PATH } from "./run_tool.ts";
export type {
  ConfigEditToApply,
  HbCommandsToRun,
  ImitatedToolDependencies,
  ImitatedToolOutcome,
} from "./tool.ts";
