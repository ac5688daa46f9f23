/**
 * Parses each `crm configure` command into the CIB elements that it creates. Source: crmsh 4.4,
 * crm(8).
 */
import { parseCibXml, type XmlElement } from "../../cib/mod.ts";
import { getOwnProperty } from "../../../base/mod.ts";
import {
  normalizeCrmScore,
  parseCrmAttributeSet,
  parseCrmAttributeSets,
  parseCrmNameValuePairs,
  parseCrmResourceSets,
  parseCrmRules,
} from "./crm_parts.ts";
import {
  createXmlElementWithPosition,
  type CrmCommand,
  CrmSyntaxError,
  type CrmWord,
  CrmWordCursor,
} from "./crm_tokens.ts";

const SETTINGS = { params: "instance_attributes", meta: "meta_attributes" };
const PRIMITIVE_SETS = { ...SETTINGS, utilization: "utilization" };

/** Returns the CIB elements for a command, or null if the command is unknown. */
export function parseCrmCommand({ words: all, source }: CrmCommand): readonly XmlElement[] | null {
  const words = new CrmWordCursor(all);
  const { at } = words;
  const name = words.take("a command").toLowerCase();
  const read = name === "xml" ? [xml(source, at.line)] : readRest(name, words);
  const [only, ...others] = read ?? [];
  // If the command produces a single element, set its position to the command's line and column.
  // `xml` and `fencing_topology` are exceptions: their elements keep their own positions.
  return only === undefined || others.length > 0 || name === "xml" || name.startsWith("fencing")
    ? read
    : [{ ...only, at }];
}

function readRest(name: string, words: CrmWordCursor): readonly XmlElement[] | null {
  if (/^fencing[-_]topology$/.test(name)) return levels(words);
  const whole = getOwnProperty(WHOLE, name)?.(words, name);
  if (whole !== undefined && !words.isEnd) {
    throw new CrmSyntaxError(`syntax error: unexpected ${words.peek()}`);
  }
  const read = whole ?? getOwnProperty(OTHERS, name)?.(words, name);
  return read === undefined ? null : [read];
}

type Reader = (words: CrmWordCursor, name: string) => XmlElement;

/** Commands whose parser must consume all words. Leftover words are a syntax error. */
const WHOLE: Readonly<Record<string, Reader>> = {
  node,
  primitive,
  rsc_template: (words) => primitive(words, "template"),
  monitor,
  group: collective,
  clone: collective,
  ms: (words) => collective(words, "master"),
  master: collective,
  location,
};

const defaults: Reader = (words, name) =>
  createXmlElementWithPosition(name, words.at, {}, [globalSet(words, "meta_attributes")]);

const OTHERS: Readonly<Record<string, Reader>> = {
  colocation,
  collocation: colocation,
  order,
  rsc_ticket: ticket,
  property: (words) => globalSet(words, "cluster_property_set"),
  rsc_defaults: defaults,
  op_defaults: defaults,
  tag,
  bundle: other,
  alert: other,
  user: other,
  role: other,
  acl_target: other,
  acl_group: other,
};

function node(words: CrmWordCursor): XmlElement {
  const { at } = words;
  const id = words.match(/^(?:\$id=(.*)|([^=]+):)$/);
  const [uname = "", type] = words.take("a node name").split(":");
  const description = describe(words);
  const names = { attributes: "instance_attributes", utilization: "utilization" };
  const sets = parseCrmAttributeSets(words, names, "instance_attributes");
  return createXmlElementWithPosition("node", at, {
    id: id?.[1] ?? id?.[2],
    uname,
    type,
    description,
  }, sets);
}

/**
 * Parses the `name=value` pairs of a `property`, `rsc_defaults` or `op_defaults` command. An ID may
 * precede the pairs, as in `property cib-bootstrap-options: …`.
 */
function globalSet(words: CrmWordCursor, name: string): XmlElement {
  const { at } = words;
  const id = words.match(/^([^:=]+):$/)?.[1];
  const set = parseCrmAttributeSet(words, name, at, []);
  return createXmlElementWithPosition(
    name,
    at,
    { ...set.attributes, id: id ?? set.attributes["id"] },
    set.children,
  );
}

const describe = (words: CrmWordCursor): string | undefined =>
  words.match(/^description=(.*)$/s)?.[1];

function primitive(words: CrmWordCursor, kind: string): XmlElement {
  const { at } = words;
  const id = words.take("a name");
  const [, template] = words.match(/^@(.+)$/) ?? [];
  const agent = template === undefined ? agentOf(words.take("an agent")) : {};
  const description = describe(words);
  const [children, operations]: [XmlElement[], XmlElement[]] = [[], []];
  while (!words.isEnd) {
    if (words.match(/^operations$/)) {
      const { at } = words;
      const [, key = "id", value] = words.match(/^\$(id|id-ref)=(.*)$/) ?? [];
      if (key === "id-ref") {
        children.push(createXmlElementWithPosition("operations", at, { "id-ref": value }));
      }
    } else if (words.peek() === "op") operations.push(operation(words));
    else {
      const first = children.length + operations.length === 0 ? "instance_attributes" : null;
      const sets = parseCrmAttributeSets(words, PRIMITIVE_SETS, first, ["op", "operations"]);
      if (sets.length === 0) throw new CrmSyntaxError(`syntax error: unexpected ${words.peek()}`);
      children.push(...sets);
    }
  }
  if (operations.length > 0) {
    children.push(createXmlElementWithPosition("operations", at, {}, operations));
  }
  return createXmlElementWithPosition(kind, at, { id, ...agent, template, description }, children);
}

