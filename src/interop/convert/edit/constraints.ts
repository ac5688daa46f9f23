/** Adds location, colocation and order constraints. */
import {
  descendantsOf,
  matchResourcePattern,
  readCibScore,
  type XmlElement,
} from "../../cib/mod.ts";
import type { TomlTable } from "../../../config/mod.ts";
import { INFINITY } from "../../../model/mod.ts";
import { convertConstraint } from "../pacemaker/constraints.ts";
import { CibIdToNameMap } from "../pacemaker/names.ts";
import { asTomlStringList, asTomlTables, type ClusterTomlEditBuffer } from "./edited_file.ts";
import { banFenceDeviceFromNode } from "./device_bans.ts";
import { CibChangeError } from "./cib_change_error.ts";
import { warnOfDisabledFailback } from "./settings.ts";
import { convertCibFragment } from "./translate.ts";

export function putConstraintInConfig(
  file: ClusterTomlEditBuffer,
  kind: "location" | "colocation" | "order",
  element: XmlElement,
): void {
  const { id = "", rsc = "", node, score, "rsc-pattern": pattern } = element.attributes;
  if (node !== undefined) file.node(node);
  if (file.find(rsc)?.kind === "fence" && node !== undefined && readCibScore(score) <= -INFINITY) {
    return banFenceDeviceFromNode(file, rsc, file.node(node), id);
  }
  const elements = pattern === undefined ? [element] : expandPattern(file, pattern, element);
  const tables = elements.flatMap((one) => asTomlTables(convertOne(file, one)[kind]));
  file.putParts(kind, id, tables);
  if (kind === "location" && tables.some(({ score }) => score !== "-INFINITY")) {
    warnOfDisabledFailback(file);
  }
}

function convertOne(file: ClusterTomlEditBuffer, element: XmlElement): TomlTable {
  const names = namesOf(file, element);
  return convertCibFragment(file, "constraints", element, (configuration, copy) => {
    const none = new Set<string>();
    const tying = { configuration, names, nodes: file.nodes, ids: none, fences: none };
    convertConstraint({ ...tying, constraintNames: new CibIdToNameMap() }, copy);
  }, true);
}

/**
 * Copies a location constraint for each resource that matches its pattern. As in Pacemaker, only
 * top-level resources can match.
 */
function expandPattern(
  file: ClusterTomlEditBuffer,
  pattern: string,
  element: XmlElement,
): readonly XmlElement[] {
  const values = [...descendantsOf(element)].flatMap(({ attributes }) => Object.values(attributes));
  if (values.some((value) => /%\d/.test(value))) {
    throw new CibChangeError(
      `hb does not support submatches of the pattern ${pattern}; name the resources`,
    );
  }
  const all = file.entries("resource", "group", "clone");
  const inner = all.flatMap(({ table }) => [table["of"], ...asTomlStringList(table["members"])]);
  const units = all.map(({ name }) => name).filter((name) => !inner.includes(name));
  const matches = [...matchResourcePattern(pattern, units)?.keys() ?? []];
  if (matches.length === 0) {
    throw new CibChangeError(
      `the pattern ${pattern} matches no resource; create the resources first`,
    );
  }
  file.note(
    `The pattern ${pattern} applies to ${
      matches.join(", ")
    }, but not to resources that you create later`,
  );
  const { "rsc-pattern": _, ...attributes } = element.attributes;
  return matches.map((rsc) => ({ ...element, attributes: { ...attributes, rsc } }));
}

const REFERENCES = [
  ["rsc", "rsc-role"],
  ["with-rsc", "with-rsc-role"],
  ["first", "first-action"],
  ["then", "then-action"],
] as const;

/**
 * Looks up the resources that a constraint refers to. A reference to a cloned resource resolves to
 * its clone.
 */
function namesOf(file: ClusterTomlEditBuffer, element: XmlElement): CibIdToNameMap {
  const names = new CibIdToNameMap();
  const parts = [element, ...descendantsOf(element)];
  const add = (id: string | undefined, qualifiers: readonly (string | undefined)[]): void => {
    if (id === undefined) return;
    const found = file.cloneAround(id) ?? file.find(id);
    if (found?.kind === "tag" || found?.kind === "template") {
      return names.add(id, { name: id, kind: found.kind, promotable: true });
    }
    const { name, kind, table } = file.resourceLike(found?.name ?? id);
    const promotable = table["promotable"] === true;
    const role = qualifiers.find((word) => /promote|demote|master|slave/i.test(word ?? ""));
    if (role !== undefined && !promotable) {
      throw new CibChangeError(`${role} requires a promotable clone, but ${id} is not promotable`);
    }
    names.add(id, { name, kind, promotable });
  };
  const roles = parts.filter(({ name }) => name !== "resource_set")
    .map(({ attributes }) => attributes["role"]);
  for (const [key, qualifier] of REFERENCES) {
    add(element.attributes[key], [element.attributes[qualifier], ...roles]);
  }
  for (const { attributes, children } of parts.filter(({ name }) => name === "resource_set")) {
    const qualifiers = [attributes["role"], attributes["action"], ...roles];
    for (const member of children) add(member.attributes["id"], qualifiers);
  }
  return names;
}
