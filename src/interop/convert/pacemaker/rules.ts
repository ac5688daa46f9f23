/** Converts `rule` elements to the rule syntax of cluster.toml. */
import { type CibReadContext, readCibRule, type XmlElement } from "../../cib/mod.ts";
import { parseRule, printRule } from "../../../config/mod.ts";
import type { Rule } from "../../../model/mod.ts";
import type { PacemakerNode } from "./nodes.ts";

export type LocationNodeOrRule =
  | { readonly kind: "node"; readonly node: string }
  | { readonly kind: "rule"; readonly text: string };

/**
 * Converts a Pacemaker location rule. A rule that only tests `#uname eq NODE` becomes that node's
 * name, and any other rule becomes rule text. Returns null if cluster.toml cannot express the rule.
 */
export function convertLocationRule(
  reading: CibReadContext,
  element: XmlElement,
  nodes: readonly PacemakerNode[],
): LocationNodeOrRule | null {
  const rule = simplify(readCibRule(reading, element, null), nodes);
  if (rule === null) return null;
  if (
    rule.kind === "attribute" && rule.attribute === "#uname" && rule.operation === "eq" &&
    rule.valueSource === undefined
  ) return { kind: "node", node: rule.value ?? "" };
  const text = printRule(rule);
  return parseRule(text).ok ? { kind: "rule", text } : null;
}

/**
 * Simplifies a rule, or returns null if cluster.toml cannot express it. A rule with a single child
 * is replaced by that child. A date range with only one bound becomes `lt` or `gt`.
 */
function simplify(rule: Rule, nodes: readonly PacemakerNode[]): Rule | null {
  switch (rule.kind) {
    case "agent":
    case "operation":
      return null;
    case "attribute":
      // hb identifies nodes by name, so `#id` becomes `#uname`.
      if (rule.attribute === "#id") {
        const name = nodes.find(({ id }) => id === rule.value)?.name ?? rule.value;
        return simplify({
          ...rule,
          attribute: "#uname",
          ...(name === undefined ? {} : { value: name }),
        }, []);
      }
      // cluster.toml cannot express a comparison without a value. Only `defined` and `not_defined`
      // need none.
      return rule.value === undefined && !rule.operation.endsWith("defined") ? null : rule;
    case "date": {
      const { operation, start, end } = rule;
      if (operation === "date_spec") {
        if (rule.spec === undefined) return null;
        const { id: _, ...spec } = rule.spec;
        return { ...rule, spec };
      }
      if (operation === "lt") return end === undefined ? null : rule;
      if (operation === "gt") return start === undefined ? null : rule;
      if (start === undefined && end === undefined) return null;
      if (start === undefined) return { ...rule, operation: "lt" };
      return end === undefined ? { ...rule, operation: "gt" } : rule;
    }
    case "all":
    case "any": {
      const of = rule.of.map((part) => simplify(part, nodes));
      const known = of.filter((part) => part !== null);
      const [only] = known;
      if (known.length < of.length || only === undefined) return null;
      return known.length === 1 ? only : { ...rule, of: known };
    }
  }
}
