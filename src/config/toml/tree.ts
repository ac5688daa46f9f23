/** A parsed TOML file as a tree in which every node has its source position. */
import type { AST } from "toml-eslint-parser";
import { assert } from "../../base/mod.ts";
import type { LineAndColumn } from "./problem.ts";
import type { TomlTable, TomlValue } from "./toml_text.ts";

export type TomlTree = TomlTableTree | TomlArrayTree | TomlScalarLeaf;

export interface TomlTableTree {
  readonly kind: "table";
  readonly at: LineAndColumn;
  /** The source text, for error messages. */
  readonly text: string;
  readonly entries: Map<string, TomlEntry>;
}

export interface TomlArrayTree {
  readonly kind: "array";
  readonly at: LineAndColumn;
  readonly text: string;
  readonly items: TomlTree[];
}

/**
 * A scalar value. The kind `unreadable` marks a value whose syntax error is already reported, so
 * later stages skip it.
 */
export type TomlScalarLeaf =
  & { readonly at: LineAndColumn; readonly text: string }
  & (
    | { readonly kind: "string"; readonly value: string }
    | { readonly kind: "number"; readonly value: number }
    | { readonly kind: "boolean"; readonly value: boolean }
    | { readonly kind: "date" | "unreadable" }
  );

export interface TomlEntry {
  readonly keyAt: LineAndColumn;
  readonly value: TomlTree;
}

export type TomlPath = readonly (string | number)[];

/**
 * Builds the `TomlTree` from the parser's AST.
 * @param unreadable the numbers of the lines whose value had a syntax error and was replaced by a
 * dummy value.
 */
export function buildTomlTree(
  program: AST.TOMLProgram,
  text: string,
  unreadable: ReadonlySet<number>,
): TomlTableTree {
  const grower = new TreeBuilder(text, unreadable);
  for (const statement of program.body[0].body) {
    if (statement.type === "TOMLKeyValue") grower.addPair(grower.root, statement);
    else {
      const table = grower.open(statement.resolvedKey, positionOf(statement));
      for (const pair of statement.body) grower.addPair(table, pair);
    }
  }
  return grower.root;
}

/** Builds the tree of a table that hb has generated. It has no source, and thus no positions. */
export function generatedTreeOf(values: TomlTable): TomlTableTree {
  const at = { line: 1, column: 1 };
  const treeOf = (value: TomlValue): TomlTree => {
    if (typeof value === "string") return { kind: "string", value, at, text: `"${value}"` };
    if (typeof value === "number") return { kind: "number", value, at, text: `${value}` };
    if (typeof value === "boolean") return { kind: "boolean", value, at, text: `${value}` };
    return Array.isArray(value)
      ? { kind: "array", at, text: "", items: value.map(treeOf) }
      : generatedTreeOf(value as TomlTable);
  };
  const tree = table(at, "");
  for (const [key, value] of Object.entries(values)) {
    if (value !== undefined) tree.entries.set(key, { keyAt: at, value: treeOf(value) });
  }
  return tree;
}

/**
 * Returns the position of the value at `path` or, if it is absent, of its nearest existing
 * ancestor.
 */
export function sourcePositionOf(root: TomlTableTree, path: TomlPath): LineAndColumn {
  let here: TomlTree = root;
  for (const step of path) {
    const next = childOf(here, step);
    if (next === null) return here.at;
    here = next;
  }
  return here.at;
}

function childOf(tree: TomlTree, step: string | number): TomlTree | null {
  if (tree.kind === "table") return tree.entries.get(String(step))?.value ?? null;
  if (tree.kind === "array") return tree.items[Number(step)] ?? null;
  return null;
}

const positionOf = (node: AST.TOMLNode): LineAndColumn => ({
  line: node.loc.start.line,
  column: node.loc.start.column + 1,
});

export const dottedKeySegmentsOf = (key: AST.TOMLKey): string[] =>
  key.keys.map((part) => part.type === "TOMLBare" ? part.name : part.value);

/** Truncates a text for an error message to its first line and at most 60 characters. */
export function truncateForErrorMessage(text: string): string {
  const line = text.split("\n")[0] ?? "";
  return line.length > 60 || line !== text ? `${line.slice(0, 57)}…` : line;
}

class TreeBuilder {
  readonly root: TomlTableTree = table({ line: 1, column: 1 }, "");
  readonly #source: string;
  readonly #unreadable: ReadonlySet<number>;

  constructor(source: string, unreadable: ReadonlySet<number>) {
    this.#source = source;
    this.#unreadable = unreadable;
  }

  /**
   * Finds or creates the table that a header opens. A number in the path is an index into an array
   * of tables.
   */
  open(path: TomlPath, at: LineAndColumn): TomlTableTree {
    let here: TomlTree = this.root;
    path.forEach((step, depth) => {
      const known: TomlTree | null = childOf(here, step);
      if (known !== null) {
        here = known;
        return;
      }
      const name = path.slice(0, depth + 1).filter((part) => typeof part === "string").join(".");
      const isList = typeof path[depth + 1] === "number";
      const isItem = typeof step === "number";
      const child: TomlTree = isList
        ? { kind: "array", at, text: `[[${name}]]`, items: [] }
        : table(at, isItem ? `[[${name}]]` : `[${name}]`);
      if (here.kind === "table") here.entries.set(String(step), { keyAt: at, value: child });
      else if (here.kind === "array") here.items.push(child);
      here = child;
    });
    assert(here.kind === "table", "a TOML header opens a table");
    return here;
  }

  addPair(into: TomlTableTree, pair: AST.TOMLKeyValue): void {
    const names = dottedKeySegmentsOf(pair.key);
    const keyAt = positionOf(pair.key);
    let here = into;
    for (const name of names.slice(0, -1)) {
      const known = here.entries.get(name)?.value;
      const next = known?.kind === "table" ? known : table(keyAt, name);
      here.entries.set(name, { keyAt, value: next });
      here = next;
    }
    here.entries.set(names.at(-1) ?? "", { keyAt, value: this.#value(pair.value) });
  }

  #value(node: AST.TOMLContentNode): TomlTree {
    const at = positionOf(node);
    const text = this.#source.slice(...node.range);
    if (this.#unreadable.has(at.line)) return { kind: "unreadable", at, text };
    switch (node.type) {
      case "TOMLInlineTable": {
        const inline = table(at, text);
        for (const pair of node.body) this.addPair(inline, pair);
        return inline;
      }
      case "TOMLArray":
        return {
          kind: "array",
          at,
          text,
          items: node.elements.map((item) => this.#value(item)),
        };
      case "TOMLValue":
        return scalar(node, at, text);
    }
  }
}

function scalar(node: AST.TOMLValue, at: LineAndColumn, text: string): TomlScalarLeaf {
  switch (node.kind) {
    case "string":
      return { kind: "string", value: node.value, at, text };
    case "integer":
    case "float":
      return { kind: "number", value: node.value, at, text };
    case "boolean":
      return { kind: "boolean", value: node.value, at, text };
    case "offset-date-time":
    case "local-date-time":
    case "local-date":
    case "local-time":
      return { kind: "date", at, text };
  }
}

const table = (at: LineAndColumn, text: string): TomlTableTree => ({
  kind: "table",
  at,
  text,
  entries: new Map(),
});
