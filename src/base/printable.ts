/**
 * Escapes untrusted text from agents, administrators, peers and files.
 *
 * Terminals, logs, systemd and scripts interpret control characters. All of hb's output is
 * therefore escaped line by line, and one line always stays one line.
 */

/** One line of text, or several. A newline within a line is printed as `\n`. */
export type TextLines = string | readonly string[];

/**
 * C0, DEL and C1 control codes, line and paragraph separators, bidirectional controls, and lone
 * surrogates. Source: Unicode's general categories and Bidi_Control.
 */
const UNPRINTABLE = /[\p{Cc}\p{Zl}\p{Zp}\p{Cs}\p{Bidi_Control}]/gu;

/** Printable ASCII, the fast path for nearly all text. */
const PLAIN = /^[ -~]*$/;

const SHORT: ReadonlyMap<string, string> = new Map([["\n", "\\n"], ["\r", "\\r"], ["\t", "\\t"]]);

/**
 * The text on one line, with escapes such as `\n` and `\u001b` for characters that cannot be shown.
 */
export const escapeUnprintable = (text: string): string =>
  PLAIN.test(text) ? text : text.replace(UNPRINTABLE, (code) => SHORT.get(code) ?? escaped(code));

/** Strips colours and other terminal escape sequences from a line of a program's output. */
export const stripControlCodes = (line: string): string =>
  // deno-lint-ignore no-control-regex -- ECMA-48's commands begin with it
  line.replace(/\x1b\[[0-9;?]*[A-Za-z]/g, "").replace(UNPRINTABLE, " ").replace(/ +/g, " ").trim();

/** Escapes the unprintable characters in each line. */
export const escapeUnprintableLines = (lines: TextLines): readonly string[] =>
  (typeof lines === "string" ? [lines] : lines).map(escapeUnprintable);

/** Escapes the unprintable characters in every string of the data, including property names. */
export function escapeUnprintableInData<Data>(data: Data): Data {
  return escapeDeep(data) as Data;
}

/**
 * Escapes all strings in `data` recursively. Returns `data` itself if nothing needs escaping, which
 * avoids copying a large status document.
 */
function escapeDeep(data: unknown): unknown {
  if (typeof data === "string") return escapeUnprintable(data);
  if (typeof data !== "object" || data === null || isPrintable(data)) return data;
  if (Array.isArray(data)) return data.map(escapeDeep);
  return Object.fromEntries(
    Object.entries(data).map(([name, value]) => [escapeUnprintable(name), escapeDeep(value)]),
  );
}

function isPrintable(data: unknown): boolean {
  if (typeof data === "string") return escapeUnprintable(data) === data;
  if (typeof data !== "object" || data === null) return true;
  if (Array.isArray(data)) return data.every(isPrintable);
  return Object.keys(data).every(isPrintable) && Object.values(data).every(isPrintable);
}

/**
 * Serializes data as JSON with unprintable characters escaped. The result has newlines only if
 * `indent` is set.
 */
export const toEscapedJson = (data: unknown, indent?: number): string =>
  (JSON.stringify(data, null, indent) ?? "null")
    .replace(UNPRINTABLE, (code) => code === "\n" ? code : escaped(code));

const escaped = (code: string): string => `\\u${code.charCodeAt(0).toString(16).padStart(4, "0")}`;
