/** Evaluates the rules of location constraints and of a CIB's attribute sets. */
import type { AttributeRule, DateRule, Millis, Rule } from "../../model/mod.ts";
import { matchesDateSpec } from "./date_spec.ts";

export interface AgentClassProviderType {
  readonly class: string;
  readonly provider: string | null;
  readonly type: string;
}

/** The facts that a rule can test. A condition on a node, agent or operation needs that fact. */
export interface RuleEvaluationContext {
  /** Seconds since 1970. */
  readonly now: number;
  /** The node's attributes. Null without a node. */
  readonly attributes: ReadonlyMap<string, string> | null;
  readonly params?: ReadonlyMap<string, string>;
  readonly meta?: ReadonlyMap<string, string>;
  readonly agent?: AgentClassProviderType;
  readonly operation?: { readonly name: string; readonly interval: Millis };
}

export function evaluateRule(rule: Rule, context: RuleEvaluationContext): boolean {
  const { agent, operation } = context;
  switch (rule.kind) {
    case "all":
      return rule.of.every((part) => evaluateRule(part, context));
    case "any":
      return rule.of.some((part) => evaluateRule(part, context));
    case "attribute":
      return matchesAttribute(rule, context);
    case "date":
      return matchesDate(rule, context.now);
    case "agent":
      // An omitted class or type matches any. An omitted provider matches only an agent without one.
      return agent !== undefined && (rule.provider ?? null) === agent.provider &&
        (rule.class ?? agent.class) === agent.class && (rule.type ?? agent.type) === agent.type;
    case "operation":
      return operation?.name === rule.name &&
        (rule.interval === undefined || rule.interval === operation.interval);
  }
}

function matchesDate({ operation, start, end, spec = {} }: DateRule, now: number): boolean {
  switch (operation) {
    case "gt":
      return now > (start ?? Infinity);
    case "lt":
      return now < (end ?? -Infinity);
    case "in_range":
      return (start ?? end) !== undefined && now >= (start ?? now) && now <= (end ?? now);
    case "date_spec":
      return matchesDateSpec(spec, now);
  }
}

/** The signs of a comparison that satisfy each operator. */
const SIGNS = { lt: [-1], lte: [-1, 0], eq: [0], ne: [-1, 1], gte: [0, 1], gt: [1] };

function matchesAttribute(rule: AttributeRule, context: RuleEvaluationContext): boolean {
  if (context.attributes === null) return false;
  const { operation } = rule;
  const actual = context.attributes.get(rule.attribute);
  if (operation === "defined") return actual !== undefined;
  if (operation === "not_defined") return actual === undefined;
  const wanted = operandOf(rule, context);
  // A missing value equals only another missing value, and has no order.
  if (actual === undefined || wanted === undefined) {
    return operation === (actual === wanted ? "eq" : "ne");
  }
  const numeric = `${actual}${wanted}`.includes(".") ? "number" : "integer";
  const type = rule.type ?? (operation === "eq" || operation === "ne" ? "string" : numeric);
  return SIGNS[operation].includes(COMPARE[type](actual, wanted));
}

function operandOf(rule: AttributeRule, context: RuleEvaluationContext): string | undefined {
  const { value, valueSource = "literal" } = rule;
  if (!value) return undefined;
  if (valueSource === "literal") return value;
  return (valueSource === "param" ? context.params : context.meta)?.get(value);
}

type Compare = (one: string, other: string) => number;

const sign = <T>(one: T, other: T): number => one < other ? -1 : one > other ? 1 : 0;

const compareTexts: Compare = (one, other) => sign(one.toLowerCase(), other.toLowerCase());

/** Compares the numbers with which both texts begin, or the texts if one has no number. */
const compareParsed = (parse: (text: string) => number): Compare => (one, other) => {
  const [a, b] = [parse(one), parse(other)];
  return Number.isNaN(a) || Number.isNaN(b) ? compareTexts(one, other) : sign(a, b);
};

const COMPARE: Record<NonNullable<AttributeRule["type"]>, Compare> = {
  string: compareTexts,
  integer: compareParsed((text) => parseInt(text, 10)),
  // `parseFloat` would read the score "Infinity" as a number, but not "INFINITY".
  number: compareParsed((text) => parseFloat(text.toLowerCase())),
  version: compareVersions,
};

/** Returns -1, 0 or 1. Null is older than any version, and "1" is older than "1.0". */
export function compareVersions(one: string | null, other: string | null): number {
  if (one === null || other === null) return sign(one !== null, other !== null);
  const parts = (version: string) => version.split(".").map((part) => parseInt(part, 10) || 0);
  const [a, b] = [parts(one), parts(other)];
  const signs = (a.length > b.length ? a : b).map((_, at) => sign(a[at] ?? -1, b[at] ?? -1));
  return signs.find((each) => each !== 0) ?? 0;
}
