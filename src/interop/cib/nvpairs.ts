/**
 * Merges sets of name-value pairs (`instance_attributes`, `meta_attributes`, …) in order of
 * precedence.
 */
import { holds, type RuleContext } from "../../engine/scheduler/mod.ts";
import { childrenOf, type Element } from "./element.ts";
import type { Reading } from "./reading.ts";
import { readRules } from "./rule_element.ts";
import { readScore } from "./value.ts";

export type Pairs = Map<string, string>;

export interface PairsSpec {
  /** The element name of the sets, such as `meta_attributes`. */
  readonly sets: string;
  /** If true, a value replaces an existing value of the same name. */
  readonly overwrite?: boolean;
  /** The id of a set that comes first, whatever its score. */
  readonly first?: string;
}

/** The node, resource and operation that the rules of a set are evaluated against. */
export type PairsContext = Omit<RuleContext, "now">;
const NOTHING: PairsContext = { attributes: null };

/**
 * Adds the pairs from the sets of `element` to `into`. Sets are processed by descending score, and
 * in reverse document order if their scores are equal. An existing name keeps its value unless
 * `overwrite` is set. The value `#default` removes the name.
 */
export function addPairs(
  reading: Reading,
  element: Element | null,
  spec: PairsSpec,
  into: Pairs,
  context: PairsContext = NOTHING,
): Pairs {
  for (const set of sortedSets(reading, element, spec)) {
    const rule = readRules(reading, set);
    if (rule !== null && !holds(rule, { ...context, now: reading.now })) continue;
    for (const pair of pairsOf(set)) addPair(reading, pair, into, spec.overwrite ?? false);
  }
  return into;
}

/** Returns the sets of `element` in processing order, without evaluating their rules. */
export function sortedSets(
  reading: Reading,
  element: Element | null,
  { sets, first, overwrite = false }: PairsSpec,
): readonly Element[] {
  const found = childrenOf(element, sets).flatMap((set) => reading.resolve(set) ?? []);
  if (found.length < 2) return found;
  const scored = found.reverse().map((set) => ({ set, score: readScore(set.attributes["score"]) }));
  const direction = overwrite ? -1 : 1;
  scored.sort((one, other) => direction * (other.score - one.score));
  const sorted = scored.map(({ set }) => set);
  const leader = sorted.findIndex((set) => first !== undefined && set.attributes["id"] === first);
  if (leader > 0) sorted.unshift(...sorted.splice(leader, 1));
  return sorted;
}

/** Returns the `nvpair` elements of a set. Very old CIBs wrap them in an `attributes` element. */
export function pairsOf(set: Element): readonly Element[] {
  const inner = set.children[0]?.name === "attributes" ? set.children[0] : set;
  return childrenOf(inner, "nvpair");
}

function addPair(reading: Reading, pair: Element, into: Pairs, overwrite: boolean): void {
  const source = reading.resolve(pair);
  const name = pair.attributes["name"] ?? source?.attributes["name"];
  const value = pair.attributes["value"] ?? source?.attributes["value"];
  if (name === undefined || value === undefined) return;
  if (value.toLowerCase() === "#default") into.delete(name);
  else if (overwrite || !into.has(name)) into.set(name, value);
}
