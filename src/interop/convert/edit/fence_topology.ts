/**
 * Edits the fencing levels in cluster.toml. Unlike in Pacemaker, each device that can fence a node
 * belongs to exactly one of that node's levels.
 */
import type { XmlElement } from "../../cib/mod.ts";
import { expandFencingLevel } from "../pacemaker/fence_levels.ts";
import type { CibChange } from "./cib_change.ts";
import type { ClusterTomlEditBuffer } from "./edited_file.ts";
import { readFenceDevice, readFenceDevices, writeFenceDeviceTables } from "./fence_devices.ts";
import { CibChangeError } from "./cib_change_error.ts";

/** The devices of a node by level, in ascending order. */
function topologyOf(
  file: ClusterTomlEditBuffer,
  node: string,
): ReadonlyMap<number, readonly string[]> {
  const devices = readFenceDevices(file).filter(({ levels }) => levels.has(node));
  return new Map(
    [...Map.groupBy(devices, ({ levels }) => levels.get(node) ?? 1)]
      .toSorted(([one], [other]) => one - other)
      .map(([level, members]) => [level, members.map(({ id }) => id)]),
  );
}

function setLevel(file: ClusterTomlEditBuffer, id: string, node: string, level: number): void {
  const device = readFenceDevice(file, id);
  if (!device.plugs.has(node)) {
    throw new CibChangeError(`${id} cannot fence ${node}; add the node to its pcmk_host_list`);
  }
  writeFenceDeviceTables(file, { ...device, levels: new Map(device.levels).set(node, level) });
}

function noteTopology(file: ClusterTomlEditBuffer, node: string): void {
  const levels = [...topologyOf(file, node)].map(([level, ids]) => `${level}: ${ids.join(",")}`);
  file.note(`Fencing levels of ${node}: ${levels.join("; ")}`);
}

export function addFencingLevel(file: ClusterTomlEditBuffer, element: XmlElement): void {
  const { index = "", target } = element.attributes;
  if (!/^[1-9]$/.test(index)) {
    throw new CibChangeError(`invalid fencing level ${index}: expected 1 to 9`);
  }
  if (target !== undefined) file.node(target);
  const places = expandFencingLevel(element, file.nodes);
  if (places.length === 0) {
    throw new CibChangeError("the fencing level matches no node or has no device");
  }
  const level = Number(index);
  for (const [node, members] of Map.groupBy(places, ({ node }) => node)) {
    const ids = members.map(({ device }) => device);
    const before = topologyOf(file, node);
    for (const [other, devices] of before) {
      const moved = devices.filter((id) => ids.includes(id));
      // Refuse to move only some of a level's devices to another level. The devices may control
      // redundant power supplies. The incomplete level would then report success while one supply
      // is still on.
      if (moved.length > 0 && moved.length < devices.length) {
        throw new CibChangeError(
          `${moved[0]} is already part of level ${other} of ${node} (${devices.join(",")}); hb ` +
            "supports one level per device and node, so create a second device",
        );
      }
    }
    for (const id of ids) setLevel(file, id, node, level);
    const last = Math.max(...topologyOf(file, node).keys());
    for (const id of before.get(level) ?? []) {
      if (!ids.includes(id)) setLevel(file, id, node, last + 1);
    }
    noteTopology(file, node);
  }
}

/**
 * Removes the matching fencing levels. Fails if that would remove only some of a node's levels.
 *
 * In Pacemaker, any one device can fence a node that has no levels. hb gets the same behavior by
 * putting each device on its own level.
 */
export function removeFencingLevels(
  file: ClusterTomlEditBuffer,
  { index, target, devices }: Extract<CibChange, { kind: "level-remove" }>,
): void {
  const nodes = target === undefined ? file.nodes.map(({ name }) => name) : [file.node(target)];
  const matches = ([level, ids]: readonly [number, readonly string[]]): boolean =>
    (index ?? level) === level && (devices ?? ids).toSorted().join() === ids.toSorted().join();
  const affected = nodes.filter((node) => [...topologyOf(file, node)].some(matches));
  if (affected.length === 0 && (index ?? devices) !== undefined) {
    throw new CibChangeError("no fencing level matches");
  }
  for (const node of affected) {
    const levels = [...topologyOf(file, node)];
    if (!levels.every(matches)) {
      throw new CibChangeError(
        `hb uses every device that can fence ${node}, so it cannot remove only some levels; ` +
          "delete the device, or remove the node from its pcmk_host_list",
      );
    }
    levels.flatMap(([, ids]) => ids).forEach((id, at) => setLevel(file, id, node, at + 1));
    noteTopology(file, node);
  }
}
