/** A minimal XML tree for building, pruning and printing CIBs. */

export interface XmlTree {
  readonly name: string;
  readonly attributes: Readonly<Record<string, string>>;
  readonly children: readonly XmlTree[];
}

export const xmlElement = (
  name: string,
  attributes: Readonly<Record<string, string | number | undefined>>,
  ...children: readonly (XmlTree | readonly XmlTree[])[]
): XmlTree => ({
  name,
  attributes: Object.fromEntries(
    Object.entries(attributes).flatMap(([key, value]) =>
      value === undefined ? [] : [[key, String(value)]]
    ),
  ),
  children: children.flat(),
});

export function formatXmlTree({ name, attributes, children }: XmlTree, indent = ""): string {
  const given = Object.entries(attributes).map(([key, value]) => ` ${key}="${escape(value)}"`);
  if (children.length === 0) return `${indent}<${name}${given.join("")}/>\n`;
  const inner = children.map((child) => formatXmlTree(child, `${indent}  `)).join("");
  return `${indent}<${name}${given.join("")}>\n${inner}${indent}</${name}>\n`;
}

const escape = (text: string): string =>
  text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll('"', "&quot;");

/**
 * Returns one element named `set` with an `nvpair` for each defined value, or no element if no
 * value is defined.
 */
export function nvpairs(
  set: string,
  id: string,
  values: Readonly<Record<string, string | number | undefined>>,
): readonly XmlTree[] {
  const pairs = Object.entries(values).flatMap(([name, value]) =>
    value === undefined
      ? []
      : [xmlElement("nvpair", { id: `${id}-${name.replaceAll(/[^\w.-]/g, "-")}`, name, value })]
  );
  return pairs.length === 0 ? [] : [xmlElement(set, { id }, pairs)];
}

/** Yields the element and all its descendants, depth first. */
export function* walkXmlTree(root: XmlTree): Iterable<XmlTree> {
  yield root;
  for (const child of root.children) yield* walkXmlTree(child);
}
