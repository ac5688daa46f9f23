/**
 * Reads and writes permanent node attributes, utilization and cluster properties in the runtime
 * settings.
 */
import { isPrototypeKey, ok, refuse, type Result } from "../../base/mod.ts";
import {
  FACT_BYTES,
  jsonBytes,
  MAX_NAME,
  MAX_TEXT,
  type NodeName,
  type Settings,
} from "../../model/mod.ts";
import type { SettingKind } from "./setting_kind.ts";
import { KINDS } from "./setting_kinds.ts";

/** An `attribute` is read by rules. A `utilization` value is a capacity that resources consume. */
export type FactKind = "attribute" | "utilization";

type Now = [by: NodeName, wallSeconds: number];

/**
 * Sets a permanent node attribute or utilization value, which overrides the configuration. Null
 * removes the override.
 */
export const setNodeFact = (
  settings: Settings,
  { kind, node, name, value }: {
    readonly kind: FactKind;
    readonly node: NodeName;
    readonly name: string;
    readonly value: string | null;
  },
  ...now: Now
): Result<Settings, string> => setFact(settings, KINDS[kind], [node, name], value, now);

/**
 * The node's attributes or utilization: the configured values, overridden by the runtime settings.
 */
export const nodeFacts = (
  settings: Settings,
  kind: FactKind,
  node: NodeName,
  configured: Readonly<Record<string, string>>,
): Readonly<Record<string, string>> => ({
  ...configured,
  ...KINDS[kind].valuesIn(settings, node),
});

export const setProperty = (
  settings: Settings,
  name: string,
  value: string | null,
  ...now: Now
): Result<Settings, string> => setFact(settings, KINDS.property, [name], value, now);

/** The cluster properties that agents have set. */
export const properties = (settings: Settings): Readonly<Record<string, string>> =>
  KINDS.property.valuesIn(settings);

/**
 * The kinds of settings whose names agents and administrators choose freely. They share one size
 * limit.
 */
const FACTS = [KINDS.attribute, KINDS.utilization, KINDS.property];

function setFact<Names extends readonly [...string[], string]>(
  settings: Settings,
  kind: SettingKind<Names, string>,
  names: Names,
  value: string | null,
  now: Now,
): Result<Settings, string> {
  const key = kind.keyOf(names);
  if (key.length > MAX_NAME) return refuse(`The name is too long: ${key}`);
  const problem = problemOfAttribute(names.at(-1) ?? "", value);
  if (problem !== null) return refuse(problem);
  const changed = kind.write(settings, names, value, ...now);
  if (value === null && key in settings) return ok(changed);
  const bytes = jsonBytes(
    Object.entries(changed).filter(([key]) => FACTS.some((fact) => fact.namesIn(key) !== null)),
  );
  return bytes <= FACT_BYTES ? ok(changed) : refuse(
    `Permanent attributes and cluster properties are limited to ${FACT_BYTES} bytes, ` +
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
const UNKEPT = /[\0-\x08\v\f\x0e-\x1f\ufffe\uffff\p{Cs}]/u;

/**
 * Returns why an attribute's name or value is invalid, or null. Other unprintable characters in a
 * value are stored unchanged and escaped on output.
 */
export function problemOfAttribute(name: string, value: string | null): string | null {
  if (!NAME.test(name) || name.length > MAX_NAME || isPrototypeKey(name)) {
    return `An attribute name must have 1 to ${MAX_NAME} characters, without spaces or ` +
      "control characters, and must not be a reserved name such as __proto__";
  }
  if (value === null) return null;
  if (value.length > MAX_TEXT) {
    return `An attribute value is limited to ${MAX_TEXT} characters; ${name} would have ` +
      `${value.length}`;
  }
  return UNKEPT.test(value)
    ? `The value of attribute ${name} must not contain control characters other than ` +
      "newlines and tabs"
    : null;
}
