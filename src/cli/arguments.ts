/** Parses the arguments of one of hb's own commands. */
import { parseArgs } from "@std/cli";
import { nearest, ok, refuse, type Result } from "../base/mod.ts";
import type { Command, Option, ParsedArgs } from "./command.ts";

/** All commands have it. */
const HELP: Option = { name: "help", letter: "h", help: "Show help for this command" };

/** The problem is a whole sentence; the caller adds where to read more. */
export function parseArguments(
  command: Command,
  typed: readonly string[],
): Result<ParsedArgs, string> {
  const options = [...command.options, HELP];
  const words = inLongForm(typed, options, command.takesScores === true);
  if (!words.ok) return words;
  const names = options.map(({ name }) => name);
  const parsed = parseArgs(words.value, { string: ["_", ...names], collect: names });
  const valuesOf = (name: string): readonly string[] => parsed[name] ?? [];
  const given = options.filter(({ name }) => valuesOf(name).length > 0);
  return checkCount(command, {
    operands: parsed._,
    flags: new Set(given.filter(isFlag).map(({ name }) => name)),
    values: new Map(
      given.filter((option) => !isFlag(option)).map((
        { name },
      ) => [name, valuesOf(name).at(-1) ?? ""]),
    ),
    lists: new Map(options.filter(({ many }) => many).map(({ name }) => [name, valuesOf(name)])),
  });
}

const isFlag = ({ value }: Option): boolean => value === undefined;

/**
 * Validates each option and spells it in its long form. `parseArgs` differs from getopt in the other
 * spellings: it reads `-odir` as four flags, `--json true` as one option and `--config -` as two words.
 */
function inLongForm(
  typed: readonly string[],
  options: readonly Option[],
  takesScores: boolean,
): Result<string[], string> {
  const rest = [...typed];
  const words: string[] = [];
  const operands: string[] = [];
  for (let word = rest.shift(); word !== undefined && word !== "--"; word = rest.shift()) {
    if (!looksLikeOption(word, takesScores)) operands.push(word);
    else {
      for (const [spelling, attached] of splitOptions(word, options)) {
        const option = optionOf(spelling, options);
        if (option === undefined) return refuse(explainUnknown(spelling, options));
        const { name } = option;
        if (isFlag(option) && attached !== undefined) {
          return refuse(`--${name} takes no value, but ${JSON.stringify(attached)} was given`);
        }
        const value = isFlag(option) ? "true" : attached ?? rest.shift();
        if (value === undefined || looksLikeOption(value, takesScores)) {
          return refuse(`--${name} needs a value: --${name} ${option.value}`);
        }
        // parseArgs would drop the "no-" of --no-wait=true.
        words.push(...isFlag(option) ? [`--${name}`, value] : [`--${name}=${value}`]);
      }
    }
  }
  return ok([...words, "--", ...operands, ...rest]);
}

const looksLikeOption = (word: string, takesScores: boolean): boolean =>
  /^-./s.test(word) && !(takesScores && /^-(\d+|INFINITY)$/.test(word));

const optionOf = (spelling: string, options: readonly Option[]): Option | undefined =>
  options.find(({ name, letter }) => [name, letter].includes(spelling.replace(/^--?/, "")));

/** `-fodir` contains `-f`, and `-o` with the value `dir`. */
function splitOptions(
  word: string,
  options: readonly Option[],
): readonly (readonly [spelling: string, attached: string | undefined])[] {
  const [, long, attached] = /^(--[^=]*)(?:=(.*))?$/s.exec(word) ?? [];
  if (long !== undefined) return [[long, attached]];
  const letters = [...word.slice(1)];
  const valued = letters.findIndex((letter) => optionOf(letter, options)?.value !== undefined);
  const value = valued < 0 ? "" : letters.splice(valued + 1).join("");
  return letters.map((
    letter,
    at,
  ) => [`-${letter}`, at === valued && value !== "" ? value : undefined]);
}

function explainUnknown(spelling: string, options: readonly Option[]): string {
  const meant = spelling.startsWith("--")
    ? nearest(spelling, options.map(({ name }) => name))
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
