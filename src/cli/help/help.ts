/**
 * `hb help`: generated from the command definitions, so it always matches the commands that exist.
 */
import type { Command, CommandOption, CommandWithHeading } from "../command.ts";

export const EXIT_STATUS_HELP: readonly string[] = [
  "Exit status: 0 success, 1 failure, 64 usage error, 69 daemon unreachable, 70 internal error,",
  "75 configuration change is unsafe to apply in one step, 78 invalid configuration.",
];

export const groupCommandsByHeading = (
  commands: readonly CommandWithHeading[],
): readonly (readonly [heading: string, group: readonly Command[]])[] => [
  ...Map.groupBy(commands, ({ heading }) => heading),
];

/** The commands that `hb help` repeats at its top. */
const DAILY_COMMANDS: readonly string[] = [
  "status",
  "why",
  "move",
  "standby",
  "online",
  "cleanup",
  "config edit",
  "check",
];

/** Returns the output of `hb help`: a one-line summary of every command. */
export function formatHelpOverview(
  commands: readonly CommandWithHeading[],
  oldNames: readonly string[],
): readonly string[] {
  const width = Math.max(...commands.map((command) => commandUsageOf(command).length));
  const daily = DAILY_COMMANDS.flatMap((name) => commands.filter((one) => one.name === name));
  const blocks = [["Daily use", daily] as const, ...groupCommandsByHeading(commands)];
  return [
    "hb: high availability for Linux hosts",
    "",
    "Usage: hb COMMAND [OPTIONS]",
    "",
    ...blocks.flatMap(([heading, group]) => [
      heading,
      ...formatAlignedTable(
        group.map((command) => [commandUsageOf(command).padEnd(width), command.summary]),
      ),
      "",
    ]),
    "Run hb help COMMAND for details, options and examples.",
    "",
    "hb emulates these commands when you run it through a symlink with that name:",
    ...wrapWords(oldNames),
    "Example: ln -s $(command -v hb) /usr/local/sbin/crm_mon (see hb help tool)",
    "",
    ...EXIT_STATUS_HELP,
  ];
}

export const shownOptionsOf = ({ options }: Pick<Command, "options">): Command["options"] =>
  options.filter(({ isInternal }) => !isInternal);

/** Returns the full help of one command. */
export function formatCommandHelp(command: Command): readonly string[] {
  const options = shownOptionsOf(command).map((option) =>
    [formatOptionUsage(option), option.help] as const
  );
  return [
    `Usage: hb ${commandUsageOf(command)}${options.length > 0 ? " [OPTIONS]" : ""}`,
    "",
    `${command.summary}.`,
    ...(command.details === "" ? [] : ["", ...command.details.split("\n")]),
    ...(options.length === 0 ? [] : ["", "Options:", ...formatAlignedTable(options)]),
    "",
    ...formatCommandExamples(command),
  ];
}

const TERMINAL_WIDTH = 100;

/**
 * Formats a command's examples. Each description is a shell comment, so the whole example can be
 * pasted. If a line would be too long, the comments go above their commands.
 */
export function formatCommandExamples({ name, examples }: Command): readonly string[] {
  const rows = examples.map((
    { args, purpose },
  ) => [`hb ${name} ${args}`.trimEnd(), `# ${purpose}`]);
  const aligned = formatAlignedTable(rows);
  const fits = aligned.every(({ length }) => length <= TERMINAL_WIDTH);
  return [
    examples.length === 1 ? "Example:" : "Examples:",
    ...fits ? aligned : rows.flatMap(([command, comment]) => [`  ${comment}`, `  ${command}`]),
  ];
}

export const commandUsageOf = ({ name, operands }: Command): string =>
  operands === "" ? name : `${name} ${operands}`;

export function formatOptionUsage({ name, letter, value }: CommandOption): string {
  const long = value === undefined ? `--${name}` : `--${name} ${value}`;
  return letter === undefined ? `    ${long}` : `-${letter}, ${long}`;
}

/** Aligns rows as an indented table. Every column except the last is padded to its widest cell. */
export function formatAlignedTable(rows: readonly (readonly string[])[]): readonly string[] {
  const widths =
    rows[0]?.slice(0, -1).map((_, column) =>
      Math.max(...rows.map((row) => row[column]?.length ?? 0))
    ) ?? [];
  return rows.map((row) => "  " + row.map((word, at) => word.padEnd(widths[at] ?? 0)).join("  "));
}

/** Wraps words into indented lines of at most 78 characters. */
export function wrapWords(words: readonly string[], indent = "  "): readonly string[] {
  const lines: string[] = [];
  for (const word of words) {
    const longer = `${lines.at(-1) ?? ""} ${word}`;
    if (lines.length === 0 || longer.length > 78) lines.push(`${indent}${word}`);
    else lines[lines.length - 1] = longer;
  }
  return lines;
}
