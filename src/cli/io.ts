/** The interface through which commands do all their I/O, so that tests can replace it. */
import type {
  AgentExecutionEnvironment,
  AgentMetadata,
  AgentQueryAction,
  RawAgentRunResult,
  ResourceAgentOperation,
} from "../engine/executor/mod.ts";
import type { HostFacts } from "../config/mod.ts";
import type { FenceAgentOperation, FenceAgentResult } from "../engine/fencing/mod.ts";
import type { ControlRequestError, ControlResponse, DaemonOptions } from "../daemon/mod.ts";
import type {
  EditableTempFile,
  FileOnDiskComparison,
  FileToInstall,
  FileToWrite,
  HostUtilityResult,
  LoginOptions,
  RootShell,
} from "../host/mod.ts";
import {
  escapeControlsExceptColours,
  escapeUnprintable,
  escapeUnprintableLines,
  type Result,
  type TextLines,
} from "../base/mod.ts";
import type {
  FenceDeviceConfig,
  LinkConfig,
  Millis,
  NodeName,
  ResourceConfig,
} from "../model/mod.ts";

/**
 * The I/O that commands use. It escapes control characters in all output; see
 * `withControlCharsEscapedInOutput`.
 */
export interface CliIo extends UnescapedCliIo {
  /** The command runs in place of a Pacemaker or Heartbeat tool. */
  readonly isImitating?: true;
  readonly print: (lines: TextLines) => void;
  readonly printError: (lines: TextLines) => void;
  /**
   * Prints lines but preserves their color codes, for the output of `renderStatusText` and
   * `renderFencingStatusSections`.
   */
  readonly draw: (lines: TextLines) => void;
  /** Prints lines but preserves their tabs, as in crm_simulate's output. */
  readonly tabulate: (lines: readonly string[]) => void;
  /** Clears the terminal. */
  readonly clear: () => void;
}

