/** Parses the arguments of one of hb's own commands. */
import { parseArgs } from "@std/cli";
import { findClosestSpelling, ok, refuse, type Result, splitNameValue } from "../base/mod.ts";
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
  const flags = options.filter(isFlag).map(({ name }) => name);
  const valued = options.filter((option) => !isFlag(option));
  const isOption = (word: string): boolean =>
    /^-./s.test(word) && !(command.takesScores && /^-(\d+|INFINITY)$/.test(word));
  const end = typed.includes("--") ? typed.indexOf("--") : typed.length;
  const head = typed.slice(0, end);

  const words = head.flatMap((word) => isOption(word) ? separate(word, valued) : LITERAL + word);
  const unknown: string[] = [];
  const parsed = parseArgs([...words, ...typed.slice(end)], {
    boolean: flags,
    string: valued.map(({ name }) => name),
    collect: valued.map(({ name }) => name),
    alias: Object.fromEntries(
      options.flatMap(({ name, letter }) => letter ? [[name, letter]] : []),
    ),
    unknown: (word, key) => {
      if (key !== undefined) unknown.push(unmark(word));
      return key === undefined;
    },
  });
  if (unknown[0] !== undefined) return refuse(explainUnknown(unknown[0], options));

  for (const [spelling, value] of head.map(splitNameValue).filter((pair) => pair !== null)) {
    const option = options.find(({ name, letter }) =>
      spelling === `--${name}` || spelling === `--${letter}`
    );
    if (option === undefined || !isFlag(option)) continue;
    return refuse(`--${option.name} takes no value, but ${JSON.stringify(value)} was given`);
  }
  const values = new Map<string, string>();
  const lists = new Map<string, readonly string[]>();
  for (const { name, value: placeholder, many } of valued) {
    const given = parsed[name] as readonly string[];
    // The parser returns an empty string if an option's value is missing. An empty value that the
    // user typed is not an empty string here, because hb added a prefix to it before parsing.
    if (given.some((value) => value === "" || isOption(unmark(value)))) {
      return refuse(`--${name} needs a value: --${name} ${placeholder}`);
    }
    for (const value of given) values.set(name, unmark(value));
    if (many) lists.set(name, given.map(unmark));
  }
  return checkCount(command, {
    operands: parsed._.map(unmark),
    flags: new Set(flags.filter((name) => parsed[name])),
    values,
    lists,
  });
}

const isFlag = ({ value }: CommandOption): boolean => value === undefined;

/**
 * The prefix for an argument that `parseArgs` must not interpret. Otherwise `parseArgs` would read
 * `007` as a number, `-100` as options, and `true` as the value of a preceding flag. The prefix is
 * NUL, which no real argument can contain.
 */
const LITERAL = "\0";

const unmark = (word: string): string => word.replace(LITERAL, "");

/**
 * Splits a combined argument into one word for each option and value. For example, `--out=dir`
 * becomes `--out dir`, and `-fodir` becomes `-f -o dir`. Without this, `parseArgs` would read
 * `-odir` as four flags, `-f1` as `-f 1`, and `--no-out=dir` as `--out=dir`.
 */
function separate(word: string, valued: readonly CommandOption[]): readonly string[] {
  // The argument `-f-` splits into `-f` and `--`. Append `LITERAL` to such a `--`, so that the
  // parser does not treat it as the end of the options.
  const spell = (option: string): string => option === "--" ? option + LITERAL : option;
  const [, long, attached] = /^(--[^=]*)=(.*)$/s.exec(word) ?? [];
  if (long !== undefined) return [spell(long), LITERAL + attached];
  if (word.startsWith("--")) return [word];
  const letters = [...word.slice(1)];
  const last = letters.findIndex((each) => valued.some(({ letter }) => letter === each));
  const value = last < 0 ? "" : letters.splice(last + 1).join("");
  return [...letters.map((letter) => spell(`-${letter}`)), ...value ? [LITERAL + value] : []];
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
