/** The interface of a tool: its world, its call, its outcome. */
import {
  type AgentsSay,
  type ConfigEdit,
  parseConfig,
  type ParsedConfig,
} from "../../config/mod.ts";
import type { PcsAgents } from "../convert/mod.ts";
import type { Lines, Result } from "../../base/mod.ts";
import type { ClusterConfig, Millis } from "../../model/mod.ts";
import { type StatusDocument, withoutQuorum } from "../../views/status/mod.ts";
import type { NodesRequest, SetupRequest } from "./pcs/cluster_request.ts";

export interface ToolWorld {
  /** One line to standard output, a line end added. */
  readonly print: (line: string) => void;
  /** The same to standard error. */
  readonly complain: (line: string) => void;
  readonly environment: (name: string) => string | undefined;
  /**
   * The status from this node's daemon, or the reason why it is unavailable.
   * @param ifStopped replaces the reason if the daemon is not running.
   */
  readonly status: (ifStopped?: string) => Promise<Result<StatusDocument, string>>;
  /**
   * The text of the configuration in force, with its secrets; else why it cannot be had. Null
   * inside the daemon: to parse a large file would delay its keepalives.
   */
  readonly config: (() => Promise<Result<string, string>>) | null;
  /** Asks the daemon for a change. @returns null: accepted; else the reason for the refusal. */
  readonly ask: (path: string, body: unknown) => Promise<string | null>;
  /** The output is a terminal, and may be updated in place. */
  readonly watched: boolean;
  /** Absent inside the daemon. */
  readonly host?: PcsHost;
  /** Reads the meta-data of the configured agents. Absent inside the daemon. */
  readonly describeAgents?: (config: ClusterConfig) => Promise<AgentsSay>;
  /** Absent inside the daemon. */
  readonly clock?: {
    readonly now: () => Millis;
    readonly pause: (length: Millis) => Promise<void>;
  };
}

/** The facilities that `pcs` needs beyond those of the other tools. */
export interface PcsHost {
  readonly readFile: (path: string) => Promise<Result<string, string>>;
  /** Replaces the file atomically, with mode 0600. Returns the reason for a failure. */
  readonly writeFile: (path: string, text: string) => Promise<string | null>;
  readonly findAgents: (names: readonly string[]) => Promise<PcsAgents>;
  /** The full names of the installed agents, including systemd units and `stonith:fence_*`. */
  readonly listAgents: () => Promise<readonly string[]>;
  /** Works on the hosts by SSH. Returns the exit status. */
  readonly administer: (request: NodesRequest | SetupRequest) => Promise<number>;
  /** Returns the exit status. */
  readonly run: (request: HbCommands | EditRequest) => Promise<number>;
  /** Waits until no action is pending, then checks that `started` runs. Returns the problem. */
  readonly awaitIdle: (timeout: number, started?: string) => Promise<string | null>;
}

/** Commands of hb to run instead, one after the other, until one fails. */
export interface HbCommands {
  readonly hb: readonly (readonly string[])[];
  /** The exit status of any failure; absent: that of Pacemaker's tools. */
  readonly failed?: number;
}

/** An edit of cluster.toml that hb applies to all nodes. */
export interface EditRequest extends Pick<HbCommands, "failed"> {
  /** Completes "Cannot …". It contains no secret. */
  readonly what: string;
  readonly edit: ConfigEdit;
  /** Commands of hb to run once the edit is active. */
  readonly afterwards?: HbCommands["hb"];
}

export interface Call extends ToolWorld {
  /** The name that the tool was called by. */
  readonly name: string;
  readonly args: readonly string[];
  /** Makes every line printable, whatever an attribute or argument holds. */
  readonly print: (lines: Lines) => void;
  /** Like `print`, but keeps tabs. The caller escapes those in foreign text. */
  readonly tabulate: (lines: readonly string[]) => void;
  readonly complain: (lines: Lines) => void;
}

/** The exit status; or commands of hb to run instead, before anything is printed or changed. */
export type Outcome = number | HbCommands | EditRequest;
export type Tool = (call: Call) => Outcome | Promise<Outcome>;

/** Pacemaker's: crm_exit_t, and OCF's 3. */
export const Exit = {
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
export function fail({ name, complain }: Call, status: number, why: string): number {
  complain(`${name}: ${why}`);
  return status;
}

export const noSuch = (call: Call): number =>
  fail(call, Exit.noSuch, "Error performing operation: No such device or address");

/** Continues with the status, or fails where there is none. */
export async function withStatus<End extends Outcome>(
  call: Call,
  goOn: (document: StatusDocument) => End | Promise<End>,
): Promise<End | number> {
  const document = await call.status();
  return document.ok ? await goOn(document.value) : fail(call, Exit.disconnected, document.problem);
}

/** Repeats the call outside the daemon. */
export const inOwnProcess = ({ name, args }: Call): HbCommands => ({
  hb: [["tool", name, ...args]],
});

/** Continues with the configuration in force; from inside the daemon in a process of its own. */
export async function withConfig(
  call: Call,
  goOn: (config: ClusterConfig, text: string, parsed: ParsedConfig) => Outcome | Promise<Outcome>,
): Promise<Outcome> {
  if (call.config === null) return inOwnProcess(call);
  const text = await call.config();
  if (!text.ok) return fail(call, Exit.disconnected, text.problem);
  const parsed = parseConfig(text.value, "cluster.toml");
  return parsed.config === null
    ? fail(call, Exit.error, "Cannot read the active configuration; run: hb check")
    : await goOn(parsed.config, text.value, parsed);
}

/** Asks for a change. @returns the exit status. */
export async function change(call: Call, path: string, body: unknown): Promise<number> {
  const problem = await call.ask(path, body);
  if (problem !== null) return fail(call, Exit.error, problem);
  const status = ALLOWED_WITHOUT_QUORUM.includes(path) ? await call.status() : null;
  const unknown = status?.ok ? withoutQuorum(status.value.snapshot) : null;
  if (unknown !== null) call.complain(`${call.name}: warning: ${unknown}`);
  return Exit.ok;
}

/** An isolated node accepts these requests for itself. */
const ALLOWED_WITHOUT_QUORUM: readonly string[] = [
  "/control/standby",
  "/control/online",
  "/control/cleanup",
];

/** Refuses, with an alternative. */
export const lacks = (call: Call, what: string, instead: string, status?: number): number =>
  fail(call, status ?? Exit.unimplemented, `hb does not support ${what}; use ${instead}`);
