/**
 * Removes the comments from an export of cluster.toml, and puts them back when it is imported.
 *
 * The export may have been edited, so line numbers cannot place a comment. Each comment belongs to
 * the table, key or list item on its line or on the next one. If that is gone, the comment moves to
 * the next line that remains.
 */
import { withoutBom } from "../../base/mod.ts";
import { tomlDefinitionsOf } from "./document.ts";
import { tryParseToml } from "./parser.ts";
import { tomlSpansOf } from "./spans.ts";
import type { TomlPath } from "./tree.ts";

/** A line that is neither blank nor a comment. A multi-line string counts as one line. */
interface Line {
  /** The blank lines and comment lines before it. */
  readonly above: readonly string[];
  /** Null for the end of the file. */
  readonly code: string | null;
  /** The comment after the code, with the spaces before it. */
  readonly after: string;
  /** The first definition on this line, or else on the nearest earlier line. */
  readonly path: TomlPath;
}

interface Layout {
  readonly lines: readonly Line[];
  /** The `name` of each table, by its path. */
  readonly names: ReadonlyMap<string, string>;
}

const isComment = (line: string): boolean => line.trim() !== "";

/** Returns null if the text is not valid TOML. */
function layoutOf(source: string): Layout | null {
  const text = withoutBom(source).replaceAll("\r\n", "\n").replace(/(?<!\n)$/, "\n");
  const [parsed, spans] = [tryParseToml(text), tomlSpansOf(text)];
  if ("fault" in parsed || spans === null) return null;
  const definitions = tomlDefinitionsOf(parsed.program);
  const lines: Line[] = [];
  let [above, path]: [string[], TomlPath] = [[], []];
  const lineEnd = (from: number): number => text.indexOf("\n", from);
  for (let [start, span, definition] = [0, 0, 0]; start < text.length;) {
    let end = lineEnd(start);
    let commentAt: number | undefined;
    for (let one; (one = spans[span]) && one.range[0] < end; span++) {
      if (one.path === null) commentAt = one.range[0];
      else end = lineEnd(one.range[1]);
    }
    const first = definition;
    while ((definitions[definition]?.node.range[0] ?? end) < end) definition++;
    if (definition > first) path = definitions[first]?.path ?? path;
    const whole = text.slice(start, end);
    const code = commentAt === undefined ? whole : text.slice(start, commentAt).trimEnd();
    if (code.trim() === "") above.push(whole);
    else {
      lines.push({ above, code, after: whole.slice(code.length), path });
      above = [];
    }
    start = end + 1;
  }
  const names = spans.flatMap(({ path, value }) =>
    path?.at(-1) === "name" ? [[path.slice(0, -1).join(), value] as const] : []
  );
  return { lines: [...lines, { above, code: null, after: "", path: [] }], names: new Map(names) };
}

const formatLine = ({ above, code, after }: Line): string =>
  [...above, ...code === null ? [] : [code + after]].map((line) => `${line}\n`).join("");

/** Returns a text that has no comments, or is not valid TOML, unchanged. */
export function withoutComments(text: string): string {
  const lines = layoutOf(text)?.lines ?? [];
  if (!lines.some(({ above, after }) => after !== "" || above.some(isComment))) return text;
  return lines.map((line) =>
    formatLine({ ...line, above: line.above.filter((one) => !isComment(one)), after: "" })
  ).join("");
}

/** Identifies each line. A table counts by its name, or by its position if `other` lacks that. */
function placesOf({ lines, names }: Layout, other: Layout): readonly string[] {
  const shared = new Set([...other.names].map(([path, name]) => `${path.split(",")[0]} ${name}`));
  const counts = new Map<string, number>();
  return lines.map(({ path }) => {
    const name = names.get(path.slice(0, 2).join());
    const isNamed = typeof path[1] === "number" && shared.has(`${path[0]} ${name}`);
    const place = JSON.stringify(isNamed ? path.with(1, name ?? "") : path);
    counts.set(place, (counts.get(place) ?? 0) + 1);
    return `${place} ${counts.get(place)}`;
  });
}

/** Adds the comments of `stored` to `text`, which was made from `withoutComments(stored)`. */
export function restoreComments(text: string, stored: string): string {
  if (text.trimEnd() === withoutComments(stored).trimEnd()) return stored;
  const [edited, original] = [layoutOf(text), layoutOf(stored)];
  // The caller's validation reports invalid TOML.
  if (edited === null || original === null) return text;
  const lines = [...edited.lines];
  const indices = new Map(placesOf(edited, original).map((place, index) => [place, index]));
  const places = placesOf(original, edited);
  let orphans: readonly string[] = [];
  for (const [at, { above, after }] of original.lines.entries()) {
    const index = indices.get(places[at] ?? "") ?? -1;
    const line = lines[index];
    if (line === undefined) {
      orphans = [...orphans, ...[...above, after.trimStart()].filter(isComment)];
      continue;
    }
    const kept = [...orphans, ...above];
    const added = line.above.filter((one) => isComment(one) && !kept.includes(one));
    lines[index] = {
      ...line,
      above: kept.some(isComment) ? [...kept, ...added] : line.above,
      after: after.endsWith(line.after) ? after : after + line.after,
    };
    orphans = [];
  }
  return lines.map(formatLine).join("");
}
