/** Builders for the elements that several sections of the CIB use. */
import type { Element } from "../../../base/xml/mod.ts";
import type { Pairs } from "../pacemaker_terms.ts";
import { type Attributes, listUnlessEmpty, nvpairs } from "../xml.ts";

/**
 * Builds a set of name-value pairs, such as `meta_attributes`. Returns no element if there are no
 * pairs.
 */
export const pairSet = (kind: string, owner: string, pairs: Pairs): readonly Element[] =>
  listUnlessEmpty(kind, { id: `${owner}-${kind}` }, nvpairs(`${owner}-${kind}`, pairs));

/** Omits the entries that are null or undefined. */
export const definedPairs = (
  values: Readonly<Record<string, string | number | boolean | null | undefined>>,
): Pairs =>
  Object.entries(values).flatMap(([name, value]) =>
    value === null || value === undefined ? [] : [[name, String(value)] as const]
  );

export const defined = (values: Parameters<typeof definedPairs>[0]): Attributes =>
  Object.fromEntries(definedPairs(values));

/** Returns null for a default value, so that `definedPairs` omits it. */
export const unless = <Value>(usual: Value, value: Value): Value | null =>
  value === usual ? null : value;
