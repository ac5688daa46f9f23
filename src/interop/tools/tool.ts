/**
 * Types and helpers shared by hb's imitations of Pacemaker and Heartbeat commands. The types
 * describe a command's I/O, invocation and outcome.
 */
import {
  type AgentMetadataByName,
  type ConfigParseResult,
  type ConfigTextTransform,
  parseConfig,
} from "../../config/mod.ts";
import type { PcsAgentsByName } from "../convert/mod.ts";
import type { Result, TextLines } from "../../base/mod.ts";
import type { ClusterConfig, Millis } from "../../model/mod.ts";
import { describeMissingQuorum, type StatusDocument } from "../../views/status/mod.ts";
import type { PcsClusterSetupRequest, PcsNodeActionRequest } from "./pcs/cluster_request.ts";

export interface ImitatedToolDependencies {
  /** Writes one line to standard output, and appends a newline. */
  readonly print: (line: string) => void;
  /** Writes one line to standard error, and appends a newline. */
  readonly printError: (line: string) => void;
  readonly environment: (name: string) => string | undefined;
  /**
   * The status from this node's daemon, or the reason why it is unavailable.
   * @param ifStopped replaces the reason if the daemon is not running.
   */
  readonly status: (ifStopped?: string) => Promise<Result<StatusDocument, string>>;
  /**
   * Fetches the text of the active configuration, including secrets, or returns why it is
   * unavailable. This function is null if the command runs inside the daemon, where parsing a large
   * file would delay heartbeats.
   */
  readonly config: (() => Promise<Result<string, string>>) | null;
  /**
   * Sends a change request to the daemon.
   * @returns null if the daemon accepted it, and otherwise the reason for the refusal.
   */
  readonly ask: (path: string, body: unknown) => Promise<string | null>;
  /** True if the output is a terminal, which may be updated in place. */
  readonly watched: boolean;
  /** Access to the host's files, agents and SSH. Absent if the tool runs inside the daemon. */
  readonly host?: PcsToolDependencies;
  /** Reads the meta-data of the configured agents. Absent if the command runs inside the daemon. */
  readonly describeAgents?: (config: ClusterConfig) => Promise<AgentMetadataByName>;
  /**
   * The clock for retries. Absent if the tool runs inside the daemon, because it must not sleep
   * there.
   */
  readonly clock?: {
    readonly now: () => Millis;
    readonly pause: (length: Millis) => Promise<void>;
  };
}

/** The facilities that `pcs` needs beyond those of the other tools. */
export interface PcsToolDependencies {
  readonly readFile: (path: string) => Promise<Result<string, string>>;
  /** Replaces the file atomically, with mode 0600. Returns an error message, or null on success. */
  readonly writeFile: (path: string, text: string) => Promise<string | null>;
  readonly findAgents: (names: readonly string[]) => Promise<PcsAgentsByName>;
  /** The full names of the installed agents, including systemd units and `stonith:fence_*`. */
  readonly listAgents: () => Promise<readonly string[]>;
  /** Runs the request on the hosts over SSH. Returns the exit status. */
  readonly administer: (request: PcsNodeActionRequest | PcsClusterSetupRequest) => Promise<number>;
  /** Runs hb commands or applies a configuration edit. Returns the exit status. */
  readonly run: (request: HbCommandsToRun | ConfigEditToApply) => Promise<number>;
  /**
   * Waits until no action is pending. If `started` names a resource, it then checks that this
   * resource is running. Returns an error message, or null on success.
   */
  readonly awaitIdle: (timeout: number, started?: string) => Promise<string | null>;
}

/** hb commands to run in place of the tool. They run in order until one fails. */
export interface HbCommandsToRun {
  readonly hb: readonly (readonly string[])[];
  /**
   * The tool's exit status if one of the hb commands fails. If absent, that command's exit status
   * is translated to Pacemaker's equivalent.
   */
  readonly failed?: number;
}

/** An edit of cluster.toml that hb applies to all nodes. */
export interface ConfigEditToApply extends Pick<HbCommandsToRun, "failed"> {
  /**
   * A short description of the edit, such as "clear web". It appears in error messages ("Cannot
   * clear web"), so it must not contain secrets.
   */
  readonly what: string;
  readonly edit: ConfigTextTransform;
  /** hb commands to run once the edit is active. */
  readonly afterwards?: HbCommandsToRun["hb"];
}

export interface ImitatedToolInvocation extends ImitatedToolDependencies {
  /** The name by which the tool was invoked. */
  readonly name: string;
  readonly args: readonly string[];
  /**
   * Prints lines with control characters escaped, because attributes and arguments are untrusted.
   */
  readonly print: (lines: TextLines) => void;
  /** Like `print`, but keeps tabs. The caller must escape tabs in untrusted text. */
  readonly tabulate: (lines: readonly string[]) => void;
  readonly printError: (lines: TextLines) => void;
}

