/** Adds location, colocation and order constraints. */
import { descendantsOf, type Element, readScore } from "../../cib/mod.ts";
import { INFINITY } from "../../model/mod.ts";
import { convertConstraint } from "../pacemaker/constraints.ts";
import { Names } from "../pacemaker/names.ts";
import { type EditedFile, tablesIn } from "./edited_file.ts";
import { banDevice } from "./device_bans.ts";
import { Refusal } from "./refusal.ts";
import { noteFailback } from "./settings.ts";
import { translate } from "./translate.ts";

export function putConstraint(
  file: EditedFile,
  kind: "location" | "colocation" | "order",
  element: Element,
): void {
  const { id = "", rsc = "", node, score, "rsc-pattern": pattern } = element.attributes;
  if (pattern !== undefined) {
    throw new Refusal(`hb does not support the resource pattern ${pattern}; name the resources`);
  }
  if (node !== undefined) file.node(node);
  if (file.find(rsc)?.kind === "fence" && node !== undefined && readScore(score) <= -INFINITY) {
    return banDevice(file, rsc, file.node(node), id);
  }
  const names = namesOf(file, element);
  const converted = translate(file, "constraints", element, (configuration, copy) => {
    const none = new Set<string>();
    const tying = { configuration, names, nodes: file.nodes, ids: none, fences: none };
    convertConstraint({ ...tying, constraintNames: new Names() }, copy);
  }, true);
  const tables = tablesIn(converted[kind]);
  file.putParts(kind, id, tables);
  if (kind === "location" && tables.some(({ score }) => score !== "-INFINITY")) noteFailback(file);
}

const REFERENCES = [
  ["rsc", "rsc-role"],
  ["with-rsc", "with-rsc-role"],
  ["first", "first-action"],
  ["then", "then-action"],
] as const;

/** Resolves the resources of a constraint. A cloned resource stands for its clone. */
function namesOf(file: EditedFile, element: Element): Names {
  const names = new Names();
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
      throw new Refusal(`${role} requires a promotable clone, but ${id} is not promotable`);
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
