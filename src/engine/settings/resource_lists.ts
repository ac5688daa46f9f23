/**
 * Stores a list of resources for each node in the runtime settings. The key `KIND/n1/0` has names
 * separated by spaces, and a long list continues in `KIND/n1/1`.
 */
import {
  MAX_NAME_LENGTH,
  MAX_VALUE_OR_MESSAGE_LENGTH,
  type NodeName,
  type ResourceId,
  type RuntimeSettingsByKey,
} from "../../model/mod.ts";
import { RUNTIME_SETTING_KINDS } from "./setting_kinds.ts";

type ListKind = "exemption" | "notExempt" | "manualStart";

export const resourceListOf = (
  settings: RuntimeSettingsByKey,
  kind: ListKind,
  node: NodeName,
): readonly ResourceId[] =>
  RUNTIME_SETTING_KINDS[kind].entriesIn(settings, node)
    .flatMap(({ value }) => value.split(" ") as ResourceId[]);

/** Replaces the list. An empty list removes the setting. */
export function writeResourceList(
  settings: RuntimeSettingsByKey,
  kind: ListKind,
  node: NodeName,
  ids: readonly string[],
  by: NodeName,
): RuntimeSettingsByKey {
  const setting = RUNTIME_SETTING_KINDS[kind];
  const cleared = setting.entriesIn(settings, node)
    .reduce((all, { names }) => setting.write(all, names, null, by, 0), settings);
  return splitIntoValues(ids)
    .reduce(
      (all, value, index) => setting.write(all, [node, String(index)], value, by, 0),
      cleared,
    );
}

/** Like `writeResourceList`, but returns the settings untouched if the names are the same. */
export const changeResourceList: typeof writeResourceList = (settings, kind, node, ids, by) =>
  new Set(ids).symmetricDifference(new Set(resourceListOf(settings, kind, node))).size === 0
    ? settings
    : writeResourceList(settings, kind, node, ids, by);

function splitIntoValues(ids: readonly string[]): readonly string[] {
  const values: string[] = [];
  for (const id of ids) {
    const hasRoom =
      (values.at(-1)?.length ?? Infinity) < MAX_VALUE_OR_MESSAGE_LENGTH - MAX_NAME_LENGTH;
    values.push(hasRoom ? `${values.pop()} ${id}` : id);
  }
  return values;
}
