/** `rule` elements → the text that cluster.toml has for them. */
import { type Element, type Reading, readRule } from "../../cib/mod.ts";
import { parseRule, printRule } from "../../../config/mod.ts";
import type { Rule } from "../../../model/mod.ts";
import type { OldNode } from "./nodes.ts";

export type Where =
  | { readonly kind: "node"; readonly node: string }
  | { readonly kind: "rule"; readonly text: string };

/** Null: cluster.toml cannot say it. */
export function whereOf(
  reading: Reading,
  element: Element,
  nodes: readonly OldNode[],
): Where | null {
  const rule = plain(readRule(reading, element, null), nodes);
  if (rule === null) return null;
  if (
    rule.kind === "attribute" && rule.attribute === "#uname" && rule.operation === "eq" &&
    rule.valueSource === undefined
  ) return { kind: "node", node: rule.value ?? "" };
  const text = printRule(rule);
  return parseRule(text).ok ? { kind: "rule", text } : null;
}

/** Without brackets around one, and with ranges of time that have two ends; null: it has no words. */
function plain(rule: Rule, nodes: readonly OldNode[]): Rule | null {
  switch (rule.kind) {
    case "agent":
    case "operation":
      return null;
    case "attribute":
      // A node's id is its name here.
      if (rule.attribute === "#id") {
        const name = nodes.find(({ id }) => id === rule.value)?.name ?? rule.value;
        return plain({
          ...rule,
          attribute: "#uname",
          ...(name === undefined ? {} : { value: name }),
        }, []);
      }
      // What has no value to be compared with never holds.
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
      const of = rule.of.map((part) => plain(part, nodes));
      const known = of.filter((part) => part !== null);
      const [only] = known;
      if (known.length < of.length || only === undefined) return null;
      return known.length === 1 ? only : { ...rule, of: known };
    }
  }
}
