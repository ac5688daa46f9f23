/** Parses a TOML document into plain values, and keeps the syntax node that defines each value. */
import type { AST } from "toml-eslint-parser";
import {
  getOwnProperty,
  ok,
  refuse,
  rememberLast,
  type Result,
  withoutBom,
} from "../../base/mod.ts";
import { scanTomlOutline } from "./outline.ts";
import { tryParseToml } from "./parser.ts";
import type { TomlTable, TomlValue } from "./toml_text.ts";
import {
  buildTomlTree,
  dottedKeySegmentsOf,
  type TomlPath,
  type TomlTableTree,
  type TomlTree,
} from "./tree.ts";

/** A table with a header, a key with its value, or an array element. */
export interface TomlValueDefinition {
  readonly path: TomlPath;
  readonly node: AST.TOMLTable | AST.TOMLKeyValue | AST.TOMLContentNode;
  /**
   * The number of leading segments of `path` that belong to the enclosing section, inline table or
   * array.
   */
  readonly depth: number;
}

export interface TomlDocument {
  /**
   * The TOML source without a byte order mark. The character ranges of all syntax nodes are offsets
   * into this text.
   */
  readonly text: string;
  readonly root: TomlTable;
  /** All definitions, in source order. */
  readonly definitions: readonly TomlValueDefinition[];
}

/** The steps of an edit each read the same text. */
export const parseTomlDocument = rememberLast((source): Result<TomlDocument, string> => {
  const text = withoutBom(source);
  const { excess } = scanTomlOutline(text.replaceAll("\r\n", "\n"));
  if (excess !== null) {
    return refuse(`the file is too large at line ${excess.at.line}: ${excess.reason}`);
  }
  const parsed = tryParseToml(text);
  if ("fault" in parsed) {
    const { line, column, reason } = parsed.fault;
    return refuse(`the file is not valid TOML at line ${line}, column ${column}: ${reason}`);
  }
  const definitions = tomlDefinitionsOf(parsed.program);
  return ok({
    text,
    root: plainTable(buildTomlTree(parsed.program, text, new Set())),
    definitions,
  });
});

export const tomlDefinitionsOf = (program: AST.TOMLProgram): readonly TomlValueDefinition[] =>
  program.body[0].body.flatMap((node) =>
    node.type === "TOMLKeyValue" ? inPair([], node) : [
      { path: node.resolvedKey, node, depth: 0 },
      ...node.body.flatMap((pair) => inPair(node.resolvedKey, pair)),
    ]
  );

function inPair(parent: TomlPath, node: AST.TOMLKeyValue): readonly TomlValueDefinition[] {
  const path = [...parent, ...dottedKeySegmentsOf(node.key)];
  return [{ path, node, depth: parent.length }, ...inValue(path, node.value)];
}

function inValue(parent: TomlPath, value: AST.TOMLContentNode): readonly TomlValueDefinition[] {
  if (value.type === "TOMLValue") return [];
  if (value.type === "TOMLInlineTable") return value.body.flatMap((pair) => inPair(parent, pair));
  return value.elements.flatMap((node, index) => [
    { path: [...parent, index], node, depth: parent.length },
    ...inValue([...parent, index], node),
  ]);
}

const plainTable = ({ entries }: TomlTableTree): TomlTable =>
  Object.fromEntries([...entries].map(([key, { value }]) => [key, plainValue(value)]));

function plainValue(tree: TomlTree): TomlValue {
  if (tree.kind === "table") return plainTable(tree);
  if (tree.kind === "array") return tree.items.map(plainValue);
  if (tree.kind === "number" && !/^0[xob]/.test(tree.text)) {
    // Keep a number as a string if parsing would change its spelling, for example from 1.10 to 1.1.
    // An agent must receive its parameters as they were written.
    const written = tree.text.replaceAll("_", "");
    if (written.replace(/^\+/, "") !== String(tree.value)) return written;
  }
  return "value" in tree ? tree.value : tree.text;
}

export const isTomlArray = (value: TomlValue | undefined): value is readonly TomlValue[] =>
  Array.isArray(value);

export const isTable = (value: TomlValue | undefined): value is TomlTable =>
  typeof value === "object" && !isTomlArray(value);

/**
 * The result of resolving a path: its longest existing prefix, the value there, and the missing
 * remainder.
 */
export interface TomlPathResolution {
  /**
   * The longest prefix of the requested path that exists in the document. Array elements appear as
   * numeric indexes, even if they were requested by name.
   */
  readonly path: TomlPath;
  readonly value: TomlValue;
  readonly missing: TomlPath;
}

/**
 * Follows a path into the table as far as it exists. A string that indexes an array selects the
 * first table with that `name`.
 */
export function resolveTomlPath(root: TomlTable, wanted: TomlPath): TomlPathResolution {
  const path: (string | number)[] = [];
  let value: TomlValue = root;
  for (const step of wanted) {
    const key: string | number = isTomlArray(value) && typeof step === "string"
      ? value.findIndex((item) => isTable(item) && item.name === step)
      : step;
    const child: TomlValue | undefined = typeof key === "number"
      ? (isTomlArray(value) ? value[key] : undefined)
      : (isTable(value) ? getOwnProperty(value, key) : undefined);
    if (child === undefined) break;
    path.push(key);
    value = child;
  }
  return { path, value, missing: wanted.slice(path.length) };
}

/**
 * Returns the syntax definitions of the value at `path` and of all values nested in it. Array
 * elements in `path` must be given by index, not by name.
 */
export const tomlDefinitionsUnderPath = (
  document: TomlDocument,
  path: TomlPath,
): readonly TomlValueDefinition[] =>
  document.definitions.filter((each) => path.every((step, index) => each.path[index] === step));

/** Returns the value at `path`, or undefined if it is absent or the text is not valid TOML. */
export function readTomlValue(text: string, path: TomlPath): TomlValue | undefined {
  const document = parseTomlDocument(text);
  if (!document.ok) return undefined;
  const { value, missing } = resolveTomlPath(document.value.root, path);
  return missing.length === 0 ? value : undefined;
}

export const arrayItemsOf = (value: TomlValue | undefined): readonly TomlValue[] =>
  isTomlArray(value) ? value : [];

export const readTomlTables = (text: string, path: TomlPath): readonly TomlTable[] =>
  arrayItemsOf(readTomlValue(text, path)).filter(isTable);
