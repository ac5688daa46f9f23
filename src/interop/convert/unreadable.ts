/** Rejects input files before any converter parses them. */
import { isCib } from "./pacemaker/pacemaker.ts";
import { baseNameOf } from "./statement.ts";
import type { ConverterInputFile } from "./task.ts";

/** The maximum length of a line with its continuations, as for a string in cluster.toml. */
const MAX_LINE = 65_536;
/** Each word of a directive can become a table whose comment quotes the whole line. */
const MAX_HA_CF_LINE = 8192;

/** Returns the error message, or null if the file can be parsed. */
export function explainUnreadable(file: ConverterInputFile): string | null {
  const explain = (offset: number, reason: string): string => {
    const lines = file.text.slice(0, offset + 1).split(/\n(?!$)/);
    return `Cannot convert ${file.name}:${lines.length}:${lines.at(-1)?.length}: ${reason}`;
  };
  // Such a file is in UTF-16, or binary.
  const nul = file.text.indexOf("\0");
  if (nul >= 0) return explain(nul, "it is not UTF-8 text, because it contains a NUL character");
  // Line breaks mean nothing in XML, so a whole CIB may be one line.
  if (isCib(file)) return null;
  const limit = baseNameOf(file.name) === "ha.cf" ? MAX_HA_CF_LINE : MAX_LINE;
  const excess = findExcess(file.text, limit);
  return excess === null
    ? null
    : explain(excess, `the line has more than ${limit} characters, counting its continuations`);
}

/** Returns the offset of the first character above the limit. */
function findExcess(text: string, limit: number): number | null {
  let start = 0;
  for (const { index } of text.matchAll(/\n(?<!\\\r?\n)|$/g)) {
    if (index - start > limit) return start + limit;
    start = index + 1;
  }
  return null;
}
