import { assert, assertEquals } from "@std/assert";
import fc from "fast-check";
import { printRule } from "../../../src/config/rule/print_rule.ts";
import { parseRule } from "../../../src/config/rule/rule_text.ts";
import type { AttributeRule, Rule } from "../../../src/model/mod.ts";
import { arbitraryRule } from "./arbitrary_rule.ts";

function read(text: string): Rule {
  const parsed = parseRule(text);
  assert(parsed.ok, parsed.ok ? "" : parsed.problem.reason);
  return parsed.value;
}

function faultOf(text: string): string {
  const parsed = parseRule(text);
  assert(!parsed.ok, `${text} was read`);
  return `${parsed.problem.offset}: ${parsed.problem.reason}`;
}

const attribute = (name: string, operation: "lt" | "eq", value: string): AttributeRule => ({
  kind: "attribute",
  attribute: name,
  operation,
  value,
});

Deno.test("parseRule parses the common pingd connectivity rule", () => {
  assertEquals(read("pingd lt 1 or not_defined pingd"), {
    kind: "any",
    of: [
      attribute("pingd", "lt", "1"),
      { kind: "attribute", operation: "not_defined", attribute: "pingd" },
    ],
  });
});

Deno.test('in a rule, "and" binds tighter than "or", and parentheses override that precedence', () => {
  const [a, b, c] = [
    attribute("a", "eq", "1"),
    attribute("b", "eq", "2"),
    attribute("c", "eq", "3"),
  ];
  assertEquals(read("a eq 1 or b eq 2 and c eq 3"), {
    kind: "any",
    of: [a, { kind: "all", of: [b, c] }],
  });
  assertEquals(read("(a eq 1 or b eq 2) and c eq 3"), {
    kind: "all",
    of: [{ kind: "any", of: [a, b] }, c],
  });
  assertEquals(read("((a eq 1))"), a);
});

Deno.test("a comparison in a rule can specify a type, and can take its value from a resource parameter", () => {
  assertEquals(read("kernel version:lt 5.10"), {
    ...attribute("kernel", "lt", "5.10"),
    type: "version",
  });
  assertEquals(read("memory number:lt param:memory"), {
    ...attribute("memory", "lt", "memory"),
    type: "number",
    valueSource: "param",
  });
  assertEquals(read("site eq 'param:x'"), attribute("site", "eq", "param:x"));
});

Deno.test("a date in a rule can have a time and a time zone, and defaults to UTC", () => {
  const day = Date.UTC(2026, 0, 31) / 1000;
  const end = (text: string) => {
    const rule = read(`date lt ${text}`);
    return rule.kind === "date" ? rule.end : null;
  };
  assertEquals(end("2026-01-31"), day);
  assertEquals(end("2026-01-31T16:30Z"), day + 16.5 * 3600);
  assertEquals(end("2026-01-31T16:30:05"), day + 16.5 * 3600 + 5);
  assertEquals(end("2026-01-31T00:00:00+02:00"), day - 7200);
  assertEquals(end("2026-01-31T00:00:00-00:30"), day + 1800);
  assertEquals(read("date in 2026-01-31 to 2026-02-01"), {
    kind: "date",
    operation: "in_range",
    start: day,
    end: day + 86_400,
  });
});

Deno.test("in a rule, consecutive ranges such as hours 9-16 weekdays 1-5 are parsed as one date_spec", () => {
  assertEquals(read("hours 9-16 weekdays 1-5"), {
    kind: "date",
    operation: "date_spec",
    spec: { hours: "9-16", weekdays: "1-5" },
  });
  assertEquals(read("hours lt 5"), attribute("hours", "lt", "5"));
});

Deno.test("a syntax error in a rule is reported with its offset and a correction", () => {
  const faults = [
    "",
    "pingd",
    "pingd <= 1",
    "pingd lst 1",
    "pingd numbr:lt 1",
    "pingd lt",
    "pingd lt 1 not_defined pingd",
    "pingd lt 1 && defined pingd",
    "not defined pingd",
    "(pingd lt 1",
    "pingd lt 1)",
    "site eq new york",
    "date gt 2026-02-30",
    "date in 2026-02-01 to 2026-01-01",
    "date is 2026-02-01",
    "hours 9-25",
    "hours 9-16 hours 17",
    "weekdays mon-fri",
    "site eq 'new york",
    "(".repeat(50),
  ];
  assertEquals(faults.map(faultOf), [
    "0: the rule is incomplete; expected an attribute name",
    "5: the rule is incomplete; expected a comparison operator (lt, gt, lte, gte, eq, ne)",
    '6: "<=" is not a comparison operator; write lte',
    '6: "lst" is not a comparison operator (lt, gt, lte, gte, eq, ne); did you mean "lt"?',
    '6: "numbr" is not a type (string, integer, number, version); did you mean "number"?',
    "8: the rule is incomplete; expected a value",
    '11: expected "and", "or" or the end of the rule, found "not_defined"; write "and" or ' +
    '"or" before it',
    '11: expected "and", "or" or the end of the rule, found "&&"; write and',
    '0: "not" is not supported; use the opposite operator: not_defined for defined, ne for ' +
    "eq, gte for lt",
    '0: a parenthesis is not closed; add ")"',
    '10: expected "and", "or" or the end of the rule, found ")"; there is no matching "("',
    '12: expected "and", "or" or the end of the rule, found "york"; quote a value that ' +
    "contains spaces",
    '8: "2026-02-30" is not a valid date; write 2026-01-31, or 2026-01-31T16:30:00Z to ' +
    "include the time",
    "22: the end date must be after the start date",
    '5: expected lt, gt or in after date, found "is"',
    '6: "9-25" is out of range: hours must be from 0 to 23',
    "11: hours is specified twice",
    '9: "mon-fri" is not a valid range of weekdays; write weekdays 1, or weekdays 1-7',
    "8: a quote is not closed",
    "20: parentheses are nested too deeply",
  ]);
});

Deno.test("printRule and parseRule round-trip", async () => {
  await fc.assert(fc.property(arbitraryRule, (rule) => assertEquals(read(printRule(rule)), rule)));
});

Deno.test("parseRule never throws on arbitrary text", async () => {
  const words = fc.array(
    fc.constantFrom("a", "lt", "1", "and", "or", "(", ")", "date", "in", "to", "2026-01-01", "'"),
  ).map((list) => list.join(" "));
  await fc.assert(fc.property(fc.oneof(words, fc.string({ unit: "binary" })), (text) => {
    parseRule(text);
  }));
});
