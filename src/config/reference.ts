/** Generates the reference of all keys of cluster.toml from the schema that parses the file. */
import { CLUSTER_TOML_SCHEMA } from "./schema/cluster_schema.ts";
import {
  type ConfigKeySchema,
  type ConfigValueHelp,
  encodeTomlValue,
  type TomlTableSchema,
} from "./schema/decode.ts";
import { formatTomlValue, type TomlValue } from "./toml/toml_text.ts";

export interface ConfigTableDocumentation {
  /** The table's header as written in a file, such as `[[resource.operation]]`. */
  readonly header: string;
  readonly about: string;
  readonly keys: readonly ConfigKeyDocumentation[];
}

export interface ConfigKeyDocumentation {
  readonly key: string;
  /** The key's purpose and the effect of each value. */
  readonly about: string;
  /** A noun phrase that describes the valid values. */
  readonly form: string;
  /**
   * The key's default, or null if it has none. `isValue` tells whether `text` is a literal TOML
   * value or a description in words.
   */
  readonly usual: { readonly text: string; readonly isValue: boolean } | null;
  /** For a required key, the line to add if it is missing. Null if the key is optional. */
  readonly needed: string | null;
  /** An example value. A test fails if the schema provides none. */
  readonly example: TomlValue | undefined;
  /**
   * The header of an earlier table in the reference that documents the same key. Null if this is
   * the key's first occurrence.
   */
  readonly like: string | null;
}

/** Returns the documentation of every table in cluster.toml, in the order of the schema. */
export function buildConfigKeyReference(): readonly ConfigTableDocumentation[] {
  const first = new Map<unknown, string>();
  const refer = (
    form: ConfigValueHelp,
    path: string,
    about: string,
  ): readonly ConfigTableDocumentation[] => {
    const header = form.isMany ? `[[${path}]]` : `[${path}]`;
    const fields = Object.entries(form.keys ?? {});
    const keys = fields.flatMap(([key, field]) => {
      const { is } = field.read.form ?? {};
      // Skip a nested table, because it gets its own section in the reference. Any other key is
      // listed, even if the schema does not describe its valid values.
      if (is === undefined && field.read.form?.keys !== undefined) return [];
      const like = first.get(field) ?? null;
      if (like === null) first.set(field, header);
      return [{ ...keyReference(key, field), form: is ?? "", like }];
    });
    const inner = tablesIn(form.keys, `${path}.`, refer);
    return keys.length === 0 ? inner : [{ header, about, keys }, ...inner];
  };
  return tablesIn(CLUSTER_TOML_SCHEMA.keys, "", refer);
}

const tablesIn = (
  schema: TomlTableSchema = {},
  before: string,
  refer: (
    form: ConfigValueHelp,
    path: string,
    about: string,
  ) => readonly ConfigTableDocumentation[],
): readonly ConfigTableDocumentation[] =>
  Object.entries(schema).flatMap(([key, { read: { form }, about }]) =>
    form?.keys === undefined ? [] : refer(form, `${before}${key}`, about)
  );

function keyReference(
  key: string,
  field: ConfigKeySchema<unknown>,
): Omit<ConfigKeyDocumentation, "form" | "like"> {
  const { read, absent, about, otherwise } = field;
  const value = defaultTomlValueOf(field);
  const usual = otherwise !== undefined
    ? { text: otherwise, isValue: false }
    : value === undefined
    ? null
    : { text: formatTomlValue(value), isValue: true };
  const needed = "add" in absent ? absent.add : null;
  return { key, about, usual, needed, example: read.form?.example };
}

/** Returns a key's default as in the file, or undefined if it has none or is empty. */
export function defaultTomlValueOf(
  { read, absent }: ConfigKeySchema<unknown>,
): TomlValue | undefined {
  const value = "value" in absent ? encodeTomlValue(read, absent.value) : undefined;
  return typeof value === "object" && Object.keys(value).length === 0 ? undefined : value;
}