/** Splits an agent name into class, provider and type. The default is `ocf:heartbeat`. */
function agentOf(text: string): Readonly<Record<string, string | undefined>> {
  const [one = "", two, ...more] = text.split(":");
  if (two === undefined) return { class: "ocf", provider: "heartbeat", type: one };
  if (one !== "ocf") return { class: one, type: [two, ...more].join(":") };
  return more.length === 0
    ? { class: one, provider: "heartbeat", type: two }
    : { class: one, provider: two, type: more.join(":") };
}

const OP_ATTRIBUTES = ("id name description interval interval-origin start-delay timeout enabled " +
  "record-pending role on-fail requires").split(" ");

function operation(words: CrmWordCursor): XmlElement {
  const { at } = words;
  words.take("op");
  const name = words.take("an operation name");
  const names = { op_params: "instance_attributes", op_meta: "meta_attributes" };
  const ends = ["params", "meta", "utilization", "operations", "op", ...Object.keys(names)];
  const { children, attributes } = parseCrmAttributeSet(words, "instance_attributes", at, ends);
  const isOwn = ({ attributes: { name = "" } }: XmlElement) => OP_ATTRIBUTES.includes(name);
  const own = children.filter(isOwn).map(({ attributes: { name = "", value } }) => [name, value]);
  const params = children.filter((pair) => !isOwn(pair));
  return createXmlElementWithPosition(
    "op",
    at,
    { ...attributes, ...Object.fromEntries(own), name },
    [
      ...(params.length > 0
        ? [createXmlElementWithPosition("instance_attributes", at, {}, params)]
        : []),
      ...parseCrmAttributeSets(words, names, null, ends),
    ],
  );
}

/**
 * Parses `monitor RESOURCE[:ROLE] INTERVAL[:TIMEOUT]`, which adds an operation to a resource
 * defined elsewhere.
 */
function monitor(words: CrmWordCursor): XmlElement {
  const { at } = words;
  const [rsc, role] = words.take("a resource").split(":");
  const [interval, timeout] = words.take("an interval").split(":");
  return createXmlElementWithPosition("monitor", at, { rsc }, [
    createXmlElementWithPosition("op", at, { name: "monitor", role, interval, timeout }),
  ]);
}

/**
 * The name of a placeholder XML element for a member of a group or clone. A separate crm command
 * defines the member itself.
 */
export const CRM_CHILD_PLACEHOLDER_TAG = "crm-member";

function collective(words: CrmWordCursor, kind: string): XmlElement {
  const { at } = words;
  const id = words.take("a name");
  const members: XmlElement[] = [];
  while (!words.isEnd && !/=|^(params|meta)$/.test(words.peek())) {
    const { at } = words;
    members.push(
      createXmlElementWithPosition(CRM_CHILD_PLACEHOLDER_TAG, at, { id: words.take("a resource") }),
    );
    if (kind !== "group") break;
  }
  const description = describe(words);
  const sets = parseCrmAttributeSets(words, SETTINGS, "instance_attributes");
  return createXmlElementWithPosition(kind, at, { id, description }, [...sets, ...members]);
}

