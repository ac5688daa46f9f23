/** Adds a node to cluster.toml, or removes it together with the references to it. */
import { getOwnProperty, ok, refuse } from "../../base/mod.ts";
import { parseVipInterfacesByNode } from "../schema/vip_params.ts";
import { arrayItemsOf, isTable, readTomlTables, readTomlValue } from "../toml/document.ts";
import {
  composeTomlEdits,
  insertTomlItem,
  removeTomlItems,
  setTomlValue,
  unsetTomlValue,
} from "../toml/edits.ts";
import type { TomlTable, TomlValue } from "../toml/toml_text.ts";
import type { TomlPath } from "../toml/tree.ts";
import type { ConfigTextTransform } from "./config_edit.ts";

/** A node's interface and address on one heartbeat link. */
export interface NodeLinkAddress {
  readonly interface: string;
  readonly address: string;
}

/**
 * Applies `edit` to every table of a kind, from last to first, so that a removal does not shift the
 * remaining indices.
 */
const editTables =
  (
    kind: string,
    edit: (table: TomlTable, path: readonly [string, number]) => ConfigTextTransform,
  ) =>
  (text: string): ReturnType<ConfigTextTransform> =>
    composeTomlEdits(
      readTomlTables(text, [kind]).map((table, at) => edit(table, [kind, at])).reverse(),
    )(
      text,
    );

const nodeNames = (text: string): readonly string[] =>
  readTomlTables(text, ["node"]).map(({ name }) => String(name));

/**
 * Adds a [[node]] to cluster.toml, and updates the links and fence devices for it.
 * @param ends the new node's interface and address on each link; null if the link omits it.
 */
export const addNodeToConfig =
  (
    name: string,
    witness: boolean,
    ends: readonly (NodeLinkAddress | null)[],
  ): ConfigTextTransform =>
  (text) =>
    composeTomlEdits([
      insertTomlItem(["node"], witness ? { name, witness } : { name }),
      // A fence device's `from` key lists the nodes that may use it. If it lists all nodes except the
      // device's target, add the new node too.
      editTables("fence", ({ nodes, from }, path) => {
        const banned = nodeNames(text).filter((node) => !namesIn(from).includes(node));
        const avoidsTarget = banned.length === 1 && namesIn(nodes).join() === banned.join();
        return from !== undefined && avoidsTarget && !witness
          ? insertTomlItem([...path, "from"], name)
          : ok;
      }),
      editTables("link", ({ kind, device, nodes, interface: usual }, path) => {
        if (device !== undefined) {
          // A serial link's single `device` key is valid only in a two-node cluster. Replace it
          // with a `devices` table that gives the same device for each existing node.
          const devices = Object.fromEntries(nodeNames(text).map((node) => [node, device]));
          return composeTomlEdits([
            setTomlValue([...path, "devices"], devices),
            unsetTomlValue([...path, "device"]),
          ]);
        }
        const end = ends[path[1]];
        if (!end) {
          const connectsAll = (kind === "bcast" || kind === "mcast") && nodes === undefined;
          return connectsAll ? setTomlValue([...path, "nodes"], nodeNames(text)) : ok;
        }
        return composeTomlEdits([
          kind === "ucast" ? setTomlValue([...path, "addresses", name], end.address) : ok,
          nodes === undefined ? ok : insertTomlItem([...path, "nodes"], name),
          usual === end.interface ? ok : setTomlValue([...path, "interfaces", name], end.interface),
        ]);
      }),
    ])(text);

/** The nodes in a list, or in a table by node. */
export const namesIn = (value: TomlValue | undefined): readonly TomlValue[] =>
  isTable(value) ? Object.keys(value) : arrayItemsOf(value);

export function removeNodeFromConfig(name: string): ConfigTextTransform {
  const isAlone = (value: TomlValue | undefined): boolean => namesIn(value).join() === name;
  const prune = (
    table: TomlTable,
    path: TomlPath,
    ...keys: readonly string[]
  ): ConfigTextTransform =>
    composeTomlEdits(
      keys.filter((key) => namesIn(table[key]).includes(name)).map((key) => {
        if (isAlone(table[key])) return unsetTomlValue([...path, key]);
        return isTable(table[key])
          ? unsetTomlValue([...path, key, name])
          : removeTomlItems([...path, key], (item) => item === name);
      }),
    );
  return composeTomlEdits([
    editTables(
      "link",
      (link, path) =>
        link.device !== undefined || namesIn(link.devices).includes(name) ||
          isAlone(link.addresses ?? link.nodes)
          ? unsetTomlValue(path)
          : composeTomlEdits([
            keepLinkName(link, path),
            prune(link, path, "addresses", "interfaces", "nodes"),
          ]),
    ),
    editTables("location", ({ node }, path) => node === name ? unsetTomlValue(path) : ok),
    // A fence device without a `nodes` or `from` key applies to all nodes, so these keys must not
    // become unset. If the removed node is the device's only target, remove the device. If it is
    // the only node that may use the device, refuse the change, unless only the target remains.
    editTables("fence", (device, path) => {
      if (isAlone(device.nodes)) return unsetTomlValue(path);
      return (text) => {
        const others = nodeNames(text).filter((one) => one !== name);
        const isTargetLast = others.length === 1 && namesIn(device.nodes).includes(others[0]!);
        return isAlone(device.from) && !isTargetLast
          ? refuse(`only ${name} may use the fence device ${device.name}; change its from key`)
          : prune(device, path, "nodes", "from", "delay")(text);
      };
    }),
    editTables(
      "notify",
      (script, path) =>
        isAlone(script.nodes) ? unsetTomlValue(path) : prune(script, path, "nodes", "priority"),
    ),
    ...["resource", "template", "group", "clone"].map((kind) =>
      editTables(
        kind,
        (table, path) =>
          composeTomlEdits([
            prune(table, path, "prefer"),
            table.agent === "hb:vip" ? pruneVip(name, path) : ok,
          ]),
      )
    ),
    unsetTomlValue(["node", name]),
  ]);
}

/**
 * Keeps the link's name unchanged when a node is removed, by setting the link's `interface` key.
 * Without that key, a link is named after the interface of its first node.
 */
const keepLinkName = (link: TomlTable, path: TomlPath): ConfigTextTransform => (text) => {
  const { interfaces } = link;
  const [first] = isTable(interfaces)
    ? nodeNames(text).flatMap((node) => getOwnProperty(interfaces, node) ?? [])
    : [];
  return link.interface !== undefined || first === undefined
    ? ok(text)
    : setTomlValue([...path, "interface"], first)(text);
};

const pruneVip = (name: string, resource: TomlPath): ConfigTextTransform => (text) => {
  const path = [...resource, "params", "interfaces"];
  const all = parseVipInterfacesByNode([readTomlValue(text, path) ?? []].flat().join(" "));
  if (!all.has(name)) return ok(text);
  const rest = [...all].filter(([node]) => node !== name).map((pair) => pair.join("="));
  return (rest.length === 0 ? unsetTomlValue(path) : setTomlValue(path, rest))(text);
};
