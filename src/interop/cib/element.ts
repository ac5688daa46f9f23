/** Parses a CIB into XML elements and traverses them. */
import { refuse, type Result } from "../../base/mod.ts";
import { childOf, type Element, parseXml as parse } from "../../base/xml/mod.ts";

export { childOf, childrenOf, type Element, type XmlPosition } from "../../base/xml/mod.ts";

/** Returns the root element, or an error message with line and column. Text nodes are ignored. */
export function parseXml(xml: string): Result<Element, string> {
  const root = parse(xml);
  return root.ok ? root : refuse(`Cannot read the CIB: ${root.problem}`);
}

/** Follows a path of child element names. Null if an element on the path is missing. */
export const elementAtPath = (
  element: Element | null,
  ...names: readonly string[]
): Element | null => names.reduce<Element | null>(childOf, element);

export function* descendantsOf(element: Element): Iterable<Element> {
  for (const child of element.children) {
    yield child;
    yield* descendantsOf(child);
  }
}
