/**
 * Merges sets of name-value pairs (`instance_attributes`, `meta_attributes`, …) in order of
 * precedence.
 */
import { evaluateRule, type RuleEvaluationContext } from "../../engine/scheduler/mod.ts";
import { childElementsNamed, type XmlElement } from "./element.ts";
import type { CibReadContext } from "./reading.ts";
import { readCibRules } from "./rule_element.ts";
import { readCibScore } from "./value.ts";

export type NvPairs = Map<string, string>;

export interface NvSetSelector {
  /** The element name of the sets, such as `meta_attributes`. */
  readonly sets: string;
  /** If true, a value replaces an existing value of the same name. */
  readonly overwrite?: boolean;
  /** The id of the attribute set to process first, regardless of its score. */
  readonly first?: string;
}

/** The node, resource and operation that the rules of a set are evaluated against. */
export type NvSetRuleContext = Omit<RuleEvaluationContext, "now">;
const NOTHING: NvSetRuleContext = { attributes: null };

/**
 * Merges the name-value pairs from the attribute sets of `element` into the map `into`. Processes
 * the sets by descending score, and sets with equal scores in reverse document order. A name that
 * is already in the map keeps its value, unless `spec.overwrite` is set. The value `#default`
 * removes the name.
 */
export function mergeNvSets(
  reading: CibReadContext,
  element: XmlElement | null,
  spec: NvSetSelector,
  into: NvPairs,
  context: NvSetRuleContext = NOTHING,
): NvPairs {
  for (const set of sortedNvSets(reading, element, spec)) {
    const rule = readCibRules(reading, set);
    if (rule !== null && !evaluateRule(rule, { ...context, now: reading.now })) continue;
    for (const pair of nvpairElementsOf(set)) addPair(reading, pair, into, spec.overwrite ?? false);
  }
  return into;
}

/** Returns the sets of `element` in processing order, without evaluating their rules. */
export function sortedNvSets(
  reading: CibReadContext,
  element: XmlElement | null,
  { sets, first, overwrite = false }: NvSetSelector,
): readonly XmlElement[] {
  const found = childElementsNamed(element, sets).flatMap((set) => reading.resolve(set) ?? []);
  if (found.length < 2) return found;
  const scored = found.reverse().map((set) => ({
    set,
    score: readCibScore(set.attributes["score"]),
  }));
  const direction = overwrite ? -1 : 1;
  scored.sort((one, other) => direction * (other.score - one.score));
  const sorted = scored.map(({ set }) => set);
  const leader = sorted.findIndex((set) => first !== undefined && set.attributes["id"] === first);
  if (leader > 0) sorted.unshift(...sorted.splice(leader, 1));
  return sorted;
}

/** Returns the `nvpair` elements of a set. Very old CIBs wrap them in an `attributes` element. */
export function nvpairElementsOf(set: XmlElement): readonly XmlElement[] {
  const inner = set.children[0]?.name === "attributes" ? set.children[0] : set;
  return childElementsNamed(inner, "nvpair");
}

function addPair(
  reading: CibReadContext,
  pair: XmlElement,
  into: NvPairs,
  overwrite: boolean,
): void {
  const source = reading.resolve(pair);
  const name = pair.attributes["name"] ?? source?.attributes["name"];
  const value = pair.attributes["value"] ?? source?.attributes["value"];
  if (name === undefined || value === undefined) return;
  if (value.toLowerCase() === "#default") into.delete(name);
  else if (overwrite || !into.has(name)) into.set(name, value);
}
