/** The definition of an hb command: its help text, options and implementation. */
import type { CliIo } from "./io.ts";

/** The default path of the configuration file. */
export const DEFAULT_CONFIG_PATH = "/etc/hb/cluster.toml";

export interface CommandOption {
  /** The long name without its dashes, e.g. `node`. */
  readonly name: string;
  /** The short form, e.g. `f` for `-f`. */
  readonly letter?: string;
  /** The placeholder for the value in the help, e.g. `NODE`. Absent if the option is a flag. */
  readonly value?: string;
  /** True if the option is repeatable. */
  readonly many?: boolean;
  /** Only hb itself uses the option, so the help omits it. */
  readonly isInternal?: true;
  readonly help: string;
}

interface Example {
  /** The arguments after the command's name, separated by spaces. */
  readonly args: string;
  /** The description of the example. It starts with a verb and has no full stop. */
  readonly purpose: string;
}

export interface Command {
  readonly name: string;
  /**
   * The usage of the operands, e.g. `RESOURCE [NODE]`. It also determines how many operands are
   * accepted.
   */
  readonly operands: string;
  /**
   * The minimum number of operands. By default, it is the number of operands that the usage shows
   * as required. Set a lower number if an option can replace an operand.
   */
  readonly fewest?: number;
  /** The command's one-line description in the help. It starts with a verb and has no full stop. */
  readonly summary: string;
  /** Further paragraphs of `hb help COMMAND`. */
  readonly details: string;
  readonly examples: readonly [Example, ...Example[]];
  readonly options: readonly CommandOption[];
  /**
   * If set, hb does not parse the arguments after the first operand. `hb tool` uses this to pass
   * them unchanged to an emulated command.
   */
  readonly verbatim?: true;
  /**
   * If set, arguments such as -100 and -INFINITY are parsed as negative scores and not as options.
   */
  readonly takesScores?: true;
  /**
   * Runs the command and returns its exit status. That is an `ExitCode`, except that `hb status
   * --nagios` uses the exit codes of Nagios plugins.
   */
  readonly run: (
    given: ParsedArgs,
    io: CliIo,
    commands: CommandRegistry,
  ) => number | Promise<number>;
}

/** A command with the heading under which the help lists it. */
export interface CommandWithHeading extends Command {
  readonly heading: string;
}

/**
 * The registry of all hb commands. A command uses it to print help for other commands or to run
 * them.
 */
export interface CommandRegistry {
  /** Loads all commands, in the order in which the help lists them. */
  readonly all: () => Promise<readonly CommandWithHeading[]>;
  /** Runs `args` as if they were typed after `hb`. @returns the exit status. */
  readonly run: (args: readonly string[], io: CliIo) => Promise<number>;
}

/** The parsed and validated arguments of a command. */
export interface ParsedArgs {
  readonly operands: readonly string[];
  /** The names of the flags that are set. */
  readonly flags: ReadonlySet<string>;
  /** The value of each option. If an option is repeated, the last value wins. */
  readonly values: ReadonlyMap<string, string>;
  /** All values of options that may be given several times, in the order given. */
  readonly lists: ReadonlyMap<string, readonly string[]>;
}

/**
 * Formats the named options as `--name=value` arguments for `CommandRegistry.run`, skipping those
 * that are not set.
 */
export const formatForwardedOptions = (
  { values }: ParsedArgs,
  ...names: readonly string[]
): readonly string[] =>
  names.flatMap((name) => values.has(name) ? [`--${name}=${values.get(name)}`] : []);
