import type { CommandOption } from "./command.ts";
import type { CliIo } from "./io.ts";

/** The exit statuses of hb's commands. Those from 64 to 78 follow sysexits(3). */
export const ExitCode = {
  done: 0,
  couldNot: 1,
  /** The command would change something. Used only with --check. */
  wouldChange: 2,
  usage: 64,
  noDaemon: 69,
  bug: 70,
  /**
   * The configuration change is valid, but is unsafe until other steps are done, such as stopping a
   * removed node.
   */
  otherOrder: 75,
  badConfig: 78,
  /** The status that a shell reports for a process that SIGINT killed. */
  interrupted: 130,
} as const;

export type ExitCode = (typeof ExitCode)[keyof typeof ExitCode];

export const DRY_RUN_WITH_EXIT_STATUS_OPTION: CommandOption = {
  name: "check",
  help: `Like --dry-run, but exit with status ${ExitCode.wouldChange} if anything would change`,
};

/** Prints a usage error with a pointer to the help, and returns the exit status. */
export function printUsageError(
  command: string,
  why: string | readonly string[],
  io: CliIo,
): ExitCode {
  const [reason, ...more] = [why].flat();
  io.printError([`Cannot run hb ${command}: ${reason}`, ...more, `Try: hb help ${command}`]);
  return ExitCode.usage;
}
