/**
 * Expands resources that refer to a `template`. The template's children come first, followed by the
 * resource's own.
 */
import { childElementsNamed, firstChildElementNamed, type XmlElement } from "./element.ts";
import type { CibReadContext } from "./reading.ts";

/**
 * Returns the resource merged with its template, if it has one. Null if the template does not
 * exist.
 */
export function expandTemplate(
  reading: CibReadContext,
  element: XmlElement,
  resources: XmlElement | null,
): XmlElement | null {
  const name = element.attributes["template"];
  if (name === undefined) return element;
  const template = childElementsNamed(resources, "template").find(({ attributes }) =>
    attributes["id"] === name
  );
  if (template === undefined || name === element.attributes["id"]) {
    reading.warn(element, `is ignored: template ${name} does not exist`, "unknownReference");
    return null;
  }
  const operations = mergeOperations(
    firstChildElementNamed(template, "operations"),
    firstChildElementNamed(element, "operations"),
  );
  return {
    name: element.name,
    attributes: { ...template.attributes, id: element.attributes["id"] ?? "" },
    children: [
      ...template.children.filter((child) => child.name !== "operations"),
      ...element.children.filter((child) => child.name !== "operations"),
      ...(operations === null ? [] : [operations]),
    ],
  };
}

/**
 * Merges the operations of a template and a resource. If both define an operation with the same
 * name and role, the resource's applies.
 */
function mergeOperations(theirs: XmlElement | null, own: XmlElement | null): XmlElement | null {
  if (theirs === null || own === null) return own ?? theirs;
  const taken = new Set(own.children.map(keyOf));
  return {
    ...own,
    children: [...own.children, ...theirs.children.filter((one) => !taken.has(keyOf(one)))],
  };
}

function keyOf({ attributes }: XmlElement): string {
  const role = attributes["role"]?.toLowerCase() ?? "started";
  const plain = ["started", "unpromoted", "slave"].includes(role);
  return `${attributes["name"]} ${plain ? "" : attributes["role"]}`;
}
