/** The procedure of a command that works over SSH: connect, plan, confirm, execute. */
import type { RootShell } from "../../host/mod.ts";
import { asNodeName, formatMillis, type Millis } from "../../model/mod.ts";
import { AWAIT_REQUEST_CLI_OPTIONS, parseTimeoutOption } from "../control/await_effect.ts";
import type { CommandOption, ParsedArgs } from "../command.ts";
import { ExitCode, printUsageError } from "../exit_code.ts";
import type { CliIo } from "../io.ts";
import {
  abortProcedure,
  ProcedureAbortedError,
  ProcedureUsageError,
  runAllOrAbort,
} from "./failure.ts";
import { RootShellHost } from "./host.ts";

export const PROCEDURE_OPTIONS: readonly CommandOption[] = [
  { name: "yes", help: "Do not ask for confirmation" },
  { name: "dry-run", help: "Only check the hosts and show the plan" },
  ...AWAIT_REQUEST_CLI_OPTIONS.filter(({ name }) => name === "timeout"),
];

export interface ProcedureStep {
  /** The name of the node on which the step runs, or "cluster" for a cluster-wide step. */
  readonly where: string;
  readonly what: string;
  readonly run: () => Promise<unknown>;
  /** The firewall rules that the step adds. */
  readonly opens?: readonly OpenedPort[];
}

export interface OpenedPort {
  readonly host: RootShellHost;
  /** As in `80/tcp in firewalld zone public`. */
  readonly name: string;
  /** The shell commands that remove the added rules. */
  readonly close: string;
}

export interface ProcedurePlan {
  /**
   * The steps, grouped into phases that run in order. Within a phase, the hosts run their steps
   * concurrently.
   */
  readonly phases: readonly (readonly ProcedureStep[])[];
  /** The warnings that `finish` would print, for a dry run. */
  readonly advice?: readonly string[];
  /** Runs after all steps, to verify and print the result. */
  readonly finish: (timeout: Millis) => void | Promise<void>;
  /** Runs after a failure, once no step is in progress. Returns the lines that report its work. */
  readonly recover?: (begun: ReadonlySet<ProcedureStep>) => Promise<readonly string[]>;
  /** Describes the state of the hosts after a failure, if the usual advice does not fit. */
  readonly outcome?: () => readonly string[];
}

/** True if the administrator reads the plan before any step runs. */
export const showsPlan = ({ flags }: ParsedArgs): boolean =>
  flags.has("dry-run") || !flags.has("yes");

/** Prints generated TOML as a part of the plan. The notes are printed in any case. */
export function printTables(
  toml: string,
  notes: readonly string[],
  given: ParsedArgs,
  io: CliIo,
): void {
  const shown = showsPlan(given) ? toml.split("\n").map((line) => `  ${line}`.trimEnd()) : [];
  if (shown.length + notes.length > 0) io.print([...shown, ...notes]);
}

/** Connects to the hosts on the command line, or to `defaults` if it names none. */
export type Connect = (defaults?: readonly string[]) => Promise<readonly RootShellHost[]>;

/**
 * The accepted form of an SSH destination. It excludes shell metacharacters, because ssh may pass
 * the destination to a shell, as in a ProxyCommand.
 */
const DESTINATION = /^(ssh:\/\/)?(\w[\w.@-]*@)?[\w:][\w.:%-]*$/;

export function explainInvalidDestination(destinations: readonly string[]): string | null {
  const invalid = destinations.find((one) => !DESTINATION.test(one));
  return invalid === undefined
    ? null
    : `invalid host ${JSON.stringify(invalid)}; expected [USER@]HOST`;
}

const INTERRUPTED = "Interrupted";
const RESUMABLE =
  "The completed steps remain in effect. Fix the problem and repeat the command to resume";

/**
 * Connects to the hosts, prints the planned steps, asks for confirmation and executes the steps.
 * @param makePlan inspects the hosts and returns the steps. It must not change any host.
 */
