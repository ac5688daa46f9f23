/** Keeps the placeholders of `config/change/fence_placeholders.ts` in step with the real devices. */
import {
  addPlaceholder,
  describePlaceholder,
  leftoverPlaceholders,
  missingPlaceholders,
  placeholdersIn,
} from "../../../config/mod.ts";
import type { ClusterTomlEditBuffer } from "./edited_file.ts";

export function addPlaceholderFenceDevices(file: ClusterTomlEditBuffer): void {
  for (const placeholder of missingPlaceholders(file.text)) {
    file.apply(addPlaceholder(placeholder));
    file.note(describePlaceholder(placeholder));
  }
}

export function removePlaceholderFenceDevices(
  file: ClusterTomlEditBuffer,
  nodes: readonly string[],
): void {
  for (const { node, name } of placeholdersIn(file.text)) {
    if (!nodes.includes(node)) continue;
    file.putParts("fence", name, []);
    file.note(`hb removed the manual fence device ${name}`);
  }
}

export function removeLeftoverPlaceholderFenceDevices(file: ClusterTomlEditBuffer): void {
  removePlaceholderFenceDevices(file, leftoverPlaceholders(file.text).map(({ node }) => node));
}
