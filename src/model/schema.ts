/**
 * Building blocks for Valibot schemas. Every value that hb sends or saves has one schema. The
 * schema validates the value when hb reads it, and also defines its TypeScript type (`Infer`).
 */
import * as v from "valibot";
import {
  MAX_GENERATION,
  MAX_NAME_LENGTH,
  MAX_SENT_EXPLANATION_LENGTH,
  MAX_VALUE_OR_MESSAGE_LENGTH,
  truncateWithEllipsis,
} from "./config/bounds.ts";
import { isObjectPrototypeProperty } from "../base/mod.ts";

/** The deeply readonly output type of a schema. */
export type Infer<Schema extends v.GenericSchema> = ReadOnly<v.InferOutput<Schema>>;

type ReadOnly<Data> = Data extends string | number | boolean | null | undefined ? Data
  : { readonly [Key in keyof Data]: ReadOnly<Data[Key]> };

/**
 * Casts a schema to a narrower TypeScript type, such as a branded string or a union of literals.
 * The runtime validation does not change.
 */
export const castSchemaType = <Type>(schema: v.GenericSchema): v.GenericSchema<Type> =>
  schema as v.GenericSchema<Type>;

export const LENGTH_LIMITED_NAME_SCHEMA = v.pipe(
  v.string(),
  v.minLength(1),
  v.maxLength(MAX_NAME_LENGTH),
);
/** The schema of a branded name: `brandedNameSchema<NodeName>()`. */
export const brandedNameSchema = <Name extends string>() =>
  castSchemaType<Name>(LENGTH_LIMITED_NAME_SCHEMA);
export const LENGTH_LIMITED_TEXT_SCHEMA = v.pipe(
  v.string(),
  v.maxLength(MAX_VALUE_OR_MESSAGE_LENGTH),
);

export const WHOLE_NUMBER_SCHEMA = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
export const wholeNumberSchemaUpTo = (max: number) => v.pipe(WHOLE_NUMBER_SCHEMA, v.maxValue(max));
export const GENERATION_SCHEMA = wholeNumberSchemaUpTo(MAX_GENERATION);
/** A timestamp within the range of `Date` (ECMA-262, 21.4.1.1), so that it can be formatted. */
export const WALL_CLOCK_TIMESTAMP_SCHEMA = v.pipe(
  v.number(),
  v.minValue(-8.64e15),
  v.maxValue(8.64e15),
);

/**
 * The schema of an object whose keys are names. It rejects keys that all JavaScript objects
 * inherit, such as `constructor`. It replaces Valibot's `record`, which silently drops the key
 * `prototype` although cluster.toml allows that name.
 */
export const nameKeyedRecordSchema = <Value, Name extends string = string>(
  value: v.GenericSchema<unknown, Value>,
  name: v.GenericSchema<string, Name> = brandedNameSchema<Name>(),
) =>
  v.pipe(
    v.custom<Record<string, unknown>>((input) =>
      typeof input === "object" && input !== null && !Array.isArray(input)
    ),
    v.transform(Object.entries),
    v.array(
      v.strictTuple([v.pipe(name, v.check((key) => !isObjectPrototypeProperty(key))), value]),
    ),
    v.transform((entries) => Object.fromEntries(entries) as Record<Name, Value>),
  );

/**
 * The schemas of field types that have two variants. The variant for network messages is strict, so
 * that an invalid message is rejected. The variant for the saved state is lenient, so that as much
 * data as possible is recovered.
 */
export interface WireOrSavedFieldSchemas {
  readonly name: <Name extends string>() => v.GenericSchema<Name>;
  /** The schema for human-readable text, such as an error message. */
  readonly sentence: v.GenericSchema<unknown, string>;
  readonly number: v.GenericSchema<unknown, number>;
  readonly duration: v.GenericSchema<unknown, number>;
  /** A nullable field. If an older saved state lacks it, it defaults to null. */
  readonly addedLater: <Value>(
    schema: v.GenericSchema<unknown, Value>,
  ) => v.GenericSchema<unknown, Value | null>;
}

export const WIRE_FIELD_SCHEMAS: WireOrSavedFieldSchemas = {
  name: brandedNameSchema,
  sentence: LENGTH_LIMITED_TEXT_SCHEMA,
  number: v.number(),
  duration: v.number(),
  addedLater: (schema) => v.nullable(schema),
};

const finite = v.pipe(v.number(), v.finite());

export const SAVED_STATE_FIELD_SCHEMAS: WireOrSavedFieldSchemas = {
  // Reject names such as `__proto__`, because saved names are sent to peers, which use them as
  // object keys.
  name: <Name extends string>() =>
    castSchemaType<Name>(
      v.pipe(
        LENGTH_LIMITED_NAME_SCHEMA,
        v.check((name) => !isObjectPrototypeProperty(name), "a reserved name"),
      ),
    ),
  sentence: v.pipe(
    v.string(),
    v.transform((whole) => truncateWithEllipsis(whole, MAX_SENT_EXPLANATION_LENGTH)),
  ),
  number: finite,
  duration: v.pipe(finite, v.minValue(0)),
  addedLater: (schema) => v.optional(v.nullable(schema), null),
};

export function parseJson<Value>(
  schema: v.GenericSchema<unknown, Value>,
  text: string,
): Value | null {
  const parsed = v.safeParse(v.pipe(v.string(), v.parseJson(), schema), text);
  return parsed.success ? parsed.output : null;
}
