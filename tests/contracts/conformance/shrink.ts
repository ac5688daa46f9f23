/**
 * Shrinks a CIB on which hb and Pacemaker disagree to a minimal CIB that still shows the
 * difference.
 */
import { walkXmlTree, type XmlTree } from "./tree.ts";

/**
 * Simplifies the CIB for as long as `isFailing` stays true, and returns the smallest failing CIB.
 */
export async function shrinkCib(
  cib: XmlTree,
  isFailing: (cib: XmlTree) => Promise<boolean>,
): Promise<XmlTree> {
  let smallest = cib;
  for (let progress = true; progress;) {
    progress = false;
    for (const candidate of smaller(smallest)) {
      if (!await isFailing(candidate)) continue;
      smallest = candidate;
      progress = true;
      break;
    }
  }
  return smallest;
}

const REMOVABLE = new Set([
  "node",
  "primitive",
  "group",
  "clone",
  "rsc_location",
  "rsc_colocation",
  "rsc_order",
  "rsc_ticket",
  "resource_ref",
  "op",
  "nvpair",
  "node_state",
  "lrm_resource",
  "lrm_rsc_op",
  "ticket_state",
  "template",
  "expression",
  "date_expression",
  "transient_attributes",
]);

/**
 * Yields simpler variants of the CIB. The first variants each lack one element, beginning with the
 * largest. Later variants lack one optional attribute, or have a group replaced by its first
 * member.
 */
function* smaller(cib: XmlTree): Iterable<XmlTree> {
  const parts = [...walkXmlTree(cib)].filter(({ name }) => REMOVABLE.has(name))
    .map((part) => ({ part, size: [...walkXmlTree(part)].length }))
    .sort((one, other) => other.size - one.size);
  for (const { part } of parts) {
    const names = new Set(
      [...walkXmlTree(part)].flatMap(({ name, attributes }) =>
        isResource(name) || name === "node" ? [attributes["id"] ?? ""] : []
      ),
    );
    const nodes = part.name === "node" ? part.attributes["uname"] : undefined;
    yield prune(
      cib,
      (one) =>
        one === part || (isResource(part.name) && refersTo(one, names)) ||
        (nodes !== undefined &&
          (one.attributes["uname"] === nodes || one.attributes["node"] === nodes)),
    );
  }
  for (const part of walkXmlTree(cib)) {
    const optional = Object.keys(part.attributes).filter((name) => OPTIONAL_ATTRIBUTES.has(name));
    for (const name of optional) yield replace(cib, part, withoutAttribute(part, name));
    // Try replacing a group with its first member.
    if (part.name !== "group" && part.name !== "clone") continue;
    const inner = part.children.find(({ name }) => isResource(name));
    if (inner !== undefined && part.name === "group") {
      const only = {
        ...inner,
        attributes: { ...inner.attributes, id: part.attributes["id"] ?? "" },
      };
      yield replace(cib, part, only);
    }
  }
}

const OPTIONAL_ATTRIBUTES = new Set([
  "role",
  "rsc-role",
  "with-rsc-role",
  "kind",
  "symmetrical",
  "first-action",
  "then-action",
  "influence",
  "require-all",
  "sequential",
  "on-fail",
  "resource-discovery",
  "loss-policy",
  "node-attribute",
]);

const isResource = (name: string): boolean =>
  name === "primitive" || name === "group" || name === "clone";

const REFERENCES = ["rsc", "with-rsc", "first", "then"] as const;

const refersTo = ({ name, attributes }: XmlTree, names: ReadonlySet<string>): boolean =>
  REFERENCES.some((key) => names.has(attributes[key] ?? "")) ||
  ((name === "resource_ref" || name === "lrm_resource") &&
    names.has((attributes["id"] ?? "").replace(/:\d+$/, "")));

/** Removes the elements that match `isGone`, and the container elements that this leaves empty. */
function prune(root: XmlTree, isGone: (one: XmlTree) => boolean): XmlTree {
  const children = root.children.filter((child) => !isGone(child))
    .map((child) => prune(child, isGone))
    .filter((child) =>
      child.children.length > 0 || !REMOVED_IF_EMPTY.has(child.name) || child.name === root.name
    );
  return { ...root, children };
}

const REMOVED_IF_EMPTY = new Set([
  "meta_attributes",
  "cluster_property_set",
  "instance_attributes",
  "utilization",
  "operations",
  "resource_set",
  "group",
  "clone",
  "transient_attributes",
  "tickets",
]);

function replace(root: XmlTree, old: XmlTree, fresh: XmlTree): XmlTree {
  if (root === old) return fresh;
  return { ...root, children: root.children.map((child) => replace(child, old, fresh)) };
}

function withoutAttribute(part: XmlTree, name: string): XmlTree {
  const { [name]: _, ...attributes } = part.attributes;
  return { ...part, attributes };
}
