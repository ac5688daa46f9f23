/** Converts `rsc_location` to one [[location]] per resource and rule. */
import {
  childElementsNamed,
  matchResourcePattern,
  readCibRole,
  type XmlElement,
} from "../../cib/mod.ts";
import { toTomlScore } from "./toml_values.ts";
import type { ConvertedCibObject } from "./names.ts";
import {
  type SettingOmissionReason,
  unconvertedSettingReason,
  unnecessarySettingReason,
} from "../reason.ts";
import { convertLocationRule, type LocationNodeOrRule } from "./rules.ts";
import {
  addConstraintTomlTable,
  type ConstraintConversionContext,
  isSettingOmissionReason,
  resolveConstraintResource,
  resolveResourceSets,
} from "./constraint_context.ts";

/**
 * A resource that a location constraint applies to. `by` is the XML element that gives the
 * resource's role and score. That is either the constraint itself or a resource set in it.
 */
interface Target {
  readonly named: ConvertedCibObject;
  readonly by: XmlElement;
}

export function convertLocationConstraint(
  context: ConstraintConversionContext,
  element: XmlElement,
): SettingOmissionReason | null {
  const { configuration } = context;
  const targets = targetsOf(context, element);
  if ("outcome" in targets) return targets;
  const { node, score } = element.attributes;
  if (node !== undefined && (score ?? targets[0]?.by.attributes["score"]) !== undefined) {
    const place = resolveNode(context, { kind: "node", node });
    if (place === null) return unnecessarySettingReason(`node ${node} does not exist`);
    for (const target of targets) write(context, element, target, place, null);
    return null;
  }
  const rules = childElementsNamed(element, "rule").flatMap((one) =>
    configuration.resolve(one) ?? []
  );
  if (rules.length === 0) {
    return unnecessarySettingReason("this constraint has neither a score nor a rule");
  }
  const reasons = rules.map((rule) => {
    const where = convertLocationRule(configuration.reading, rule, context.nodes);
    const place = where === null ? null : resolveNode(context, where);
    if (where === null) return unconvertedSettingReason(UNCONVERTIBLE_RULE);
    if (place === null) return unnecessarySettingReason("the node does not exist");
    for (const target of targets) write(context, element, target, place, rule);
    return null;
  });
  // If every rule of the constraint was omitted for the same reason, return that reason for the
  // constraint as a whole. If not, report each omitted rule separately.
  const [first] = reasons;
  if (first && reasons.every((reason) => reason?.text === first.text)) return first;
  rules.forEach((rule, index) => {
    const reason = reasons[index];
    if (reason) configuration.report(reason.outcome, rule, reason.text);
  });
  return null;
}

const UNCONVERTIBLE_RULE =
  "this rule cannot be converted; write an equivalent [[location]] manually";
const MOVED = "a resource move created this constraint; remove it unless it should be permanent";

function targetsOf(
  context: ConstraintConversionContext,
  element: XmlElement,
): readonly Target[] | SettingOmissionReason {
  const { rsc, "rsc-pattern": pattern } = element.attributes;
  const sets = resolveResourceSets(context, element);
  if (sets !== null) {
    return "outcome" in sets
      ? sets
      : sets.flatMap(({ element: by, members }) => members.map((named) => ({ named, by })));
  }
  if (pattern === undefined) {
    const named = resolveConstraintResource(context, rsc);
    return isSettingOmissionReason(named) ? named : [{ named, by: element }];
  }
  const ids = context.configuration.section("resources")?.children
    .flatMap(({ name, attributes: { id } }) => name === "template" || id === undefined ? [] : id);
  const found = [...matchResourcePattern(pattern, ids ?? [])?.keys() ?? []]
    .flatMap((id) => context.names.find(id) ?? []);
  // Do not convert a constraint that has both rules and a pattern with capture groups. Its rules
  // may refer to the captured text, which hb does not support.
  if (childElementsNamed(element, "rule").length > 0 && pattern.includes("(")) {
    return unconvertedSettingReason(UNCONVERTIBLE_RULE);
  }
  return found.length === 0
    ? unnecessarySettingReason("the pattern matches no resource")
    : found.map((named) => ({ named, by: element }));
}

/** Resolves a node name, ignoring case. Null if the node does not exist. */
function resolveNode(
  { nodes }: ConstraintConversionContext,
  where: LocationNodeOrRule,
): LocationNodeOrRule | null {
  if (where.kind === "rule") return where;
  const known = nodes.find(({ name }) => name.toLowerCase() === where.node.toLowerCase());
  return known === undefined ? null : { kind: "node", node: known.name };
}

function write(
  context: ConstraintConversionContext,
  element: XmlElement,
  { named, by }: Target,
  place: LocationNodeOrRule,
  rule: XmlElement | null,
): void {
  const { configuration } = context;
  const table = addConstraintTomlTable(context, "[[location]]", element);
  const { id = "", "resource-discovery": discovery = "always" } = element.attributes;
  if (/^cli-(prefer|ban|standby)-/.test(id)) table.note(MOVED);
  configuration.set(table, "resource", named.name, element, "rsc", "rsc-pattern");
  if (by !== element) { for (const one of by.children) configuration.carried(one); }
  const parts = rule === null ? [] : withParts(rule).flatMap((part) => {
    const names = Object.keys(part.attributes).filter((name) => !RULE_OPTIONS.has(name));
    return names.length === 0 ? [] : configuration.of(part, ...names);
  });
  if (place.kind === "node" && rule === null) {
    configuration.set(table, "node", place.node, element, "node");
  } else if (place.kind === "node") configuration.setBy(table, "node", place.node, parts);
  else configuration.setBy(table, "rule", place.text, parts);
  for (const part of rule === null ? [] : withParts(rule)) {
    configuration.carried(part, "boolean-op");
  }
  const scored = rule ?? (by.attributes["score"] === undefined ? element : by);
  const { score, "score-attribute": attribute } = scored.attributes;
  if (score === undefined && attribute !== undefined && place.kind === "rule") {
    configuration.set(table, "score_attribute", attribute, scored, "score-attribute");
  } else configuration.set(table, "score", toTomlScore(score), scored, "score");
  const ruled = rule ?? (by.attributes["role"] === undefined ? element : by);
  // Set `role` only for the Promoted role. A location constraint for Unpromoted needs no role. It
  // applies to all instances anyway, because every instance starts unpromoted.
  if (named.promotable && readCibRole(ruled.attributes["role"]) === "promoted") {
    configuration.set(table, "role", "promoted", ruled, "role");
  }
  if (discovery === "never" || discovery === "exclusive") {
    configuration.set(table, "discovery", discovery, element, "resource-discovery");
  }
  configuration.markImplied(element, "role", "resource-discovery", "sequential", "require-all");
}

/** The attributes of a rule that are not part of its condition. */
const RULE_OPTIONS: ReadonlySet<string> = new Set([
  "id",
  "score",
  "score-attribute",
  "role",
  "boolean-op",
]);

const withParts = (element: XmlElement): readonly XmlElement[] => [
  element,
  ...element.children.flatMap(withParts),
];
