/**
 * Applies changes to a Pacemaker configuration (CIB) to the equivalent cluster.toml text.
 *
 * Each change is converted separately with the rules of `hb convert`, and only the keys that differ
 * are edited. If hb cannot represent a setting, all the changes are rejected. If a setting has no
 * effect or a different effect in hb, the result includes a note for the user. The caller validates
 * the resulting file.
 *
 * A round trip through a whole CIB would lose the comments and hb's own keys.
 */
import type { XmlElement } from "../../cib/mod.ts";
import {
  addResourcesToGroup,
  type ConfigTextTransform,
  dissolveGroupOrClone,
  removeConfigObject,
  removeResourcesFromGroup,
  restoreSecrets,
  type TomlTable,
} from "../../../config/mod.ts";
import { getOwnProperty, ok, refuse, type Result } from "../../../base/mod.ts";
import { CRM_CHILD_PLACEHOLDER_TAG } from "../pacemaker/crm_commands.ts";
import { isStonithPrimitive } from "../pacemaker/resources.ts";
import type { CibChange } from "./cib_change.ts";
import { putConstraintInConfig } from "./constraints.ts";
import {
  adaptToEnclosingClone,
  groupOrCloneToTomlKeys,
  redirectConstraints,
  uncloneResource,
} from "./containers.ts";
import { removeFenceDeviceBan } from "./device_bans.ts";
import { asTomlStringList, asTomlTables, ClusterTomlEditBuffer } from "./edited_file.ts";
import { importFenceDeviceFromCib, updateFenceDevice } from "./fence_devices.ts";
import { addFencingLevel, removeFencingLevels } from "./fence_topology.ts";
import {
  addPlaceholderFenceDevices,
  removeLeftoverPlaceholderFenceDevices,
} from "./manual_fencing.ts";
import { addOrReplaceResourceOperation, removeMatchingResourceOperations } from "./operations.ts";
import { primitiveToTomlKeys, updateParamsOrUtilization } from "./primitives.ts";
import { CibChangeError } from "./cib_change_error.ts";
import {
  updateClusterProperties,
  updateMetaAttributes,
  updateResourceOrOpDefaults,
} from "./settings.ts";
import { requireQuorum, takesOverByQuorumPolicy } from "./unfenced_takeover.ts";

export interface ConfigTextAfterCibChanges {
  readonly text: string;
  readonly notes: readonly string[];
}

/**
 * What the result becomes:
 * - `live`: the active configuration. It must be valid without any later command, so adding a fence
 *   device also adds placeholders for the devices that are still missing.
 * - `batch`: a file that can be pushed after any command.
 * - `script`: one step of `hb convert`, which judges only the finished file.
 */
export type ChangeTarget = "live" | "batch" | "script";

/** Applies the CIB changes to the text of cluster.toml. */
export function applyCibChanges(
  text: string,
  changes: readonly CibChange[],
  target: ChangeTarget = "batch",
): Result<ConfigTextAfterCibChanges, string> {
  const file = new ClusterTomlEditBuffer(text);
  try {
    for (const change of changes) applyChange(file, change);
    const addsDevice = changes.some((one) => one.kind === "add" && isStonithPrimitive(one.element));
    if (target === "live" && addsDevice) addPlaceholderFenceDevices(file);
    if (target !== "script" && takesOverByQuorumPolicy(file)) {
      // A file that had accepted this risk keeps it through unrelated changes.
      const hadRisk = takesOverByQuorumPolicy(new ClusterTomlEditBuffer(text));
      if (!hadRisk || changes.some(setsStonithEnabled)) requireQuorum(file);
    }
    file.apply((edited) => restoreSecrets(edited, text));
  } catch (error) {
    if (error instanceof CibChangeError) return refuse(error.message);
    throw error;
  }
  return ok({ text: file.text, notes: [...file.notes] });
}

/**
 * Returns a function that applies the CIB changes to the running cluster's cluster.toml. It
 * discards the notes that `applyCibChanges` produces for the administrator.
 */
export const cibChangesToConfigEdit =
  (changes: readonly CibChange[]): ConfigTextTransform => (text) => {
    const applied = applyCibChanges(text, changes, "live");
    return applied.ok ? ok(applied.value.text) : applied;
  };

const setsStonithEnabled = (change: CibChange): boolean =>
  change.kind === "property" &&
  change.values.keys().some((name) => /^(stonith|fencing)[-_]enabled$/.test(name));

function applyChange(file: ClusterTomlEditBuffer, change: CibChange): void {
  const kind = "id" in change ? file.find(change.id)?.kind : undefined;
  switch (change.kind) {
    case "add":
      return add(file, change.element, change.replace ?? false);
    case "delete":
      return remove(file, change.id);
    case "delete-only":
      return removeOnly(file, change.ids);
    case "params":
    case "utilization":
      return kind === "fence" && change.kind === "params"
        ? updateFenceDevice(file, change.id, change.values)
        : updateParamsOrUtilization(file, change.id, change.kind, change.values);
    case "meta":
      return updateMetaAttributes(file, change.id, change.values);
    case "op-add":
    case "op-set":
      return kind === "fence"
        ? updateFenceDevice(file, change.id, new Map(), [change.op])
        : addOrReplaceResourceOperation(file, change.id, change.op, change.kind === "op-set");
    case "op-remove":
      return removeMatchingResourceOperations(file, change.id, change.op);
    case "group-add":
      file.apply(addResourcesToGroup(change.id, change.members, change));
      return adaptToEnclosingClone(file, change.id);
    case "group-remove":
      return file.apply(
        kind === "group" && change.members.length === 0
          ? dissolveGroupOrClone(change.id)
          : removeResourcesFromGroup(change.id, change.members),
      );
    case "unclone":
      return uncloneResource(file, change.id);
    case "level-remove":
      return removeFencingLevels(file, change);
    case "rsc_defaults":
    case "op_defaults":
      return updateResourceOrOpDefaults(file, change.kind, change.values);
    case "property":
      return updateClusterProperties(file, change.values);
  }
}

