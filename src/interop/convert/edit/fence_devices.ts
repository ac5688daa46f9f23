/**
 * Adds and changes fence devices. A [[fence]] table has one level, so a device whose level differs
 * between nodes is stored as several tables.
 */
import { childElementsNamed, type XmlElement } from "../../cib/mod.ts";
import type { TomlTable } from "../../../config/mod.ts";
import { findNodeMatchingPlugName } from "../../../model/mod.ts";
import {
  convertFenceDevices,
  fenceHostListParamNames,
  fencePlugParamNames,
  fixedPlugOfFenceDevice,
  nodesInHostList,
  tomlKeyForPacemakerFenceParam,
} from "../pacemaker/fences.ts";
import type { NameValuePairUpdates } from "./cib_change.ts";
import {
  asTomlStringList,
  asTomlTable,
  asTomlTables,
  type ClusterTomlEditBuffer,
  isTomlTable,
  omitKeys,
} from "./edited_file.ts";
import { removePlaceholderFenceDevices } from "./manual_fencing.ts";
import { CibChangeError } from "./cib_change_error.ts";
import { buildNvPairSetElement, convertCibFragment, xmlElement } from "./translate.ts";

export interface EditableFenceDevice {
  readonly id: string;
  /** The keys of the device's [[fence]] table, except `nodes` and `level`. */
  readonly keys: TomlTable;
  /**
   * Maps each node that the device can fence to its plug on the device. `levels` maps the same
   * nodes to their fencing levels.
   */
  readonly plugs: ReadonlyMap<string, string>;
  readonly levels: ReadonlyMap<string, number>;
  /** The device has no host list, so it also covers nodes that are added later. */
  readonly fencesAll: boolean;
}

function deviceOf(
  file: ClusterTomlEditBuffer,
  id: string,
  tables: readonly TomlTable[],
): EditableFenceDevice {
  const targets = tables.flatMap(({ nodes = file.nodes.map(({ name }) => name), level = 1 }) =>
    (isTomlTable(nodes) ? Object.keys(nodes) : asTomlStringList(nodes))
      .map((node) => ({
        node,
        plug: String(asTomlTable(nodes)[node] ?? node),
        level: Number(level),
      }))
  );
  const delays = tables.flatMap(({ delay }) => Object.entries(asTomlTable(delay)));
  return {
    id,
    keys: {
      ...omitKeys(tables[0] ?? {}, ["nodes", "level"]),
      ...delays.length > 0 ? { delay: Object.fromEntries(delays) } : {},
    },
    plugs: new Map(targets.map(({ node, plug }) => [node, plug])),
    levels: new Map(targets.map(({ node, level }) => [node, level])),
    fencesAll: tables.every(({ nodes }) => nodes === undefined),
  };
}

export function readFenceDevice(file: ClusterTomlEditBuffer, id: string): EditableFenceDevice {
  const parts = file.parts("fence", id);
  if (parts.length === 0) throw new CibChangeError(`there is no fence device ${id}`);
  return deviceOf(file, id, parts.map(({ table }) => table));
}

export const readFenceDevices = (file: ClusterTomlEditBuffer): readonly EditableFenceDevice[] =>
  file.ids("fence").map((id) => readFenceDevice(file, id));

export function writeFenceDeviceTables(
  file: ClusterTomlEditBuffer,
  device: EditableFenceDevice,
): void {
  const { id, keys, plugs, levels, fencesAll } = device;
  const byLevel = Map.groupBy(plugs, ([node]) => levels.get(node) ?? 1);
  const tables = [...byLevel].map(([level, targets]): TomlTable => {
    const names = targets.map(([node]) => node);
    const isByName = targets.every(([node, plug]) => node === plug);
    const elsewhere = [...plugs.keys()].filter((node) => !names.includes(node));
    return {
      ...keys,
      ...isTomlTable(keys["delay"]) ? { delay: omitKeys(keys["delay"], elsewhere) } : {},
      ...fencesAll && byLevel.size === 1
        ? {}
        : { nodes: isByName ? names : Object.fromEntries(targets) },
      ...level === 1 ? {} : { level },
    };
  });
  file.putParts("fence", id, tables);
}

/**
 * Writes a fence device, and assigns it a fencing level for each new target node. Existing levels
 * are kept.
 *
 * The device gets a new level, after the other devices of those nodes, so that it acts as a
 * fallback. This matches Pacemaker without a topology, where one successful device is enough. If
 * devices shared a level, hb would require all of them to succeed.
 */
function writeWithLevels(file: ClusterTomlEditBuffer, device: EditableFenceDevice): void {
  const current = readFenceDevices(file).find(({ id }) => id === device.id)?.levels;
  const targets = [...device.plugs.keys()];
  const added = targets.filter((node) => !current?.has(node));
  removePlaceholderFenceDevices(file, added);
  const used = readFenceDevices(file).flatMap(({ levels }) =>
    added.flatMap((node) => levels.get(node) ?? [])
  );
  const next = Math.max(0, ...used) + 1;
  const levels = new Map(targets.map((node) => [node, current?.get(node) ?? next]));
  writeFenceDeviceTables(file, { ...device, levels });
}