export interface UnescapedCliIo {
  /** Writes the text and a newline to standard output, without escaping. */
  readonly print: (text: string) => void;
  /** Writes the text and a newline to standard error, without escaping. */
  readonly printError: (text: string) => void;
  /** Changes the working directory to the root. */
  readonly leaveDirectory: () => void;
  /** True if standard output is a terminal. */
  readonly isTerminal: boolean;
  /** True if standard output is a terminal and NO_COLOR is not set. */
  readonly colour: boolean;
  /** The name under which hb was invoked, without its directory: `hb`, or the name of a symlink. */
  readonly calledAs: string;
  /** The same with the directory, if one was typed. */
  readonly program: string;
  /** The runtime versions, e.g. `deno 2.9.6, v8 15.0`. */
  readonly runtime: string;
  /**
   * Installs a handler for uncaught errors and unhandled promise rejections. The callback `report`
   * must print the error and return hb's exit status.
   */
  readonly onStray: (report: (error: unknown) => number) => void;
  readonly environment: (name: string) => string | undefined;
  /** The host name, as printed by uname -n. */
  readonly hostname: () => string;
  /** A monotonic clock, for measuring durations. */
  readonly now: () => Millis;
  /** Seconds since 1970. */
  readonly wallClock: () => number;
  readonly pause: (length: Millis) => Promise<void>;
  readonly randomBytes: (count: number) => Uint8Array;
  /**
   * Reads a text file. On failure, the error message gives the reason but not the path, for example
   * `no such file`.
   */
  readonly readFile: (path: string, largestMiB?: number) => Promise<Result<string, string>>;
  /** Like `readFile`, but for the files of other cluster software, which may not be in UTF-8. */
  readonly readOldFile: UnescapedCliIo["readFile"];
  /** Lists the entries of a directory. Fails if the path is not a directory. */
  readonly namesIn: (directory: string) => Promise<Result<readonly string[], string>>;
  /**
   * Writes all files or none, and overwrites existing files only if `replace` is true. Returns the
   * error, or null on success.
   */
  readonly writeFiles: (
    directory: string,
    files: readonly FileToWrite[],
    replace: boolean,
  ) => Promise<{ readonly why: string; readonly exists: boolean } | null>;
  /**
   * Compares a file that hb would install with the file on disk, which may be absent, identical or
   * different. On failure, the error message gives the reason but not the path.
   */
  readonly whatIsInPlace: (file: FileToInstall) => Promise<Result<FileOnDiskComparison, string>>;
  /** Installs a file. Returns the reason for a failure, or null. */
  readonly putInPlace: (file: FileToInstall) => Promise<string | null>;
  /** Removes a file. Returns the reason for a failure, or null. */
  readonly removeFile: (path: string) => Promise<string | null>;
  /** The target of a symlink, or null if the path is not a symlink. */
  readonly readLink: (path: string) => Promise<string | null>;
  /** Creates a symlink, but never replaces a file. @returns the reason for a failure, or null. */
  readonly createLink: (target: string, path: string) => Promise<string | null>;
  /**
   * Creates or replaces a file that only its owner can read. Returns the reason for a failure, or
   * null.
   */
  readonly writeBytes: (path: string, bytes: Uint8Array) => Promise<string | null>;
  /**
   * Runs a program on this host and waits for it. The status is 127 if it is not installed.
   * @param keptBytes the number of bytes to keep from the end of its output (default: 4 KiB).
   */
  readonly runTool: (
    argv: readonly [string, ...string[]],
    keptBytes?: number,
  ) => Promise<HostUtilityResult>;
  /** Connects by SSH, or to this host if the destination is null. May prompt for passwords. */
  readonly openRootShell: (
    destination: string | null,
    options?: LoginOptions,
  ) => Promise<Result<RootShell, string>>;
  /**
   * Creates a private temporary file with this text, for the user to edit. On failure, the error
   * gives the reason but not the file's path.
   */
  readonly createDraft: (name: string, text: string) => Promise<Result<EditableTempFile, string>>;
  /**
   * Fetches a URL with a timeout of a few seconds. Returns the body, or the reason for the failure.
   */
  readonly getText: (url: string) => Promise<Result<string, string>>;
  /** True if the TCP port accepts a connection within a short timeout. */
  readonly answersOn: (address: string, port: number) => Promise<boolean>;
  /** Asks the user a yes/no question. Returns null if standard input is not a terminal. */
  readonly confirm: (question: string) => boolean | null;
  /** Reads a line without showing it. Returns null if standard input is not a terminal. */
  readonly promptSecret: (question: string) => string | null;
  /**
   * Makes Ctrl-C call `act` instead of terminating hb. Returns a function that removes the handler.
   */
  readonly onInterrupt: (act: () => void) => () => void;
  readonly hostFacts: (keysFile: string) => HostFacts;
  /** True if a daemon on this host still runs the executable that this one has replaced. */
  readonly isUpgradePending: () => boolean;
  /** Sends one HTTP request to a daemon's control socket. */
  readonly request: (
    socket: string,
    method: "GET" | "POST",
    path: string,
    body?: unknown,
  ) => Promise<Result<ControlResponse, ControlRequestError>>;
  /** Runs the daemon until it exits, and returns its exit status. */
  readonly runDaemon: (options: DaemonOptions) => Promise<number>;
  readonly agentHost: (node: NodeName) => AgentExecutionEnvironment;
  readonly runOperation: (
    operation: ResourceAgentOperation,
    host: AgentExecutionEnvironment,
    options?: { readonly sparedMark?: string },
  ) => Promise<RawAgentRunResult>;
  /** Returns the PIDs of the processes that remain from the operations with this `sparedMark`. */
  readonly findProcesses: (mark: string) => Promise<readonly number[]>;
  /**
   * Runs an agent's meta-data or validate-all action. Returns null if the agent's class does not
   * support it.
   */
  readonly queryAgent: (
    resource: ResourceConfig,
    query: AgentQueryAction,
    host: AgentExecutionEnvironment,
    timeout: Millis,
  ) => Promise<RawAgentRunResult | null>;
  /** Returns the reason why a file cannot be executed, or null if no problem is found. */
  readonly whyNotRun: (file: string) => Promise<string | null>;
  /** Queries a fence agent's metadata. Returns the metadata, or the reason for the failure. */
  readonly queryFenceMetadata: (
    name: string,
    timeout: Millis,
  ) => Promise<Result<AgentMetadata, string>>;
  /** Runs a fencing operation with the real fence agent on this host. */
  readonly runFence: (operation: FenceAgentOperation, cluster: string) => Promise<FenceAgentResult>;
  readonly isVirtualMachine: () => Promise<boolean>;
  /** Exchanges datagrams with the peers. Returns a line for each path on which none has arrived. */
  readonly tryLinks: (
    links: readonly LinkConfig[],
    self: NodeName,
    peers: readonly NodeName[],
    limit: Millis,
  ) => Promise<readonly string[]>;
  /** Checks that a poison pill written to the SBD device would reset this host. */
  readonly checkSbd: (
    device: FenceDeviceConfig,
    node: NodeName,
  ) => Promise<Result<unknown, string>>;
}

/** The ECMA-48 sequence that moves the cursor to the top left and erases the screen. */
const CLEAR = "\x1b[H\x1b[J";

const printableInColumns = (line: string): string =>
  line.split("\t").map(escapeUnprintable).join("\t");

/**
 * Escapes control characters in all output. Names, values and reasons come from agents, peers,
 * files and users, and a terminal would execute any escape sequence in them.
 */
export const withControlCharsEscapedInOutput = (outside: UnescapedCliIo): CliIo => ({
  ...outside,
  print: (lines) => outside.print(escapeUnprintableLines(lines).join("\n")),
  printError: (lines) => outside.printError(escapeUnprintableLines(lines).join("\n")),
  draw: (lines) => outside.print([lines].flat().map(escapeControlsExceptColours).join("\n")),
  tabulate: (lines) => outside.print(lines.map(printableInColumns).join("\n")),
  clear: () => outside.print(CLEAR),
  confirm: (question) => outside.confirm(escapeUnprintable(question)),
});
