/**
 * Edits a TOML text and preserves its comments, order and spelling. New values are passed as
 * JavaScript values, so they cannot inject TOML syntax.
 *
 * A path selects the part to edit:
 *
 *     ["defaults", "stickiness"]              a key of [defaults]
 *     ["resource", "web", "params", "port"]   a key of the [[resource]] with the name web
 *     ["link", 0]                             the first [[link]]
 */
import { findClosestSpelling, ok, refuse, type Result } from "../../base/mod.ts";
import {
  arrayItemsOf,
  isTable,
  isTomlArray,
  parseTomlDocument,
  readTomlValue,
  resolveTomlPath,
  tomlDefinitionsUnderPath,
  type TomlDocument,
  type TomlPathResolution,
} from "./document.ts";
import { replaceTextRange } from "./layout.ts";
import { addTomlArrayItem, addTomlKey, removeTomlDefinition, tomlNodeAt } from "./structure.ts";
import { formatTomlValue, type TomlTable, type TomlValue } from "./toml_text.ts";
import type { TomlPath } from "./tree.ts";

type Edited = Result<string, string>;
type Edit = (text: string) => Edited;

/**
 * Combines text edits into one that applies them in order, and stops at the first edit that fails.
 */
export const composeTomlEdits = (edits: readonly Edit[]): Edit => (text) =>
  edits.reduce<Edited>((result, edit) => result.ok ? edit(result.value) : result, ok(text));

const editAt =
  (path: TomlPath, edit: (document: TomlDocument, found: TomlPathResolution) => Edited): Edit =>
  (
    text,
  ) => {
    const document = parseTomlDocument(text);
    if (!document.ok) return document;
    const edited = edit(document.value, resolveTomlPath(document.value.root, path));
    return edited.ok && text.startsWith("\uFEFF") ? ok(`\uFEFF${edited.value}`) : edited;
  };

const isEqual = (one: TomlValue | undefined, other: TomlValue): boolean =>
  one !== undefined && formatTomlValue(one) === formatTomlValue(other);

/**
 * Sets a value and creates missing parent tables. In an existing table or array, it rewrites only
 * the entries that differ.
 */
export const setTomlValue = (wanted: TomlPath, value: TomlValue): Edit =>
  editAt(wanted, (document, found) => {
    const { path, value: old, missing } = found;
    const { text } = document;
    if (missing.length > 0) return create(document, wanted, found, value);
    if (isEqual(old, value)) return ok(text);
    if (isTable(old) && isTable(value)) return updateTable(path, old, value)(text);
    if (isTomlArray(old) && isTomlArray(value)) return updateArray(path, old, value)(text);
    const node = tomlNodeAt(document, path);
    return node === undefined || node.type === "TOMLTable"
      ? refuse(`${wanted.join(".")} is a table, not a value`)
      : ok(replaceTextRange(text, ...node.range, formatTomlValue(value)));
  });

function create(
  document: TomlDocument,
  wanted: TomlPath,
  found: TomlPathResolution,
  value: TomlValue,
): Edited {
  const parent = wanted.slice(0, found.path.length).join(".");
  const [key = "", ...rest] = found.missing.map(String);
  if (isTomlArray(found.value)) {
    const names = found.value.filter(isTable).flatMap(({ name }) =>
      typeof name === "string" ? name : []
    );
    return refuse(explainNameNotDefinedInToml(parent, key, names));
  }
  if (!isTable(found.value)) return refuse(`${parent} is a value, not a table`);
  if (found.missing.some((step) => typeof step === "number")) {
    return refuse(`there is no ${wanted.join(".")}`);
  }
  const nested = rest.reduceRight<TomlValue>((inner, name) => ({ [name]: inner }), value);
  return ok(addTomlKey(document, found.path, key, nested));
}

export function explainNameNotDefinedInToml(
  kind: string,
  name: string,
  names: readonly string[],
): string {
  const meant = findClosestSpelling(name, names);
  const known = names.length === 0 ? "" : `; the file defines ${names.join(", ")}`;
  return `there is no ${kind} ${name}${meant === null ? known : `; did you mean ${meant}?`}`;
}

const updateTable = (path: TomlPath, old: TomlTable, table: TomlTable): Edit =>
  composeTomlEdits([
    ...Object.entries(table).map(([key, value]) => setTomlValue([...path, key], value)),
    ...Object.keys(old).filter((key) => !Object.hasOwn(table, key)).map((key) =>
      unsetTomlValue([...path, key])
    ),
  ]);

/**
 * Updates an array in place, so that the remaining items keep their comments. A new table updates
 * an old table that has the same `name` key. Two tables without a name also match.
 */
function updateArray(path: TomlPath, old: readonly TomlValue[], items: readonly TomlValue[]): Edit {
  const edits: Edit[] = [];
  let rest = old;
  for (const [index, item] of items.entries()) {
    const equal = rest.findIndex((each) => isEqual(each, item));
    const kept = equal >= 0
      ? equal
      : rest.findIndex((each) =>
        isTable(each) && isTable(item) && each.name === item.name &&
        !items.some((other) => isEqual(other, each))
      );
    for (let count = 0; count < kept; count++) edits.push(unsetTomlValue([...path, index]));
    if (kept < 0) edits.push(insertTomlItem(path, item, index));
    else if (equal < 0) edits.push(setTomlValue([...path, index], item));
    rest = rest.slice(kept + 1);
  }
  return composeTomlEdits([...edits, ...rest.map(() => unsetTomlValue([...path, items.length]))]);
}

/** Removes a key, a table or an array element, if it exists. */
export const unsetTomlValue = (wanted: TomlPath): Edit =>
  editAt(wanted, (document, { path, missing }) => {
    const outermost = tomlDefinitionsUnderPath(document, path).filter(({ depth }) =>
      depth < path.length
    );
    const last = outermost.at(-1);
    if (missing.length > 0 || last === undefined) return ok(document.text);
    // Remove the last definition first. If a table's header were removed before its sub-tables,
    // they would become part of the preceding table.
    const text = removeTomlDefinition(document.text, last);
    return outermost.length > 1 ? unsetTomlValue(path)(text) : ok(text);
  });

/** Inserts a table or an element, by default at the end. Creates the array if necessary. */
export const insertTomlItem = (wanted: TomlPath, item: TomlValue, index: number = Infinity): Edit =>
  editAt(wanted, (document, found) => {
    if (found.missing.length > 0) return create(document, wanted, found, [item]);
    if (!isTomlArray(found.value)) return refuse(`${wanted.join(".")} is not a list`);
    const text = addTomlArrayItem(document, found.path, item, index);
    return text === null ? refuse(`${wanted.join(".")} can contain only tables`) : ok(text);
  });

export const removeTomlItems =
  (path: TomlPath, matches: (item: TomlValue) => boolean): Edit => (text) =>
    composeTomlEdits(
      arrayItemsOf(readTomlValue(text, path))
        .flatMap((item, index) => matches(item) ? [unsetTomlValue([...path, index])] : [])
        .reverse(),
    )(text);
