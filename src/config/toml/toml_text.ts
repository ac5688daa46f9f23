/** Serializes TOML with @std/toml, in the style of a hand-written cluster.toml. */
import { stringify } from "@std/toml";

/** The TOML value types that cluster.toml uses. */
export type TomlValue = string | number | boolean | readonly TomlValue[] | TomlTable;

export interface TomlTable {
  readonly [key: string]: TomlValue;
}

/** Serializes a whole file. A nested table, such as `params`, is written inline. */
export function formatTomlFile(tables: TomlTable): string {
  const inline = (_: string, key: string, pairs: string): string =>
    `\n${key} = {${pairs.slice(1).replaceAll("\n", ",")}}`;
  // Inline the deepest tables first, such as `resource.check.headers`.
  const text = stringify(tables)
    .replaceAll(/\n\n\[\w+\.\w+\.(\w+)\]((?:\n[^\n]+)*)/g, inline)
    .replaceAll(/\n\n\[\w+\.(\w+)\]((?:\n[^\n]+)*)/g, inline);
  return `${spaced(text).trim()}\n`;
}

/**
 * Serializes a TOML value on one line. To force that, it puts the value in a nested array, which
 * @std/toml always writes inline, and then strips the array's brackets.
 */
export const formatTomlValue = (value: TomlValue): string =>
  spaced(stringify({ "": [[value]] }).trim().slice('"" = [['.length, -"]]".length));

export const formatTomlKey = (key: string): string =>
  /^[\w-]+$/.test(key) ? key : formatTomlValue(key);

/**
 * Adds spaces after commas and inside braces, to match the style of the example files. It also
 * escapes the DEL character, which TOML does not allow unescaped.
 */
const spaced = (text: string): string =>
  text.replaceAll("\x7f", "\\u007f").replaceAll(
    /"(?:[^"\\]+|\\.)*"|,|\{(?!\})|(?<!\{)\}/g,
    (part) => BLANKS[part] ?? part,
  );

const BLANKS: Readonly<Record<string, string>> = { ",": ", ", "{": "{ ", "}": " }" };
