/** Conditions on a node's attributes, the time, a resource or an operation (Pacemaker: rules). */
import type { Millis } from "../time.ts";

export type Rule =
  | { readonly kind: "all"; readonly of: readonly Rule[] }
  | { readonly kind: "any"; readonly of: readonly Rule[] }
  | AttributeRule
  | DateRule
  | {
    readonly kind: "agent";
    readonly class?: string;
    readonly provider?: string;
    readonly type?: string;
  }
  | { readonly kind: "operation"; readonly name: string; readonly interval?: Millis };

/** A comparison with a node's attribute; `#uname`, `#id`, `#kind`, `#is_dc` are built in. */
export interface AttributeRule {
  readonly kind: "attribute";
  readonly attribute: string;
  readonly operation: "lt" | "gt" | "lte" | "gte" | "eq" | "ne" | "defined" | "not_defined";
  readonly value?: string;
  /**
   * The data type used for the comparison. If it is absent, operators such as `lt` compare
   * numerically if both sides are numbers, and all other comparisons use strings.
   */
  readonly type?: "string" | "integer" | "number" | "version";
  /**
   * Specifies how `value` is interpreted. With "literal", it is the text to compare with. With
   * "param" or "meta", it is the name of the resource parameter or meta attribute that holds that
   * text.
   */
  readonly valueSource?: "literal" | "param" | "meta";
}

/**
 * A condition on the date. `start` and `end` are seconds since 1970, and `spec` has ranges such as
 * `hours: "9-16"`.
 */
export interface DateRule {
  readonly kind: "date";
  readonly operation: "lt" | "gt" | "in_range" | "date_spec";
  readonly start?: number;
  readonly end?: number;
  readonly spec?: Readonly<Record<string, string>>;
}

/** The names of the node attributes that the rule reads. */
export function attributeNamesInRule(rule: Rule): readonly string[] {
  if (rule.kind === "all" || rule.kind === "any") return rule.of.flatMap(attributeNamesInRule);
  return rule.kind === "attribute" ? [rule.attribute] : [];
}
