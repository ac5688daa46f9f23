/** Completes a primitive with the definition of its resource template. */
import { childElementsNamed, firstChildElementNamed, type XmlElement } from "./element.ts";
import type { CibReadContext } from "./reading.ts";
import { readCibRole } from "./value.ts";

/** Returns a primitive without a template unchanged. Null if the template does not exist. */
export function expandTemplate(
  reading: CibReadContext,
  element: XmlElement,
  resources: XmlElement | null,
): XmlElement | null {
  const { id = "", template: name } = element.attributes;
  if (name === undefined) return element;
  const template = childElementsNamed(resources, "template")
    .find(({ attributes }) => attributes["id"] === name);
  if (template === undefined) {
    reading.warn(element, `is ignored: template ${name} does not exist`, "unknownReference");
    return null;
  }
  // The primitive's attribute sets come last, so they win at equal scores.
  const children = [...template.children, ...element.children];
  const own = firstChildElementNamed(element, "operations");
  const inherited = firstChildElementNamed(template, "operations");
  return {
    name: element.name,
    attributes: { ...template.attributes, id },
    children: own === null || inherited === null ? children : [
      ...children.filter((child) => child !== own && child !== inherited),
      withInherited(own, inherited),
    ],
  };
}

/** An operation of the primitive replaces those of the template with the same name and role. */
function withInherited(own: XmlElement, inherited: XmlElement): XmlElement {
  const replaced = new Set(own.children.map(purposeOf));
  const kept = inherited.children.filter((operation) => !replaced.has(purposeOf(operation)));
  return { ...own, children: [...own.children, ...kept] };
}

function purposeOf({ attributes: { name, role = "Started" } }: XmlElement): string {
  const isPlain = ["started", "unpromoted"].includes(readCibRole(role) ?? "");
  return `${name} ${isPlain ? "" : role}`;
}
