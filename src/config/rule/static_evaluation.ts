/** Evaluates location rules statically, as far as they depend only on node names. */
import type { Rule } from "../../model/mod.ts";

/** Returns whether the rule matches the node, or null if that depends on attributes or the time. */
export function evaluateRuleStatically(rule: Rule, node: string): boolean | null {
  switch (rule.kind) {
    case "all":
      return combine(rule.of, node, false);
    case "any":
      return combine(rule.of, node, true);
    case "attribute": {
      if (rule.attribute !== "#uname" || (rule.valueSource ?? "literal") !== "literal") return null;
      // Like Pacemaker, compare strings case-insensitively.
      const isIt = rule.value?.toLowerCase() === node.toLowerCase();
      if (rule.operation === "eq") return isIt;
      if (rule.operation === "ne") return !isIt;
      if (rule.operation === "defined") return true;
      return rule.operation === "not_defined" ? false : null;
    }
    case "date":
    case "agent":
    case "operation":
      return null;
  }
}

/**
 * Combines rules with "and" or "or". Each rule evaluates to true, false or null (unknown).
 * @param decisive the value that decides the result on its own: false for "and", true for "or".
 */
function combine(rules: readonly Rule[], node: string, decisive: boolean): boolean | null {
  const each = rules.map((rule) => evaluateRuleStatically(rule, node));
  if (each.includes(decisive)) return decisive;
  return each.includes(null) ? null : !decisive;
}

/** Returns the node names that the rule compares with `#uname`. */
export function nodeNamesInRule(rule: Rule): readonly string[] {
  if (rule.kind === "all" || rule.kind === "any") return rule.of.flatMap(nodeNamesInRule);
  const isName = rule.kind === "attribute" && rule.attribute === "#uname" &&
    (rule.operation === "eq" || rule.operation === "ne") && rule.valueSource === undefined;
  return isName ? [rule.value ?? ""] : [];
}
