/**
 * Generates a JSON Schema of cluster.toml for editors. It accepts every file that hb accepts, but
 * checks only keys, types, choices and the ranges of numbers.
 */
import { defaultTomlValueOf } from "./reference.ts";
import { CLUSTER_TOML_SCHEMA } from "./schema/cluster_schema.ts";
import type { ConfigKeySchema, ConfigValueHelp } from "./schema/decode.ts";

export const buildConfigJsonSchema = (): object => ({
  $schema: "http://json-schema.org/draft-07/schema#",
  title: "hb's cluster.toml",
  ...ofValue(CLUSTER_TOML_SCHEMA),
});

function ofValue({ anyOf, item, entry, keys, json }: ConfigValueHelp = {}): object {
  if (anyOf !== undefined) return { anyOf: anyOf.map(ofValue) };
  if (item !== undefined) return { type: "array", items: ofValue(item) };
  if (entry !== undefined) return { type: "object", additionalProperties: ofValue(entry) };
  if (keys === undefined) return json ?? { type: "string" };
  const fields = Object.entries(keys);
  return {
    type: "object",
    properties: Object.fromEntries(fields.map(([key, field]) => [key, ofKey(field)])),
    required: fields.filter(([, { absent }]) => "add" in absent).map(([key]) => key),
    additionalProperties: false,
  };
}

function ofKey(field: ConfigKeySchema<unknown>): object {
  const { about, otherwise, read: { form } } = field;
  const description = [
    about,
    ...form?.is === undefined ? [] : [`Value: ${form.is}.`],
    ...otherwise === undefined ? [] : [`Default: ${otherwise}.`],
  ].join("\n\n");
  const isPlain = otherwise === undefined && form?.keys === undefined;
  return {
    description,
    default: isPlain ? defaultTomlValueOf(field) : undefined,
    ...ofValue(form),
  };
}
