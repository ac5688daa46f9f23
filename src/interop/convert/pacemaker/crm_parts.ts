/** Parses the parts that crmsh commands share: attribute sets, rules and resource sets. */
import type { XmlElement, XmlPosition } from "../../cib/mod.ts";
import {
  createXmlElementWithPosition,
  CrmSyntaxError,
  type CrmWord,
  CrmWordCursor,
} from "./crm_tokens.ts";

/** Maps the keyword that starts an attribute set, such as `params`, to its CIB element name. */
export type CibElementNameByCrmKeyword = Readonly<Record<string, string>>;

/**
 * Parses a series of attribute sets, such as `params name=value … meta name=value …`. If `first` is
 * not null, the first set may omit its keyword, and then becomes the XML element that `first`
 * names.
 */
export function parseCrmAttributeSets(
  words: CrmWordCursor,
  names: CibElementNameByCrmKeyword,
  first: string | null,
  others: readonly string[] = [],
): readonly XmlElement[] {
  const sets: XmlElement[] = [];
  const ends = [...Object.keys(names), ...others];
  while (!words.isEnd) {
    const { at } = words;
    const name = Object.hasOwn(names, words.peek()) ? names[words.take("")] : null;
    if (name === null && (first === null || sets.length > 0 || others.includes(words.peek()))) {
      break;
    }
    const set = parseCrmAttributeSet(words, name ?? first ?? "", at, ends);
    if (name === null && set.children.length + Object.keys(set.attributes).length === 0) break;
    sets.push(set);
  }
  return sets;
}

/** Parses one attribute set: `[$id=… | $id-ref=…] [SCORE:] [rule …] name=value …`. */
export function parseCrmAttributeSet(
  words: CrmWordCursor,
  name: string,
  at: XmlPosition,
  ends: readonly string[],
): XmlElement {
  const [, key, id] = words.match(/^\$(id|id-ref)=(.*)$/) ?? [];
  const score = words.match(/^([^:=]+):$/)?.[1];
  const rules = parseCrmRules(words);
  const pairs: XmlElement[] = [];
  while (!words.isEnd && !ends.includes(words.peek())) pairs.push(pair(words));
  const attributes = {
    ...(key === undefined ? {} : { [key]: id }),
    score: normalizeCrmScore(score),
  };
  return createXmlElementWithPosition(name, at, attributes, [...rules, ...pairs]);
}

/**
 * Parses `name=value` or `$id:name=value`, or a reference to a pair defined elsewhere: `@id` or
 * `@id:name`.
 */
function pair(words: CrmWordCursor): XmlElement {
  const { at } = words;
  const text = words.take("NAME=VALUE");
  const [, reference, as] = /^@([^:=]+)(?::(.+))?$/.exec(text) ?? [];
  if (reference !== undefined) {
    return createXmlElementWithPosition("nvpair", at, { "id-ref": reference, name: as });
  }
  const [, id, name = text, value] = /^(?:\$([^:=]+):)?([^=]+)=(.*)$/s.exec(text) ?? [];
  return createXmlElementWithPosition("nvpair", at, { id, name, value });
}

export const normalizeCrmScore = (score: string | undefined): string | undefined =>
  score?.replace(/^([+-]?)inf(inity)?$/i, "$1INFINITY");

/** Parses consecutive `name=value` words. A name may start with `$`. */
export function parseCrmNameValuePairs(words: CrmWordCursor): Readonly<Record<string, string>> {
  const found: (readonly [string, string])[] = [];
  for (let one = words.match(SETTING); one; one = words.match(SETTING)) {
    found.push([one[1] ?? "", one[2] ?? ""]);
  }
  return Object.fromEntries(found);
}

const SETTING = /^\$?([\w-]+)=(.*)$/s;

const COMPARISON = /^(?:(string|version|number|integer):)?(lt|gt|lte|gte|eq|ne)$/i;

