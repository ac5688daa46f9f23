/** What a command is: all that `hb help` says of it, and what it does. */
import type { World } from "./world.ts";

/** Where the configuration is, unless the user says otherwise. */
export const CONFIG_FILE = "/etc/hb/cluster.toml";

export interface Option {
  /** Without its dashes, e.g. `node`. */
  readonly name: string;
  /** Its short form, e.g. `f` for `-f`. */
  readonly letter?: string;
  /** What its value is called in the help, e.g. `NODE`; absent: it has none. */
  readonly value?: string;
  /** May be given several times. */
  readonly many?: boolean;
  readonly help: string;
}

interface Example {
  /** The arguments after the command's name, separated by spaces. */
  readonly args: string;
  /** Starts with a verb; no full stop. */
  readonly purpose: string;
}

export interface Command {
  readonly name: string;
  /** What follows the name, options left out: `RESOURCE [NODE]`. So many operands it takes. */
  readonly operands: string;
  /** How many will do, where an option may stand for those that are needed. */
  readonly fewest?: number;
  /** One line that starts with a verb; no full stop. */
  readonly summary: string;
  /** Further paragraphs of `hb help COMMAND`. */
  readonly details: string;
  readonly examples: readonly [Example, ...Example[]];
  readonly options: readonly Option[];
  /** What follows its first operand belongs to somebody else, and is handed on as it was typed. */
  readonly verbatim?: true;
  /** Words such as -100 and -INFINITY are values and not options. */
  readonly takesScores?: true;
  /** @returns the exit status, one of `ExitCode` but for `hb status --nagios`. */
  readonly run: (given: ParsedArgs, world: World, commands: Commands) => number | Promise<number>;
}

/** A command with the heading under which the help lists it. */
export interface ListedCommand extends Command {
  readonly heading: string;
}

/** All commands, for those that explain or call others. */
export interface Commands {
  /** In the order of the help. */
  readonly all: () => Promise<readonly ListedCommand[]>;
  /** Runs `args` as if they were typed after `hb`. @returns the exit status. */
  readonly run: (args: readonly string[], world: World) => Promise<number>;
}

/** What the user typed after a command's name, found to be in order. */
export interface ParsedArgs {
  readonly operands: readonly string[];
  /** Options without a value that were given, by name. */
  readonly flags: ReadonlySet<string>;
  /** Of options that may be given several times, the last. */
  readonly values: ReadonlyMap<string, string>;
  /** All values of options that may be given several times, in the order given. */
  readonly lists: ReadonlyMap<string, readonly string[]>;
}

/** Those of these options that were given, as a command called with `Commands.run` takes them. */
export const passOn = ({ values }: ParsedArgs, ...names: readonly string[]): readonly string[] =>
  names.flatMap((name) => values.has(name) ? [`--${name}=${values.get(name)}`] : []);
