/**
 * A recursive-descent parser for rules in crmsh's syntax, such as
 * `pingd lt 1 or not_defined pingd`.
 *
 *     any := all { "or" all }
 *     all := one { "and" one }
 *     one := "(" any ")"
 *          | ("defined" | "not_defined") ATTRIBUTE
 *          | ATTRIBUTE [TYPE ":"] COMPARISON (VALUE | "param:" NAME | "meta:" NAME)
 *          | "date" ("lt" | "gt") DATE
 *          | "date" ("in" | "in_range") DATE "to" DATE
 *          | UNIT RANGE { UNIT RANGE }         e.g. hours 9-16 weekdays 1-5
 *
 * A quoted token is never a keyword. A syntax error is reported with its offset.
 */
import { formatSpellingSuggestion, ok, refuse, type Result } from "../../base/mod.ts";
import type { AttributeRule, DateRule, Rule } from "../../model/mod.ts";
import {
  DATE_UNIT_RANGES,
  explainInvalidDateRange,
  isDateUnit,
  parseRuleDate,
} from "./rule_dates.ts";

export interface RuleSyntaxError {
  /** The zero-based offset of the error in the rule's text. */
  readonly offset: number;
  /** A clause that completes the message "Cannot use this rule: …". */
  readonly reason: string;
}

const COMPARISONS = ["lt", "gt", "lte", "gte", "eq", "ne"] as const;
const TYPES = ["string", "integer", "number", "version"] as const;

/** The keywords, which must be quoted to serve as an attribute name or a value. */
export const RULE_KEYWORDS: readonly string[] = [
  "and",
  "or",
  "not",
  "defined",
  "not_defined",
  "date",
  ...Object.keys(DATE_UNIT_RANGES),
];

/** Maps operators from other languages to the keywords that error messages suggest instead. */
const FOREIGN_OPERATORS: ReadonlyMap<string, string> = new Map(Object.entries({
  "=": "eq",
  "==": "eq",
  "!=": "ne",
  "<": "lt",
  ">": "gt",
  "<=": "lte",
  ">=": "gte",
  "&&": "and",
  "||": "or",
  "!": "not_defined, or ne",
}));

/** The maximum nesting depth of parentheses. */
const MAX_DEPTH = 20;

export function parseRule(text: string): Result<Rule, RuleSyntaxError> {
  const words = splitRule(text);
  if (!words.ok) return words;
  const parser = new RuleParser(words.value, text.length);
  try {
    return ok(parser.whole());
  } catch (fault) {
    if (fault instanceof Fault) return refuse(fault.syntaxError);
    throw fault;
  }
}

/** The exception that the parser throws at a syntax error. `parseRule` always catches it. */
class Fault extends Error {
  constructor(readonly syntaxError: RuleSyntaxError) {
    super(syntaxError.reason);
  }
}

class RuleParser {
  readonly #tokens: readonly RuleToken[];
  readonly #end: number;
  #next = 0;
  #depth = 0;

  constructor(words: readonly RuleToken[], end: number) {
    this.#tokens = words;
    this.#end = end;
  }

  whole(): Rule {
    const rule = this.#any();
    const left = this.#peek();
    if (left === null) return rule;
    const meant = left.text === ")" ? 'there is no matching "("' : this.#hint(left);
    this.#fail(left, `expected "and", "or" or the end of the rule, found "${left.text}"; ${meant}`);
  }

