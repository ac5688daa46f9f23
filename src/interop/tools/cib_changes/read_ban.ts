/** Converts a CIB `<rsc_location>` element with the score -INFINITY to an hb resource ban. */
import { ok, refuse, type Result } from "../../../base/mod.ts";
import { asNodeName, type ResourceBan } from "../../../model/mod.ts";
import type { XmlElement } from "../../../base/xml/mod.ts";

const ROLES: readonly string[] = ["Started", "Promoted", "Master"];
const ATTRIBUTES = {
  location: ["id", "rsc", "role"],
  nodeLocation: ["id", "rsc", "role", "node", "score"],
  rule: ["id", "role", "score", "boolean-op"],
  expression: ["id", "attribute", "operation", "value"],
} as const;

type Selection = Pick<ResourceBan, "nodes" | "except">;

const hasOnly = ({ attributes }: XmlElement, names: readonly string[]): boolean =>
  Object.keys(attributes).every((name) => names.includes(name));

export function readBanConstraint(location: XmlElement): Result<ResourceBan, string> {
  const { id, rsc: resource } = location.attributes;
  const { score, role = "Started" } = {
    ...location.attributes,
    ...location.children[0]?.attributes,
  };
  const selection = selectionOf(location);
  const isBan = location.name === "rsc_location" && score === "-INFINITY" && ROLES.includes(role);
  if (!isBan || id === undefined || resource === undefined || selection === null) {
    return refuse(
      `hb cannot store this <${location.name}>: it must be an <rsc_location> with an id, an rsc ` +
        "and the score -INFINITY that selects nodes by #uname. Put other constraints in cluster.toml",
    );
  }
  return ok({
    id,
    resource,
    ...selection,
    promoted: role !== "Started",
    legacyRole: role === "Master",
  });
}

function selectionOf(location: XmlElement): Selection | null {
  const { attributes: { node }, children: [rule, ...others] } = location;
  if (rule !== undefined) {
    return others.length === 0 && hasOnly(location, ATTRIBUTES.location) ? readRule(rule) : null;
  }
  return node !== undefined && hasOnly(location, ATTRIBUTES.nodeLocation)
    ? { nodes: [asNodeName(node)], except: false }
    : null;
}

/**
 * Returns the nodes that a location rule selects, or null if the rule has an unsupported form. Two
 * forms are supported, each with one or more nodes:
 * - `#uname eq A or #uname eq B` selects the named nodes.
 * - `#uname ne A and #uname ne B` selects all other nodes.
 */
function readRule(rule: XmlElement): Selection | null {
  const { name, attributes: { "boolean-op": operator = "and" }, children } = rule;
  if (name !== "rule" || !hasOnly(rule, ATTRIBUTES.rule) || children.length === 0) return null;
  const except = children[0]?.attributes["operation"] === "ne";
  if (children.length > 1 && operator !== (except ? "and" : "or")) return null;
  const nodes = children.flatMap((child) => {
    const { attribute, operation, value } = child.attributes;
    const comparesName = child.name === "expression" && hasOnly(child, ATTRIBUTES.expression) &&
      attribute === "#uname" && operation === (except ? "ne" : "eq");
    return comparesName && value ? [asNodeName(value)] : [];
  });
  return nodes.length === children.length ? { nodes, except } : null;
}
