/**
 * Validates a CIB against the union of Pacemaker's schemas 1.0 to 3.9. Without this check, hb would
 * silently ignore or misread content that Pacemaker rejects.
 */
import { parsePacemakerBoolean } from "../../model/mod.ts";
import { getOwnProperty } from "../../base/mod.ts";
import type { XmlElement } from "./element.ts";
import { type CibProblem, describeCibElement } from "./reading.ts";

const SET = ["id id-ref score", "nvpair rule"] as const;
const RESOURCE = "instance_attributes meta_attributes";
const PRIMITIVE = `${RESOURCE} operations utilization`;
const CLONE = ["description id", `${RESOURCE} group primitive`] as const;
const TIMES = "hours id minutes monthdays months moon seconds weekdays weeks weekyears years";

/**
 * The allowed attributes and children of each element. Elements that do not affect scheduling
 * (ACLs, alerts, the contents of bundles) have no entry and are not checked.
 */
const ELEMENTS: Readonly<Record<string, readonly [attributes: string, children: string]>> = {
  cib: ["", "configuration status"],
  configuration: [
    "",
    "acls alerts constraints crm_config fencing-topology nodes op_defaults resources " +
    "rsc_defaults tags",
  ],
  crm_config: ["", "cluster_property_set"],
  nodes: ["", "node"],
  resources: ["", "bundle clone group master primitive template"],
  constraints: ["", "rsc_colocation rsc_location rsc_order rsc_ticket"],
  rsc_defaults: ["", "meta_attributes"],
  op_defaults: ["", "meta_attributes"],
  tags: ["", "tag"],
  "fencing-topology": ["", "fencing-level"],
  "fencing-level": [
    "devices id index target target-attribute target-pattern target-value",
    "",
  ],
  tag: ["id", "obj_ref"],
  obj_ref: ["id", ""],
  node: ["description id score type uname", "instance_attributes utilization"],
  primitive: ["class description id provider template type", PRIMITIVE],
  template: ["class description id provider type", PRIMITIVE],
  group: ["description id", `${RESOURCE} primitive`],
  clone: CLONE,
  master: CLONE,
  operations: ["id id-ref", "op"],
  op: [
    "description enabled id interval interval-origin name on-fail record-pending requires role " +
    "start-delay timeout",
    RESOURCE,
  ],
  cluster_property_set: SET,
  instance_attributes: SET,
  meta_attributes: SET,
  utilization: SET,
  nvpair: ["id id-ref name value", ""],
  rsc_colocation: [
    "id influence node-attribute rsc rsc-role score score-attribute score-attribute-mangle " +
    "with-rsc with-rsc-role",
    "lifetime resource_set",
  ],
  rsc_location: [
    "id node resource-discovery role rsc rsc-pattern score",
    "lifetime resource_set rule",
  ],
  rsc_order: [
    "first first-action id kind require-all score symmetrical then then-action",
    "lifetime resource_set",
  ],
  rsc_ticket: ["id loss-policy rsc rsc-role ticket", "resource_set"],
  resource_set: [
    "action id id-ref kind ordering require-all role score sequential",
    "resource_ref",
  ],
  resource_ref: ["id", ""],
  lifetime: ["", "rule"],
  rule: [
    "boolean-op id id-ref role score score-attribute",
    "date_expression expression op_expression rsc_expression rule",
  ],
  expression: ["attribute id operation type value value-source", ""],
  rsc_expression: ["class id provider type", ""],
  op_expression: ["id interval name", ""],
  date_expression: ["end id operation start", "date_spec duration"],
  date_spec: [`${TIMES} yeardays yearsdays`, ""],
  duration: [TIMES, ""],
};

type Names = ReadonlySet<string>;

const setOf = (names: string): Names => new Set(names.split(" "));

const ALLOWED: ReadonlyMap<string, readonly [attributes: Names, children: Names]> = new Map(
  Object.entries(ELEMENTS).map(([name, [attributes, children]]) => [
    name,
    [setOf(attributes), setOf(children)],
  ]),
);

