/**
 * Handles location constraints that forbid a node to run a fence device. hb stores them in the
 * device's `from` key, which lists the nodes that may use it.
 */
import { fenceDeviceBanId } from "../../../model/mod.ts";
import {
  asTomlStringList,
  type ClusterTomlEditBuffer,
  isTomlTable,
  omitKeys,
} from "./edited_file.ts";
import { readFenceDevice, writeFenceDeviceTables } from "./fence_devices.ts";

const usersOf = (file: ClusterTomlEditBuffer, id: string): readonly string[] =>
  asTomlStringList(readFenceDevice(file, id).keys["from"] ?? file.nodes.map(({ name }) => name));

export function banFenceDeviceFromNode(
  file: ClusterTomlEditBuffer,
  id: string,
  node: string,
  constraint: string,
): void {
  const device = readFenceDevice(file, id);
  const from = usersOf(file, id).filter((name) => name !== node);
  // If only one node may still use the fence device, remove that node from the device's targets. A
  // node never fences itself, and no other node could fence it through this device.
  const [user = "", ...others] = from;
  const plugs = new Map(device.plugs);
  const isNarrowed = others.length === 0 && plugs.size > 1 && plugs.delete(user);
  const { delay } = device.keys;
  writeFenceDeviceTables(file, {
    ...device,
    keys: {
      ...device.keys,
      from,
      ...isNarrowed && isTomlTable(delay) ? { delay: omitKeys(delay, [user]) } : {},
    },
    plugs,
    fencesAll: device.fencesAll && !isNarrowed,
  });
  if (isNarrowed) file.note(`${id} no longer fences ${user}, because no other node may use it`);
  if (constraint !== fenceDeviceBanId(id, node)) {
    file.note(
      `hb stores this constraint in the "from" key of the fence device ${id}, and lists it as ` +
        fenceDeviceBanId(id, node),
    );
  }
}

/** Removes the ban of a fence device by its constraint id. Returns false if no ban has that id. */
export function removeFenceDeviceBan(file: ClusterTomlEditBuffer, constraint: string): boolean {
  const nodes = file.nodes.map(({ name }) => name);
  for (const id of file.ids("fence")) {
    const users = usersOf(file, id);
    const from = nodes.filter((node) =>
      users.includes(node) || fenceDeviceBanId(id, node) === constraint
    );
    if (from.length <= users.length) continue;
    const device = readFenceDevice(file, id);
    const keys = from.length < nodes.length
      ? { ...device.keys, from }
      : omitKeys(device.keys, ["from"]);
    writeFenceDeviceTables(file, { ...device, keys });
    return true;
  }
  return false;
}
