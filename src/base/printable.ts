/**
 * Makes foreign text printable: that of agents, operators, peers and files.
 *
 * Terminals, logs, systemd and scripts obey some characters in a line. So every way out of hb makes each line
 * printable, and one line stays one line.
 */

/** One line of text, or several. A line end within a line becomes `\n`. */
export type Lines = string | readonly string[];

/**
 * C0, DEL and C1 codes (a terminal's commands), line and paragraph separators, codes that turn the
 * direction of writing, and halves of surrogate pairs. Source: Unicode's general categories and
 * Bidi_Control.
 */
const UNPRINTABLE = /[\p{Cc}\p{Zl}\p{Zp}\p{Cs}\p{Bidi_Control}]/gu;

/** A quick test that nearly all texts pass. */
const PLAIN = /^[ -~]*$/;

const SHORT: ReadonlyMap<string, string> = new Map([["\n", "\\n"], ["\r", "\\r"], ["\t", "\\t"]]);

/** The text on one line, with escapes such as `\n` and `\u001b` for characters that cannot be shown. */
export const printable = (text: string): string =>
  PLAIN.test(text) ? text : text.replace(UNPRINTABLE, (code) => SHORT.get(code) ?? escaped(code));

/** A line that a program wrote for a terminal, without its colours and other commands. */
export const withoutCodes = (line: string): string =>
  // deno-lint-ignore no-control-regex -- ECMA-48's commands begin with it
  line.replace(/\x1b\[[0-9;?]*[A-Za-z]/g, "").replace(UNPRINTABLE, " ").replace(/ +/g, " ").trim();

/** Each line made printable. */
export const printableLines = (lines: Lines): readonly string[] =>
  (typeof lines === "string" ? [lines] : lines).map(printable);

/** The same data with every text in it made printable, the names of fields too. */
export function printableData<Data>(data: Data): Data {
  return shown(data) as Data;
}

/** Data without a change stays the same object, for a status may be large and seldom needs one. */
function shown(data: unknown): unknown {
  if (typeof data === "string") return printable(data);
  if (typeof data !== "object" || data === null || isPrintable(data)) return data;
  if (Array.isArray(data)) return data.map(shown);
  return Object.fromEntries(
    Object.entries(data).map(([name, value]) => [printable(name), shown(value)]),
  );
}

function isPrintable(data: unknown): boolean {
  if (typeof data === "string") return printable(data) === data;
  if (typeof data !== "object" || data === null) return true;
  if (Array.isArray(data)) return data.every(isPrintable);
  return Object.keys(data).every(isPrintable) && Object.values(data).every(isPrintable);
}

/** The data as printable JSON; only `indent` brings line ends. */
export const printableJson = (data: unknown, indent?: number): string =>
  (JSON.stringify(data, null, indent) ?? "null")
    .replace(UNPRINTABLE, (code) => code === "\n" ? code : escaped(code));

const escaped = (code: string): string => `\\u${code.charCodeAt(0).toString(16).padStart(4, "0")}`;
