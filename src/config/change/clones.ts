/**
 * Edits cluster.toml to clone or unclone a resource or group. Cloning moves the constraints and the
 * preferred nodes to the new clone, and uncloning moves them back.
 */
import { ok } from "../../base/mod.ts";
import { arrayItemsOf, isTable } from "../toml/document.ts";
import { composeTomlEdits, setTomlValue, unsetTomlValue } from "../toml/edits.ts";
import type { TomlTable, TomlValue } from "../toml/toml_text.ts";
import type { ConfigTextTransform } from "./config_edit.ts";
import {
  addConfigObject,
  type ConfigObject,
  findConfigObject,
  isConstraintObject,
  listConfigObjects,
  memberNamesOfGroupOrClone,
} from "./objects.ts";
import { dissolveGroupOrClone } from "./remove_object.ts";

export const addCloneToConfig =
  (name: string, of: string, settings: TomlTable): ConfigTextTransform => (text) => {
    const child = findConfigObject(listConfigObjects(text), of, ["resource", "group"]);
    if (!child.ok) return child;
    return composeTomlEdits([
      addConfigObject("clone", { name, of, ...settings }),
      moveConstraintsToClone(name),
    ])(text);
  };

/** Moves the constraints and the preferred nodes of a clone's resource or group to the clone. */
export const moveConstraintsToClone = (name: string): ConfigTextTransform =>
  withClone(name, (clone, child, objects) =>
    composeTomlEdits([
      movePrefer(child, clone),
      redirect(objects, [child.name, ...memberNamesOfGroupOrClone(child)], clone.name),
    ]));

/**
 * Removes a clone but keeps its resources. Also removes the operations and constraints that are
 * valid only for a promotable clone.
 * @param name the name of the clone, or of the resource or group in it.
 * @param constraints what to do with the clone's remaining constraints. "move" applies them to the
 * resource or group, and "remove" deletes them, as pcs does.
 */
export const removeCloneFromConfig = (
  name: string,
  constraints: "move" | "remove" = "move",
): ConfigTextTransform =>
  withClone(name, (clone, child, objects) => {
    const moved = objects.filter(({ table }) =>
      constraints === "move" && !needsPromotion(table, clone.name)
    );
    const names = [child.name, ...memberNamesOfGroupOrClone(child)];
    const resources = objects.filter((each) =>
      each.kind === "resource" && names.includes(each.name)
    );
    return composeTomlEdits([
      ...resources.map(removeRoleOperations),
      movePrefer(clone, child),
      redirect(moved, [clone.name], child.name),
      dissolveGroupOrClone(clone.name),
    ]);
  });

/** Rewrites every constraint that refers to one of `names` so that it refers to `target`. */
export const replaceResourcesInConstraints =
  (names: readonly string[], target: string): ConfigTextTransform => (text) =>
    redirect(listConfigObjects(text), names, target)(text);

const withClone =
  (
    name: string,
    edit: (
      clone: ConfigObject,
      child: ConfigObject,
      objects: readonly ConfigObject[],
    ) => ConfigTextTransform,
  ): ConfigTextTransform =>
  (text) => {
    const objects = listConfigObjects(text);
    const cloneName = objects.find(({ table }) => table.of === name)?.name ?? name;
    const clone = findConfigObject(objects, cloneName, ["clone"]);
    if (!clone.ok) return clone;
    const child = findConfigObject(objects, String(clone.value.table.of), ["resource", "group"]);
    return child.ok ? edit(clone.value, child.value, objects)(text) : child;
  };

const movePrefer = (
  { path, table: { prefer } }: ConfigObject,
  to: ConfigObject,
): ConfigTextTransform =>
  prefer === undefined ? ok : composeTomlEdits([
    setTomlValue([...to.path, "prefer"], prefer),
    unsetTomlValue([...path, "prefer"]),
  ]);

/**
 * Removes a resource's promote, demote and role-specific operations. There is one exception, so
 * that the resource stays monitored. If it has no ordinary monitor, the monitor for the unpromoted
 * role becomes one.
 */
function removeRoleOperations({ path, table }: ConfigObject): ConfigTextTransform {
  const operations = arrayItemsOf(table.operation).filter(isTable);
  const hasBasicMonitor = (table.monitor ?? "off") !== "off" ||
    operations.some(({ name, depth, role }) => name === "monitor" && !depth && role === undefined);
  const kept = operations.flatMap(({ role, ...rest }) => {
    const isKept = role === undefined
      ? rest.name !== "promote" && rest.name !== "demote"
      : role === "unpromoted" && !rest.depth && !hasBasicMonitor;
    return isKept ? [rest] : [];
  });
  if (JSON.stringify(kept) === JSON.stringify(operations)) return ok;
  const key = [...path, "operation"];
  return kept.length === 0 ? unsetTomlValue(key) : setTomlValue(key, kept);
}

/**
 * Maps each constraint key that names a resource to the keys that set that resource's role or
 * action. For example, `with_role` belongs to `with`.
 */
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

/**
 * Returns a copy of the constraint in which every reference to one of `names` is replaced by
 * `target`.
 */
function withTarget(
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
): ConfigTextTransform =>
  composeTomlEdits(
    objects.filter(isConstraintObject).map(({ path, table }) => {
      const changed = withTarget(table, names, target);
      return JSON.stringify(changed) === JSON.stringify(table) ? ok : setTomlValue(path, changed);
    }),
  );
