/** Parses the arguments of one of hb's own commands. */
import {
  findClosestSpelling,
  ok,
  parseOptionsAndOperands,
  refuse,
  type Result,
} from "../base/mod.ts";
import type { Command, CommandOption, ParsedArgs } from "./command.ts";

/** The --help option, which every command accepts. */
const HELP: CommandOption = { name: "help", letter: "h", help: "Show help for this command" };

/**
 * Parses and validates a command's arguments. On failure it returns an error message, to which the
 * caller adds "Try: hb help COMMAND".
 */
export function parseArguments(
  command: Command,
  typed: readonly string[],
): Result<ParsedArgs, string> {
  const options = [...command.options, HELP];
  const isScore = (word: string): boolean =>
    command.takesScores === true && /^-(\d+|INFINITY)$/.test(word);
  const known = Object.fromEntries(
    options.flatMap(({ name, letter = name, value }) =>
      [name, letter].map((word) => [word, [name, value === undefined ? "flag" : "value"] as const])
    ),
  );
  const placeholderOf = (name: string) => options.find((one) => one.name === name)?.value;
  const needsValue = (name: string) =>
    refuse(`--${name} needs a value: --${name} ${placeholderOf(name)}`);

  const parsed = parseOptionsAndOperands(typed, known, isScore);
  if (!parsed.ok) {
    const { problem } = parsed;
    return problem.kind === "unknown"
      ? refuse(explainUnknown(problem.word, options))
      : needsValue(problem.meaning);
  }
  const flags = new Set<string>();
  const values = new Map<string, string>();
  const lists = new Map<string, string[]>(
    options.filter(({ many }) => many).map(({ name }) => [name, []]),
  );
  for (const [name, value] of parsed.value.given) {
    if (value === null) flags.add(name);
    else if (placeholderOf(name) === undefined) {
      return refuse(`--${name} takes no value, but ${JSON.stringify(value)} was given`);
    } else if (/^-./s.test(value) && !isScore(value)) return needsValue(name);
    else {
      values.set(name, value);
      lists.get(name)?.push(value);
    }
  }
  return checkCount(command, { operands: parsed.value.operands, flags, values, lists });
}

function explainUnknown(spelling: string, options: readonly CommandOption[]): string {
  const meant = spelling.startsWith("--")
    ? findClosestSpelling(spelling, options.map(({ name }) => name))
    : null;
  return `unknown option ${spelling}${meant === null ? "" : `; did you mean --${meant}?`}`;
}

function checkCount(
  { name, operands: usage, fewest }: Command,
  given: ParsedArgs,
): Result<ParsedArgs, string> {
  if (given.flags.has("help")) return ok(given);
  const { operands } = given;
  const words = usage === "" ? [] : usage.split(" ");
  const needed = words.filter((word) => !word.startsWith("["));
  if (operands.length < (fewest ?? needed.length)) {
    return refuse(`missing argument; usage: hb ${name} ${usage}`);
  }
  if (operands.length <= words.length || usage.includes("…")) return ok(given);
  const extra = operands.slice(words.length).map((word) => JSON.stringify(word)).join(" ");
  return refuse(`too many arguments: ${extra}`);
}
