/** All that a command touches outside itself, so that tests can put something else in its place. */
import type {
  AgentHost,
  AgentInquiry,
  AgentMetadata,
  Operation,
  Outcome,
} from "../engine/executor/mod.ts";
import type { HostFacts } from "../config/mod.ts";
import type { FenceOperation, FenceOutcome } from "../engine/fencing/mod.ts";
import type { ControlRequestError, ControlResponse, DaemonOptions } from "../daemon/mod.ts";
import type {
  EditorDraft,
  InstalledFile,
  InstallState,
  NewFile,
  RootShell,
  ToolResult,
} from "../host/mod.ts";
import {
  printable,
  printableInColour,
  printableLines,
  type Result,
  type TextLines,
} from "../base/mod.ts";
import type { FenceDeviceConfig, Millis, NodeName, ResourceConfig } from "../model/mod.ts";

/** What a command says is made printable on its way out: see `withPrintableWords`. */
export interface World extends Outside {
  readonly print: (lines: TextLines) => void;
  readonly complain: (lines: TextLines) => void;
  /** Lines with colours of their own: what `renderText` and `renderFencing` give. */
  readonly draw: (lines: TextLines) => void;
  /** Lines with columns, as crm_simulate has them: their tabs stay. */
  readonly tabulate: (lines: readonly string[]) => void;
  /** Leaves an empty screen to print on. */
  readonly clear: () => void;
}

export interface Outside {
  /** One text to standard output as it is, a line end added. */
  readonly print: (text: string) => void;
  /** The same to standard error. */
  readonly complain: (text: string) => void;
  /** Whether standard output is a terminal whose user has not asked for NO_COLOR. */
  readonly colour: boolean;
  /** The name by which hb was called, without its directory: `hb`, or that of a symlink. */
  readonly calledAs: string;
  /** What runs hb: `deno 2.9.6, v8 15.0`. */
  readonly runtime: string;
  /** Once something was thrown that nobody waited for: `tell` says it, and gives the exit status. */
  readonly onStray: (tell: (error: unknown) => number) => void;
  readonly environment: (name: string) => string | undefined;
  /** This host's name, as uname -n gives it. */
  readonly hostname: () => string;
  /** Only for lengths of time. */
  readonly now: () => Millis;
  /** Seconds since 1970. */
  readonly wallClock: () => number;
  readonly pause: (length: Millis) => Promise<void>;
  readonly randomBytes: (count: number) => Uint8Array;
  /** The problem is the reason alone: `no such file`. */
  readonly readFile: (path: string, largestMiB?: number) => Promise<Result<string, string>>;
  /** The same for files of other systems, in whatever encoding they are. */
  readonly readOldFile: Outside["readFile"];
  /** The names in a directory; refused where it is none. */
  readonly namesIn: (directory: string) => Promise<Result<readonly string[], string>>;
  /** All of them or none; `replace`: also where such files are. @returns why it could not; null: done. */
  readonly writeFiles: (
    directory: string,
    files: readonly NewFile[],
    replace: boolean,
  ) => Promise<{ readonly why: string; readonly exists: boolean } | null>;
  /** The problem is a reason alone, as in `readFile`. */
  readonly whatIsInPlace: (file: InstalledFile) => Promise<Result<InstallState, string>>;
  /** @returns why it could not; null: done. */
  readonly putInPlace: (file: InstalledFile) => Promise<string | null>;
  /** The same. */
  readonly removeFile: (path: string) => Promise<string | null>;
  /** The target of a symlink, or null if the path is not a symlink. */
  readonly readLink: (path: string) => Promise<string | null>;
  /** Creates a symlink, but never replaces a file. @returns the reason for a failure, or null. */
  readonly createLink: (target: string, path: string) => Promise<string | null>;
  /** Only the user may read the file, which replaces one of that name. @returns why it could not; null: done. */
  readonly writeBytes: (path: string, bytes: Uint8Array) => Promise<string | null>;
  /**
   * A program of this host, run to its end; 127: it is not there.
   * @param keptBytes of the end of its output; 4 KiB where nothing is said.
   */
  readonly runTool: (
    argv: readonly [string, ...string[]],
    keptBytes?: number,
  ) => Promise<ToolResult>;
  /** Connects by SSH, or to this host if the destination is null. May prompt for passwords. */
  readonly openRootShell: (destination: string | null) => Promise<Result<RootShell, string>>;
  /** Creates a private temporary file for editing. The problem is the reason alone. */
  readonly createDraft: (name: string, text: string) => Promise<Result<EditorDraft, string>>;
  /** The text at a URL, if it comes within a few seconds. The problem is a clause. */
  readonly getText: (url: string) => Promise<Result<string, string>>;
  /** Whether a TCP port takes a connection at once. */
  readonly answersOn: (address: string, port: number) => Promise<boolean>;
  /** Asks whoever sits there; null: nobody does. */
  readonly confirm: (question: string) => boolean | null;
  /** From now on Ctrl-C does this instead of ending hb. @returns what makes it end hb again. */
  readonly onInterrupt: (act: () => void) => () => void;
  readonly hostFacts: (keysFile: string) => HostFacts;
  /** One HTTP request to a daemon's control socket. */
  readonly request: (
    socket: string,
    method: "GET" | "POST",
    path: string,
    body?: unknown,
  ) => Promise<Result<ControlResponse, ControlRequestError>>;
  /** The daemon, until it ends. @returns its exit status. */
  readonly runDaemon: (options: DaemonOptions) => Promise<number>;
  readonly agentHost: (node: NodeName) => AgentHost;
  readonly runOperation: (operation: Operation, host: AgentHost) => Promise<Outcome>;
  /** Null: agents of that class cannot be asked. */
  readonly runInquiry: (
    resource: ResourceConfig,
    inquiry: AgentInquiry,
    host: AgentHost,
    timeout: Millis,
  ) => Promise<Outcome | null>;
  /** Why a file cannot be executed, as a clause; null: nothing speaks against it. */
  readonly whyNotRun: (file: string) => Promise<string | null>;
  /** What an agent of fence-agents says of itself; the problem is a clause. */
  readonly queryFenceMetadata: (
    name: string,
    timeout: Millis,
  ) => Promise<Result<AgentMetadata, string>>;
  /** By the real agent on this host. */
  readonly runFence: (operation: FenceOperation, cluster: string) => Promise<FenceOutcome>;
  /** Checks that a poison pill from the device would reset this host. */
  readonly checkSbd: (
    device: FenceDeviceConfig,
    node: NodeName,
  ) => Promise<Result<unknown, string>>;
}

/** ECMA-48: to the upper left corner, and erase what is below. */
const CLEAR = "\x1b[H\x1b[J";

const printableInColumns = (line: string): string => line.split("\t").map(printable).join("\t");

/**
 * The border over which every word of a command leaves. Names, values and reasons in it come from
 * agents, peers, files and whoever typed them, and a terminal obeys what it is sent.
 */
export const withPrintableWords = (outside: Outside): World => ({
  ...outside,
  print: (lines) => outside.print(printableLines(lines).join("\n")),
  complain: (lines) => outside.complain(printableLines(lines).join("\n")),
  draw: (lines) => outside.print([lines].flat().map(printableInColour).join("\n")),
  tabulate: (lines) => outside.print(lines.map(printableInColumns).join("\n")),
  clear: () => outside.print(CLEAR),
  confirm: (question) => outside.confirm(printable(question)),
});
