/**
 * `hb help config`: documents the keys of cluster.toml, generated from the schema that parses the
 * file.
 */
import {
  buildConfigKeyReference,
  type ConfigKeyDocumentation,
  type ConfigTableDocumentation,
  equivalentConfigKeyHint,
  formatTomlValue,
} from "../../config/mod.ts";
import { formatSpellingSuggestion, ok, refuse, type Result } from "../../base/mod.ts";
import { wrapWords } from "./help.ts";

/** Returns the help for all tables and keys. */
export const allConfigKeysHelp = (): readonly string[] =>
  buildConfigKeyReference().flatMap((table) => ["", ...tableLines(table)]);

/**
 * Returns the help for one table (`node`, `[[node]]`), or for one key in every table that has it
 * (`keepalive`, `node.votes`). An unknown topic yields an error message.
 */
export function configKeyHelp(topic: string): Result<readonly string[], string> {
  const wanted = nameOf(topic);
  const tables = buildConfigKeyReference();
  const whole = tables.filter(({ header }) =>
    nameOf(header) === wanted || nameOf(header).startsWith(`${wanted}.`)
  );
  if (whole.length > 0) return ok(apart(whole.map((table) => tableLines(table))));
  const found = tables.flatMap(({ header, keys }) =>
    keys.filter(({ key }) => key === wanted || `${nameOf(header)}.${key}` === wanted)
      .map((key) => ({ header, key }))
  );
  const explained = found.filter(({ key }) =>
    key.like === null || !found.some(({ header }) => header === key.like)
  );
  if (found.length === 0) return refuse(unknown(wanted, tables));
  return ok(apart(explained.map(({ header, key }) => {
    const alike = found.filter((other) => other.key.like === header).map(({ header }) => header);
    return [[header, ...alike].join(", "), ...keyLines(key), ...exampleLines(key)];
  })));
}

/**
 * Returns the help lines for a configuration key: its description, then its type with either its
 * default or the condition under which it is required.
 */
export function describeConfigKey(
  { about, form, usual, needed }: ConfigKeyDocumentation,
): readonly string[] {
  const kind = `${form.slice(0, 1).toUpperCase()}${form.slice(1)}.`;
  if (needed !== null) return [about, `${kind} Required: ${needed}`];
  return [about, usual === null ? kind : `${kind} Default: ${usual.text}`];
}

/**
 * Finds the keys that this cluster.toml table shares with earlier tables, so that the help need not
 * describe them again. Returns pairs of an earlier table's header and the shared keys, separated by
 * commas.
 */
export function keysDocumentedInEarlierTables(
  { keys }: ConfigTableDocumentation,
): readonly (readonly [string, string])[] {
  const headers = new Set(keys.flatMap(({ like }) => like ?? []));
  return [...headers].map((header) =>
    [header, keys.filter(({ like }) => like === header).map(({ key }) => key).join(", ")] as const
  );
}

const tableLines = (table: ConfigTableDocumentation): readonly string[] => [
  table.header,
  ...wrapped(table.about, "  "),
  ...table.keys.filter(({ like }) => like === null).flatMap(keyLines),
  ...keysDocumentedInEarlierTables(table).flatMap(([header, keys]) =>
    wrapped(`Same as in ${header}: ${keys}`, "  ")
  ),
];

const keyLines = (key: ConfigKeyDocumentation): readonly string[] => [
  `  ${key.key}`,
  ...describeConfigKey(key).flatMap((sentence) => wrapped(sentence, "      ")),
];

/**
 * Returns an example `key = value` line for a configuration key, or null if it has no example or
 * its description already shows a value.
 */
export const configKeyExample = (
  { key, needed, usual, example }: ConfigKeyDocumentation,
): string | null =>
  needed !== null || usual?.isValue || example === undefined
    ? null
    : `${key} = ${formatTomlValue(example)}`;

function exampleLines(key: ConfigKeyDocumentation): readonly string[] {
  const example = configKeyExample(key);
  return example === null ? [] : [`      Example: ${example}`];
}

const wrapped = (text: string, indent: string): readonly string[] =>
  wrapWords(text.split(" "), indent);

const apart = (parts: readonly (readonly string[])[]): readonly string[] =>
  parts.flatMap((lines, at) => at === 0 ? lines : ["", ...lines]);

const nameOf = (header: string): string => header.replaceAll(/[[\]]/g, "");

function unknown(topic: string, tables: readonly ConfigTableDocumentation[]): string {
  const known = tables.flatMap(({ header, keys }) => [
    nameOf(header),
    ...keys.map(({ key }) => key),
  ]);
  const hint = equivalentConfigKeyHint(topic) ?? formatSpellingSuggestion(topic, known);
  return `cluster.toml has no table or key ${JSON.stringify(topic)}${hint}`;
}
