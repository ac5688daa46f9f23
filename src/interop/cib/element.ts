/** The elements of a CIB, and ways through them. */
import { refuse, type Result } from "../../base/mod.ts";
import { childOf, type Element, parseXml as parse } from "../../base/xml/mod.ts";

export { childOf, childrenOf, type Element, type Place } from "../../base/xml/mod.ts";

/** The root element, or why there is none: a sentence with line and column. Texts in it mean nothing. */
export function parseXml(xml: string): Result<Element, string> {
  const root = parse(xml);
  return root.ok ? root : refuse(`Cannot read the CIB: ${root.problem}`);
}

/** The element that a path of names leads to; null: there is none. */
export const descend = (element: Element | null, ...names: readonly string[]): Element | null =>
  names.reduce<Element | null>(childOf, element);

export function* descendantsOf(element: Element): Iterable<Element> {
  for (const child of element.children) {
    yield child;
    yield* descendantsOf(child);
  }
}
