import type { Option } from "./command.ts";
import type { World } from "./world.ts";

/** What a command's exit status says. Source of those from 64 on: sysexits(3). */
export const ExitCode = {
  done: 0,
  couldNot: 1,
  /** Only with --check. */
  wouldChange: 2,
  usage: 64,
  noDaemon: 69,
  bug: 70,
  /** It can be done, but not now and not so. */
  otherOrder: 75,
  badConfig: 78,
  /** As a shell reports SIGINT. */
  interrupted: 130,
} as const;

export type ExitCode = (typeof ExitCode)[keyof typeof ExitCode];

export const CHECK_OPTION: Option = {
  name: "check",
  help: `Like --dry-run, but exit with status ${ExitCode.wouldChange} if anything would change`,
};

/** Says what is wrong with what was typed. */
export function misused(command: string, why: string, world: World): ExitCode {
  world.complain([`Cannot run hb ${command}: ${why}`, `Try: hb help ${command}`]);
  return ExitCode.usage;
}
