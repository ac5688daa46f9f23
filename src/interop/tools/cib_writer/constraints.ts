/** Converts the configured constraints and their rules to CIB elements. */
import type { XmlElement } from "../../../base/xml/mod.ts";
import {
  type ClusterConfig,
  type ColocationConstraint,
  type ConstraintResourceSet,
  formatScore,
  type LocationConstraint,
  type OrderConstraint,
  preferredNodeScoresOf,
  type ResourceRole,
  type Rule,
} from "../../../model/mod.ts";
import { capitalizeFirst } from "../pacemaker_format.ts";
import { buildXmlElement, type XmlAttributeValues } from "../xml.ts";
import { nullIfDefault, xmlAttributesOmittingUnset } from "./elements.ts";

export const constraintElements = (config: ClusterConfig): readonly XmlElement[] => [
  ...preferredNodeScoresOf(config).map(({ owner, resource: rsc, node, score }) =>
    buildXmlElement("rsc_location", { id: `prefer-${owner}-${node}`, rsc, node, score })
  ),
  ...config.locations.map(locationElement),
  ...config.colocations.map(colocation),
  ...config.colocationSets.map(({ id, score, influence, sets }) =>
    buildXmlElement(
      "rsc_colocation",
      xmlAttributesOmittingUnset({ id, score: formatScore(score), influence }),
      sets.map(set),
    )
  ),
  ...config.orders.map(order),
  ...config.orderSets.map(({ id, sets, ...options }) =>
    buildXmlElement("rsc_order", { id, ...orderOptions(options) }, sets.map(set))
  ),
];

const roleName = (role: ResourceRole | null): string | null => role && capitalizeFirst(role);

export function locationElement(constraint: LocationConstraint): XmlElement {
  const { id, resource: rsc, where } = constraint;
  const role = roleName(constraint.role);
  const common = { id, rsc, "resource-discovery": nullIfDefault("always", constraint.discovery) };
  const score = typeof where.score === "number"
    ? { score: formatScore(where.score) }
    : { "score-attribute": where.score.attribute };
  return where.kind === "node"
    ? buildXmlElement(
      "rsc_location",
      xmlAttributesOmittingUnset({ ...common, role, node: where.node, ...score }),
    )
    : buildXmlElement("rsc_location", xmlAttributesOmittingUnset(common), [
      rule(`${id}-rule`, where.rule, xmlAttributesOmittingUnset({ role, ...score })),
    ]);
}

function rule(id: string, condition: Rule, attributes: XmlAttributeValues): XmlElement {
  const parts = "of" in condition ? condition.of : [condition];
  return buildXmlElement(
    "rule",
    { id, ...attributes, ...condition.kind === "any" ? { "boolean-op": "or" } : {} },
    parts.map((part, index) => expression(`${id}-expr${index === 0 ? "" : `-${index}`}`, part)),
  );
}

function expression(id: string, condition: Rule): XmlElement {
  if (condition.kind === "attribute") {
    const { attribute, operation, value, type, valueSource: source } = condition;
    const attributes = { id, attribute, operation, value, type, "value-source": source };
    return buildXmlElement("expression", xmlAttributesOmittingUnset(attributes));
  }
  // The CIB schema requires a score on a nested rule, although Pacemaker ignores that score.
  if (condition.kind !== "date") return rule(id, condition, { score: 0 });
  const { operation, start, end, spec } = condition;
  return buildXmlElement(
    "date_expression",
    xmlAttributesOmittingUnset({ id, operation, start: isoTime(start), end: isoTime(end) }),
    spec === undefined ? [] : [buildXmlElement("date_spec", { id: `${id}-datespec`, ...spec })],
  );
}

const isoTime = (seconds: number | undefined): string | null =>
  seconds === undefined ? null : new Date(seconds * 1000).toISOString().replace(".000", "");

const colocation = (constraint: ColocationConstraint): XmlElement =>
  buildXmlElement(
    "rsc_colocation",
    xmlAttributesOmittingUnset({
      id: constraint.id,
      rsc: constraint.resource,
      "rsc-role": roleName(constraint.resourceRole),
      "with-rsc": constraint.with,
      "with-rsc-role": roleName(constraint.withRole),
      score: formatScore(constraint.score),
      "node-attribute": nullIfDefault("#uname", constraint.nodeAttribute),
      influence: constraint.influence,
    }),
  );

const order = (constraint: OrderConstraint): XmlElement =>
  buildXmlElement(
    "rsc_order",
    xmlAttributesOmittingUnset({
      id: constraint.id,
      first: constraint.first,
      "first-action": constraint.firstAction,
      then: constraint.then,
      "then-action": constraint.thenAction,
      ...orderOptions(constraint),
      "require-all": nullIfDefault(true, constraint.requireAll),
    }),
  );

const orderOptions = (
  { kind, symmetrical }: Pick<OrderConstraint, "kind" | "symmetrical">,
): XmlAttributeValues =>
  xmlAttributesOmittingUnset({
    kind: nullIfDefault("Mandatory", capitalizeFirst(kind)),
    symmetrical: nullIfDefault(kind !== "serialize", symmetrical),
  });

const set = (members: ConstraintResourceSet): XmlElement =>
  buildXmlElement(
    "resource_set",
    xmlAttributesOmittingUnset({
      id: members.id,
      sequential: nullIfDefault(true, members.sequential),
      "require-all": nullIfDefault(true, members.requireAll),
      action: members.action,
      role: roleName(members.role),
      score: members.score === null ? null : formatScore(members.score),
    }),
    members.resources.map((id) => buildXmlElement("resource_ref", { id })),
  );
