/**
 * Adds and removes TOML definitions. TOML has several syntaxes for a table (a header, braces,
 * dotted keys) and forbids mixing them, so an addition follows the syntax of its parent. All paths
 * must already be resolved, with numeric array indices.
 */
import type { AST } from "toml-eslint-parser";
import { assert } from "../../base/mod.ts";
import {
  isTable,
  isTomlArray,
  tomlDefinitionsUnderPath,
  type TomlDocument,
  type TomlValueDefinition,
} from "./document.ts";
import {
  insertLineAfterTomlNode,
  insertTomlArrayOrInlineEntry,
  insertTomlTables,
  insertWholeLines,
  removeLinesOfTomlNode,
  removeTomlArrayOrInlineEntry,
  removeTomlTable,
  tomlTableTextRange,
} from "./layout.ts";
import { formatTomlKey, formatTomlValue, type TomlTable, type TomlValue } from "./toml_text.ts";
import type { TomlPath } from "./tree.ts";

/** Returns the syntax node of the value at `path`, or undefined if no single node defines it. */
export function tomlNodeAt(
  document: TomlDocument,
  path: TomlPath,
): AST.TOMLTable | AST.TOMLContentNode | undefined {
  const node = tomlDefinitionsUnderPath(document, path).find((each) =>
    each.path.length === path.length
  )
    ?.node;
  return node?.type === "TOMLKeyValue" ? node.value : node;
}

const dotted = (path: TomlPath): string =>
  path.filter((step) => typeof step === "string").map(formatTomlKey).join(".");

const pairText = (path: TomlPath, value: TomlValue): string =>
  `${dotted(path)} = ${formatTomlValue(value)}`;

const isTableArray = (value: TomlValue): value is readonly TomlTable[] =>
  isTomlArray(value) && value.length > 0 && value.every(isTable);

function sectionText(path: TomlPath, value: TomlTable | readonly TomlTable[]): string {
  if (!isTable(value)) return value.map((item) => sectionText([...path, 0], item)).join("\n\n");
  const entries = Object.entries(value);
  return [
    typeof path.at(-1) === "number" ? `[[${dotted(path)}]]` : `[${dotted(path)}]`,
    ...entries.flatMap(([key, item]) => isTableArray(item) ? [] : pairText([key], item)),
    ...entries.flatMap(([key, item]) =>
      isTableArray(item) ? `\n${sectionText([...path, key], item)}` : []
    ),
  ].join("\n");
}

/**
 * Inserts lines next to the `[header]` sections of the table at `path` and its subtables. `side`
 * selects the position: before the first of those sections, or after the last.
 */
function beside(
  document: TomlDocument,
  side: "before" | "after",
  path: TomlPath,
  lines: string,
): string {
  const section = tomlDefinitionsUnderPath(document, path).map(({ node }) => node)
    .filter((node) => node.type === "TOMLTable").at(side === "before" ? 0 : -1);
  assert(section !== undefined, "a value that no key defines has a table header");
  const [start, end] = tomlTableTextRange(document.text, section);
  return insertTomlTables(document.text, side === "before" ? start : end, lines);
}

/** Adds a key that the table at `path` does not have. */
export function addTomlKey(
  document: TomlDocument,
  path: TomlPath,
  key: string,
  value: TomlValue,
): string {
  const { text } = document;
  const pair = pairText([key], value);
  if (path.length === 0) {
    return isTable(value) || isTableArray(value)
      ? insertTomlTables(text, text.length, sectionText([key], value))
      : insertWholeLines(text, 0, pair);
  }
  const node = tomlNodeAt(document, path);
  if (node?.type === "TOMLInlineTable") return insertTomlArrayOrInlineEntry(text, node, pair);
  if (node?.type === "TOMLTable") {
    return isTableArray(value)
      ? beside(document, "after", path, sectionText([...path, key], value))
      : insertLineAfterTomlNode(text, node.body.at(-1) ?? node.key, pair);
  }
  const sibling = tomlDefinitionsUnderPath(document, path)
    .findLast(({ node, depth }) => node.type === "TOMLKeyValue" && depth < path.length);
  if (sibling === undefined) {
    return beside(document, "before", path, sectionText(path, { [key]: value }));
  }
  const dottedPair = pairText([...path.slice(sibling.depth), key], value);
  return sibling.node.parent.type === "TOMLInlineTable"
    ? insertTomlArrayOrInlineEntry(text, sibling.node.parent, dottedPair)
    : insertLineAfterTomlNode(text, sibling.node, dottedPair);
}

/**
 * Inserts an item into the array at `path`. Returns null if the array is written with headers and
 * the item is not a table.
 */
export function addTomlArrayItem(
  document: TomlDocument,
  path: TomlPath,
  item: TomlValue,
  index: number,
): string | null {
  const node = tomlNodeAt(document, path);
  if (node?.type === "TOMLArray") {
    return insertTomlArrayOrInlineEntry(document.text, node, formatTomlValue(item), index);
  }
  if (!isTable(item)) return null;
  const lines = sectionText(path, [item]);
  return tomlNodeAt(document, [...path, index]) === undefined
    ? beside(document, "after", path, lines)
    : beside(document, "before", [...path, index], lines);
}

export function removeTomlDefinition(text: string, { node }: TomlValueDefinition): string {
  if (node.type === "TOMLTable") return removeTomlTable(text, node);
  const { parent } = node;
  return parent.type === "TOMLArray" || parent.type === "TOMLInlineTable"
    ? removeTomlArrayOrInlineEntry(text, parent, node)
    : removeLinesOfTomlNode(text, node);
}
