/** Reads pcs's rule expressions. As in pcs, `and` and `or` have equal precedence. */
import type { XmlElement } from "../../cib/mod.ts";
import { parseNameValueWords, throwPcsError } from "./command_line.ts";
import { buildCibElement } from "./context.ts";

const MAX_TOKENS = 400;

/**
 * Parses a pcs rule expression into a CIB `<rule>` element.
 * @param words the command-line arguments: one for each token, or one with the whole expression.
 */
export function readRuleExpression(words: readonly string[]): XmlElement {
  const tokens = words.length === 1
    ? [...words.join("").matchAll(/"([^"]*)"|'([^']*)'|[()]|[^\s()]+/g)]
      .map(([token, double, single]) => double ?? single ?? token)
    : words.flatMap((word) => word.split(/([()])/)).filter((token) => token !== "");
  if (tokens.length > MAX_TOKENS) throwPcsError(`the rule has more than ${MAX_TOKENS} words`);
  const rule = expression(tokens);
  if (tokens.length > 0) throwPcsError(`invalid rule: unexpected '${tokens[0]}'`);
  return rule.name === "rule" ? rule : buildCibElement("rule", {}, [rule]);
}

function take(tokens: string[], expected: string, pattern: RegExp = /^[^()]/): string {
  return accept(tokens, pattern) ?? throwPcsError(`invalid rule: expected ${expected}`);
}

const accept = (tokens: string[], pattern: RegExp): string | undefined =>
  pattern.test(tokens[0] ?? "") ? tokens.shift() : undefined;

function expression(tokens: string[]): XmlElement {
  let left = term(tokens);
  for (let operator; (operator = accept(tokens, /^(?:and|or)$/));) {
    const before = left.attributes["boolean-op"] === operator ? left.children : [left];
    left = buildCibElement("rule", { "boolean-op": operator }, [...before, term(tokens)]);
  }
  return left;
}

function term(tokens: string[]): XmlElement {
  if (accept(tokens, /^\($/)) {
    const inner = expression(tokens);
    take(tokens, "')'", /^\)$/);
    return inner;
  }
  const first = take(tokens, "an expression");
  if (first === "defined" || first === "not_defined") {
    return buildCibElement("expression", {
      operation: first,
      attribute: take(tokens, "an attribute"),
    });
  }
  if (first === "date-spec") {
    return buildCibElement("date_expression", { operation: "date_spec" }, [
      dateParts("date_spec", tokens),
    ]);
  }
  if (first === "date") return dateExpression(tokens);
  const operation = take(tokens, `a comparison after '${first}'`, /^(?:lte?|gte?|eq|ne)$/);
  const type = accept(tokens, /^(?:string|integer|number|version)$/);
  const value = take(tokens, "a value");
  return buildCibElement("expression", {
    attribute: first,
    operation,
    ...type ? { type } : {},
    value,
  });
}

function dateExpression(tokens: string[]): XmlElement {
  const date = (): string => take(tokens, "a date", /^\d{4}/);
  const operation = take(tokens, "gt, lt or in_range", /^(?:gt|lt|in_range)$/);
  if (operation !== "in_range") {
    return buildCibElement("date_expression", {
      operation,
      [operation === "gt" ? "start" : "end"]: date(),
    });
  }
  const range = { operation, ...tokens[0] === "to" ? {} : { start: date() } };
  take(tokens, "'to'", /^to$/);
  return accept(tokens, /^duration$/)
    ? buildCibElement("date_expression", range, [dateParts("duration", tokens)])
    : buildCibElement("date_expression", { ...range, end: date() });
}

const DATE_PARTS =
  "seconds minutes hours days monthdays weekdays yeardays months weeks years weekyears".split(" ");

function dateParts(name: string, tokens: string[]): XmlElement {
  const words = [take(tokens, "a value such as hours=9-16", /=/)];
  for (let word; (word = accept(tokens, /=/));) words.push(word);
  return buildCibElement(name, Object.fromEntries(parseNameValueWords(words, DATE_PARTS)));
}