  #any(): Rule {
    return this.#joined("or", "any", () => this.#joined("and", "all", () => this.#one()));
  }

  #joined(word: string, kind: "any" | "all", read: () => Rule): Rule {
    const of = [read()];
    while (this.#takes(word)) of.push(read());
    return of.length === 1 && of[0] !== undefined ? of[0] : { kind, of };
  }

  #one(): Rule {
    const word = this.#take("an attribute name");
    if (word.quoted) return this.#comparison(word);
    if (word.text === "(") return this.#bracket(word);
    if (word.text === "defined" || word.text === "not_defined") {
      const { text } = this.#take("an attribute name");
      return { kind: "attribute", operation: word.text, attribute: text };
    }
    if (word.text === "date") return this.#date();
    if (isDateUnit(word.text)) {
      return this.#comparisonFollows() ? this.#comparison(word) : this.#spec(word);
    }
    if (
      RULE_KEYWORDS.includes(word.text) || FOREIGN_OPERATORS.has(word.text) || word.text === ")"
    ) {
      const advice = word.text === "not" || word.text === "!"
        ? '"not" is not supported; use the opposite operator: not_defined for defined, ne ' +
          "for eq, gte for lt"
        : `expected an attribute name, found "${word.text}"`;
      this.#fail(word, advice);
    }
    return this.#comparison(word);
  }

  #bracket(open: RuleToken): Rule {
    if (++this.#depth > MAX_DEPTH) this.#fail(open, "parentheses are nested too deeply");
    const rule = this.#any();
    if (!this.#takes(")")) this.#fail(this.#peek() ?? open, 'a parenthesis is not closed; add ")"');
    this.#depth--;
    return rule;
  }

  #comparison({ text: attribute }: RuleToken): AttributeRule {
    const word = this.#take(`a comparison operator (${COMPARISONS.join(", ")})`);
    const [first = "", second] = word.text.split(":");
    const operation = COMPARISONS.find((known) => known === (second ?? first));
    const type = second === undefined ? undefined : TYPES.find((known) => known === first);
    if (operation === undefined || (second !== undefined && type === undefined)) {
      this.#fail(word, explainComparison(word.text));
    }
    const value = this.#take("a value");
    const source = value.quoted ? null : /^(param|meta):(.+)$/.exec(value.text);
    if (!value.quoted && (value.text === "(" || value.text === ")" || isJoint(value.text))) {
      this.#fail(value, `expected a value, found "${value.text}"; quote it to use it as a value`);
    }
    return {
      kind: "attribute",
      attribute,
      operation,
      value: source?.[2] ?? value.text,
      ...(type === undefined ? {} : { type }),
      ...(source === null ? {} : { valueSource: source[1] as "param" | "meta" }),
    };
  }

  #date(): DateRule {
    const word = this.#take('"lt", "gt" or "in"');
    switch (word.text) {
      case "lt":
        return { kind: "date", operation: "lt", end: this.#moment() };
      case "gt":
        return { kind: "date", operation: "gt", start: this.#moment() };
      case "in":
      case "in_range": {
        const start = this.#moment();
        if (!this.#takes("to")) this.#fail(this.#peek(), 'expected "to" between the two dates');
        const last = this.#peek();
        const end = this.#moment();
        if (end <= start) this.#fail(last, "the end date must be after the start date");
        return { kind: "date", operation: "in_range", start, end };
      }
      default:
        this.#fail(
          word,
          `expected lt, gt or in after date, found "${word.text}"${this.#meant(word)}`,
        );
    }
  }

  #moment(): number {
    const word = this.#take("a date");
    const moment = parseRuleDate(word.text);
    if (moment !== null) return moment;
    this.#fail(
      word,
      `"${word.text}" is not a valid date; write 2026-01-31, or 2026-01-31T16:30:00Z to ` +
        "include the time",
    );
  }

  #spec(first: RuleToken): DateRule {
    const spec: Record<string, string> = {};
    let unit: RuleToken = first;
    while (true) {
      const range = this.#take(
        `a range, e.g. ${unit.text} ${DATE_UNIT_RANGES[unit.text]?.join("-")}`,
      );
      const reason = explainInvalidDateRange(unit.text, range.text);
      if (reason !== null) this.#fail(range, reason);
      if (spec[unit.text] !== undefined) this.#fail(unit, `${unit.text} is specified twice`);
      spec[unit.text] = range.text;
      const next = this.#peek();
      if (next === null || next.quoted || !isDateUnit(next.text)) break;
      unit = this.#take("");
    }
    return { kind: "date", operation: "date_spec", spec };
  }

  /**
   * Returns true if the next token is a comparison operator. The parser uses this to tell an
   * attribute named `hours`, as in `hours eq 5`, from the date unit in `hours 9-16`.
   */
  #comparisonFollows(): boolean {
    const operation = this.#peek()?.text.split(":").at(-1) ?? "";
    return COMPARISONS.some((known) => known === operation);
  }

  #peek(): RuleToken | null {
    return this.#tokens[this.#next] ?? null;
  }

  #takes(text: string): boolean {
    const word = this.#peek();
    if (word === null || word.quoted || word.text !== text) return false;
    this.#next++;
    return true;
  }

  #take(expected: string): RuleToken {
    const word = this.#peek();
    if (word === null) this.#fail(null, `the rule is incomplete; expected ${expected}`);
    this.#next++;
    return word;
  }

  #hint(word: RuleToken): string {
    const meant = this.#meant(word);
    if (meant !== "") return meant.slice(2);
    return word.text === "(" || RULE_KEYWORDS.includes(word.text)
      ? 'write "and" or "or" before it'
      : "quote a value that contains spaces";
  }

  #meant({ text }: RuleToken): string {
    const meant = FOREIGN_OPERATORS.get(text);
    return meant === undefined
      ? formatSpellingSuggestion(text, ["and", "or", "lt", "gt", "in"])
      : `; write ${meant}`;
  }

  #fail(at: RuleToken | null, reason: string): never {
    throw new Fault({ offset: at?.at ?? this.#end, reason });
  }
}

