/** Locates the values and comments of a TOML text, so that a caller can mask them in place. */
import type { AST } from "toml-eslint-parser";
import { parse } from "./parser.ts";
import { namesOf, type Path } from "./tree.ts";

export interface Span {
  /** The keys and array indices that lead to the value. Null for a comment. */
  readonly path: Path | null;
  /** The decoded value, or the comment including its `#`. */
  readonly value: string;
  readonly range: readonly [start: number, end: number];
}

/** Returns the spans in source order, or null if the text is not valid TOML. */
export function spansOf(text: string): readonly Span[] | null {
  // A space in place of the byte order mark preserves the offsets.
  const parsed = parse(text.replace(/^\uFEFF/, " "));
  if ("fault" in parsed) return null;
  const { body: [{ body }], comments } = parsed.program;
  return [
    ...body.flatMap((node) => spansIn(node, node.type === "TOMLTable" ? node.resolvedKey : [])),
    ...comments.map(({ range }) => ({ path: null, value: text.slice(...range), range })),
  ].toSorted((one, other) => one.range[0] - other.range[0]);
}

function spansIn(
  node: AST.TOMLTable | AST.TOMLKeyValue | AST.TOMLContentNode,
  path: Path,
): readonly Span[] {
  switch (node.type) {
    case "TOMLTable":
    case "TOMLInlineTable":
      return node.body.flatMap((pair) => spansIn(pair, path));
    case "TOMLKeyValue":
      return spansIn(node.value, [...path, ...namesOf(node.key)]);
    case "TOMLArray":
      return node.elements.flatMap((element, index) => spansIn(element, [...path, index]));
    case "TOMLValue":
      return [{ path, value: String(node.value), range: node.range }];
  }
}