function location(words: CrmWordCursor): XmlElement {
  const { at } = words;
  const id = words.take("a name");
  const [, pattern] = words.match(/^\/(.+)\/$/) ?? [];
  const sets: XmlElement[] = [];
  let rsc: string | undefined;
  if (words.match(/^\{$/)) {
    const { rest } = words;
    const end = rest.findIndex(({ text }) => text === "}");
    if (end < 0) throw new CrmSyntaxError("syntax error: the resource set has no closing brace");
    sets.push(...parseCrmResourceSets(rest.slice(0, end), "role"));
    for (let count = 0; count <= end; count++) words.take("}");
  } else if (pattern === undefined) rsc = words.take("a resource");
  const before = parseCrmNameValuePairs(words);
  const score = normalizeCrmScore(words.match(/^([^\s:]+):$/)?.[1]);
  const node = score === undefined ? undefined : words.take("a node");
  const given = { ...before, ...parseCrmNameValuePairs(words) };
  const rules = parseCrmRules(words);
  return createXmlElementWithPosition("rsc_location", at, {
    id,
    rsc,
    "rsc-pattern": pattern,
    ...given,
    score,
    node,
  }, [
    ...sets,
    ...rules,
  ]);
}

function colocation(before: CrmWordCursor): XmlElement {
  const { at } = before;
  const id = before.take("a name");
  const score = normalizeCrmScore(before.match(/^([^\s:]+):$/)?.[1]);
  const [found, words] = before.withoutLast(/^node-attribute=(.+)$/);
  const { rest } = words;
  const attributes = { id, score, "node-attribute": found?.[1] };
  if (areSets(rest)) {
    return createXmlElementWithPosition(
      "rsc_colocation",
      at,
      attributes,
      parseCrmResourceSets(rest, "role"),
    );
  }
  const [[rsc, role], [other, otherRole]] = [namesAt(words), namesAt(words)];
  return createXmlElementWithPosition("rsc_colocation", at, {
    ...attributes,
    rsc,
    "rsc-role": role,
    "with-rsc": other,
    "with-rsc-role": otherRole,
  });
}

/**
 * Returns true if a constraint's arguments are resource sets. A set of two resources looks like two
 * plain arguments, so crm marks it with `_rsc_set_`.
 */
const areSets = (rest: readonly CrmWord[]): boolean =>
  rest.length > 2 || rest[0]?.text === "_rsc_set_";

const namesAt = (words: CrmWordCursor): readonly (string | undefined)[] =>
  words.take("a resource").split(":");

function order(before: CrmWordCursor): XmlElement {
  const { at } = before;
  const id = before.take("a name");
  const kindOrScore = before.match(/^([^\s:]+):$/)?.[1];
  const isKind = /^(mandatory|optional|serialize)$/i.test(kindOrScore ?? "");
  const [found, words] = before.withoutLast(/^symmetrical=(.+)$/);
  const { rest } = words;
  const attributes = {
    id,
    ...(isKind ? { kind: kindOrScore } : { score: normalizeCrmScore(kindOrScore) }),
    symmetrical: found?.[1],
  };
  if (areSets(rest)) {
    return createXmlElementWithPosition(
      "rsc_order",
      at,
      attributes,
      parseCrmResourceSets(rest, "action"),
    );
  }
  const [[first, action], [then, thenAction]] = [namesAt(words), namesAt(words)];
  return createXmlElementWithPosition("rsc_order", at, {
    ...attributes,
    first,
    "first-action": action,
    then,
    "then-action": thenAction,
  });
}

function ticket(words: CrmWordCursor): XmlElement {
  const { at } = words;
  const [id, of] = [words.take("a name"), words.take("a ticket").replace(/:$/, "")];
  const members = words.rest.map(({ text, at }) =>
    createXmlElementWithPosition("resource_ref", at, { id: text })
  );
  return createXmlElementWithPosition("rsc_ticket", at, { id, ticket: of }, members);
}

function tag(words: CrmWordCursor): XmlElement {
  const { at } = words;
  const id = words.take("a name").replace(/:$/, "");
  return createXmlElementWithPosition(
    "tag",
    at,
    { id },
    words.rest.map(({ text, at }) => createXmlElementWithPosition("obj_ref", at, { id: text })),
  );
}

/**
 * Parses `[NODE:] DEVICE[,DEVICE] …`. Each word is one fencing level, and commas separate the
 * devices of a level.
 */
function levels(words: CrmWordCursor): readonly XmlElement[] {
  const found: XmlElement[] = [];
  let target: Readonly<Record<string, string | undefined>> = { "target-pattern": "." };
  let index = 0;
  while (!words.isEnd) {
    const { at } = words;
    const [, attribute, value] = words.match(/^attr:([^=]+)=(.+?):?$/) ?? [];
    const pattern = words.match(/^pattern:(.+?):?$/)?.[1];
    const node = words.match(/^(.+):$/)?.[1];
    if (attribute !== undefined) target = { "target-attribute": attribute, "target-value": value };
    else if (pattern !== undefined) target = { "target-pattern": pattern };
    else if (node !== undefined) target = { target: node };
    else {
      const devices = words.take("a device");
      found.push(
        createXmlElementWithPosition("fencing-level", at, {
          ...target,
          index: String(++index),
          devices,
        }),
      );
      continue;
    }
    index = 0;
  }
  return found;
}

/**
 * Parses crm's `xml` command, which can define any CIB element. The XML is padded with leading
 * newlines, so that the parser's line numbers match those of the input file.
 */
function xml(source: string, line: number): XmlElement {
  const read = parseCibXml("\n".repeat(line - 1) + source.slice(source.indexOf("<")));
  if (!read.ok) throw new CrmSyntaxError(read.problem);
  return read.value;
}

/** Loosely parses a command that hb does not support, just enough to report it. */
function other(words: CrmWordCursor, name: string): XmlElement {
  const { at } = words;
  const id = words.take("a name");
  const parts = words.rest.map(({ text, at }, index, all) => {
    // In a `bundle` command, the word after `primitive` only refers to a resource that another
    // command defines.
    if (name === "bundle" && all[index - 1]?.text === "primitive") {
      return createXmlElementWithPosition(CRM_CHILD_PLACEHOLDER_TAG, at, { id: text });
    }
    const [, key, value] = /^([^=]+)=(.*)$/s.exec(text) ?? [];
    return key === undefined
      ? createXmlElementWithPosition("word", at, { word: text })
      : createXmlElementWithPosition("nvpair", at, { name: key, value });
  });
  return createXmlElementWithPosition(name, at, { id }, parts);
}
