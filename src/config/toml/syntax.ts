/**
 * Parses TOML text into a tree, with error recovery: a line with a syntax error is reported and
 * skipped, and the rest is parsed.
 */
import { withoutBom } from "../../base/mod.ts";
import type { ConfigProblemList } from "./problem.ts";
import { explainRepeatedKey, explainSyntaxError } from "./syntax_explanation.ts";
import {
  isDuplicateKeyError,
  isErrorConfinedToLine,
  type TomlSyntaxError,
  tryParseToml,
} from "./parser.ts";
import { scanTomlOutline } from "./outline.ts";
import { buildTomlTree, type TomlTableTree } from "./tree.ts";

/**
 * The maximum file length in characters, which is enough for 10,000 resources with one constraint
 * each.
 */
const MAX_LENGTH = 4_000_000;
const MAX_PROBLEMS = 20;
/**
 * Limits the work spent on a file with syntax errors. The file is parsed again after each error,
 * until this many values have been parsed in total. A large file therefore gets fewer error
 * messages per run.
 */
const VALUES_PARSED = 400_000;

/**
 * The name of a dummy TOML table. If a file defines a table twice, the second definition is renamed
 * to this name, so that its keys are ignored.
 */
const SET_ASIDE = "set aside";

/**
 * Returns the tree, or null if the file exceeds a limit or has a syntax error that parsing cannot
 * recover from.
 */
export function parseTomlWithRecovery(
  text: string,
  problems: ConfigProblemList,
): TomlTableTree | null {
  if (text.length > MAX_LENGTH) {
    problems.error(
      { line: 1, column: 1 },
      `Cannot read this file: it has ${text.length} characters, but the maximum is ` +
        `${MAX_LENGTH}`,
    );
    return null;
  }
  const lines = withoutBom(text).split(/\r?\n/);
  const nul = lines.findIndex((line) => line.includes("\0"));
  if (nul >= 0) {
    problems.error(
      { line: nul + 1, column: (lines[nul] ?? "").indexOf("\0") + 1 },
      "Cannot read this file: it is not UTF-8 text, because it contains a NUL character",
    );
    return null;
  }
  const { values, excess, again } = scanTomlOutline(lines.join("\n"));
  for (const { line, first } of again) {
    const text = lines[line - 1] ?? "";
    problems.error({ line, column: text.search(/\S/) + 1 }, explainRepeatedKey(text, first));
    lines[line - 1] = "";
  }
  if (excess !== null) {
    problems.error(excess.at, `Cannot read this file: ${excess.reason}`);
    return null;
  }
  const unreadable = new Set<number>();
  const maxAttempts = Math.min(
    MAX_PROBLEMS,
    Math.ceil(VALUES_PARSED / (values - again.length + 1)),
  );
  for (let count = 1; count <= maxAttempts; count++) {
    const source = lines.join("\n");
    const attempt = tryParseToml(source);
    if ("program" in attempt) {
      const root = buildTomlTree(attempt.program, source, unreadable);
      root.entries.delete(SET_ASIDE);
      return root;
    }
    const { fault } = attempt;
    problems.error({ line: fault.line, column: fault.column }, explainSyntaxError(fault, lines));
    if (!setAside(fault, lines, unreadable)) return null;
  }
  return null;
}

/**
 * Replaces a line that has a syntax error, so that the rest of the file can be parsed. Returns
 * false if the error extends beyond that line.
 */
function setAside(fault: TomlSyntaxError, lines: string[], unreadable: Set<number>): boolean {
  const line = lines[fault.line - 1] ?? "";
  const isHeader = /^\s*\[/.test(line);
  if (isDuplicateKeyError(fault) && "program" in tryParseToml(line)) {
    lines[fault.line - 1] = isHeader ? `[["${SET_ASIDE}"]]` : "";
    return true;
  }
  if (isHeader || !isErrorConfinedToLine(fault, line)) return false;
  // Give the key a dummy value, so that it is not also reported as missing.
  const key = /^\s*[A-Za-z0-9_-]+(?=\s*=)/.exec(line)?.[0];
  lines[fault.line - 1] = key === undefined ? "" : `${key} = 0`;
  unreadable.add(fault.line);
  return true;
}
