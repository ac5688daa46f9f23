/** Locates the values and comments of a TOML text, so that a caller can mask them in place. */
import { tomlDefinitionsOf } from "./document.ts";
import { tryParseToml } from "./parser.ts";
import type { TomlPath } from "./tree.ts";

export interface TomlSpan {
  /** The keys and array indices that lead to the value. Null for a comment. */
  readonly path: TomlPath | null;
  /** The decoded value, or the comment including its `#`. */
  readonly value: string;
  readonly range: readonly [start: number, end: number];
}

/** Returns the spans in source order, or null if the text is not valid TOML. */
export function tomlSpansOf(text: string): readonly TomlSpan[] | null {
  // A space in place of the byte order mark preserves the offsets.
  const parsed = tryParseToml(text.replace(/^\uFEFF/, " "));
  if ("fault" in parsed) return null;
  const values = tomlDefinitionsOf(parsed.program).flatMap(({ path, node }) => {
    const content = node.type === "TOMLKeyValue" ? node.value : node;
    if (content.type !== "TOMLValue") return [];
    return [{ path, value: String(content.value), range: content.range }];
  });
  const comments = parsed.program.comments
    .map(({ range }) => ({ path: null, value: text.slice(...range), range }));
  return [...values, ...comments].toSorted((one, other) => one.range[0] - other.range[0]);
}