function remove(file: ClusterTomlEditBuffer, id: string): void {
  const kind = file.find(id)?.kind;
  if (kind === undefined && removeFenceDeviceBan(file, id)) return;
  file.apply(removeConfigObject(id));
  if (kind === "fence" || kind === "location") file.putParts(kind, id, []);
  if (kind === "fence") removeLeftoverPlaceholderFenceDevices(file);
}

/**
 * Deletes only the listed objects, and keeps their members. The order is clones, groups, resources.
 * Otherwise one deletion could implicitly remove another listed object.
 */
function removeOnly(file: ClusterTomlEditBuffer, ids: readonly string[]): void {
  const depth = (id: string): number =>
    ["clone", "group", "resource"].indexOf(file.find(id)?.kind ?? "");
  for (const id of ids.toSorted((one, other) => depth(one) - depth(other))) {
    const { kind, table = {} } = file.find(id) ?? {};
    if (kind !== "clone" && kind !== "group") remove(file, id);
    else {
      redirectConstraints(file, [id], String(table["of"] ?? asTomlStringList(table["members"])[0]));
      if (kind === "clone") uncloneResource(file, id);
      else file.apply(dissolveGroupOrClone(id));
    }
  }
}

const KINDS = {
  primitive: "resource",
  group: "group",
  clone: "clone",
  master: "clone",
  rsc_location: "location",
  rsc_colocation: "colocation",
  rsc_order: "order",
} as const;

function add(file: ClusterTomlEditBuffer, element: XmlElement, replace: boolean): void {
  if (element.name === "fencing-level") return addFencingLevel(file, element);
  const { id, description } = element.attributes;
  const kind = isStonithPrimitive(element) ? "fence" : getOwnProperty(KINDS, element.name);
  if (kind === undefined) {
    throw new CibChangeError(`hb does not support ${element.name} in commands`);
  }
  if (id === undefined) throw new CibChangeError(`the ${element.name} has no id`);
  const current = file.find(id);
  if (current !== undefined && (!replace || current.kind !== kind)) {
    throw new CibChangeError(`${current.kind} ${id} already exists`);
  }
  if (kind === "fence") importFenceDeviceFromCib(file, element);
  else if (kind === "resource" || kind === "group" || kind === "clone") {
    const keys = kind === "resource"
      ? primitiveToTomlKeys(file, element)
      : groupOrCloneToTomlKeys(file, element, addMembers(file, element, replace));
    file.put(kind, { ...keys, ...nativeKeys(detached(file, current?.table ?? {})) });
    adaptToEnclosingClone(file, String(keys["of"] ?? id));
  } else putConstraintInConfig(file, kind, element);
  if (description !== undefined) file.describe(id, description);
}

/** Returns a table with its template's keys, because a new definition has no template. */
function detached(file: ClusterTomlEditBuffer, table: TomlTable): TomlTable {
  const { name, template } = table;
  if (template === undefined) return table;
  const mentions = (value: unknown): boolean =>
    typeof value === "object" ? Object.values(value ?? {}).some(mentions) : value === template;
  if (["location", "colocation", "order", "tag"].some((kind) => mentions(file.root[kind]))) {
    throw new CibChangeError(
      `a new definition of ${name} would lose the constraints and tags of its template ${template}; ` +
        "use crm resource param or hb config edit",
    );
  }
  file.note(`${name} no longer uses the template ${template}`);
  return {
    ...asTomlTables(file.root["template"]).find((one) => one["name"] === template),
    ...table,
  };
}

/**
 * Returns the hb-specific keys of a TOML table, which Pacemaker cannot express. These keys are kept
 * when a crm or pcs command replaces the object.
 */
const nativeKeys = (table: TomlTable): TomlTable =>
  Object.fromEntries(
    Object.entries(table).filter(([key]) =>
      [
        "prefer",
        "overlap",
        "stateless",
        "check",
        "preflight",
        "on_drain",
        "compare",
        "compare_exclude",
      ]
        .includes(key)
    ),
  );

/**
 * Adds the members that a group or clone defines inline. Returns the ids of all members, including
 * referenced ones.
 */
function addMembers(
  file: ClusterTomlEditBuffer,
  parent: XmlElement,
  replace: boolean,
): readonly string[] {
  return parent.children.flatMap((child) => {
    const { name, attributes: { id = "" }, children } = child;
    if (name === "primitive" || name === "group") add(file, child, replace);
    else if (name !== "resource_ref" && name !== CRM_CHILD_PLACEHOLDER_TAG) {
      if (name === "meta_attributes" || children.length === 0) return [];
      throw new CibChangeError(
        `hb does not support the parameter ${children[0]?.attributes["name"]} on a group or ` +
          'clone; set it on each resource, or write "meta" before a meta attribute',
      );
    }
    return [id];
  });
}
