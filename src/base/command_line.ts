/**
 * Parses command-line options as GLib and getopt do: short options can be bundled, and a value is
 * either attached or the next argument.
 */
import { parseArgs } from "node:util";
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
 * @param isOperand true for an argument that only looks like an option, such as a negative score.
 */
export function parseOptionsAndOperands(
  args: readonly string[],
  known: CommandLineOptionsBySpelling,
  isOperand: (word: string) => boolean = () => false,
): Result<ParsedCommandLine, CommandLineOptionError> {
  const options = Object.fromEntries(
    Object.entries(known).map(([spelling, [, kind]]) =>
      [spelling, { type: kind === "flag" ? "boolean" : "string" }] as const
    ),
  );
  const given: [string, string | null][] = [];
  const operands: string[] = [];
  const parse = (words: string[]): Result<ParsedCommandLine, CommandLineOptionError> => {
    for (const token of parseArgs({ args: words, options, strict: false, tokens: true }).tokens) {
      const word = words[token.index] as string;
      if (token.kind === "positional") operands.push(token.value);
      else if (token.kind === "option-terminator") {
        // `parseArgs` also reports the last dash of `-f-` as `--`.
        if (word !== "--") return refuse({ kind: "unknown", word: "--" });
      } else if (isOperand(word)) {
        operands.push(word);
        return parse(words.slice(token.index + 1));
      } else {
        const [meaning, kind] = getOwnProperty(known, token.name) ?? [];
        if (meaning === undefined) return refuse({ kind: "unknown", word: token.rawName });
        const { value = null, inlineValue } = token;
        if (kind === "value" && value === null) return refuse({ kind: "noValue", word, meaning });
        // `parseArgs` has no optional values, so it has consumed the next option.
        const isOmitted = kind === "maybe" && !inlineValue && value?.startsWith("-");
        given.push([meaning, isOmitted ? null : value]);
        if (isOmitted) return parse(words.slice(token.index + 1));
      }
    }
    return ok({ given, operands });
  };
  return parse([...args]);
}

/** Splits NAME=VALUE at the first `=`. Returns null if the word has no `=` or no name. */
function splitNameValue(word: string): readonly [name: string, value: string] | null {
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
