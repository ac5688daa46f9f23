/** Builds and prints XML in the style of Pacemaker's tools. */
import type { XmlElement } from "../../base/xml/mod.ts";
import { escapeUnprintable } from "../../base/mod.ts";

export type XmlAttributeValues = Readonly<Record<string, string | number | boolean>>;

export const buildXmlElement = (
  name: string,
  attributes: XmlAttributeValues = {},
  children: readonly XmlElement[] = [],
): XmlElement => ({
  name,
  attributes: Object.fromEntries(
    Object.entries(attributes).map(([key, value]) => [key, String(value)]),
  ),
  children,
});

/**
 * Returns a list with one element that has these children, or an empty list if there are no
 * children.
 */
export const elementIfHasChildren = (
  name: string,
  attributes: XmlAttributeValues,
  children: readonly XmlElement[],
): readonly XmlElement[] =>
  children.length === 0 ? [] : [buildXmlElement(name, attributes, children)];

/** Builds `<nvpair id="ID-NAME" name="NAME" value="VALUE"/>` for each pair. */
export const buildNvpairElements = (
  id: string,
  values: readonly (readonly [name: string, value: string])[],
): readonly XmlElement[] =>
  values.map(([name, value]) => buildXmlElement("nvpair", { id: `${id}-${name}`, name, value }));

/** Prints one element per line, because agents parse the output with grep. */
export function printXml(
  { name, attributes, children, text }: XmlElement,
  indent = "",
): readonly string[] {
  const written = Object.entries(attributes)
    .map(([key, value]) => ` ${key}="${escape(value)}"`).join("");
  if (text !== undefined) return [`${indent}<${name}${written}>${escape(text)}</${name}>`];
  if (children.length === 0) return [`${indent}<${name}${written}/>`];
  const inside = children.flatMap((child) => printXml(child, `${indent}  `));
  return [`${indent}<${name}${written}>`, ...inside, `${indent}</${name}>`];
}

/**
 * Escapes text for XML. Tabs and line breaks become character references, because XML parsers
 * normalize them to spaces.
 */
const escape = (text: string): string =>
  escapeUnprintable(
    text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;")
      .replaceAll('"', "&quot;").replace(/[\t\n\r]/g, (blank) => `&#${blank.charCodeAt(0)};`),
  );
