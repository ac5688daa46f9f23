/** Parses a CIB into XML elements and traverses them. */
import { refuse, type Result } from "../../base/mod.ts";
import { firstChildElementNamed, parseXml as parse, type XmlElement } from "../../base/xml/mod.ts";

export {
  childElementsNamed,
  firstChildElementNamed,
  type XmlElement,
  type XmlPosition,
} from "../../base/xml/mod.ts";

/** Returns the root element, or an error message with line and column. Text nodes are ignored. */
export function parseCibXml(xml: string): Result<XmlElement, string> {
  const root = parse(xml);
  return root.ok ? root : refuse(`Cannot read the CIB: ${root.problem}`);
}

/** Follows a path of child element names. Null if an element on the path is missing. */
export const elementAtPath = (
  element: XmlElement | null,
  ...names: readonly string[]
): XmlElement | null => names.reduce<XmlElement | null>(firstChildElementNamed, element);

export function* descendantsOf(element: XmlElement): Iterable<XmlElement> {
  for (const child of element.children) {
    yield child;
    yield* descendantsOf(child);
  }
}
