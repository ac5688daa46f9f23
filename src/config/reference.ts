/** Every key that cluster.toml may have, with its meaning, as the schema that reads the file has it. */
import { FILE_FORM } from "./schema/cluster_schema.ts";
import { type Field, type Form, type Schema, write } from "./schema/decode.ts";
import { type TomlValue, tomlValue } from "./toml/toml_text.ts";

export interface TableReference {
  /** As a file has it: `[[resource.operation]]`. */
  readonly header: string;
  readonly about: string;
  readonly keys: readonly KeyReference[];
}

export interface KeyReference {
  readonly key: string;
  /** The key's purpose and the effect of each value. */
  readonly about: string;
  /** What may stand there, as a noun. */
  readonly form: string;
  /** The value without which there would be none: TOML, or in words; null: the key has no default. */
  readonly usual: { readonly text: string; readonly isValue: boolean } | null;
  /** What to add where the key is missing; null: it may be missing. */
  readonly needed: string | null;
  /** Undefined: the schema has none, which a test refuses. */
  readonly example: TomlValue | undefined;
  /** The first table that has this same key; null: this one. */
  readonly like: string | null;
}

/** In the order of the file. */
export function configReference(): readonly TableReference[] {
  const first = new Map<unknown, string>();
  const refer = (form: Form, path: string, about: string): readonly TableReference[] => {
    const header = form.isMany ? `[[${path}]]` : `[${path}]`;
    const fields = Object.entries(form.keys ?? {});
    const keys = fields.flatMap(([key, field]) => {
      const { is } = field.read.form ?? {};
      // A table has its own place, and a reader without a form is told as one without words.
      if (is === undefined && field.read.form?.keys !== undefined) return [];
      const like = first.get(field) ?? null;
      if (like === null) first.set(field, header);
      return [{ ...keyReference(key, field), form: is ?? "", like }];
    });
    const inner = tablesIn(form.keys, `${path}.`, refer);
    return keys.length === 0 ? inner : [{ header, about, keys }, ...inner];
  };
  return tablesIn(FILE_FORM.keys, "", refer);
}

const tablesIn = (
  schema: Schema = {},
  before: string,
  refer: (form: Form, path: string, about: string) => readonly TableReference[],
): readonly TableReference[] =>
  Object.entries(schema).flatMap(([key, { read: { form }, about }]) =>
    form?.keys === undefined ? [] : refer(form, `${before}${key}`, about)
  );

function keyReference(key: string, field: Field<unknown>): Omit<KeyReference, "form" | "like"> {
  const { read, absent, about, otherwise } = field;
  const value = "value" in absent ? write(read, absent.value) : undefined;
  const isNothing = value === undefined || (typeof value === "object" && isEmpty(value));
  const usual = otherwise !== undefined
    ? { text: otherwise, isValue: false }
    : isNothing
    ? null
    : { text: tomlValue(value), isValue: true };
  const needed = "add" in absent ? absent.add : null;
  return { key, about, usual, needed, example: read.form?.example };
}

const isEmpty = (value: object): boolean => Object.keys(value).length === 0;
