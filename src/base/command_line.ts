/**
 * Parses command-line options as GLib and getopt do: short options can be bundled, and a value is
 * either attached or the next argument.
 */
import { getOwnProperty } from "./own.ts";
import { ok, refuse, type Result } from "./result.ts";

/**
 * Whether a command-line option has a value. A `flag` has none, and a `value` option requires one.
 * A `maybe` option takes the next argument as its value, unless that argument is itself an option.
 */
export type OptionValueRequirement = "flag" | "value" | "maybe";

/**
 * Maps each spelling of a command-line option, without dashes, to its canonical name and its kind.
 */
export type CommandLineOptionsBySpelling = Readonly<
  Record<string, readonly [meaning: string, kind: OptionValueRequirement]>
>;

export interface ParsedCommandLine {
  /** The options in command-line order, so that the last of several conflicting options can win. */
  readonly given: readonly (readonly [meaning: string, value: string | null])[];
  readonly operands: readonly string[];
}

/** An unknown option, or an option that lacks its required value. `word` includes the dashes. */
export type CommandLineOptionError =
  | { readonly kind: "unknown"; readonly word: string }
  | { readonly kind: "noValue"; readonly word: string; readonly meaning: string };

/**
 * Splits arguments into options and operands. A flag has a value only if one is attached, as in
 * `--json=yes`. All arguments after `--` are operands.
 */
export function parseOptionsAndOperands(
  args: readonly string[],
  known: CommandLineOptionsBySpelling,
): Result<ParsedCommandLine, CommandLineOptionError> {
  const given: [string, string | null][] = [];
  const operands: string[] = [];
  for (let at = 0; at < args.length; at++) {
    const word = args[at] as string;
    if (word === "--") return ok({ given, operands: [...operands, ...args.slice(at + 1)] });
    if (!word.startsWith("-") || word === "-") {
      operands.push(word);
      continue;
    }
    const dashes = word.startsWith("--") ? "--" : "-";
    let rest = word.slice(dashes.length);
    while (rest !== "") {
      const [spelling, attached, more] = dashes === "--"
        ? splitLong(rest)
        : splitLetter(rest, known);
      const option = getOwnProperty(known, spelling);
      if (option === undefined) return refuse({ kind: "unknown", word: `${dashes}${spelling}` });
      const [meaning, kind] = option;
      rest = more;
      if (kind === "flag" || attached !== null) {
        given.push([meaning, attached]);
        continue;
      }
      const next = args[at + 1];
      const hasValue = next !== undefined && (kind === "value" || !next.startsWith("-"));
      if (kind === "value" && !hasValue) return refuse({ kind: "noValue", word, meaning });
      given.push([meaning, hasValue ? next : null]);
      if (hasValue) at += 1;
    }
  }
  return ok({ given, operands });
}

type Split = readonly [spelling: string, attached: string | null, more: string];

function splitLong(word: string): Split {
  const at = word.indexOf("=");
  return at < 0 ? [word, null, ""] : [word.slice(0, at), word.slice(at + 1), ""];
}

function splitLetter(word: string, known: CommandLineOptionsBySpelling): Split {
  const [letter = ""] = word;
  const rest = word.slice(letter.length);
  const takesRest = rest !== "" && (getOwnProperty(known, letter)?.[1] ?? "flag") !== "flag";
  return takesRest ? [letter, rest, ""] : [letter, null, rest];
}

/** Splits NAME=VALUE at the first `=`. Returns null if the word has no `=` or no name. */
export function splitNameValue(word: string): readonly [name: string, value: string] | null {
  const at = word.indexOf("=");
  return at < 1 ? null : [word.slice(0, at), word.slice(at + 1)];
}

/**
 * An error in a list of NAME=VALUE arguments. It never contains the VALUE, which may be a password.
 */
export type NameValuePairError =
  | { readonly kind: "malformed"; readonly index: number; readonly lastName: string | undefined }
  | { readonly kind: "repeated"; readonly name: string };

/**
 * Parses NAME=VALUE arguments into a map. With `allowIdentical`, a name may be repeated with the
 * same value.
 */
export function parseNameValuePairs(
  words: readonly string[],
  { allowIdentical = false } = {},
): Result<ReadonlyMap<string, string>, NameValuePairError> {
  const pairs = new Map<string, string>();
  for (const [index, word] of words.entries()) {
    const pair = splitNameValue(word);
    if (pair === null) {
      return refuse({ kind: "malformed", index, lastName: [...pairs.keys()].at(-1) });
    }
    const [name, value] = pair;
    if (pairs.has(name) && !(allowIdentical && pairs.get(name) === value)) {
      return refuse({ kind: "repeated", name });
    }
    pairs.set(name, value);
  }
  return ok(pairs);
}
