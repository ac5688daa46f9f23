/** Removes an object from cluster.toml, together with the references to it, as pcs does. */
import { ok, refuse } from "../../base/mod.ts";
import { arrayItemsOf, isTable, isTomlArray } from "../toml/document.ts";
import { composeTomlEdits, removeTomlItems, setTomlValue, unsetTomlValue } from "../toml/edits.ts";
import type { TomlValue } from "../toml/toml_text.ts";
import { handOver } from "./address_successor.ts";
import type { ConfigTextTransform } from "./config_edit.ts";
import {
  type ConfigObject,
  type ConfigObjectKind,
  findConfigObject,
  isConstraintObject,
  listConfigObjects,
  memberNamesOfGroupOrClone,
} from "./objects.ts";

/** The keys of constraints whose value is NAME, NAME:ROLE or NAME:ACTION. */
const REFERENCE_KEYS: readonly string[] = ["resource", "with", "first", "then"];

/**
 * Removes the named object from cluster.toml. A group or clone is removed with its resources.
 * Groups, clones and tags that become empty are removed too.
 */
export const removeConfigObject =
  (name: string, kinds?: readonly ConfigObjectKind[]): ConfigTextTransform => (text) => {
    const objects = listConfigObjects(text);
    const found = findConfigObject(objects, name, kinds);
    if (!found.ok) return found;
    const object = found.value;
    if (object.kind === "fence") return unsetTomlValue(object.path)(text);
    if (isConstraintObject(object)) {
      return composeTomlEdits([
        unsetTomlValue(object.path),
        keepNames(objects.filter((each) => each !== object)),
      ])(text);
    }
    const users = objects.filter(({ table }) => table.template === name).map((each) => each.name);
    if (users.length > 0) return refuse(`template ${name} is used by ${users.join(", ")}`);
    const names = new Set([name]);
    for (const parent of names) {
      objects.filter((each) => each.name === parent).flatMap(memberNamesOfGroupOrClone).forEach((
        child,
      ) => names.add(child));
    }
    const { edit, unneeded } = handOver(objects, names);
    return composeTomlEdits([
      edit,
      (rest) => removeNames(listConfigObjects(rest), names.union(unneeded))(rest),
    ])(text);
  };

/**
 * Removes several objects, which must all exist beforehand. An object that an earlier removal has
 * already deleted is skipped.
 */
export const removeConfigObjects =
  (names: readonly string[], kinds?: readonly ConfigObjectKind[]): ConfigTextTransform =>
  (
    text,
  ) => {
    const objects = listConfigObjects(text);
    return names.map((name) => findConfigObject(objects, name, kinds)).find((found) => !found.ok) ??
      composeTomlEdits(
        names.map((name) => (rest) =>
          findConfigObject(listConfigObjects(rest), name, kinds).ok
            ? removeConfigObject(name, kinds)(rest)
            : ok(rest)
        ),
      )(text);
  };

/** Removes a group or a clone and its constraints, but keeps its resources. */
export const dissolveGroupOrClone =
  (name: string, kinds: readonly ("group" | "clone")[] = ["group", "clone"]): ConfigTextTransform =>
  (text) => {
    const objects = listConfigObjects(text);
    const found = findConfigObject(objects, name, kinds);
    if (!found.ok) return found;
    const clone = objects.find(({ table }) => table.of === name);
    return clone === undefined
      ? removeNames(objects, new Set([name]))(text)
      : refuse(`group ${name} is cloned; remove the clone ${clone.name} first`);
  };

/**
 * Returns an edit that keeps constraint names stable after a removal. hb generates numbered names
 * for unnamed constraints, so removing one constraint can renumber others. The edit writes the old
 * name into each constraint that would be renamed.
 */
const keepNames = (before: readonly ConfigObject[]): ConfigTextTransform => (text) =>
  composeTomlEdits(
    listConfigObjects(text).map(({ name, path }, index) => {
      const old = before[index]?.name ?? name;
      return old === name ? ok : setTomlValue([...path, "name"], old);
    }),
  )(text);

function removeNames(
  objects: readonly ConfigObject[],
  names: ReadonlySet<string>,
): ConfigTextTransform {
  const isRemoved = (value: TomlValue | undefined): boolean =>
    typeof value === "string" && names.has(value.replace(/:.*/, ""));
  const emptied = objects.filter(({ name, table: { of, members } }) =>
    !names.has(name) &&
    (isRemoved(of) || (isTomlArray(members) && members.length > 0 && members.every(isRemoved)))
  );
  if (emptied.length > 0) {
    return removeNames(objects, new Set([...names, ...emptied.map(({ name }) => name)]));
  }
  // Edit the objects from last to first, so that a removal does not shift the indices of those
  // still to be edited.
  return composeTomlEdits(
    objects.toReversed().map((object) => {
      const { kind, name, path, table } = object;
      if (isConstraintObject(object)) return pruneConstraint(object, isRemoved);
      if (kind !== "fence" && names.has(name)) return unsetTomlValue(path);
      return composeTomlEdits(
        ["members", "uses"].filter((key) => arrayItemsOf(table[key]).some(isRemoved))
          .map((key) => removeTomlItems([...path, key], isRemoved)),
      );
    }),
  );
}

function pruneConstraint(
  { name, path, table }: ConfigObject,
  isRemoved: (value: TomlValue | undefined) => boolean,
): ConfigTextTransform {
  if (REFERENCE_KEYS.some((key) => isRemoved(table[key]))) return unsetTomlValue(path);
  const sets = arrayItemsOf(table.sets).map((set, index) =>
    isTable(set)
      ? { members: arrayItemsOf(set.resources), at: [...path, "sets", index], key: ["resources"] }
      : { members: arrayItemsOf(set), at: [...path, "sets", index], key: [] }
  );
  const all = sets.flatMap(({ members }) => members);
  if (!all.some(isRemoved)) return ok;
  if (all.filter((member) => !isRemoved(member)).length < 2) return unsetTomlValue(path);
  return composeTomlEdits([
    // Write the constraint's current name into the file. A generated name depends on the members of
    // the constraint's resource sets, so it would change with this removal.
    setTomlValue([...path, "name"], name),
    ...sets.toReversed().map(({ members, at, key }) =>
      members.every(isRemoved) ? unsetTomlValue(at) : removeTomlItems([...at, ...key], isRemoved)
    ),
  ]);
}
