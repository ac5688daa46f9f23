/**
 * Converts error-free drafts to the model: narrows their types, and renames the file's keys to the
 * fields of the configuration.
 */
import { assert } from "../../base/mod.ts";
import type { SchemaField, TableSchema } from "../schema/decode.ts";
import { type ModelName, modelName } from "../schema/model_names.ts";

/**
 * The type of an error-free draft: `undefined`, which marks an invalid value, is excluded at every
 * depth.
 */
export type Accepted<Draft> = Draft extends readonly (infer Item)[]
  ? readonly Accepted<Exclude<Item, undefined>>[]
  : Draft extends object
    ? { readonly [Key in keyof Draft]: Accepted<Exclude<Draft[Key], undefined>> }
  : Draft;

export function assertAccepted<Draft>(draft: Draft): Accepted<Draft> {
  assert(!hasInvalidValue(draft), "a file without errors has nothing that was refused");
  return draft as Accepted<Draft>;
}

/** Returns true if the draft contains an invalid (undefined) value at any depth. */
export const hasInvalidValue = (draft: unknown): boolean =>
  draft === undefined ||
  (typeof draft === "object" && draft !== null && Object.values(draft).some(hasInvalidValue));

type ValueOf<F> = F extends SchemaField<infer Value> ? Accepted<Value> : never;
type Table<S extends TableSchema> = { readonly [Key in keyof S]: ValueOf<S[Key]> };
type Built<S extends TableSchema> = {
  readonly [Key in keyof S as ModelName<Key>]: ValueOf<S[Key]>;
};
type SetIn<S extends TableSchema> = {
  readonly [Key in keyof S as ModelName<Key>]?: Exclude<ValueOf<S[Key]>, null>;
};

/** Returns the draft's values for the keys of `schema`, under their field names in the model. */
export const toModel = <S extends TableSchema>(schema: S, draft: Table<S>): Built<S> =>
  Object.fromEntries(
    Object.keys(schema).map((key) => [modelName(key), draft[key as keyof S]]),
  ) as Built<S>;

/** Like `toModel`, but omits the keys that are unset (null). */
export const toModelOmittingUnset = <S extends TableSchema>(schema: S, draft: Table<S>): SetIn<S> =>
  Object.fromEntries(
    Object.entries(toModel(schema, draft)).filter(([, value]) => value !== null),
  ) as SetIn<S>;
