/** Reads `rsc_location` elements. Each yields one constraint per resource and rule. */
import { getOwnProperty } from "../../../base/mod.ts";
import type { LocationConstraint, ResourceRole } from "../../../model/mod.ts";
import type { NodeHealthColorScores } from "../../../engine/scheduler/mod.ts";
import { childElementsNamed, type XmlElement } from "../element.ts";
import type { CibReadContext } from "../reading.ts";
import { expandPatternSubmatches, type PatternSubmatches, readCibRule } from "../rule_element.ts";
import { readCibEnumValue, readCibRole, readCibScore } from "../value.ts";
import type { ConstraintResourceIdResolver } from "./names.ts";
import {
  readResourceSets,
  resolveConstraintReference,
  truncateAfterIncompleteResourceSet,
} from "./resource_set.ts";

export interface CibConstraintReadContext {
  readonly reading: CibReadContext;
  readonly names: ConstraintResourceIdResolver;
  readonly health: NodeHealthColorScores;
  /** The names of the configured nodes. */
  readonly nodes: ReadonlySet<string>;
}

export function readLocationConstraints(
  spec: CibConstraintReadContext,
  element: XmlElement,
): readonly LocationConstraint[] {
  const { rsc, role } = element.attributes;
  const pattern = element.attributes["rsc-pattern"];
  const sets = readResourceSets(spec.reading, spec.names, element);
  if (sets === null) return [];
  const read: LocationConstraint[] = truncateAfterIncompleteResourceSet(sets).flatMap((set) =>
    set.resources.flatMap((resource) =>
      forResource(spec, element, resource, {
        role: set.role === null ? role : set.role,
        score: set.score === null ? undefined : String(set.score),
        matches: null,
      })
    )
  );
  if (rsc !== undefined) read.push(...forName(spec, element, rsc));
  if (pattern !== undefined) read.push(...forPattern(spec, element, pattern));
  return read;
}

function forName(
  spec: CibConstraintReadContext,
  element: XmlElement,
  name: string,
): readonly LocationConstraint[] {
  const { role } = element.attributes;
  const meant = resolveConstraintReference(spec.names, name, {});
  if (meant === null) {
    spec.reading.warn(
      element,
      `is ignored: ${name} is not a resource, template or tag`,
      "unknownReference",
    );
    return [];
  }
  const resources = meant.kind === "one" ? [meant.resource] : meant.set.resources;
  return resources.flatMap((resource) =>
    forResource(spec, element, resource, { role, score: undefined, matches: null })
  );
}

/**
 * Creates constraints for each top-level resource whose id matches the pattern. A leading `!`
 * inverts the match.
 */
function forPattern(
  spec: CibConstraintReadContext,
  element: XmlElement,
  pattern: string,
): readonly LocationConstraint[] {
  const { role } = element.attributes;
  const matching = matchResourcePattern(pattern, spec.names.topLevel);
  if (matching === null) {
    spec.reading.warn(element, `is ignored: invalid rsc-pattern ${pattern}`);
    return [];
  }
  return [...matching].flatMap(([resource, matches]) =>
    forResource(spec, element, resource, { role, score: undefined, matches })
  );
}

/**
 * Returns the names that an `rsc-pattern` selects, each with its submatches. Null if the pattern is
 * not a valid regular expression.
 */
export function matchResourcePattern(
  pattern: string,
  names: readonly string[],
): ReadonlyMap<string, PatternSubmatches | null> | null {
  const inverted = pattern.startsWith("!");
  const expression = compile(inverted ? pattern.slice(1) : pattern);
  if (expression === null) return null;
  return new Map(
    names.map((name) => [name, expression.exec(name)] as const)
      .filter(([, found]) => (found === null) === inverted),
  );
}

function compile(pattern: string): RegExp | null {
  try {
    return new RegExp(
      pattern.replace(/\[:(\w+):\]/g, (_, name) => getOwnProperty(CLASSES, name) ?? ""),
    );
  } catch {
    return null;
  }
}

/** JavaScript equivalents of the POSIX character classes, for use inside a bracket expression. */
const CLASSES: Readonly<Record<string, string>> = {
  alnum: "A-Za-z0-9",
  alpha: "A-Za-z",
  digit: "0-9",
  lower: "a-z",
  upper: "A-Z",
  space: "\\s",
  punct: "!-\\/:-@\\[-`{-~",
  xdigit: "0-9A-Fa-f",
};

interface Details {
  readonly role: string | undefined;
  /** The score of the resource set, which overrides the score of the constraint. */
  readonly score: string | undefined;
  readonly matches: PatternSubmatches | null;
}

function forResource(
  { reading, health, nodes, names }: CibConstraintReadContext,
  element: XmlElement,
  name: string,
  { role, score: ofSet, matches }: Details,
): readonly LocationConstraint[] {
  const resource = names.resource(name);
  if (resource === null) return [];
  const { id = "", node } = element.attributes;
  const score = ofSet ?? element.attributes["score"];
  const discovery =
    readCibEnumValue(element.attributes["resource-discovery"], ["never", "exclusive"]) ??
      "always";
  if (node !== undefined && score !== undefined) {
    const known = [...nodes].find((one) => one.toLowerCase() === node.toLowerCase());
    if (known === undefined) return [];
    const filter = roleOf(role);
    if (filter === "wrong") {
      reading.warn(element, `is ignored: ${role} is not a valid role`);
      return [];
    }
    const where = { kind: "node", node: known, score: readCibScore(score, health) } as const;
    return [{ id, resource, where, role: filter, discovery }];
  }
  const rules = childElementsNamed(element, "rule");
  if (rules.length === 0) reading.warn(element, "is ignored: it has neither score nor rules");
  return rules.flatMap((reference): readonly LocationConstraint[] => {
    const rule = reading.resolve(reference);
    if (rule === null) return [];
    const filter = roleOf(rule.attributes["role"], false);
    if (filter === "wrong") {
      reading.warn(rule, `is ignored: ${rule.attributes["role"]} is not a valid role`);
      return [];
    }
    return [{
      id: rule.attributes["id"] ?? id,
      resource,
      where: {
        kind: "rule",
        rule: readCibRule(reading, rule, matches),
        score: scoreOf(rule, health, matches),
      },
      role: filter,
      discovery,
    }];
  });
}

function scoreOf(
  rule: XmlElement,
  health: NodeHealthColorScores,
  matches: PatternSubmatches | null,
) {
  const { score } = rule.attributes;
  const attribute = rule.attributes["score-attribute"];
  if (score !== undefined || attribute === undefined) return readCibScore(score, health);
  return { attribute: expandPatternSubmatches(attribute, matches) };
}

/**
 * Parses the role to which a location constraint is limited. Returns null if the constraint applies
 * to all roles. That includes `Unpromoted`, because every instance must run unpromoted before it
 * can be promoted.
 */
function roleOf(text: string | undefined, startedIsAll = true): ResourceRole | null | "wrong" {
  if (text === undefined) return null;
  const role = readCibRole(text);
  if (role === null || role === "unknown") return "wrong";
  if (role === "unpromoted" || (startedIsAll && role === "started")) return null;
  return role;
}
