/** Clones and unclones a resource or group. Constraints and `prefer` follow the outermost object. */
import { ok } from "../../model/mod.ts";
import { isTable } from "../toml/document.ts";
import { inSequence, setValue, unsetValue } from "../toml/edits.ts";
import type { TomlTable, TomlValue } from "../toml/toml_text.ts";
import type { ConfigEdit } from "./config_edit.ts";
import {
  addObject,
  childrenOf,
  type ConfigObject,
  findObject,
  isConstraint,
  listObjects,
} from "./objects.ts";
import { dissolve } from "./remove_object.ts";

export const addClone = (name: string, of: string, settings: TomlTable): ConfigEdit => (text) => {
  const objects = listObjects(text);
  const child = findObject(objects, of, ["resource", "group"]);
  if (!child.ok) return child;
  const { path, table: { prefer } } = child.value;
  return inSequence([
    addObject("clone", { name, of, ...prefer !== undefined && { prefer }, ...settings }),
    unsetValue([...path, "prefer"]),
    redirect(objects, [of, ...childrenOf(child.value)], name),
  ])(text);
};

/**
 * Constraints that need a promotable clone are removed with it.
 * @param name the clone, or the resource or group in it.
 */
export const removeClone = (name: string): ConfigEdit => (text) => {
  const objects = listObjects(text);
  const clone = findObject(objects, objects.find(({ table }) => table.of === name)?.name ?? name, [
    "clone",
  ]);
  if (!clone.ok) return clone;
  const { of, prefer } = clone.value.table;
  const child = findObject(objects, String(of), ["resource", "group"]);
  if (!child.ok) return child;
  const kept = objects.filter(({ table }) => !needsPromotion(table, clone.value.name));
  return inSequence([
    prefer === undefined ? ok : setValue([...child.value.path, "prefer"], prefer),
    redirect(kept, [clone.value.name], child.value.name),
    dissolve(clone.value.name),
  ])(text);
};

/** Each key that names resources, and the keys that give their role or action. */
const QUALIFIERS: Readonly<Record<string, readonly string[]>> = {
  resource: ["role"],
  with: ["with_role"],
  first: ["first_action"],
  then: ["then_action"],
  resources: ["role", "action"],
  sets: [],
};

const needsPromotion = (constraint: TomlTable, clone: string): boolean =>
  Object.entries(QUALIFIERS).some(([key, qualifiers]) =>
    [constraint[key] ?? []].flat().some((value) => {
      if (isTable(value)) return needsPromotion(value, clone);
      const [name, suffix] = String(value).split(":");
      const words = [suffix, ...qualifiers.map((each) => constraint[each])];
      return name === clone && words.some((word) => /promote|demote/.test(String(word)));
    })
  );

/** Returns the constraint with `target` in place of each of the names. */
export function withTarget(
  constraint: TomlTable,
  names: readonly string[],
  target: string,
): TomlTable {
  const inValue = (value: TomlValue): TomlValue => {
    if (isTable(value)) return withTarget(value, names, target);
    if (typeof value === "object") return value.map(inValue);
    return String(value).replace(/^[^:]+/, (name) => names.includes(name) ? target : name);
  };
  return Object.fromEntries(
    Object.entries(constraint).map((
      [key, value],
    ) => [key, Object.hasOwn(QUALIFIERS, key) ? inValue(value) : value]),
  );
}

const redirect = (
  objects: readonly ConfigObject[],
  names: readonly string[],
  target: string,
): ConfigEdit =>
  inSequence(
    objects.filter(isConstraint).map(({ path, table }) => {
      const changed = withTarget(table, names, target);
      return JSON.stringify(changed) === JSON.stringify(table) ? ok : setValue(path, changed);
    }),
  );
