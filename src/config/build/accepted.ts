/** Drafts in which nothing was refused, and their keys as the configuration calls them. */
import { assert } from "../../base/mod.ts";
import type { Field, Schema } from "../schema/decode.ts";
import { type ModelName, modelName } from "../schema/model_names.ts";

/** The same without undefined, which stands for what was refused. */
export type Accepted<Draft> = Draft extends readonly (infer Item)[]
  ? readonly Accepted<Exclude<Item, undefined>>[]
  : Draft extends object
    ? { readonly [Key in keyof Draft]: Accepted<Exclude<Draft[Key], undefined>> }
  : Draft;

export function accepted<Draft>(draft: Draft): Accepted<Draft> {
  assert(!hasGap(draft), "a file without errors has nothing that was refused");
  return draft as Accepted<Draft>;
}

/** Whether something in it was refused. */
export const hasGap = (draft: unknown): boolean =>
  draft === undefined ||
  (typeof draft === "object" && draft !== null && Object.values(draft).some(hasGap));

type ValueOf<F> = F extends Field<infer Value> ? Accepted<Value> : never;
type Table<S extends Schema> = { readonly [Key in keyof S]: ValueOf<S[Key]> };
type Built<S extends Schema> = { readonly [Key in keyof S as ModelName<Key>]: ValueOf<S[Key]> };
type SetIn<S extends Schema> = {
  readonly [Key in keyof S as ModelName<Key>]?: Exclude<ValueOf<S[Key]>, null>;
};

/** What a draft says for the keys of `schema`. */
export const inModel = <S extends Schema>(schema: S, draft: Table<S>): Built<S> =>
  Object.fromEntries(
    Object.keys(schema).map((key) => [modelName(key), draft[key as keyof S]]),
  ) as Built<S>;

/** The same without those that it leaves open. */
export const setInModel = <S extends Schema>(schema: S, draft: Table<S>): SetIn<S> =>
  Object.fromEntries(
    Object.entries(inModel(schema, draft)).filter(([, value]) => value !== null),
  ) as SetIn<S>;
