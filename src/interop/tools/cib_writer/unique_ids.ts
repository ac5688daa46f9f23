/** Makes the ids in an exported CIB valid: the CIB schema requires unique XML names. */

/**
 * Converts a name to a valid XML name. A name in cluster.toml may begin with a digit, and an
 * attribute's name may contain `#` or `:`.
 */
import type { XmlElement } from "../../../base/xml/mod.ts";
export const toValidXmlName = (name: string): string =>
  name.replace(/[^\w.-]/g, ".").replace(/^(?![A-Za-z_])/, "_");

const RESOURCES = /^(?:primitive|group|clone)$/;
const CONSTRAINTS = /^rsc_(?:location|colocation|order)$/;
const REFERENCES: readonly string[] = ["rsc", "with-rsc", "first", "then", "devices"];

const descendants = (root: XmlElement): readonly XmlElement[] => [
  root,
  ...root.children.flatMap(descendants),
];

/**
 * Makes all ids unique by adding numeric suffixes, and updates the references to them. If two ids
 * collide, the element of higher rank keeps its id. Resources rank highest, then constraints, then
 * all other elements.
 */
export function withUniqueIds(configuration: XmlElement): XmlElement {
  const owners = descendants(configuration).filter(({ name, attributes }) =>
    "id" in attributes && name !== "node" && name !== "resource_ref"
  );
  const ids = new Map<XmlElement, string>();
  const taken = new Set<string>();
  const resources = new Map<string, string>();
  for (const kind of [RESOURCES, CONSTRAINTS, /./]) {
    for (const owner of owners.filter((one) => kind.test(one.name) && !ids.has(one))) {
      const name = String(owner.attributes["id"]);
      const wanted = toValidXmlName(name);
      let id = wanted;
      for (let count = 1; taken.has(id); count++) id = `${wanted}-${count}`;
      taken.add(id);
      ids.set(owner, id);
      if (kind === RESOURCES) resources.set(name, id);
    }
  }
  const copy = (original: XmlElement): XmlElement => {
    const attributes = { ...original.attributes };
    for (const key of original.name === "resource_ref" ? ["id"] : REFERENCES) {
      if (!(key in attributes)) continue;
      attributes[key] = String(attributes[key]).replace(/[^,]+/g, (id) => resources.get(id) ?? id);
    }
    const id = ids.get(original);
    if (id !== undefined) attributes["id"] = id;
    return { name: original.name, attributes, children: original.children.map(copy) };
  };
  return copy(configuration);
}