/**
 * The result of a Pacemaker-compatible command: an exit status, a list of hb commands, or a
 * configuration edit. The caller runs the commands or applies the edit. In those two cases, the
 * command must not have printed or changed anything yet.
 */
export type ImitatedToolOutcome = number | HbCommandsToRun | ConfigEditToApply;
export type ImitatedTool = (
  call: ImitatedToolInvocation,
) => ImitatedToolOutcome | Promise<ImitatedToolOutcome>;

/** Exit statuses from Pacemaker's crm_exit_t, plus OCF's 3 (unimplemented). */
export const ToolExitStatus = {
  ok: 0,
  error: 1,
  unimplemented: 3,
  usage: 64,
  badInput: 65,
  disconnected: 102,
  outdated: 103,
  noSuch: 105,
  exists: 108,
  timeout: 124,
} as const;

/** Prints `NAME: WHY` as an error. @returns `status`. */
export function printErrorAndReturnExitStatus(
  { name, printError }: ImitatedToolInvocation,
  status: number,
  why: string,
): number {
  printError(`${name}: ${why}`);
  return status;
}

export const failWithNoSuchObject = (call: ImitatedToolInvocation): number =>
  printErrorAndReturnExitStatus(
    call,
    ToolExitStatus.noSuch,
    "Error performing operation: No such device or address",
  );

/** Calls `next` with the cluster status, or fails if the status is unavailable. */
export async function withClusterStatus<End extends ImitatedToolOutcome>(
  call: ImitatedToolInvocation,
  next: (document: StatusDocument) => End | Promise<End>,
): Promise<End | number> {
  const document = await call.status();
  return document.ok
    ? await next(document.value)
    : printErrorAndReturnExitStatus(call, ToolExitStatus.disconnected, document.problem);
}

/**
 * Returns a request to run the same command again as `hb tool NAME ARGS…`, in a process outside the
 * daemon.
 */
export const requestRerunOutsideDaemon = (
  { name, args }: ImitatedToolInvocation,
): HbCommandsToRun => ({
  hb: [["tool", name, ...args]],
});

/**
 * Calls `next` with the active configuration. A tool that runs inside the daemon cannot read the
 * configuration. For such a tool, this function instead returns a request to rerun it in a separate
 * process.
 */
export async function withActiveConfig(
  call: ImitatedToolInvocation,
  next: (
    config: ClusterConfig,
    text: string,
    parsed: ConfigParseResult,
  ) => ImitatedToolOutcome | Promise<ImitatedToolOutcome>,
): Promise<ImitatedToolOutcome> {
  if (call.config === null) return requestRerunOutsideDaemon(call);
  const text = await call.config();
  if (!text.ok) {
    return printErrorAndReturnExitStatus(call, ToolExitStatus.disconnected, text.problem);
  }
  const parsed = parseConfig(text.value, "cluster.toml");
  return parsed.config === null
    ? printErrorAndReturnExitStatus(
      call,
      ToolExitStatus.error,
      "Cannot read the active configuration; run: hb check",
    )
    : await next(parsed.config, text.value, parsed);
}

/**
 * Sends a change request to the daemon, and prints any refusal or quorum warning.
 * @returns the exit status.
 */
export async function sendToolControlRequest(
  call: ImitatedToolInvocation,
  path: string,
  body: unknown,
): Promise<number> {
  const problem = await call.ask(path, body);
  if (problem !== null) return printErrorAndReturnExitStatus(call, ToolExitStatus.error, problem);
  const status = ALLOWED_WITHOUT_QUORUM.includes(path) ? await call.status() : null;
  const unknown = status?.ok ? describeMissingQuorum(status.value.snapshot) : null;
  if (unknown !== null) call.printError(`${call.name}: warning: ${unknown}`);
  return ToolExitStatus.ok;
}

/**
 * The control API endpoints that work without quorum, if the request affects only the local node.
 */
const ALLOWED_WITHOUT_QUORUM: readonly string[] = [
  "/control/standby",
  "/control/online",
  "/control/cleanup",
];

/** Reports that hb does not support a feature, and names the alternative. */
export const failWithUnsupportedFeature = (
  call: ImitatedToolInvocation,
  what: string,
  instead: string,
  status?: number,
): number =>
  printErrorAndReturnExitStatus(
    call,
    status ?? ToolExitStatus.unimplemented,
    `hb does not support ${what}; use ${instead}`,
  );
