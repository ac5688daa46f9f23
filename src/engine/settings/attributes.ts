/** What agents and operators say of nodes and of the cluster for good, in the settings of all nodes. */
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

/** attribute: for rules. utilization: what the node has of each kind that resources use. */
export type FactKind = "attribute" | "utilization";

type Now = [by: NodeName, wallSeconds: number];

/** Overrides what the configuration says of the node; null takes that back. */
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

/** What was said of the node, over what the configuration says. */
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

/** What agents keep in the configuration of the whole cluster. */
export const properties = (settings: Settings): Readonly<Record<string, string>> =>
  KINDS.property.valuesIn(settings);

/** What agents and operators give names to as they like. */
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

/** Words: they stand in lists, in rules and in `name=value` of agents. */
const NAME = /^[^\s\p{Cc}\p{Cf}\p{Cs}\p{Z}]+$/u;

/** What XML cannot carry (XML 1.0, "Char"), no agent can have meant: Pacemaker keeps them in XML. */
// deno-lint-ignore no-control-regex -- these are what it is there for
const UNKEPT = /[\0-\x08\v\f\x0e-\x1f\ufffe\uffff\p{Cs}]/u;

/** Null: both can be kept and told. Other text in a value is kept as it is, and shown printable. */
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
