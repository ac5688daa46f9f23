/** Turns TOML syntax errors into messages that suggest a fix. */
import { isSecretParameterName } from "../../model/mod.ts";
import {
  buildTomlTree,
  dottedKeySegmentsOf,
  sourcePositionOf,
  type TomlPath,
  type TomlTableTree,
  type TomlTree,
  truncateForErrorMessage,
} from "./tree.ts";
import {
  isDuplicateKeyError,
  isErrorConfinedToLine,
  type TomlSyntaxError,
  tryParseToml,
} from "./parser.ts";

/** Returns the error message for `fault`, which the parser found in `lines`. */
export function explainSyntaxError(fault: TomlSyntaxError, lines: readonly string[]): string {
  const line = (lines[fault.line - 1] ?? "").trimEnd();
  if (isDuplicateKeyError(fault)) return explainDuplicate(fault, lines);
  const thing = line === "" ? "to the end" : quoted(line);
  const mistake = isErrorConfinedToLine(fault, line) && !mayHaveSecret(line)
    ? explainMistake(line.trim())
    : null;
  if (mistake !== null) return `Cannot read ${thing}: ${mistake}`;
  const reason = fault.reason.charAt(0).toLowerCase() + fault.reason.slice(1);
  const open = openedBefore(fault, lines);
  return `Cannot read ${thing}: ${reason}` +
    (open === null ? "" : `; the value that begins on line ${open} may be unterminated`);
}

/**
 * Returns true if the line may contain a secret. Error messages must not quote such a line, because
 * a failed reload writes them to the log.
 */