function convertDevice(file: ClusterTomlEditBuffer, element: XmlElement): EditableFenceDevice {
  const pairs = childElementsNamed(element, "instance_attributes").flatMap(({ children }) =>
    children
  );
  const lists = fenceHostListParamNames(element.attributes["type"] ?? "");
  // Validate node names first: the converter skips unknown nodes, and a device without any known
  // node would target every node.
  for (const { attributes: { name = "", value = "" } } of pairs) {
    const isMap = name === "pcmk_host_map" || (name === "pcmk_delay_base" && value.includes(":"));
    if (lists.includes(name)) nodesInHostList(name, value).forEach((node) => file.node(node));
    if (!isMap) continue;
    for (const word of value.split(/[\s;]+/).filter(Boolean)) {
      const [node = "", plug, ...more] = word.split(/[:=]/);
      if (!plug || more.length > 0) {
        throw new CibChangeError(`${word} in ${name} must be NODE:VALUE`);
      }
      file.node(node);
    }
  }
  const tables = convertCibFragment(file, "resources", element, (configuration, copy) => {
    for (const set of childElementsNamed(copy, "operations")) {
      configuration.markImplied(set, "name");
    }
    const { action = "reboot" } = asTomlTable(file.root["fencing"]);
    convertFenceDevices(configuration, file.nodes, String(action));
  });
  return deviceOf(file, element.attributes["id"] ?? "", asTomlTables(tables["fence"]));
}

/** The keys that `crm configure show` omits, and that a new definition therefore keeps. */
const UNLISTED_KEYS: readonly string[] = [
  "from",
  "verify",
  "allow_shared_plug",
  "monitor",
  "unfencing",
];

export function importFenceDeviceFromCib(file: ClusterTomlEditBuffer, element: XmlElement): void {
  const device = convertDevice(file, element);
  const current = file.find(device.id)?.table ?? {};
  const kept = Object.entries(current).filter(([key]) => UNLISTED_KEYS.includes(key));
  const keys = { ...Object.fromEntries(kept), ...device.keys };
  const removed = Object.keys(omitKeys(current, ["nodes", "level", ...Object.keys(keys)]));
  if (removed.length > 0) {
    file.note(`Removing ${removed.join(", ")} from ${device.id}: not in its new definition`);
  }
  writeWithLevels(file, { ...device, keys });
}

export function updateFenceDevice(
  file: ClusterTomlEditBuffer,
  id: string,
  values: NameValuePairUpdates,
  operations: readonly XmlElement[] = [],
): void {
  const current = readFenceDevice(file, id);
  const { params } = current.keys;
  const agent = String(current.keys["agent"] ?? "");
  const changed = convertDevice(
    file,
    xmlElement("primitive", { id, class: "stonith", type: agent }, [
      buildNvPairSetElement(
        "instance_attributes",
        new Map([...targetParams(file, current, values), ...values]),
      ),
      xmlElement("operations", {}, operations),
    ]),
  );
  const names = [...values.keys()];
  const merged = {
    ...omitKeys(asTomlTable(params), names),
    ...asTomlTable(changed.keys["params"]),
  };
  const keys = {
    ...omitKeys(current.keys, [
      "params",
      ...names.flatMap((name) => tomlKeyForPacemakerFenceParam(name) ?? []),
    ]),
    ...omitKeys(changed.keys, ["agent"]),
    ...Object.keys(merged).length > 0 ? { params: merged } : {},
  };
  const keepsPlugs = ![...fencePlugParamNames(agent), "pcmk_host_map"].some((name) =>
    values.has(name)
  );
  if (keepsPlugs && !fenceHostListParamNames(agent).some((name) => values.has(name))) {
    return writeFenceDeviceTables(file, { ...current, keys });
  }
  const plugs = new Map(
    [...changed.plugs].map(([node, plug]) => [node, keepsPlugs && current.plugs.get(node) || plug]),
  );
  writeWithLevels(file, { ...changed, keys, plugs });
}

/**
 * Returns a `pcmk_host_list` or `pcmk_host_map` parameter that lists the current target nodes of a
 * fence device. The result is empty if the device fences all nodes, or if the new parameters
 * (`values`) already name the targets.
 */
function targetParams(
  file: ClusterTomlEditBuffer,
  { keys, plugs, fencesAll }: EditableFenceDevice,
  values: NameValuePairUpdates,
): NameValuePairUpdates {
  const agent = String(keys["agent"]);
  const owner = findNodeMatchingPlugName(
    fixedPlugOfFenceDevice(agent, values) ?? "",
    file.nodes.map(({ name }) => name),
  );
  const isListed = [...fenceHostListParamNames(agent), "pcmk_host_map"].some((name) =>
    values.get(name)
  );
  if (fencesAll || isListed || owner !== null) return new Map();
  const isMapped = [...plugs].some(([node, plug]) => node !== plug);
  const nodes = [...plugs.keys()];
  return isMapped && values.has("pcmk_host_list")
    ? new Map([["pcmk_host_map", nodes.map((node) => `${node}:${node}`).join(";")]])
    : new Map([["pcmk_host_list", nodes.join(" ")]]);
}
