/**
 * The parts of schemas. Each thing that is sent, or kept in a file, has one schema, beside its type, which
 * is inferred from it (`Read`). The schema checks the thing where it comes in.
 */
import * as v from "valibot";
import { clip, MAX_GENERATION, MAX_NAME, MAX_REASON, MAX_TEXT } from "./config/bounds.ts";
import { isPrototypeKey } from "../base/mod.ts";

/** The type of what a schema has read. */
export type Read<Schema extends v.GenericSchema> = ReadOnly<v.InferOutput<Schema>>;

type ReadOnly<Data> = Data extends string | number | boolean | null | undefined ? Data
  : { readonly [Key in keyof Data]: ReadOnly<Data[Key]> };

/** `schema`, where the compiler knows more of the values than is checked: a brand, a list of words. */
export const typed = <Type>(schema: v.GenericSchema): v.GenericSchema<Type> =>
  schema as v.GenericSchema<Type>;

export const NAME = v.pipe(v.string(), v.minLength(1), v.maxLength(MAX_NAME));
/** A name of one kind: `named<NodeName>()`. */
export const named = <Name extends string>() => typed<Name>(NAME);
export const SENTENCE = v.pipe(v.string(), v.maxLength(MAX_TEXT));

export const WHOLE = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
export const upTo = (most: number) => v.pipe(WHOLE, v.maxValue(most));
export const GENERATION = upTo(MAX_GENERATION);
/** A moment that a calendar has (ECMA-262, 21.4.1.1), for people are shown its date. */
export const WALL_TIME = v.pipe(v.number(), v.minValue(-8.64e15), v.maxValue(8.64e15));

/**
 * A record by name. Valibot's own drops a key `prototype` without a word; here every name that
 * cluster.toml allows is kept, and one of JavaScript's own is refused.
 */
export const byName = <Value, Name extends string = string>(
  value: v.GenericSchema<unknown, Value>,
  name: v.GenericSchema<string, Name> = named<Name>(),
) =>
  v.pipe(
    v.custom<Record<string, unknown>>((input) =>
      typeof input === "object" && input !== null && !Array.isArray(input)
    ),
    v.transform(Object.entries),
    v.array(v.strictTuple([v.pipe(name, v.check((key) => !isPrototypeKey(key))), value])),
    v.transform((entries) => Object.fromEntries(entries) as Record<Name, Value>),
  );

/**
 * What the wire and the saved state take differently. Another node's word is refused where it is wrong.
 * Of what this node has saved as much as possible is to be used.
 */
export interface Strictness {
  readonly name: <Name extends string>() => v.GenericSchema<Name>;
  /** For people. */
  readonly sentence: v.GenericSchema<unknown, string>;
  readonly number: v.GenericSchema<unknown, number>;
  readonly duration: v.GenericSchema<unknown, number>;
  /** A field that may be null, and is where an early saved state does not have it. */
  readonly addedLater: <Value>(
    schema: v.GenericSchema<unknown, Value>,
  ) => v.GenericSchema<unknown, Value | null>;
}

export const ON_WIRE: Strictness = {
  name: named,
  sentence: SENTENCE,
  number: v.number(),
  duration: v.number(),
  addedLater: (schema) => v.nullable(schema),
};

const finite = v.pipe(v.number(), v.finite());

export const SAVED: Strictness = {
  // The other nodes are told such names, and use them as keys.
  name: <Name extends string>() =>
    typed<Name>(v.pipe(NAME, v.check((name) => !isPrototypeKey(name), "a reserved name"))),
  sentence: v.pipe(v.string(), v.transform((whole) => clip(whole, MAX_REASON))),
  number: finite,
  duration: v.pipe(finite, v.minValue(0)),
  addedLater: (schema) => v.optional(v.nullable(schema), null),
};
