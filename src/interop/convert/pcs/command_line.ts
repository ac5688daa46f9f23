/** The syntax that all pcs commands share: options, subcommands and NAME=VALUE lists. */
import {
  getOwnProperty,
  memoize,
  ok,
  parseNameValuePairs,
  refuse,
  type Result,
} from "../../../base/mod.ts";

/** A mistake in a command. The message never contains the value of a parameter. */
export class PcsError extends Error {}

export function throwPcsError(message: string): never {
  throw new PcsError(message);
}

export function catchPcsError<Value>(read: () => Value): Result<Value, string> {
  try {
    return ok(read());
  } catch (error) {
    if (error instanceof PcsError) return refuse(error.message);
    throw error;
  }
}

export interface PcsCommandLine {
  readonly words: readonly string[];
  /** The options by name, including the leading dashes. A flag has an empty value. */
  readonly options: ReadonlyMap<string, string>;
}

const WITH_VALUE = /^(?:-[fpu]|--(?:group|before|after|node|name|output-format|request-timeout))$/;

export function parsePcsCommandLine(args: readonly string[]): PcsCommandLine {
  const words: string[] = [];
  const options = new Map<string, string>();
  const rest = [...args];
  for (let arg = rest.shift(); arg !== undefined; arg = rest.shift()) {
    if (arg === "--") words.push(...rest.splice(0));
    else if (!/^-./.test(arg) || isPcsScore(arg)) words.push(arg);
    else if (/^--(?:clone|master)$/.test(arg) && words[0] === "resource" && words[1] === "create") {
      // RHEL 7's spelling of the keyword. The clone's options follow it.
      words.push(arg.slice(2));
    } else {
      const [, name = arg, attached] = /^(--[^=]*)=(.*)$/s.exec(arg) ?? /^(-\w)(.+)$/s.exec(arg) ??
        [];
      if (options.has(name)) throwPcsError(`${name} can be used only once`);
      if (WITH_VALUE.test(name)) {
        options.set(name, (attached ?? rest.shift()) || throwPcsError(`${name} requires a value`));
      } else if (attached !== undefined && name !== "--wait") {
        throwPcsError(`${name} takes no value`);
      } else options.set(name === "--master" ? "--promoted" : name, attached ?? "");
    }
  }
  return { words, options };
}

export const isPcsScore = (word: string): boolean => /^[+-]?(?:\d+|INFINITY)$/.test(word);

export interface PcsSyntax {
  /** The operands and options. A command accepts only the options that appear here. */
  readonly usage: string;
}

export interface PcsSubcommand<Entry> extends PcsCommandLine {
  /** The subcommand's name, such as "resource group add", without its operands. */
  readonly name: string;
  readonly entry: Entry;
}

/**
 * Finds the pcs subcommand in `table` that matches the most words of the command line. A key of
 * `table` may list alternative spellings: "resource delete|remove".
 */
export function findPcsSubcommand<Entry>(
  table: Readonly<Record<string, Entry>>,
  { words, options }: PcsCommandLine,
): PcsSubcommand<Entry> | null {
  const found = patternsOf(table)
    .find(({ parts }) => parts.every((part, at) => part.includes(words[at] ?? "")));
  if (found === undefined) return null;
  const [{ length }, entry] = [found.parts, table[found.key] as Entry];
  return { name: words.slice(0, length).join(" "), entry, words: words.slice(length), options };
}

/** The keys of a table with the alternatives for each word, longest first. */
const patternsOf = memoize((table: object) =>
  Object.keys(table).map((key) => ({ key, parts: key.split(" ").map((part) => part.split("|")) }))
    .sort((one, other) => other.parts.length - one.parts.length)
);

/** Checks options and the number of operands. Returns a warning for each harmless extra option. */
export function validatePcsArguments(command: PcsSubcommand<PcsSyntax>): readonly string[] {
  const { name, entry: { usage }, words, options } = command;
  const operands = usage.replaceAll(/\[-[^\]]*\]/g, "");
  const count = (text: string): number => text.match(/[^\s…]+/g)?.length ?? 0;
  const maxOperands = operands.includes("…") ? Infinity : count(operands);
  const minOperands = count(operands.replaceAll(/\[[^\]]*\]/g, ""));
  const known = ["-f", ...usage.match(/--[\w-]+|(?<=\[)-\w/g) ?? []];
  // Any NAME=VALUE may set a key that an offline node's older hb does not know.
  if (usage.includes("NAME=VALUE")) known.push("--force");
  const warnings = [...options.keys()].filter((option) => !known.includes(option)).map((option) =>
    ["--all", "--force", "--full", "--wait"].includes(option)
      ? `${option} has no effect on pcs ${name}`
      : throwPcsError(`hb does not support ${option} here; ${formatPcsUsage(command)}`)
  );
  if (words.length < minOperands || words.length > maxOperands) {
    throwPcsError(formatPcsUsage(command));
  }
  return warnings;
}

export const formatPcsUsage = ({ name, entry }: PcsSubcommand<PcsSyntax>): string =>
  `usage: pcs ${name} ${entry.usage}`.trimEnd();

/**
 * Parses NAME=VALUE words, and throws a `PcsError` if one is malformed.
 *
 * @param allowed the valid names; by default, any name is valid.
 */
export function parseNameValueWords(
  words: readonly string[],
  allowed?: readonly string[],
): ReadonlyMap<string, string> {
  const pairs = parseNameValuePairs(words, { allowIdentical: true });
  if (!pairs.ok) {
    const fault = pairs.problem;
    if (fault.kind === "repeated") throwPcsError(`'${fault.name}' has two different values`);
    // If the invalid word follows a NAME=VALUE pair, do not print it. It may be the second half of
    // an unquoted password.
    const where = fault.lastName
      ? `after the value of ${fault.lastName}`
      : `instead of '${words[0]}'`;
    throwPcsError(`expected NAME=VALUE ${where}`);
  }
  for (const name of pairs.value.keys()) {
    if (allowed?.includes(name) === false) {
      throwPcsError(`invalid option '${name}'; the options are: ${allowed.join(", ")}`);
    }
  }
  return pairs.value;
}

export interface PcsClause {
  /** The keyword that starts the clause. Empty for the words before the first keyword. */
  readonly keyword: string;
  readonly words: readonly string[];
}

export function splitPcsClauses(
  words: readonly string[],
  isKeyword: (word: string) => boolean,
): readonly PcsClause[] {
  const clauses = [{ keyword: "", words: [] as string[] }];
  for (const word of words) {
    if (isKeyword(word)) clauses.push({ keyword: word, words: [] });
    else clauses.at(-1)?.words.push(word);
  }
  return clauses;
}

export const wordsOfPcsClause = (
  clauses: readonly PcsClause[],
  keyword: string,
): readonly string[] => clauses.flatMap((clause) => clause.keyword === keyword ? clause.words : []);

const ROLES: Readonly<Record<string, string>> = {
  master: "Promoted",
  promoted: "Promoted",
  slave: "Unpromoted",
  unpromoted: "Unpromoted",
  started: "Started",
  stopped: "Stopped",
};

export const parsePcsRole = (word: string): string =>
  getOwnProperty(ROLES, word.toLowerCase()) ??
    throwPcsError(`invalid role '${word}'; use Promoted, Unpromoted, Started or Stopped`);
