/** Wraps the TOML parser so that it returns syntax errors instead of throwing them. */
import { type AST, ParseError, parseTOML } from "toml-eslint-parser";
import { rememberLast } from "../../base/mod.ts";

export interface TomlSyntaxError {
  readonly line: number;
  readonly column: number;
  /** The parser's error message. */
  readonly reason: string;
}

type Attempt =
  | { readonly program: AST.TOMLProgram }
  | { readonly fault: TomlSyntaxError };

/** A change validates the text that it has just edited, or is about to edit. */
export const tryParseToml = rememberLast((source): Attempt => {
  // The parser gives a 0 at the very end of its input an empty range.
  const text = /=[ \t]*0$/.test(source) ? `${source} ` : source;
  try {
    return { program: parseTOML(text, { tomlVersion: "1.0" }) };
  } catch (error) {
    if (error instanceof ParseError) {
      return { fault: faultOf(error, source) };
    }
    // The parser is recursive, so deeply nested values can overflow the stack.
    if (error instanceof RangeError) {
      return { fault: { line: 1, column: 1, reason: "values are nested too deeply" } };
    }
    throw error;
  }
});

/**
 * Converts the parser's error to a `TomlSyntaxError`. If a value or bracket is missing, the parser
 * blames a later line, so this function corrects the position.
 */
function faultOf({ lineNumber, column, message }: ParseError, source: string): TomlSyntaxError {
  const before = source.split("\n").slice(0, lineNumber - 1);
  const last = before.findLastIndex((line) => !/^\s*(#.*)?$/.test(line));
  const ended = before[last] ?? "";
  if (/^[^"'#]*=\s*(#.*)?$/.test(ended)) {
    return { line: last + 1, column: ended.length + 1, reason: "Unspecified values are invalid" };
  }
  const [, opening, closing] = /^\s*(\[+)[^=\]"'#]*(\]*)\s*(?:#.*)?$/.exec(ended) ?? [];
  if (opening?.length !== closing?.length) {
    return { line: last + 1, column: ended.length + 1, reason: "Unterminated table-key" };
  }
  return { line: lineNumber, column: column + 1, reason: message };
}

/** Returns true if the error is a duplicate key or table. */
export const isDuplicateKeyError = (fault: TomlSyntaxError): boolean =>
  fault.reason.startsWith("Defining a key multiple times");

/**
 * Returns true if parsing this line alone gives the same error. The error then involves no other
 * line, so the parser can skip this line and continue.
 */
export function isErrorConfinedToLine(fault: TomlSyntaxError, line: string): boolean {
  const alone = tryParseToml(line);
  return "fault" in alone && alone.fault.reason === fault.reason &&
    alone.fault.column === fault.column;
}
