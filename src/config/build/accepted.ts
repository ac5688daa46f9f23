/**
 * Converts the parsed tables of a valid cluster.toml to parts of `ClusterConfig`. It narrows the
 * tables' types, and renames the TOML keys to field names.
 */
import { assert } from "../../base/mod.ts";
import type { ConfigKeySchema, TomlTableSchema } from "../schema/decode.ts";
import { type ConfigFieldName, configFieldOfTomlKey } from "../schema/model_names.ts";

/**
 * The type of a parsed TOML table (`Draft`) that has no errors. The parser marks an invalid value
 * as `undefined`, so this type removes `undefined` at every depth.
 */
export type WithoutInvalidValues<Draft> = Draft extends readonly (infer Item)[]
  ? readonly WithoutInvalidValues<Exclude<Item, undefined>>[]
  : Draft extends object
    ? { readonly [Key in keyof Draft]: WithoutInvalidValues<Exclude<Draft[Key], undefined>> }
  : Draft;

export function assertNoInvalidValues<Draft>(draft: Draft): WithoutInvalidValues<Draft> {
  assert(!containsInvalidTomlValue(draft), "a file without errors has nothing that was refused");
  return draft as WithoutInvalidValues<Draft>;
}

/**
 * Returns true if the parsed table contains `undefined`, which marks an invalid value, at any
 * depth.
 */
export const containsInvalidTomlValue = (draft: unknown): boolean =>
  draft === undefined ||
  (typeof draft === "object" && draft !== null &&
    Object.values(draft).some(containsInvalidTomlValue));

type ValueOf<F> = F extends ConfigKeySchema<infer Value> ? WithoutInvalidValues<Value> : never;
type Table<S extends TomlTableSchema> = { readonly [Key in keyof S]: ValueOf<S[Key]> };
type Built<S extends TomlTableSchema> = {
  readonly [Key in keyof S as ConfigFieldName<Key>]: ValueOf<S[Key]>;
};
type SetIn<S extends TomlTableSchema> = {
  readonly [Key in keyof S as ConfigFieldName<Key>]?: Exclude<ValueOf<S[Key]>, null>;
};

/**
 * Copies the keys of `schema` from a parsed table, and renames each to its field name in
 * `ClusterConfig`.
 */
export const tomlTableToConfigFields = <S extends TomlTableSchema>(
  schema: S,
  draft: Table<S>,
): Built<S> =>
  Object.fromEntries(
    Object.keys(schema).map((key) => [configFieldOfTomlKey(key), draft[key as keyof S]]),
  ) as Built<S>;

/**
 * Converts a parsed TOML table to configuration fields, and omits the keys that are unset (null).
 */
export const toConfigFieldsOmittingUnset = <S extends TomlTableSchema>(
  schema: S,
  draft: Table<S>,
): SetIn<S> =>
  Object.fromEntries(
    Object.entries(tomlTableToConfigFields(schema, draft)).filter(([, value]) => value !== null),
  ) as SetIn<S>;
