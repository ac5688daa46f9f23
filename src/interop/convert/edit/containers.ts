/** Adds and dissolves groups and clones. */
import type { XmlElement } from "../../cib/mod.ts";
import {
  type ConfigTextTransform,
  moveConstraintsToClone,
  removeCloneFromConfig,
  replaceResourcesInConstraints as redirect,
  type TomlTable,
} from "../../../config/mod.ts";
import { asTomlStringList, asTomlTables, type ClusterTomlEditBuffer } from "./edited_file.ts";
import { convertHbVipToIpaddr2 } from "./primitives.ts";
import { CibChangeError } from "./cib_change_error.ts";
import { metaAttributesToTomlKeys } from "./settings.ts";

/** Returns the TOML keys of a group or clone. `members` must already exist in the file. */
export function groupOrCloneToTomlKeys(
  file: ClusterTomlEditBuffer,
  element: XmlElement,
  members: readonly string[],
): TomlTable {
  const { id: name = "" } = element.attributes;
  const [first] = members;
  if (first === undefined) throw new CibChangeError(`${name} contains no resource`);
  for (const member of members) file.resourceLike(member);
  if (element.name === "group") {
    return { name, members, ...metaAttributesToTomlKeys(file, "group", element) };
  }
  const implied: TomlTable = element.name === "master" ? { promotable: true } : {};
  return {
    name,
    of: first,
    ...implied,
    ...metaAttributesToTomlKeys(file, "clone", element, implied),
  };
}

function primitivesOf(file: ClusterTomlEditBuffer, id: string): readonly string[] {
  const { kind, table } = file.resourceLike(id);
  return kind === "group" ? asTomlStringList(table["members"]) : [id];
}

/**
 * Adapts the resource or group `id` to the clone that contains it, if there is one. Its constraints
 * and preferred nodes move to the clone, as hb requires. Each `hb:vip` resource in the clone is
 * converted to IPaddr2.
 */
export function adaptToEnclosingClone(file: ClusterTomlEditBuffer, id: string): void {
  const clone = file.cloneAround(id);
  if (clone === undefined) return;
  for (const name of primitivesOf(file, String(clone.table["of"]))) {
    convertHbVipToIpaddr2(file, name);
  }
  applyRedirection(file, moveConstraintsToClone(clone.name), clone.name);
}

export function redirectConstraints(
  file: ClusterTomlEditBuffer,
  names: readonly string[],
  target: string,
): void {
  applyRedirection(file, redirect(names, target), target);
}

function applyRedirection(
  file: ClusterTomlEditBuffer,
  edit: ConfigTextTransform,
  target: string,
): void {
  const constraints = () => file.entries("location", "colocation", "order");
  const before = constraints();
  file.apply(edit);
  constraints().forEach(({ table }, index) => {
    if (JSON.stringify(table) === JSON.stringify(before[index]?.table)) return;
    file.note(`Constraint ${before[index]?.name} now refers to ${target}`);
  });
}

export function uncloneResource(file: ClusterTomlEditBuffer, id: string): void {
  const clone = file.cloneAround(id) ?? file.resourceLike(id);
  if (clone.kind !== "clone") throw new CibChangeError(`${id} is not cloned`);
  const countOperations = (name: string) =>
    asTomlTables(file.primitive(name).table["operation"]).length;
  const before = primitivesOf(file, String(clone.table["of"]))
    .map((name) => [name, countOperations(name)] as const);
  file.apply(removeCloneFromConfig(clone.name, "remove"));
  for (const [name, count] of before) {
    if (countOperations(name) === count) continue;
    file.note(`Removing the operations of ${name} that apply only to a promotable clone`);
  }
}