export async function runProcedure(
  command: string,
  destinations: readonly string[],
  makePlan: (connect: Connect) => Promise<ProcedurePlan>,
  given: ParsedArgs,
  io: CliIo,
): Promise<ExitCode> {
  const invalid = explainInvalidDestination(destinations);
  if (invalid !== null) return printUsageError(command, invalid, io);
  const timeout = parseTimeoutOption(given, io);
  if (timeout === null) return ExitCode.usage;
  const shells: RootShell[] = [];
  const interrupt = new AbortController();
  let restoreSignal = (): void => {};
  let outcome = (): readonly string[] => ["Nothing was changed"];
  let undo = (): Promise<readonly string[]> => Promise.resolve([]);
  try {
    const { phases, advice = [], finish, recover, outcome: describe } = await makePlan((
      defaults = [],
    ) => openRootShellsOnHosts(destinations.length > 0 ? destinations : defaults, shells, io));
    const steps = phases.flat().map(({ where, what }) => `  ${where}: ${what}`);
    if (steps.length === 0) io.print("No changes are needed");
    else if (showsPlan(given)) io.print(["Plan:", ...steps]);
    if (given.flags.has("dry-run")) {
      advice.forEach((line) => io.printError(line));
      return ExitCode.done;
    }
    if (steps.length > 0) {
      const approved = given.flags.has("yes") || io.confirm("Continue?");
      if (!approved) {
        abortProcedure(
          approved === null ? "There is no terminal to confirm on; add --yes" : "Cancelled",
        );
      }
      outcome = describe ?? (() => [RESUMABLE]);
    }
    // Install the Ctrl-C handler only after the confirmation prompt, because the handler would keep
    // Ctrl-C from ending the prompt.
    restoreSignal = io.onInterrupt(() => interrupt.abort());
    const begun = new Set<ProcedureStep>();
    // Each step is printed once: in the plan, or else when it begins.
    if (showsPlan(given) && steps.length > 0) io.print("Carrying out the plan");
    const announce = ({ where, what }: ProcedureStep): void => {
      if (!showsPlan(given)) io.print(`[${begun.size}/${steps.length}] ${where}: ${what}`);
    };
    const execution = execute(phases, begun, interrupt.signal, announce);
    if (recover) undo = () => Promise.allSettled([execution]).then(() => recover(begun));
    await Promise.race([
      execution.then(() => finish(timeout)),
      new Promise((resolve) => interrupt.signal.addEventListener("abort", resolve)),
    ]);
    if (interrupt.signal.aborted) abortProcedure(INTERRUPTED);
    return ExitCode.done;
  } catch (error) {
    if (error instanceof ProcedureUsageError) return printUsageError(command, error.message, io);
    if (!(error instanceof ProcedureAbortedError)) throw error;
    // After Ctrl-C, report only the interruption. Ctrl-C also kills ssh, whose error message would
    // be misleading.
    const message = interrupt.signal.aborted ? INTERRUPTED : error.message;
    const lines = message.split(/\r?\n/).map((line) => `  ${line}`);
    io.printError([`Cannot complete hb ${command}:`, ...lines, ...outcome()]);
    // Another Ctrl-C must be able to end a recovery that hangs.
    restoreSignal();
    for (const line of await undo()) io.printError(line);
    return interrupt.signal.aborted ? ExitCode.interrupted : ExitCode.couldNot;
  } finally {
    restoreSignal();
    await Promise.all(shells.map((shell) => shell.close()));
  }
}

/** Connects to one host at a time, so that password prompts do not overlap. */
export async function openRootShellsOnHosts(
  destinations: readonly string[],
  opened: RootShell[],
  io: CliIo,
): Promise<readonly RootShellHost[]> {
  const hosts: RootShellHost[] = [];
  const ownNames = [io.hostname(), io.hostname().split(".")[0]];
  for (const destination of destinations) {
    const isLocal = ownNames.includes(destination);
    io.print(`Checking ${destination}${isLocal ? " (this host)" : ""}`);
    const shell = await io.openRootShell(isLocal ? null : destination);
    if (!shell.ok) abortProcedure(`${destination}: ${shell.problem}`);
    opened.push(shell.value);
    const name = (await new RootShellHost(asNodeName(destination), shell.value).run("uname -n"))
      .trim();
    if (/^localhost(\.|$)/.test(name) || hosts.some((host) => host.name === name)) {
      abortProcedure(
        `${destination}: the host name ${name} is not unique. List each host once, or run ` +
          "there: hostnamectl set-hostname NAME",
      );
    }
    hosts.push(new RootShellHost(asNodeName(name), shell.value));
  }
  return hosts;
}

async function execute(
  phases: ProcedurePlan["phases"],
  begun: Set<ProcedureStep>,
  signal: AbortSignal,
  announce: (step: ProcedureStep) => void,
): Promise<void> {
  for (const phase of phases) {
    await runAllOrAbort(
      [...Map.groupBy(phase, ({ where }) => where).values()],
      async (steps) => {
        for (const step of steps) {
          if (signal.aborted) abortProcedure(INTERRUPTED);
          begun.add(step);
          announce(step);
          await step.run();
        }
      },
    );
  }
}

/**
 * Polls the callback `obstacle`, which returns a reason to keep waiting, or null when the wait is
 * over. If `timeout` passes first, aborts the command and shows the last reason.
 */
export async function pollUntilNoProblem(
  obstacle: () => Promise<string | null>,
  timeout: Millis,
  io: CliIo,
): Promise<void> {
  for (const end = io.now() + timeout;; await io.pause(500)) {
    const problem = await obstacle();
    if (problem === null) return;
    if (io.now() >= end) abortProcedure(`Timed out after ${formatMillis(timeout)}: ${problem}`);
  }
}