const mayHaveSecret = (line: string): boolean =>
  line.includes("://") ||
  [...line.matchAll(/(?:^|[{,.])\s*["']?([\w-]+)/g)].some(([, key = ""]) =>
    isSecretParameterName(key) || ["command", "headers", "recipients", "webhook"].includes(key)
  );

function quoted(line: string): string {
  if (!mayHaveSecret(line)) return truncateForErrorMessage(line.trim());
  const key = /^\s*([\w.-]+)[\s=:]/.exec(line)?.[1];
  return key === undefined ? "this line" : `${truncateForErrorMessage(key)} = ****`;
}

function explainMistake(line: string): string | null {
  if (line.length > MAX_EXPLAINED) return null;
  const pasted = explainPasted(line);
  if (pasted !== null) return pasted;
  const mistake = MISTAKES.find(({ pattern }) => pattern.test(line));
  return mistake === undefined ? null : line.replace(mistake.pattern, mistake.advice);
}

/** Characters that word processors and web pages substitute for plain ASCII. */
const LOOKALIKES: readonly {
  readonly what: string;
  readonly like: RegExp;
  readonly plain: string;
}[] = [
  { what: "typographic quotes", like: /[\u201C-\u201F\u2033]/g, plain: '"' },
  { what: "typographic quotes", like: /[\u2018-\u201B\u2032]/g, plain: "'" },
  { what: "special spaces", like: /[\u00A0\u2000-\u200A\u202F\u3000]/g, plain: " " },
  { what: "invisible characters", like: /[\u00AD\u200B-\u200F\u2060\uFEFF]/g, plain: "" },
];

/**
 * Returns advice if the error was caused by Unicode characters that look like ASCII, such as
 * typographic quotes. Returns null if the line has none, or if replacing them does not make it
 * valid.
 */
function explainPasted(line: string): string | null {
  const found = LOOKALIKES.filter(({ like }) => line.search(like) >= 0).map(({ what }) => what);
  const plain = LOOKALIKES.reduce((text, { like, plain }) => text.replace(like, plain), line);
  if (found.length === 0 || "fault" in tryParseToml(plain)) return null;
  const kinds = [...new Set(found)].join(" and ");
  return `it contains ${kinds}, probably pasted from a document or web page; write ${plain}`;
}

/**
 * Longer lines are not checked for common mistakes, because the regular expressions could be slow
 * on long input.
 */
const MAX_EXPLAINED = 200;

const KEY = String.raw`^("[^"]*"|[\w.-]+)\s*`;

/**
 * Common TOML mistakes, each with advice on how to fix it. In the advice, `$1` stands for the key
 * and `$2` for the value, without any trailing comment.
 */
const MISTAKES: readonly { readonly pattern: RegExp; readonly advice: string }[] = [
  {
    pattern: new RegExp(String.raw`${KEY}=\s*(yes|on|True|TRUE)\s*(#.*)?$`),
    advice: "write $1 = true",
  },
  {
    pattern: new RegExp(String.raw`${KEY}=\s*(no|off|False|FALSE)\s*(#.*)?$`),
    advice: 'write $1 = false, or $1 = "$2" for a string',
  },
  {
    pattern: new RegExp(String.raw`${KEY}=\s*(?![\d_]+\s*(?:#|$))([^\s"'\[{=][^"'#=]*?)\s*(#.*)?$`),
    advice: 'strings and times must be quoted; write $1 = "$2"',
  },
  { pattern: new RegExp(String.raw`${KEY}=\s*(#.*)?$`), advice: "the value of $1 is missing" },
  {
    pattern: new RegExp(String.raw`${KEY}=\s*"([^"#]*?)\s*(#.*)?$`),
    advice: 'the closing quote is missing; write $1 = "$2"',
  },
  {
    pattern: new RegExp(String.raw`${KEY}[ \t:]\s*(\d+|true|false)\s*(#.*)?$`),
    advice: 'the "=" after the key is missing; write $1 = $2',
  },
  {
    pattern: new RegExp(String.raw`${KEY}[ \t:]\s*"?([^"=#]+?)"?\s*(#.*)?$`),
    advice: 'the "=" after the key is missing; write $1 = "$2"',
  },
  {
    pattern: new RegExp(String.raw`${KEY}=\s*("[^"]*"|[\w.]+)\s+[\w.-]+\s*=.*$`),
    advice: "each key must be on its own line",
  },
  {
    pattern: new RegExp(String.raw`${KEY}=\s*"([^"]*\\[^"]*)"\s*(#.*)?$`),
    advice: "in \"…\" a backslash begins an escape; write $1 = '$2'",
  },
  {
    pattern: /^(\[+)\s*([\w.-]+)\s*\]*\s*(#.*)?$/,
    advice: "the brackets in the table header are unbalanced",
  },
];

/**
 * Explains a duplicate key or table, and names the line of the first definition if it can be found.
 */
function explainDuplicate(fault: TomlSyntaxError, lines: readonly string[]): string {
  const line = lines[fault.line - 1] ?? "";
  const before = lines.slice(0, fault.line - 1).join("\n");
  const first = firstOf(line, before);
  if (!/^\s*\[/.test(line)) return explainRepeatedKey(line, first);
  const where = whereOf(first);
  const thing = `Cannot define ${truncateForErrorMessage(line.trim())}`;
  const isList = (text: string) => text.trim().startsWith("[[");
  return isList(line) !== isList(lines[(first ?? 0) - 1] ?? "")
    ? `${thing}: it is ${where} with different brackets; use the same form in both places`
    : `${thing} again: it is ${where}; merge the two tables`;
}

/**
 * Returns the error message for a key that is set twice.
 * @param first the line number of the key's first definition, or null if unknown.
 */
export const explainRepeatedKey = (line: string, first: number | null): string =>
  `Cannot set ${quoted(line)}: the key is ${whereOf(first)}; remove the duplicate`;

const whereOf = (first: number | null): string =>
  first === null ? "already defined" : `already defined on line ${first}`;

/**
 * Finds the first definition of a duplicate key or table. Returns its line number, or null if it is
 * not found.
 * @param line the line that contains the duplicate.
 * @param before the TOML text that precedes that line.
 */
function firstOf(line: string, before: string): number | null {
  const earlier = tryParseToml(before);
  const again = tryParseToml(line);
  if (!("program" in earlier) || !("program" in again)) return null;
  const root = buildTomlTree(earlier.program, before, new Set());
  const statement = again.program.body[0].body[0];
  if (statement === undefined) return null;
  const last = earlier.program.body[0].body.at(-1);
  const around = last?.type === "TOMLTable" ? last.resolvedKey : [];
  const path = statement.type === "TOMLTable"
    ? inLastItems(root, dottedKeySegmentsOf(statement.key))
    : [...around, ...dottedKeySegmentsOf(statement.key)];
  return sourcePositionOf(root, path).line;
}

/**
 * Converts the dotted name in a table header to a path with array indexes. In TOML, a header refers
 * to the last element of each enclosing array of tables.
 */
function inLastItems(root: TomlTableTree, names: readonly string[]): TomlPath {
  const path: (string | number)[] = [];
  let here: TomlTableTree | null = root;
  for (const name of names) {
    path.push(name);
    const next: TomlTree | undefined = here?.entries.get(name)?.value;
    if (next?.kind === "array" && name !== names.at(-1)) path.push(next.items.length - 1);
    const inside: TomlTree | undefined = next?.kind === "array" ? next.items.at(-1) : next;
    here = inside?.kind === "table" ? inside : null;
  }
  return path;
}

/**
 * The maximum number of lines to search backwards for an unterminated value. Each line may need a
 * parse.
 */
const MAX_LOOKBACK_LINES = 2000;

/**
 * Returns the line number of a `[`, `{` or `"""` that was not closed before the syntax error.
 * Returns null if there is none.
 */
function openedBefore(fault: TomlSyntaxError, lines: readonly string[]): number | null {
  for (let line = fault.line - 1; line >= Math.max(1, fault.line - MAX_LOOKBACK_LINES); line--) {
    const text = (lines[line - 1] ?? "").trim();
    if (text === "" || text.startsWith("#")) continue;
    if (!/^("[^"]*"|[\w.-]+)\s*=/.test(text)) continue;
    if ("fault" in tryParseToml(text)) return line;
    // This line is valid TOML by itself, which normally ends the search. If the error is at the end
    // of the file, keep searching, because the line may be inside an unterminated multi-line
    // string.
    if (fault.line < lines.length) return null;
  }
  return null;
}
