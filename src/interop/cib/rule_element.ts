/** Parses `rule` elements. Source: Pacemaker Explained, "Rules". */
import type { Rule } from "../../model/mod.ts";
import { childElementsNamed, firstChildElementNamed, type XmlElement } from "./element.ts";
import {
  addIsoDurationToUnixSeconds,
  parseCibDurationAttributes,
  parseIsoDateTime,
} from "./iso_time.ts";
import type { CibReadContext } from "./reading.ts";
import { readCibEnumValue, readCibInterval } from "./value.ts";

/** The submatches of an `rsc-pattern`, which replace `%0`, `%1`, … in attribute names. */
export type PatternSubmatches = readonly string[];

const NEVER: Rule = { kind: "any", of: [] };

export function readCibRule(
  reading: CibReadContext,
  reference: XmlElement,
  matches: PatternSubmatches | null,
): Rule {
  const element = reading.resolve(reference);
  if (element === null) return NEVER;
  const either = element.attributes["boolean-op"]?.toLowerCase() === "or";
  const of = element.children.map((part) => readPart(reading, part, matches));
  return { kind: either ? "any" : "all", of };
}

/** Combines all rules in an element with OR. Null if it has no rules. */
export function readCibRules(reading: CibReadContext, element: XmlElement): Rule | null {
  const rules = childElementsNamed(element, "rule");
  if (rules.length === 0) return null;
  return { kind: "any", of: rules.map((rule) => readCibRule(reading, rule, null)) };
}

function readPart(
  reading: CibReadContext,
  part: XmlElement,
  matches: PatternSubmatches | null,
): Rule {
  switch (part.name) {
    case "rule":
      return readCibRule(reading, part, matches);
    case "expression":
      return readAttributeRule(reading, part, matches);
    case "date_expression":
      return readDateRule(reading, part);
    case "rsc_expression": {
      const { class: standard, provider, type } = part.attributes;
      return {
        kind: "agent",
        ...(standard === undefined ? {} : { class: standard }),
        ...(provider === undefined ? {} : { provider }),
        ...(type === undefined ? {} : { type }),
      };
    }
    case "op_expression": {
      const { name = "", interval } = part.attributes;
      return {
        kind: "operation",
        name,
        ...(interval === undefined ? {} : { interval: readCibInterval(interval) }),
      };
    }
    default:
      reading.warn(part, "is an unknown rule element and evaluates to false");
      return NEVER;
  }
}

const OPERATIONS = ["lt", "gt", "lte", "gte", "eq", "ne", "defined", "not_defined"] as const;

function readAttributeRule(
  reading: CibReadContext,
  part: XmlElement,
  matches: PatternSubmatches | null,
): Rule {
  const { attribute, value } = part.attributes;
  const operation = readCibEnumValue(part.attributes["operation"], OPERATIONS);
  if (attribute === undefined || operation === null) {
    reading.warn(part, "lacks an attribute or a valid operation and evaluates to false");
    return NEVER;
  }
  const type = readCibEnumValue(part.attributes["type"], [
    "string",
    "integer",
    "number",
    "version",
  ]);
  const valueSource = readCibEnumValue(part.attributes["value-source"], ["param", "meta"]);
  return {
    kind: "attribute",
    attribute: expandPatternSubmatches(attribute, matches),
    operation,
    ...(value === undefined ? {} : { value }),
    ...(type === null ? {} : { type }),
    ...(valueSource === null ? {} : { valueSource }),
  };
}

/**
 * Replaces `%0` to `%9` with the submatches of an `rsc-pattern`. An unmatched group becomes the
 * empty string.
 */
export const expandPatternSubmatches = (text: string, matches: PatternSubmatches | null): string =>
  matches === null
    ? text
    : text.replace(/%(\d)/g, (_, number: string) => matches[Number(number)] ?? "");

function readDateRule(reading: CibReadContext, part: XmlElement): Rule {
  const { operation: named = "in_range" } = part.attributes;
  const operation = readCibEnumValue(named, ["lt", "gt", "in_range", "date_spec"]);
  if (operation === null) {
    reading.warn(
      part,
      `has unknown operation ${named.toLowerCase()} and evaluates to false`,
    );
    return NEVER;
  }
  const start = parseIsoDateTime(part.attributes["start"]);
  const end = parseIsoDateTime(part.attributes["end"]) ??
    endOf(start, firstChildElementNamed(part, "duration"));
  const spec = firstChildElementNamed(part, "date_spec")?.attributes;
  return {
    kind: "date",
    operation,
    ...(start === null ? {} : { start }),
    ...(end === null ? {} : { end }),
    ...(spec === undefined ? {} : { spec }),
  };
}

const endOf = (start: number | null, duration: XmlElement | null): number | null =>
  start === null || duration === null
    ? null
    : addIsoDurationToUnixSeconds(start, parseCibDurationAttributes(duration.attributes));
