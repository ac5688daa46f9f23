/** TOML as text, by @std/toml: in the form in which people write cluster.toml. */
import { stringify } from "@std/toml";

/** What a key of TOML may hold, as far as cluster.toml needs it. */
export type TomlValue = string | number | boolean | readonly TomlValue[] | TomlTable;

export interface TomlTable {
  readonly [key: string]: TomlValue;
}

/** A whole file. A table within a table, as `params`, stands on one line. */
export function tomlFile(tables: TomlTable): string {
  const inline = (_: string, key: string, pairs: string): string =>
    `\n${key} = {${pairs.slice(1).replaceAll("\n", ",")}}`;
  // The inner tables go first: `headers` in `check` in `resource`.
  const text = stringify(tables)
    .replaceAll(/\n\n\[\w+\.\w+\.(\w+)\]((?:\n[^\n]+)*)/g, inline)
    .replaceAll(/\n\n\[\w+\.(\w+)\]((?:\n[^\n]+)*)/g, inline);
  return `${spaced(text).trim()}\n`;
}

/** On one line: so @std/toml writes what is in a list of lists. */
export const tomlValue = (value: TomlValue): string =>
  spaced(stringify({ "": [[value]] }).trim().slice('"" = [['.length, -"]]".length));

export const tomlKey = (key: string): string => /^[\w-]+$/.test(key) ? key : tomlValue(key);

/** Blanks behind commas and inside of braces, as in the examples; DEL as TOML wants it. */
const spaced = (text: string): string =>
  text.replaceAll("\x7f", "\\u007f").replaceAll(
    /"(?:[^"\\]+|\\.)*"|,|\{(?!\})|(?<!\{)\}/g,
    (part) => BLANKS[part] ?? part,
  );

const BLANKS: Readonly<Record<string, string>> = { ",": ", ", "{": "{ ", "}": " }" };
