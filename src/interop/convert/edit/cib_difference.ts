/**
 * Compares two CIB `<configuration>` elements, and returns their differences as a list of
 * `CibChange`s.
 *
 * Unchanged values must not be copied to cluster.toml, because an exported CIB also contains
 * defaults, runtime settings and redacted secrets.
 */
import {
  childElementsNamed,
  descendantsOf,
  firstChildElementNamed,
  type XmlElement,
} from "../../cib/mod.ts";
import type { CibChange, NameValuePairUpdates } from "./cib_change.ts";
import { operationNameDepthRoleKey } from "./operations.ts";
import { CibChangeError } from "./cib_change_error.ts";
import { xmlElement } from "./translate.ts";

type Changes = readonly CibChange[];
type Objects = ReadonlyMap<string, XmlElement>;

const SETS = {
  instance_attributes: "params",
  meta_attributes: "meta",
  utilization: "utilization",
} as const;
const RESOURCES: readonly string[] = ["primitive", "group", "clone", "master"];
const SECTIONS: readonly string[] = [
  "crm_config",
  "resources",
  "constraints",
  "fencing-topology",
  "rsc_defaults",
  "op_defaults",
];

const idOf = ({ attributes }: XmlElement): string => attributes["id"] ?? "";
const labelOf = (element: XmlElement): string => `<${element.name}> ${idOf(element)}`.trimEnd();

/** Serializes an element for comparison, ignoring whitespace and the order of attributes. */
export const serializeXmlForComparison = ({ name, attributes, children }: XmlElement): string =>
  `<${name} ${JSON.stringify(Object.entries(attributes).toSorted())}${
    children.map(serializeXmlForComparison)
  }>`;

function onlyIn(
  these: readonly XmlElement[],
  others: readonly XmlElement[],
): readonly XmlElement[] {
  const known = new Set(others.map(serializeXmlForComparison));
  return these.filter((one) => !known.has(serializeXmlForComparison(one)));
}

/**
 * Returns the changes that turn the CIB configuration `before` into `after`.
 * @param stored the names of the objects that cluster.toml defines. A constraint with any other
 * name exists only in the exported CIB, where it represents a configuration key or a ban.
 */
export function diffCibConfigurations(
  before: XmlElement,
  after: XmlElement,
  stored: readonly string[],
): Changes {
  refuseOtherChanges(before, after, SECTIONS);
  const both = (section: string): readonly [readonly XmlElement[], readonly XmlElement[]] =>
    [before, after].map((one) =>
      childElementsNamed(one, section).flatMap(({ children }) => children)
    ) as [
      XmlElement[],
      XmlElement[],
    ];
  const [oldConstraints, constraints] = both("constraints");
  const current = byId(constraints);
  const [oldLevels, levels] = both("fencing-topology");
  const hasNewLevels = onlyIn(oldLevels, levels).length + onlyIn(levels, oldLevels).length > 0;
  const settings = (["property", "rsc_defaults", "op_defaults"] as const).flatMap((kind) => {
    const values = changedPairs(...both(kind === "property" ? "crm_config" : kind));
    return values.size === 0 ? [] : [{ kind, values }];
  });
  const [oldResources, resources] = both("resources");
  return [
    ...settings,
    ...onlyIn(oldConstraints, constraints).map(idOf)
      .filter((id) => !current.has(id) || !stored.includes(id))
      .map((id) => ({ kind: "delete", id } as const)),
    ...hasNewLevels ? [{ kind: "level-remove" } as const] : [],
    ...resourceChanges(byId(resourcesIn(oldResources)), byId(resourcesIn(resources))),
    ...onlyIn(constraints, oldConstraints).map(put),
    ...hasNewLevels ? levels.map(put) : [],
  ];
}

const put = (element: XmlElement): CibChange => ({ kind: "add", element, replace: true });

function refuseOtherChanges(
  before: XmlElement,
  after: XmlElement,
  supported: readonly string[],
): void {
  const [old = [], now = []] = [before, after].map(({ children }) =>
    children.filter((one) => !supported.includes(one.name) && one.children.length > 0)
  );
  const [changed] = [...onlyIn(now, old), ...onlyIn(old, now)];
  if (changed === undefined) return;
  throw new CibChangeError(
    `hb cannot convert a change of ${labelOf(changed)} in ${labelOf(after)}`,
  );
}

function byId(elements: readonly XmlElement[]): Objects {
  const repeated = [...Map.groupBy(elements, idOf)].find(([, same]) => same.length > 1);
  if (repeated !== undefined) throw new CibChangeError(`the id '${repeated[0]}' is used twice`);
  return new Map(elements.map((one) => [idOf(one), one]));
}

const membersOf = (parent: XmlElement | undefined): readonly XmlElement[] =>
  parent?.children.filter(({ name }) => RESOURCES.includes(name)) ?? [];

/** Flattens a resource tree. Members precede their group or clone. */
const resourcesIn = (elements: readonly XmlElement[]): readonly XmlElement[] =>
  elements.flatMap((one) => [...resourcesIn(membersOf(one)), one]);

