/** Tests the evaluation of attribute and date rules. */
import { assert, assertEquals } from "@std/assert";
import { parseIsoDateTime } from "../../../../src/interop/cib/mod.ts";
import type { AttributeRule, DateRule } from "../../../../src/model/mod.ts";
import { evaluateRule } from "../../../../src/engine/scheduler/mod.ts";

const NOW = Date.UTC(2023, 10, 14, 22, 13, 20) / 1000;
const attributes = new Map([["n", "10"], ["v", "1.10"], ["s", "Text"]]);

const attribute = (text: string, type?: AttributeRule["type"]): boolean => {
  const [name = "", operation = "", value] = text.split(" ");
  const rule: AttributeRule = {
    kind: "attribute",
    attribute: name,
    operation: operation as AttributeRule["operation"],
    ...(value === undefined ? {} : { value }),
    ...(type === undefined ? {} : { type }),
  };
  return evaluateRule(rule, { now: NOW, attributes });
};

Deno.test("gt compares numerically and eq as text, unless the expression has a type", () => {
  assert(attribute("n gt 9"));
  assert(!attribute("n gt 9", "string"));
  assert(!attribute("n eq 10.0"));
  assert(attribute("n eq 10.0", "number"));
  assert(attribute("n eq 10.9", "integer"));
});

Deno.test("attribute rules compare versions, ignore case and handle undefined attributes", () => {
  assert(attribute("v gt 1.9", "version"));
  assert(attribute("s eq tEXT"));
  assert(attribute("none not_defined") && !attribute("none defined"));
  assert(attribute("none ne x") && !attribute("none eq x") && !attribute("none lt x"));
});

Deno.test("an attribute rule is false if there is no node to evaluate it on", () => {
  const rule: AttributeRule = { kind: "attribute", attribute: "x", operation: "not_defined" };
  assert(!evaluateRule(rule, { now: NOW, attributes: null }));
});

Deno.test("date rules evaluate gt, in_range and date_spec against the current time", () => {
  const date = (rule: Omit<DateRule, "kind">) =>
    evaluateRule({ kind: "date", ...rule }, { now: NOW, attributes: null });
  assert(date({ operation: "gt", start: NOW - 1 }) && !date({ operation: "gt", start: NOW }));
  assert(date({ operation: "in_range", start: NOW, end: NOW }));
  assert(!date({ operation: "in_range" }));
  // NOW is a Tuesday in week 46.
  assert(date({ operation: "date_spec", spec: { weekdays: "2", weeks: "46", hours: "22-" } }));
  assert(!date({ operation: "date_spec", spec: { months: "-10" } }));
});

Deno.test("ISO 8601 calendar, ordinal and week dates are parsed, with optional time and zone", () => {
  const day = Date.UTC(2023, 10, 14) / 1000;
  for (const text of ["2023-11-14", "20231114", "2023-318", "2023-W46-2"]) {
    assertEquals(parseIsoDateTime(text), day, text);
  }
  assertEquals(parseIsoDateTime("2023-11-14T12:30:05+02:00"), day + 10.5 * 3600 + 5);
  assertEquals(parseIsoDateTime("2023-11-14 12:30Z"), day + 12.5 * 3600);
  assertEquals(parseIsoDateTime("soon"), null);
});

const matches = (day: string, spec: Record<string, string>): boolean =>
  evaluateRule(
    { kind: "date", operation: "date_spec", spec },
    { now: Date.parse(day) / 1000, attributes: null },
  );

Deno.test("an ISO week can belong to the previous or the next year", () => {
  assert(matches("2021-01-03", { weekyears: "2020", weeks: "53", weekdays: "7", yeardays: "3" }));
  assert(matches("2024-12-30", { weekyears: "2025", weeks: "1", years: "2024" }));
});

Deno.test("the moon is new at a solar eclipse and full at a lunar eclipse", () => {
  for (const day of ["1999-08-11", "2024-04-08"]) assert(matches(day, { moon: "0" }), day);
  assert(matches("2018-07-27", { moon: "4" }) && !matches("2018-07-27", { moon: "0-3" }));
});
