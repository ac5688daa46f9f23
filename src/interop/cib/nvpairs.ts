/** Reads attribute sets, such as `meta_attributes`, which give values to names. */
import { evaluateRule, type RuleEvaluationContext } from "../../engine/scheduler/mod.ts";
import { childElementsNamed, firstChildElementNamed, type XmlElement } from "./element.ts";
import type { CibReadContext } from "./reading.ts";
import { readCibRules } from "./rule_element.ts";
import { readCibScore } from "./value.ts";

export type NvPairs = Map<string, string>;

/** The node, resource and operation that the rules of a set can test. */
export type NvSetRuleContext = Omit<RuleEvaluationContext, "now">;

export interface NvSetSelector {
  /** The element name of the sets. */
  readonly sets: string;
  /** The last value of a name counts, instead of the first. */
  readonly overwrite?: boolean;
  /** The id of a set that is read first, whatever its score. */
  readonly first?: string;
}

/** Very old CIBs wrap the pairs in an `attributes` element. */
export const nvpairElementsOf = (set: XmlElement): readonly XmlElement[] =>
  childElementsNamed(firstChildElementNamed(set, "attributes") ?? set, "nvpair");

/** The sets in reading order: the highest score wins, and equal scores are read from the end. */
export function sortedNvSets(
  reading: CibReadContext,
  element: XmlElement | null,
  { sets, first, overwrite }: NvSetSelector,
): readonly XmlElement[] {
  const rank = ({ attributes: { id, score } }: XmlElement): number =>
    id !== undefined && id === first
      ? -Number.MAX_VALUE
      : readCibScore(score) * (overwrite ? 1 : -1);
  return childElementsNamed(element, sets).flatMap((set) => reading.resolve(set) ?? [])
    .reverse().sort((one, other) => rank(one) - rank(other));
}

/** Adds the pairs of the sets whose rules hold to `into`. The value `#default` removes a name. */
export function mergeNvSets(
  reading: CibReadContext,
  element: XmlElement | null,
  spec: NvSetSelector,
  into: NvPairs,
  context: NvSetRuleContext = { attributes: null },
): NvPairs {
  const pairs = sortedNvSets(reading, element, spec)
    .filter((set) => rulesHold(reading, set, context)).flatMap(nvpairElementsOf);
  for (const pair of pairs) {
    const { name, value } = { ...reading.resolve(pair)?.attributes, ...pair.attributes };
    if (name === undefined || value === undefined) continue;
    if (value.toLowerCase() === "#default") into.delete(name);
    else if (spec.overwrite || !into.has(name)) into.set(name, value);
  }
  return into;
}

/** True if the element has no rules, or if one of them is true. */
export function rulesHold(
  reading: CibReadContext,
  element: XmlElement,
  context: NvSetRuleContext,
): boolean {
  const rule = readCibRules(reading, element);
  return rule === null || evaluateRule(rule, { ...context, now: reading.now });
}
