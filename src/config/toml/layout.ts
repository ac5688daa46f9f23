/**
 * Inserts and removes pieces of TOML text, with their commas, line breaks and comments.
 *
 * A trailing comment belongs to the key or element on its line. Comment lines directly above or
 * below a table belong to that table, unless they also adjoin another table or begin the file. A
 * comment is removed only together with the item that it belongs to.
 */
import type { AST } from "toml-eslint-parser";

type Container = AST.TOMLArray | AST.TOMLInlineTable;

/**
 * Replaces a range of the text. Line breaks in the inserted text are converted to the file's line
 * ending.
 */
export function replaceTextRange(
  text: string,
  start: number,
  end: number,
  added: string = "",
): string {
  const ending = /\r?\n/.exec(text)?.[0] ?? "\n";
  return text.slice(0, start) + added.replaceAll("\n", ending) + text.slice(end);
}

const lineStart = (text: string, at: number): number =>
  at <= 0 ? 0 : text.lastIndexOf("\n", at - 1) + 1;

const nextLine = (text: string, at: number): number => text.indexOf("\n", at) + 1 || text.length;

const lineAt = (text: string, at: number): string =>
  text.slice(lineStart(text, at), nextLine(text, at)).trim();

const indentAt = (text: string, at: number): string =>
  /^[ \t]*/.exec(text.slice(lineStart(text, at), at))?.[0] ?? "";

const beginsLine = (text: string, at: number): boolean =>
  text.slice(lineStart(text, at), at).trim() === "";

/**
 * Inserts whole lines into the text.
 * @param at the offset of the start of a line, or of the end of the text.
 */
export const insertWholeLines = (text: string, at: number, lines: string): string =>
  replaceTextRange(text, at, at, `${at === 0 || text[at - 1] === "\n" ? "" : "\n"}${lines}\n`);

export const insertLineAfterTomlNode = (
  text: string,
  { range }: AST.TOMLNode,
  line: string,
): string => insertWholeLines(text, nextLine(text, range[1]), indentAt(text, range[0]) + line);

/** Returns the text range of a table, including the adjacent comment lines that belong to it. */
export function tomlTableTextRange(text: string, table: AST.TOMLTable): readonly [number, number] {
  const first = lineStart(text, table.range[0]);
  const last = nextLine(text, (table.body.at(-1) ?? table.key).range[1]);
  // Do not search for comments inside the previous table or key, because the last lines of a
  // multi-line string can look like comments.
  const previous = table.parent.body[table.parent.body.indexOf(table) - 1];
  const limit = previous === undefined ? 0 : nextLine(text, previous.range[1]);
  let [start, end] = [first, last];
  while (start > limit && lineAt(text, start - 1) !== "") start = lineStart(text, start - 1);
  while (end < text.length && lineAt(text, end).startsWith("#")) end = nextLine(text, end);
  return [
    start > limit ? start : first,
    end === text.length || lineAt(text, end) === "" ? end : last,
  ];
}

/** Inserts tables, and separates them from their neighbours with blank lines. */
export function insertTomlTables(text: string, at: number, lines: string): string {
  const before = at === 0 || lineAt(text, at - 1) === "" ? "" : "\n";
  const after = at === text.length || lineAt(text, at) === "" ? "" : "\n";
  return insertWholeLines(text, at, before + lines + after);
}

export function removeTomlTable(text: string, table: AST.TOMLTable): string {
  const [start, end] = tomlTableTextRange(text, table);
  const leavesTwoBlanks = lineAt(text, start - 1) === "" &&
    (end === text.length || lineAt(text, end) === "");
  return replaceTextRange(text, leavesTwoBlanks ? lineStart(text, start - 1) : start, end);
}

export const removeLinesOfTomlNode = (text: string, { range }: AST.TOMLNode): string =>
  replaceTextRange(text, lineStart(text, range[0]), nextLine(text, range[1]));

const membersOf = (container: Container): readonly AST.TOMLNode[] =>
  container.type === "TOMLArray" ? container.elements : container.body;

function commaAfter(text: string, { range }: AST.TOMLNode): number | null {
  const found = /^(?:\s|#[^\n]*\n)*,/.exec(text.slice(range[1]));
  return found === null ? null : range[1] + found[0].length - 1;
}

const hasOwnLines = (text: string, { range }: AST.TOMLNode): boolean =>
  beginsLine(text, range[0]) &&
  /^[ \t]*,?\s*(#|$)/.test(text.slice(range[1], nextLine(text, range[1])));

/**
 * Inserts an element into an array, or a key into an inline table. An index past the end appends
 * it.
 */
export function insertTomlArrayOrInlineEntry(
  text: string,
  container: Container,
  member: string,
  index: number = Infinity,
): string {
  const members = membersOf(container);
  const [next, last] = [members[index], members.at(-1)];
  const [open, close] = container.range;
  if (last === undefined) {
    return container.type === "TOMLArray"
      ? replaceTextRange(text, open + 1, open + 1, member)
      : replaceTextRange(text, open, close, `{ ${member} }`);
  }
  if (next !== undefined) {
    const [at] = next.range;
    const gap = hasOwnLines(text, next) ? `\n${indentAt(text, at)}` : " ";
    return replaceTextRange(text, at, at, `${member},${gap}`);
  }
  const [end, comma] = [last.range[1], commaAfter(text, last)];
  if (!hasOwnLines(text, last)) return replaceTextRange(text, end, end, `, ${member}`);
  return comma !== null && comma < nextLine(text, end)
    ? insertLineAfterTomlNode(text, last, `${member},`)
    : replaceTextRange(insertLineAfterTomlNode(text, last, member), end, end, ",");
}

export function removeTomlArrayOrInlineEntry(
  text: string,
  container: Container,
  member: AST.TOMLNode,
): string {
  const previous = membersOf(container).at(-2);
  if (previous === undefined && container.type === "TOMLInlineTable") {
    return replaceTextRange(text, ...container.range, "{}");
  }
  const [start, end] = member.range;
  const comma = commaAfter(text, member);
  const rest = comma === null ? text : replaceTextRange(text, comma, comma + 1);
  if (hasOwnLines(rest, member)) return removeLinesOfTomlNode(rest, member);
  // If no comma follows the removed item, remove the comma before it, but only on the same line. A
  // comma on an earlier line can stay: only arrays span lines, and they allow a trailing comma.
  return comma === null
    ? rest.slice(0, start).replace(/,[ \t]*$/, "") + rest.slice(end)
    : rest.slice(0, start) + rest.slice(end).replace(/^[ \t]+/, "");
}