function resourceChanges(before: Objects, after: Objects): Changes {
  const removed = [...before.values()].filter((one) => !after.has(idOf(one)));
  const grouped = [...after.values()].filter(({ name }) => name === "group").flatMap(membersOf)
    .map(idOf);
  const departures = [...before].flatMap(([id, group]): Changes => {
    const members = membersOf(group).map(idOf).filter((member) => !grouped.includes(member));
    const applies = group.name === "group" && after.has(id) && members.length > 0;
    return applies ? [{ kind: "group-remove", id, members }] : [];
  });
  return [
    ...removed.toReversed().flatMap((one): Changes =>
      one.name === "primitive"
        ? []
        : one.name === "group"
        ? [{ kind: "group-remove", id: idOf(one), members: [] }]
        : [{ kind: "unclone", id: idOf(one) }]
    ),
    ...[...after].flatMap(([id, one]) => changesOfResource(before.get(id), one)),
    ...departures,
    ...removed.filter(({ name }) => name === "primitive")
      .map((one) => ({ kind: "delete", id: idOf(one) } as const)),
  ];
}

function changesOfResource(before: XmlElement | undefined, after: XmlElement): Changes {
  const id = idOf(after);
  const members = membersOf(after).map(idOf);
  const hasNewMembers = members.join() !== membersOf(before).map(idOf).join();
  const definition = (one: XmlElement): string =>
    `${one.name} ${["class", "provider", "type", "template"].map((key) => one.attributes[key])}`;
  const isNew = before === undefined || definition(before) !== definition(after);
  if (isNew || (hasNewMembers && after.name !== "group")) {
    const children = after.children.map((one) =>
      RESOURCES.includes(one.name) ? xmlElement("resource_ref", { id: idOf(one) }) : one
    );
    return [put({ ...after, children })];
  }
  refuseOtherChanges(before, after, [...Object.keys(SETS), ...RESOURCES, "operations"]);
  const key = Object.keys(after.attributes).find((key) => !(key in before.attributes));
  if (key !== undefined) throw new CibChangeError(`hb cannot convert ${key} of ${labelOf(after)}`);
  return [
    ...hasNewMembers ? [{ kind: "group-add", id, members } as const] : [],
    ...Object.entries(SETS).flatMap(([set, kind]) => {
      const values = changedPairs(childElementsNamed(before, set), childElementsNamed(after, set));
      return values.size === 0 ? [] : [{ kind, id, values }];
    }),
    ...operationChanges(id, operationsOf(before), operationsOf(after)),
  ];
}

/** Returns the `op` elements of a resource without their ids, which have no meaning in hb. */
const operationsOf = (resource: XmlElement): readonly XmlElement[] =>
  childElementsNamed(firstChildElementNamed(resource, "operations"), "op")
    .map(({ attributes: { id: _, ...attributes }, children }) =>
      xmlElement("op", attributes, children)
    );

function operationChanges(
  id: string,
  before: readonly XmlElement[],
  after: readonly XmlElement[],
): Changes {
  const [removed, added] = [onlyIn(before, after), onlyIn(after, before)];
  const hasCounterpart = (op: XmlElement, others: readonly XmlElement[]): boolean =>
    others.some((other) => operationNameDepthRoleKey(other) === operationNameDepthRoleKey(op));
  return [
    ...removed.filter((op) => !hasCounterpart(op, added))
      .map((op) => ({ kind: "op-remove", id, op } as const)),
    ...added.map((op, at) => {
      const replaces = hasCounterpart(op, removed) && !hasCounterpart(op, added.slice(0, at));
      return { kind: replaces ? "op-set" : "op-add", id, op } as const;
    }),
  ];
}

/**
 * Merges the name-value pairs of several CIB attribute sets. If a name occurs more than once, its
 * first value applies, as in Pacemaker.
 */
function pairsIn(sets: readonly XmlElement[]): ReadonlyMap<string, string> {
  const conditional = sets.find((set) =>
    "id-ref" in set.attributes || "score" in set.attributes ||
    [...descendantsOf(set)].some(({ name }) => name === "rule")
  );
  if (conditional !== undefined) {
    throw new CibChangeError(
      `hb cannot convert the rule, score or id-ref of ${labelOf(conditional)}`,
    );
  }
  return new Map(
    sets.flatMap(({ children }) => children).toReversed().map((pair) => {
      const { name, value } = pair.attributes;
      if (name !== undefined && value !== undefined) return [name, value];
      throw new CibChangeError(`${labelOf(pair)} needs a name and a value`);
    }),
  );
}

function changedPairs(
  before: readonly XmlElement[],
  after: readonly XmlElement[],
): NameValuePairUpdates {
  const [old, now] = [pairsIn(before), pairsIn(after)];
  const names = [...old.keys(), ...now.keys()].filter((name) => old.get(name) !== now.get(name));
  return new Map(names.map((name) => [name, now.get(name) ?? null]));
}