const BOOLEAN = (text: string): boolean => parsePacemakerBoolean(text) !== null;
const SCORE = (text: string): boolean => /^\s*[+-]?(\d+|INFINITY)\s*$/.test(text);
const among = (words: string) => {
  const known = setOf(words);
  return (text: string): boolean => known.has(text.toLowerCase());
};
const ROLE = among("stopped started promoted unpromoted master slave");
const ACTION = among("start stop promote demote");

/** Validators for the attributes that affect scheduling. They also accept deprecated values. */
const VALUES: Readonly<Record<string, (text: string) => boolean>> = {
  action: ACTION,
  "boolean-op": among("and or"),
  enabled: BOOLEAN,
  "first-action": ACTION,
  kind: among("optional mandatory serialize"),
  "loss-policy": among("stop demote fence freeze"),
  "on-fail": among(
    "ignore block demote stop restart standby fence restart-container migrate nothing",
  ),
  ordering: among("group listed"),
  "require-all": BOOLEAN,
  "resource-discovery": among("always never exclusive"),
  role: ROLE,
  "rsc-role": ROLE,
  score: SCORE,
  sequential: BOOLEAN,
  symmetrical: BOOLEAN,
  "then-action": ACTION,
  "with-rsc-role": ROLE,
};

/**
 * Elements whose `id` refers to another element or identifies a node, and so need not be unique.
 */
const NAMING: ReadonlySet<string> = new Set(["node", "obj_ref", "resource_ref"]);

/**
 * True if the CIB declares schema 1.0 or later. Older schemas had other elements, and "none" allows
 * anything.
 */
const isChecked = ({ attributes }: XmlElement): boolean =>
  /^pacemaker-[1-9]/.test(attributes["validate-with"] ?? "");

export function findSchemaViolations(cib: XmlElement): readonly CibProblem[] {
  const problems: CibProblem[] = [];
  const seen = new Map<string, XmlElement>();
  const strict = isChecked(cib);
  const visit = (element: XmlElement): void => {
    const allowed = ALLOWED.get(element.name);
    if (allowed === undefined) return;
    if (!NAMING.has(element.name)) reportDuplicateId(element, strict, seen, problems);
    const [attributes, children] = allowed;
    // The attributes of `<cib>` hold only metadata, such as versions and the last writer.
    if (strict && element !== cib) problems.push(...invalidAttributes(element, attributes));
    for (const child of element.children) {
      if (strict && !children.has(child.name)) {
        const text = `is not allowed in <${element.name}> by the Pacemaker schema`;
        problems.push({ where: describeCibElement(child), text });
      } else visit(child);
    }
  };
  visit(cib);
  return problems;
}

function invalidAttributes(element: XmlElement, allowed: Names): readonly CibProblem[] {
  return Object.entries(element.attributes).flatMap(([name, value]) => {
    const text = attributeProblem(name, value, allowed);
    return text === null ? [] : [{ where: describeCibElement(element), text }];
  });
}

function attributeProblem(name: string, value: string, allowed: Names): string | null {
  // Pacemaker ignores attributes from other namespaces.
  if (!allowed.has(name) && !/[:]|^xmlns$/.test(name)) {
    return `has the attribute ${name}, which the Pacemaker schema does not allow here`;
  }
  return getOwnProperty(VALUES, name)?.(value) ?? true
    ? null
    : `has the invalid ${name} value ${JSON.stringify(value)}`;
}

/**
 * Reports a duplicate id. Without schema validation, only resources, templates and tags need unique
 * ids.
 */
function reportDuplicateId(
  element: XmlElement,
  strict: boolean,
  seen: Map<string, XmlElement>,
  problems: CibProblem[],
): void {
  const { id } = element.attributes;
  if (id === undefined || (!strict && !NAMED.has(element.name))) return;
  const other = seen.get(id);
  if (other === undefined) seen.set(id, element);
  else {
    problems.push({
      where: describeCibElement(element),
      kind: "duplicateId",
      text: `has an id that is already used by ${describeCibElement(other)}`,
    });
  }
}

const NAMED: ReadonlySet<string> = new Set([
  "primitive",
  "group",
  "clone",
  "master",
  "template",
  "tag",
]);
