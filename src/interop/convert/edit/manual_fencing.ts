/**
 * Adds and removes placeholder fence devices.
 *
 * Setup guides create the fence devices one node at a time, but hb requires a device for every
 * node. So each node without a real device gets a manual one as a placeholder. As in Pacemaker, a
 * failover from such a node waits for an administrator.
 */
import { addManualFenceDevice, nameOfNeededManualFenceDevice } from "../../../config/mod.ts";
import {
  asTomlStringList,
  asTomlTable,
  asTomlTables,
  type ClusterTomlEditBuffer,
  isTomlTable,
} from "./edited_file.ts";

/**
 * Maps node names to their placeholder fence devices. A placeholder is a manual fence device for a
 * node that has no real device yet. `addPlaceholderFenceDevices` and `hb node add` create the
 * placeholders.
 */
const placeholdersIn = (file: ClusterTomlEditBuffer): ReadonlyMap<string, string> =>
  new Map(
    file.entries("fence").flatMap(({ name, table: { agent, nodes, level } }) => {
      const node = asTomlStringList(nodes).join();
      return agent === "manual" && level === 9 && name === `manual-${node}` ? [[node, name]] : [];
    }),
  );

function uncoveredNodes(file: ClusterTomlEditBuffer): readonly string[] {
  const lists = file.entries("fence").map(({ table }) => table["nodes"]);
  if (asTomlTable(file.root["fencing"])["enabled"] === false || lists.includes(undefined)) {
    return [];
  }
  const covered = lists.flatMap((nodes) =>
    isTomlTable(nodes) ? Object.keys(nodes) : asTomlStringList(nodes)
  );
  return asTomlTables(file.root["node"]).filter(({ witness }) => !witness)
    .map(({ name }) => String(name)).filter((name) => !covered.includes(name));
}

export function addPlaceholderFenceDevices(file: ClusterTomlEditBuffer): void {
  for (const node of uncoveredNodes(file)) {
    const name = nameOfNeededManualFenceDevice(node, file.text);
    if (name === null) continue;
    file.apply(addManualFenceDevice(name, node));
    file.note(
      `${node} has no fence device yet, so a failover from it waits for hb fence confirm. The ` +
        `manual device ${name} stands in until you create one`,
    );
  }
}

export function removePlaceholderFenceDevices(
  file: ClusterTomlEditBuffer,
  nodes: readonly string[],
): void {
  for (const [node, name] of placeholdersIn(file)) {
    if (!nodes.includes(node)) continue;
    file.putParts("fence", name, []);
    file.note(`hb removed the manual fence device ${name}`);
  }
}

/**
 * Removes the manual fence devices that served as placeholders, once the last real fence device has
 * been deleted.
 */
export function removeLeftoverPlaceholderFenceDevices(file: ClusterTomlEditBuffer): void {
  const placeholders = placeholdersIn(file);
  if (placeholders.size === file.entries("fence").length && uncoveredNodes(file).length > 0) {
    removePlaceholderFenceDevices(file, [...placeholders.keys()]);
  }
}
