/**
 * Converts error-free drafts to the model: narrows their types, and renames the file's keys to the
 * fields of the configuration.
 */
import { assert } from "../../base/mod.ts";
import type { Field, Schema } from "../schema/decode.ts";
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

export function accepted<Draft>(draft: Draft): Accepted<Draft> {
  assert(!hasGap(draft), "a file without errors has nothing that was refused");
  return draft as Accepted<Draft>;
}

/** Returns true if the draft contains an invalid (undefined) value at any depth. */
export const hasGap = (draft: unknown): boolean =>
  draft === undefined ||
  (typeof draft === "object" && draft !== null && Object.values(draft).some(hasGap));

type ValueOf<F> = F extends Field<infer Value> ? Accepted<Value> : never;
type Table<S extends Schema> = { readonly [Key in keyof S]: ValueOf<S[Key]> };
type Built<S extends Schema> = { readonly [Key in keyof S as ModelName<Key>]: ValueOf<S[Key]> };
type SetIn<S extends Schema> = {
  readonly [Key in keyof S as ModelName<Key>]?: Exclude<ValueOf<S[Key]>, null>;
};

/** Returns the draft's values for the keys of `schema`, under their field names in the model. */
export const inModel = <S extends Schema>(schema: S, draft: Table<S>): Built<S> =>
  Object.fromEntries(
    Object.keys(schema).map((key) => [modelName(key), draft[key as keyof S]]),
  ) as Built<S>;

/** Like `toModel`, but omits the keys that are unset (null). */
export const setInModel = <S extends Schema>(schema: S, draft: Table<S>): SetIn<S> =>
  Object.fromEntries(
    Object.entries(inModel(schema, draft)).filter(([, value]) => value !== null),
  ) as SetIn<S>;