/** Parses any number of `rule [$id=…] [$role=…] [SCORE:] EXPRESSION { and|or EXPRESSION }`. */
export function parseCrmRules(words: CrmWordCursor): readonly XmlElement[] {
  const rules: XmlElement[] = [];
  while (words.peek() === "rule") {
    const { at } = words;
    words.take("");
    const [, key, id] = words.match(/^\$(id|id-ref)=(.*)$/) ?? [];
    const role = words.match(/^\$?role=(.*)$/)?.[1];
    if (key === "id-ref") {
      rules.push(createXmlElementWithPosition("rule", at, { "id-ref": id, role }));
      continue;
    }
    const score = normalizeCrmScore(words.match(/^([^\s:]+):$/)?.[1]) ?? "INFINITY";
    const isScore = /^[+-]?(INFINITY|\d+)$/.test(score);
    const parts = [expression(words)];
    let joint: string | undefined;
    for (let next = words.match(/^(and|or)$/i); next; next = words.match(/^(and|or)$/i)) {
      if (joint !== undefined && joint !== next[1]?.toLowerCase()) {
        throw new CrmSyntaxError('syntax error: a rule cannot mix "and" with "or"');
      }
      joint = next[1]?.toLowerCase();
      parts.push(expression(words));
    }
    const scored = isScore ? { score } : { "score-attribute": score };
    rules.push(
      createXmlElementWithPosition("rule", at, { id, role, "boolean-op": joint, ...scored }, parts),
    );
  }
  return rules;
}

function expression(words: CrmWordCursor): XmlElement {
  const { at } = words;
  const first = words.take("an expression");
  if (/^(not_)?defined$/i.test(first)) {
    const attribute = words.take("an attribute name");
    return createXmlElementWithPosition("expression", at, {
      operation: first.toLowerCase(),
      attribute,
    });
  }
  if (first === "date") return dateExpression(words, at);
  const [, type, operation] = words.match(COMPARISON) ?? [];
  if (operation === undefined) {
    throw new CrmSyntaxError(`syntax error: expected a comparison operator after ${first}`);
  }
  const value = words.take("a value");
  return createXmlElementWithPosition("expression", at, {
    attribute: first,
    type,
    operation,
    value,
  });
}

function dateExpression(words: CrmWordCursor, at: XmlPosition): XmlElement {
  const operation = words.take("lt, gt, in or spec").toLowerCase();
  if (operation === "lt" || operation === "gt") {
    const end = words.take("a date");
    return createXmlElementWithPosition("date_expression", at, {
      operation,
      [operation === "lt" ? "end" : "start"]: end,
    });
  }
  const given = parseCrmNameValuePairs(words);
  if (operation.endsWith("spec")) {
    return createXmlElementWithPosition("date_expression", at, { operation: "date_spec" }, [
      createXmlElementWithPosition("date_spec", at, given),
    ]);
  }
  const { start, end, ...duration } = given;
  const children = Object.keys(duration).length > 0
    ? [createXmlElementWithPosition("duration", at, duration)]
    : [];
  return createXmlElementWithPosition(
    "date_expression",
    at,
    { operation: "in_range", start, end },
    children,
  );
}

/**
 * Parses crmsh resource sets such as `a b ( c d ) [ e f ] g:Master`. `kind` specifies whether a
 * suffix such as `:Master` is a role or an action.
 */
export function parseCrmResourceSets(
  rest: readonly CrmWord[],
  kind: "role" | "action",
): readonly XmlElement[] {
  const sets: XmlElement[] = [];
  let members: XmlElement[] = [];
  let [word, at] = ["", rest[0]?.at ?? { line: 1, column: 1 }];
  let given: Record<string, string | undefined> = {};
  const close = () => {
    if (members.length > 0) {
      sets.push(
        createXmlElementWithPosition(
          "resource_set",
          at,
          { ...given, [kind]: word || undefined },
          members,
        ),
      );
    }
    members = [];
  };
  const parts = rest.flatMap((one) =>
    one.text.split(/(^[([]|[)\]]$)/).filter((text) => text !== "").map((text) => ({ ...one, text }))
  );
  for (const part of parts) {
    if (part.text === "_rsc_set_") continue;
    if (/^[([]$/.test(part.text)) {
      close();
      given = { sequential: "false", ...(part.text === "[" ? { "require-all": "false" } : {}) };
    } else if (/^[)\]]$/.test(part.text)) {
      close();
      given = {};
    } else if (part.text.includes("=")) {
      const [name = "", value] = part.text.split("=");
      given = { ...given, [name]: value };
    } else {
      const [id = "", of = ""] = part.text.split(":");
      if (of !== word) close();
      if (members.length === 0) at = part.at;
      word = of;
      members.push(createXmlElementWithPosition("resource_ref", part.at, { id }));
    }
  }
  close();
  return sets;
}
