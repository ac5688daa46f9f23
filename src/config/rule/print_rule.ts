/** Formats a rule as the expression text that `parseRule` reads. */
import { assert } from "../../base/mod.ts";
import type { AttributeRule, DateRule, Rule } from "../../model/mod.ts";
import { formatRuleDate } from "./rule_dates.ts";
import { RULE_KEYWORDS } from "./rule_text.ts";

export function printRule(rule: Rule): string {
  switch (rule.kind) {
    case "any":
      return rule.of.map((part) => part.kind === "any" ? bracket(part) : printRule(part))
        .join(" or ");
    case "all":
      return rule.of.map((part) =>
        part.kind === "any" || part.kind === "all" ? bracket(part) : printRule(part)
      ).join(" and ");
    case "attribute":
      return printAttribute(rule);
    case "date":
      return printDateRule(rule);
    case "agent":
    case "operation":
      assert(false, "rules of cluster.toml choose nodes, so they ask for attributes and the time");
  }
}

const bracket = (rule: Rule): string => `(${printRule(rule)})`;

function printAttribute({ attribute, operation, value, type, valueSource }: AttributeRule): string {
  const name = word(attribute);
  if (operation === "defined" || operation === "not_defined") return `${operation} ${name}`;
  const comparison = type === undefined ? operation : `${type}:${operation}`;
  const isLiteral = valueSource === undefined || valueSource === "literal";
  return `${name} ${comparison} ${isLiteral ? word(value ?? "") : `${valueSource}:${value ?? ""}`}`;
}

function printDateRule({ operation, start = 0, end = 0, spec = {} }: DateRule): string {
  switch (operation) {
    case "lt":
      return `date lt ${formatRuleDate(end)}`;
    case "gt":
      return `date gt ${formatRuleDate(start)}`;
    case "in_range":
      return `date in ${formatRuleDate(start)} to ${formatRuleDate(end)}`;
    case "date_spec":
      return Object.entries(spec).map(([unit, range]) => `${unit} ${range}`).join(" ");
  }
}

/** Quotes the text if the parser could mistake it for a keyword or other syntax. */
const word = (text: string): string =>
  /^[^\s()"'\\]+$/.test(text) && !RULE_KEYWORDS.includes(text) && !/^(param|meta):/.test(text)
    ? text
    : `'${text.replaceAll(/['\\]/g, "\\$&")}'`;
