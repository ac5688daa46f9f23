/**
 * Sets one value of cluster.toml from a path and a value that an administrator typed.
 *
 *     defaults.failure_timeout   a key of [defaults]
 *     resource.web.params.port   a key of the [[resource]] with the name web
 *     link.2.port                a key of the second [[link]]
 *     link.ucast:eth0.port       a key of the [[link]] that the status calls ucast:eth0
 *
 * The schema decides where a name with dots ends, and which type the value has.
 */
import { getOwnProperty, ok, refuse, type Result } from "../../base/mod.ts";
import { ACTIONS_WITH_CONFIGURABLE_TIMEOUT } from "../../model/mod.ts";
import { parseConfig } from "../parse.ts";
import { CLUSTER_TOML_SCHEMA } from "../schema/cluster_schema.ts";
import type { TomlTableSchema, TomlValueReader } from "../schema/decode.ts";
import { parseTomlDocument, readTomlTables, readTomlValue } from "../toml/document.ts";
import {
  composeTomlEdits,
  explainNameNotDefinedInToml,
  insertTomlItem,
  setTomlValue,
  unsetTomlValue,
} from "../toml/edits.ts";
import { ConfigProblemList } from "../toml/problem.ts";
import { parseTomlWithRecovery } from "../toml/syntax.ts";
import { formatTomlValue, type TomlValue } from "../toml/toml_text.ts";
import type { TomlPath } from "../toml/tree.ts";
import type { ConfigTextTransform } from "./config_edit.ts";
import { listConfigObjects } from "./objects.ts";

interface Target {
  readonly path: TomlPath;
  readonly accepts: (value: TomlValue) => boolean;
  /**
   * An edit that creates the key's table, if that table does not exist yet. It runs before the key
   * is set.
   */
  readonly prepare?: ConfigTextTransform;
}

/** @param typed the value as the administrator entered it, or null to remove the key. */
export const setConfigValueFromUserInput =
  (words: readonly string[], typed: string | null): ConfigTextTransform => (text) => {
    if (words.length < 2 || words.includes("")) return refuse(PATH_FORM);
    const target = locate(text, CLUSTER_TOML_SCHEMA.keys ?? {}, [], words);
    if (!target.ok) return target;
    const { path, accepts, prepare = ok } = target.value;
    if (typed === null) {
      return readTomlValue(text, path) === undefined
        ? refuse("it is not in the file")
        : composeTomlEdits([unsetTomlValue(path), removeEmptyOperation(path.slice(0, -1))])(text);
    }
    const literal = literalOf(typed) ?? typed;
    // Keep the typed text if parsing it as a number would change its spelling, as with 1_000 or +1.
    // An agent must receive its parameters exactly as typed.
    const exact = typeof literal === "number" && String(literal) !== typed ? typed : literal;
    const value = [exact, literal, typed, typed.split(",")].find(accepts) ?? literal;
    return composeTomlEdits([prepare, setTomlValue(path, value)])(text);
  };

const isOperation = (path: TomlPath): boolean =>
  path.at(-2) === "operation" && typeof path.at(-1) === "number";

/**
 * Removes a resource's `operation` table if `name` is its only remaining key, because such a table
 * is invalid.
 */
const removeEmptyOperation = (path: TomlPath): ConfigTextTransform => (text) => {
  if (!isOperation(path) || Object.keys(readTomlValue(text, path) ?? {}).join() !== "name") {
    return ok(text);
  }
  const list = path.slice(0, -1);
  return unsetTomlValue(readTomlTables(text, list).length === 1 ? list : path)(text);
};

export const setConfigValueByDottedPath = (
  text: string,
  path: string,
  typed: string | null,
): Result<string, string> => setConfigValueFromUserInput(path.split("."), typed)(text);

const PATH_FORM = "the path must be TABLE.KEY or TABLE.NAME.KEY, e.g. resource.web.monitor";

function locate(
  text: string,
  schema: TomlTableSchema,
  parent: TomlPath,
  [key, ...rest]: readonly string[],
): Result<Target, string> {
  if (key === undefined) {
    return isOperation(parent) ? ok({ path: parent, accepts: () => true }) : refuse(PATH_FORM);
  }
  const path = [...parent, key];
  const read = getOwnProperty(schema, key)?.read;
  // Do not reject an unknown key here. The file is validated later, and that step reports the key
  // and suggests a correction.
  if (read === undefined) return ok({ path: [...path, ...rest], accepts: () => true });
  if (rest.length === 0) return ok({ path, accepts: (value) => isValid(read, value) });
  const { keys, isMany } = read.form ?? {};
  if (keys === undefined) {
    const name = rest.join(".");
    return ok({ path: [...path, name], accepts: (value) => isValid(read, { [name]: value }) });
  }
  return isMany ? locateItem(text, keys, path, rest) : locate(text, keys, path, rest);
}

function locateItem(
  text: string,
  schema: TomlTableSchema,
  path: TomlPath,
  words: readonly string[],
): Result<Target, string> {
  const names = itemNames(text, path);
  for (let length = Math.max(1, words.length - 1); length > 0; length--) {
    const index = names.indexOf(words.slice(0, length).join("."));
    if (index >= 0) return locate(text, schema, [...path, index], words.slice(length));
  }
  const [name = "", ...rest] = words;
  if (Number(name) - 1 in names) return locate(text, schema, [...path, Number(name) - 1], rest);
  if (
    path.at(-1) !== "operation" ||
    !ACTIONS_WITH_CONFIGURABLE_TIMEOUT.some((action) => action === name)
  ) {
    return refuse(explainNameNotDefinedInToml(String(path.at(-1)), name, names));
  }
  const target = locate(text, schema, [...path, names.length], rest);
  return target.ok ? ok({ ...target.value, prepare: insertTomlItem(path, { name }) }) : target;
}

/** An unnamed table has the name that hb generates for it, or else its number. */
function itemNames(text: string, path: TomlPath): readonly string[] {
  const tables = readTomlTables(text, path);
  if (tables.every(({ name }) => name !== undefined)) return tables.map(({ name }) => String(name));
  const generated = path.join() === "link"
    ? parseConfig(text, "").config?.links
    : listConfigObjects(text).filter(({ kind }) => kind === path.join());
  return tables.map(({ name }, index) => String(name ?? generated?.[index]?.name ?? index + 1));
}

/**
 * Parses the typed text as a TOML value. Returns undefined unless the whole text is one value,
 * without a comment or further keys.
 */
function literalOf(typed: string): TomlValue | undefined {
  const source = `value=${typed}`;
  const document = parseTomlDocument(source);
  if (!document.ok || typed !== typed.trim()) return undefined;
  const { definitions: [first], root } = document.value;
  return first?.node.range[1] === source.length ? root.value : undefined;
}

function isValid(read: TomlValueReader<unknown>, value: TomlValue): boolean {
  const problems = new ConfigProblemList("");
  const tree = parseTomlWithRecovery(`value=${formatTomlValue(value)}`, problems)?.entries.get(
    "value",
  )
    ?.value;
  return tree !== undefined && read(tree, { what: "", problems }) !== undefined &&
    !problems.hasErrors;
}
