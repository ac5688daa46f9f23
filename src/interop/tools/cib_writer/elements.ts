/** Builders for the elements that several sections of the CIB use. */
import type { XmlElement } from "../../../base/xml/mod.ts";
import type { PacemakerNameValuePairs } from "../pacemaker_format.ts";
import { buildNvpairElements, elementIfHasChildren, type XmlAttributeValues } from "../xml.ts";

/**
 * Builds a set of name-value pairs, such as `meta_attributes`. Returns no element if there are no
 * pairs.
 */
export const buildNvpairSetElement = (
  kind: string,
  owner: string,
  pairs: PacemakerNameValuePairs,
): readonly XmlElement[] =>
  elementIfHasChildren(
    kind,
    { id: `${owner}-${kind}` },
    buildNvpairElements(`${owner}-${kind}`, pairs),
  );

/** Converts an object to name-value pairs, omitting the values that are null or undefined. */
export const toNameValuePairs = (
  values: Readonly<Record<string, string | number | boolean | null | undefined>>,
): PacemakerNameValuePairs =>
  Object.entries(values).flatMap(([name, value]) =>
    value === null || value === undefined ? [] : [[name, String(value)] as const]
  );

export const xmlAttributesOmittingUnset = (
  values: Parameters<typeof toNameValuePairs>[0],
): XmlAttributeValues => Object.fromEntries(toNameValuePairs(values));

/**
 * Returns the value, or null if it equals the default, so that `toNameValuePairs` omits it from the
 * CIB.
 */
export const nullIfDefault = <Value>(defaultValue: Value, value: Value): Value | null =>
  value === defaultValue ? null : value;
