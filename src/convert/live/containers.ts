/** Adds and dissolves groups and clones. */
import type { Element } from "../../cib/mod.ts";
import { dissolve, type TomlTable, withTarget } from "../../config/mod.ts";
import { type EditedFile, namesIn, without } from "./edited_file.ts";
import { removeRoleOperations } from "./operations.ts";
import { makeCloneable } from "./primitives.ts";
import { Refusal } from "./refusal.ts";
import { metaKeys } from "./settings.ts";

/** `members` already exist in the file. */
export function containerKeys(
  file: EditedFile,
  element: Element,
  members: readonly string[],
): TomlTable {
  const { id: name = "" } = element.attributes;
  const [first] = members;
  if (first === undefined) throw new Refusal(`${name} contains no resource`);
  for (const member of members) file.resourceLike(member);
  if (element.name === "group") return { name, members, ...metaKeys(file, "group", element) };
  const implied: TomlTable = element.name === "master" ? { promotable: true } : {};
  return { name, of: first, ...implied, ...metaKeys(file, "clone", element, implied) };
}

function primitivesOf(file: EditedFile, id: string): readonly string[] {
  const { kind, table } = file.resourceLike(id);
  return kind === "group" ? namesIn(table["members"]) : [id];
}

/** If `id` is cloned, its constraints and preferred nodes move to the clone, as hb requires. */
export function adaptToClone(file: EditedFile, id: string): void {
  const clone = file.cloneAround(id);
  if (clone === undefined) return;
  const child = file.resourceLike(String(clone.table["of"]));
  const { prefer } = child.table;
  if (prefer !== undefined) {
    file.update(child, without(child.table, ["prefer"]));
    file.update(clone, { ...clone.table, prefer });
  }
  const primitives = primitivesOf(file, child.name);
  for (const name of primitives) makeCloneable(file, name);
  redirectConstraints(file, [child.name, ...primitives], clone.name);
}

export function redirectConstraints(
  file: EditedFile,
  names: readonly string[],
  target: string,
): void {
  for (const entry of file.entries("location", "colocation", "order")) {
    const table = withTarget(entry.table, names, target);
    if (JSON.stringify(table) === JSON.stringify(entry.table)) continue;
    file.update(entry, table);
    file.note(`Constraint ${entry.name} now refers to ${target}`);
  }
}

export function unclone(file: EditedFile, id: string): void {
  const clone = file.cloneAround(id) ?? file.resourceLike(id);
  if (clone.kind !== "clone") throw new Refusal(`${id} is not cloned`);
  file.apply(dissolve(clone.name));
  const { of, prefer } = clone.table;
  const child = file.resourceLike(String(of));
  if (prefer !== undefined) file.update(child, { ...child.table, prefer });
  for (const name of primitivesOf(file, child.name)) {
    removeRoleOperations(file, file.primitive(name));
  }
}