const isJoint = (text: string): boolean => text === "and" || text === "or";

function explainComparison(text: string): string {
  const meant = FOREIGN_OPERATORS.get(text);
  if (meant !== undefined) return `"${text}" is not a comparison operator; write ${meant}`;
  const [type = "", operation] = text.split(":");
  const isType = operation === undefined || TYPES.some((known) => known === type);
  return isType
    ? `"${text}" is not a comparison operator ` +
      `(${COMPARISONS.join(", ")})${formatSpellingSuggestion(operation ?? type, COMPARISONS)}`
    : `"${type}" is not a type (${TYPES.join(", ")})${formatSpellingSuggestion(type, TYPES)}`;
}

export interface RuleToken {
  readonly text: string;
  /** The token's zero-based offset in the rule. */
  readonly at: number;
  readonly quoted: boolean;
}

const BARE = /[^\s()"']+/y;

/**
 * Splits a rule into tokens. Each parenthesis is a token, and inside quotes a backslash escapes the
 * next character.
 */
function splitRule(text: string): Result<readonly RuleToken[], RuleSyntaxError> {
  const words: RuleToken[] = [];
  for (let at = 0; at < text.length;) {
    const character = text[at] ?? "";
    if (/\s/.test(character)) at++;
    else if (character === "(" || character === ")") {
      words.push({ text: character, at: at++, quoted: false });
    } else if (character === '"' || character === "'") {
      const quoted = readQuoted(text, at);
      if (quoted === null) return refuse({ offset: at, reason: "a quote is not closed" });
      words.push({ text: quoted.value, at, quoted: true });
      at = quoted.end;
    } else {
      BARE.lastIndex = at;
      const bare = BARE.exec(text)?.[0] ?? character;
      words.push({ text: bare, at, quoted: false });
      at += bare.length;
    }
  }
  return ok(words);
}

function readQuoted(text: string, start: number): { value: string; end: number } | null {
  const quote = text[start];
  let value = "";
  for (let at = start + 1; at < text.length; at++) {
    if (text[at] === quote) return { value, end: at + 1 };
    if (text[at] === "\\") at++;
    value += text[at] ?? "";
  }
  return null;
}
