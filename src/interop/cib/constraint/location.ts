/** Reads `rsc_location`: one constraint for each resource that it selects and each of its rules. */
import { getOwnProperty } from "../../../base/mod.ts";
import type { LocationConstraint } from "../../../model/mod.ts";
import { childElementsNamed, type XmlElement } from "../element.ts";
import { expandPatternSubmatches, type PatternSubmatches, readCibRule } from "../rule_element.ts";
import { readCibEnumValue, readCibRole, readCibScore } from "../value.ts";
import {
  type CibConstraintReadContext,
  membersOf,
  readConstraintRoleFilter,
  readSets,
  readSide,
} from "./resource_set.ts";

interface Target {
  readonly resource: string;
  readonly role: string | undefined;
  readonly score: string | undefined;
  readonly matches: PatternSubmatches | null;
}

export function readLocations(
  context: CibConstraintReadContext,
  element: XmlElement,
): readonly LocationConstraint[] {
  const { reading, health, nodes } = context;
  const { id = "", node, "resource-discovery": written } = element.attributes;
  const discovery = readCibEnumValue(written, ["never", "exclusive"]) ?? "always";
  const rules = childElementsNamed(element, "rule");
  const isValid = (owner: XmlElement, role: string | undefined): boolean => {
    if (role === undefined || (readCibRole(role) ?? "unknown") !== "unknown") return true;
    reading.warn(owner, `is ignored: ${role} is not a valid role`);
    return false;
  };

  function forNode({ resource, role, score }: Target, node: string): readonly LocationConstraint[] {
    if (!nodes.has(node) || !isValid(element, role)) return [];
    const where = { kind: "node", node, score: readCibScore(score, health) } as const;
    return [{ id, resource, where, role: roleExcept(role, "started", "unpromoted"), discovery }];
  }

  /** A rule has its own role. The role of the constraint or set does not apply to it. */
  function forRule({ resource, matches }: Target, reference: XmlElement): LocationConstraint[] {
    const rule = reading.resolve(reference);
    if (rule === null || !isValid(rule, rule.attributes["role"])) return [];
    const { id = "", role, score, "score-attribute": attribute } = rule.attributes;
    const where = {
      kind: "rule",
      rule: readCibRule(reading, rule, matches),
      score: score === undefined && attribute !== undefined
        ? { attribute: expandPatternSubmatches(attribute, matches) }
        : readCibScore(score, health),
    } as const;
    return [{ id, resource, where, role: roleExcept(role, "unpromoted"), discovery }];
  }

  return targetsOf(context, element).flatMap((target) => {
    if (node !== undefined && target.score !== undefined) return forNode(target, node);
    if (rules.length === 0) reading.warn(element, "is ignored: it has neither score nor rules");
    return rules.flatMap((rule) => forRule(target, rule));
  });
}

/** Every instance is unpromoted first, so a score for that role applies to all roles. */
function roleExcept(text: string | undefined, ...general: string[]): LocationConstraint["role"] {
  const role = readCibRole(text);
  return role === null || general.includes(role) ? null : role;
}

function targetsOf(context: CibConstraintReadContext, element: XmlElement): readonly Target[] {
  const { rsc, role, score, "rsc-pattern": pattern } = element.attributes;
  const inSets = membersOf(readSets(context, element) ?? []);
  const named = rsc === undefined ? null : readSide(context, element, "rsc");
  const matched = pattern === undefined
    ? []
    : matchResourcePattern(pattern, context.names.topLevel);
  if (matched === null) context.reading.warn(element, `is ignored: invalid rsc-pattern ${pattern}`);
  return [
    ...inSets.map(({ resource, set: { attributes: own } }) => ({
      resource,
      role: readConstraintRoleFilter(own["role"]) ?? role,
      score: own["score"] ?? score,
      matches: null,
    })),
    ...named?.resources.map((resource) => ({ resource, role, score, matches: null })) ?? [],
    ...[...matched ?? []].map(([resource, matches]) => ({ resource, role, score, matches })),
  ];
}

/** POSIX character classes, which JavaScript lacks. */
const CLASSES: Readonly<Record<string, string>> = {
  alnum: "A-Za-z0-9",
  alpha: "A-Za-z",
  blank: " \\t",
  digit: "0-9",
  lower: "a-z",
  punct: "!-/:-@\\[-`{-~",
  space: "\\s",
  upper: "A-Z",
  xdigit: "0-9A-Fa-f",
};

/**
 * The names that a pattern selects, with their submatches. A leading `!` selects the names that do
 * not match. Null if the pattern is invalid.
 */
export function matchResourcePattern(
  pattern: string,
  names: readonly string[],
): ReadonlyMap<string, PatternSubmatches | null> | null {
  const source = pattern.replace(/^!/, "")
    .replace(/\[:(\w+):\]/g, (_, name: string) => getOwnProperty(CLASSES, name) ?? "");
  let expression: RegExp;
  try {
    expression = new RegExp(source);
  } catch {
    return null;
  }
  const results = names.map((name) => [name, expression.exec(name)] as const);
  return new Map(results.filter(([, match]) => (match === null) === pattern.startsWith("!")));
}
