/**
 * Reads and writes permanent node attributes, utilization and cluster properties in the runtime
 * settings.
 */
import { isObjectPrototypeProperty, ok, refuse, type Result } from "../../base/mod.ts";
import {
  jsonByteLength,
  MAX_NAME_LENGTH,
  MAX_PERMANENT_ATTRIBUTE_BYTES,
  MAX_VALUE_OR_MESSAGE_LENGTH,
  type NodeName,
  type RuntimeSettingsByKey,
} from "../../model/mod.ts";
import type { RuntimeSettingDefinition } from "./setting_kind.ts";
import { RUNTIME_SETTING_KINDS } from "./setting_kinds.ts";

/** An `attribute` is read by rules. A `utilization` value is a capacity that resources consume. */
export type AttributeOrUtilization = "attribute" | "utilization";

type Now = [by: NodeName, wallSeconds: number];

/**
 * Sets a permanent node attribute or utilization value, which overrides the configuration. Null
 * removes the override.
 */
export const setNodeAttributeOrUtilization = (
  settings: RuntimeSettingsByKey,
  { kind, node, name, value }: {
    readonly kind: AttributeOrUtilization;
    readonly node: NodeName;
    readonly name: string;
    readonly value: string | null;
  },
  ...now: Now
): Result<RuntimeSettingsByKey, string> =>
  setFreeFormValue(settings, RUNTIME_SETTING_KINDS[kind], [node, name], value, now);

/**
 * The node's attributes or utilization: the configured values, overridden by the runtime settings.
 */
export const nodeAttributesOrUtilizationOf = (
  settings: RuntimeSettingsByKey,
  kind: AttributeOrUtilization,
  node: NodeName,
  configured: Readonly<Record<string, string>>,
): Readonly<Record<string, string>> => ({
  ...configured,
  ...RUNTIME_SETTING_KINDS[kind].valuesIn(settings, node),
});

/** The setting of one permanent attribute, with its timestamp. Empty if it was never set. */
export function permanentAttributeEntry(
  settings: RuntimeSettingsByKey,
  node: NodeName,
  name: string,
): RuntimeSettingsByKey {
  const key = RUNTIME_SETTING_KINDS.attribute.keyOf([node, name]);
  const setting = settings[key];
  return setting === undefined ? {} : { [key]: setting };
}

export const setClusterProperty = (
  settings: RuntimeSettingsByKey,
  name: string,
  value: string | null,
  ...now: Now
): Result<RuntimeSettingsByKey, string> =>
  setFreeFormValue(settings, RUNTIME_SETTING_KINDS.property, [name], value, now);

/** The cluster properties that agents have set. */
export const clusterPropertiesInRuntimeSettings = (
  settings: RuntimeSettingsByKey,
): Readonly<Record<string, string>> => RUNTIME_SETTING_KINDS.property.valuesIn(settings);

/**
 * The kinds of runtime settings whose names agents and administrators choose freely. These settings
 * share one size limit.
 */
const FREE_FORM_KINDS = [
  RUNTIME_SETTING_KINDS.attribute,
  RUNTIME_SETTING_KINDS.utilization,
  RUNTIME_SETTING_KINDS.property,
];

function setFreeFormValue<Names extends readonly [...string[], string]>(
  settings: RuntimeSettingsByKey,
  kind: RuntimeSettingDefinition<Names, string>,
  names: Names,
  value: string | null,
  now: Now,
): Result<RuntimeSettingsByKey, string> {
  const key = kind.keyOf(names);
  if (key.length > MAX_NAME_LENGTH) return refuse(`The name is too long: ${key}`);
  const problem = explainInvalidAttributeNameOrValue(names.at(-1) ?? "", value);
  if (problem !== null) return refuse(problem);
  const changed = kind.write(settings, names, value, ...now);
  if (value === null && key in settings) return ok(changed);
  const bytes = jsonByteLength(
    Object.entries(changed).filter(([key]) =>
      FREE_FORM_KINDS.some((fact) => fact.namesIn(key) !== null)
    ),
  );
  return bytes <= MAX_PERMANENT_ATTRIBUTE_BYTES ? ok(changed) : refuse(
    `Permanent attributes and cluster properties are limited to ${MAX_PERMANENT_ATTRIBUTE_BYTES} bytes, ` +
      `including deleted names; this change would need ${bytes}`,
  );
}

/**
 * Names contain no whitespace or control characters, because they appear in lists, rules and
 * `name=value` pairs.
 */
const NAME = /^[^\s\p{Cc}\p{Cf}\p{Cs}\p{Z}]+$/u;

/** Characters that XML 1.0 forbids. No agent needs them, because Pacemaker stores values in XML. */
// deno-lint-ignore no-control-regex -- the pattern must match control characters
const INVALID_XML_CHAR = /[\0-\x08\v\f\x0e-\x1f\ufffe\uffff\p{Cs}]/u;

/**
 * Returns why an attribute's name or value is invalid, or null if both are valid. A value may
 * contain any unprintable character that XML allows. hb stores such characters unchanged and
 * escapes them on output.
 */
export function explainInvalidAttributeNameOrValue(
  name: string,
  value: string | null,
): string | null {
  if (!NAME.test(name) || name.length > MAX_NAME_LENGTH || isObjectPrototypeProperty(name)) {
    return `An attribute name must have 1 to ${MAX_NAME_LENGTH} characters, without spaces or ` +
      "control characters, and must not be a reserved name such as __proto__";
  }
  if (value === null) return null;
  if (value.length > MAX_VALUE_OR_MESSAGE_LENGTH) {
    return `An attribute value is limited to ${MAX_VALUE_OR_MESSAGE_LENGTH} characters; ${name} would have ` +
      `${value.length}`;
  }
  return INVALID_XML_CHAR.test(value)
    ? `The value of attribute ${name} must not contain control characters other than ` +
      "newlines and tabs"
    : null;
}
