/** Converts primitives of class stonith and the fencing topology to [[fence]] tables. */
import {
  childElementsNamed,
  descendantsOf,
  expandTemplate,
  readCibInteger,
  readCibScore,
  type XmlElement,
} from "../../cib/mod.ts";
import type { TomlValue } from "../../../config/mod.ts";
import { getOwnProperty } from "../../../base/mod.ts";
import { findNodeMatchingPlugName, INFINITY, isSbdAgent } from "../../../model/mod.ts";
import type { ConvertedTomlTableBuilder } from "../draft.ts";
import type { SourceStatement } from "../statement.ts";
import { convertResourceParamsToToml } from "./agent.ts";
import type { CibConversionTracker, EffectiveNvPair } from "./configuration.ts";
import { assignFencingLevels, type FenceDeviceTargets } from "./fence_levels.ts";
import { CibIdToNameMap } from "./names.ts";
import type { PacemakerNode } from "./nodes.ts";
import { isStonithPrimitive } from "./resources.ts";
import { convertLocationRule } from "./rules.ts";
import { toTomlDuration } from "./toml_values.ts";

interface Device extends FenceDeviceTargets {
  readonly element: XmlElement;
  /** The nodes that may use the device, or null if no constraint restricts it. */
  readonly users: Users | null;
  /** No parameter names a node. Pacemaker would ask the plugin, which hb cannot do here. */
  readonly isUnlisted: boolean;
}

interface Users {
  readonly names: readonly string[];
  readonly statements: readonly SourceStatement[];
}

/**
 * Writes the [[fence]] tables. Returns the ids of the fence devices, and of the groups and clones
 * that contain them. The caller skips constraints on these ids, because fence devices are not
 * resources in hb.
 *
 * @param action the cluster's fencing action.
 */
export function convertFenceDevices(
  configuration: CibConversionTracker,
  nodes: readonly PacemakerNode[],
  action: string = String(
    configuration.task.draft.tables("[fencing]")[0]?.get("action") ?? "reboot",
  ),
): ReadonlySet<string> {
  const devices = devicesIn(configuration, nodes);
  const levels = assignFencingLevels(configuration, devices, nodes);
  const names = new CibIdToNameMap();
  for (const device of devices) {
    const { users } = device;
    const isInTopology = levels.of(device).keys().some((level) =>
      levels.statementsFor(device, level).length > 0
    );
    const doubt = isInTopology ? null : doubtAboutTargets(device, devices);
    if (doubt !== null) {
      configuration.reportStatements("left", configuration.of(device.element, "type"), doubt);
    }
    for (const [level, targets] of levels.of(device)) {
      const table = configuration.task.draft.table("[[fence]]");
      configuration.set(table, "name", names.make(device.id), device.element, "id");
      writeDevice(configuration, table, device, { action, targets });
      if (doubt !== null) table.set("nodes", [], doubt);
      else writeNodes(configuration, table, device, targets, nodes);
      const origin = levels.statementsFor(device, level);
      if (level > 1 && origin.length > 0) configuration.setBy(table, "level", level, origin);
      else if (level > 1) table.set("level", level, "Pacemaker tries the devices in turn");
      if (users !== null) configuration.setBy(table, "from", users.names, users.statements);
    }
    reportRemainingSettings(configuration, device);
  }
  for (
    const element of childElementsNamed(configuration.section("fencing-topology"), "fencing-level")
  ) {
    // Mark every `fencing-level` element as converted. An element of level 1 needs this explicit
    // mark: that level is hb's default, so no key is written for it.
    configuration.carried(element);
  }
  const sbd = devices.filter(({ element }) => isSbdAgent(fenceAgentOf(element)));
  for (const statement of sbd.flatMap(({ element }) => configuration.of(element, "type"))) {
    configuration.task.account.changed(statement, SBD_SERVICE);
  }
  const ids = devices.flatMap(({ id, element }) => [id, ...parentIdsOf(configuration, element)]);
  return new Set(ids);
}

/** Why the administrator must decide which nodes the device fences, or null. */
function doubtAboutTargets(device: Device, all: readonly Device[]): string | null {
  const request = "list the nodes that this device can fence";
  if (listsOnlyOtherHosts(device)) return `${request}; its host list names no node of the cluster`;
  return mayFenceOneNode(device, all)
    ? `${request}; stonith -t TYPE PARAMETERS -l prints them`
    : null;
}

/** Pacemaker fences no node with such a device, unless `pcmk_host_check` overrides the list. */
function listsOnlyOtherHosts({ isUnlisted, pairs }: Device): boolean {
  const valueOf = (name: string) => pairs.find((pair) => pair.name === name)?.value;
  return isUnlisted && (valueOf("pcmk_host_check") ?? "static-list") === "static-list" &&
    Boolean(valueOf("pcmk_host_list") || valueOf("pcmk_host_map"));
}

/**
 * True for one of several cluster-glue plugins without a host list. Each may switch one fixed
 * machine whichever node it is asked to fence. A `fence_` agent gets its target as a plug instead.
 */
function mayFenceOneNode(device: Device, all: readonly Device[]): boolean {
  const isPlugin = ({ element, isUnlisted }: Device): boolean => {
    const agent = fenceAgentOf(element);
    return isUnlisted && /^(external\/|stonith:)/.test(agent) && !isSbdAgent(agent);
  };
  const isAlike = (other: Device): boolean =>
    other !== device && fenceAgentOf(other.element) === fenceAgentOf(device.element);
  return isPlugin(device) && device.plugs.size > 1 && all.some(isAlike);
}

function devicesIn(
  configuration: CibConversionTracker,
  nodes: readonly PacemakerNode[],
): readonly Device[] {
  const resources = configuration.section("resources");
  const all = resources === null ? [] : [...descendantsOf(resources)];
  return all.filter(({ name }) => name === "primitive").flatMap((element): readonly Device[] => {
    const whole = expandTemplate(configuration.reading, element, resources);
    if (whole === null || !isStonithPrimitive(whole)) return [];
    const isMultipath = fenceAgentOf(whole) === "fence_mpath";
    // `key` is fence_mpath's old name for `plug`.
    const pairs = configuration.pairsIn(whole, "instance_attributes").map((pair) =>
      isMultipath && pair.name === "key" ? { ...pair, name: "plug" } : pair
    );
    const values = new Map(pairs.map(({ name, value }) => [name, value]));
    const { id = "" } = element.attributes;
    const users = usersOf(configuration, id, nodes);
    const { plugs: listed, isUnlisted } = plugsOf(fenceAgentOf(whole), values, nodes);
    const plugs = [...listed].filter(([node]) =>
      // A node never fences itself. If a node is the only one that may use the device, omit it from
      // the device's targets.
      users === null || users.names.some((name) => name !== node)
    );
    const isOnlyItself = users !== null && plugs.length === 1 &&
      users.names.length === nodes.length - 1 && !users.names.includes(plugs[0]?.[0] ?? "");
    return [{
      id,
      element: { ...whole, at: element.at },
      pairs,
      plugs: new Map(plugs),
      users: isOnlyItself ? null : users,
      isUnlisted,
    }];
  });
}

/**
 * Tells the user about the fence device's settings that were not converted, such as meta
 * attributes. Most of them have no effect in hb.
 */
function reportRemainingSettings(configuration: CibConversionTracker, { element }: Device): void {
  for (const { name, value, element: pair } of configuration.pairsIn(element, "meta_attributes")) {
    if (name === "target-role" && value.toLowerCase() === "stopped") {
      configuration.report(
        "left",
        pair,
        "hb cannot disable an individual fence device; remove its " +
          "[[fence]] if it must not be used",
      );
    }
  }
  configuration.report("needless", element, "fence devices in hb do not need this setting");
}

/**
 * Returns the ids of the groups and clones that directly contain this fence device. Those groups
 * and clones may contain other resources too.
 */
function parentIdsOf(
  { root }: CibConversionTracker,
  { attributes: { id } }: XmlElement,
): readonly string[] {
  return [...descendantsOf(root)].flatMap(({ name, attributes, children }) =>
    ["group", "clone", "master"].includes(name) &&
      children.some((one) => one.attributes["id"] === id)
      ? attributes["id"] ?? []
      : []
  );
}

/**
 * Returns the names of the agent's parameters that select the outlet or virtual machine to switch
 * off. The list is empty for a cluster-glue plugin, because its `port` parameter does not select a
 * target.
 */
export const fencePlugParamNames = (agent: string): readonly string[] =>
  agent.startsWith("fence_") ? ["port", "plug", "nodename"] : [];

/**
 * Returns the names of the parameters that can list a fence device's target nodes. `pcmk_host_list`
 * is Pacemaker's; the others come from cluster-glue's plugins.
 */
export const fenceHostListParamNames = (agent: string): readonly string[] => [
  "pcmk_host_list",
  "hostlist",
  "hostname",
  ...agent.startsWith("fence_") ? [] : ["nodename"],
];

/** The nodes in a host list. The `hostlist` of external/libvirt has the form NODE:DOMAIN. */
export const nodesInHostList = (param: string, list: string): readonly string[] =>
  list.split(/[\s,;]+/).filter(Boolean)
    .map((word) => param === "hostlist" ? word.replace(/:.*/s, "") : word);

/**
 * Returns the fixed plug (outlet or virtual machine) that the device's `port`, `plug` or `nodename`
 * parameter specifies, if any. Pacemaker uses this plug whichever node it fences, and ignores the
 * plugs in `pcmk_host_map`.
 */
export const fixedPlugOfFenceDevice = (
  agent: string,
  values: ReadonlyMap<string, string | null>,
): string | undefined =>
  fencePlugParamNames(agent).flatMap((name) => values.get(name) || [])
    .find((value) => value.toLowerCase() !== "dynamic");

/**
 * Maps each node that the device can fence to its plug (its outlet or virtual machine). A device
 * without a host list can fence all nodes. The exception is a device whose fixed plug is named
 * after a node: it fences only that node.
 */
function plugsOf(
  agent: string,
  values: ReadonlyMap<string, string>,
  nodes: readonly PacemakerNode[],
): Pick<Device, "plugs" | "isUnlisted"> {
  const plug = fixedPlugOfFenceDevice(agent, values);
  const map = new Map(
    // A backslash escapes a separator in the plug's name.
    [...(values.get("pcmk_host_map") ?? "").matchAll(/([^;\s:=]+)[:=]((?:\\.|[^;\s:=])+)/gs)]
      .map(([, node = "", port = ""]) => [node.toLowerCase(), port.replace(/\\(.)/gs, "$1")]),
  );
  const param = fenceHostListParamNames(agent).find((name) => values.has(name)) ?? "";
  const listed = nodesInHostList(param, values.get(param)?.toLowerCase() ?? "");
  const known = nodes.map(({ name }) => name);
  const named = [...new Set([...map.keys(), ...listed])]
    .flatMap((name) => known.find((each) => each.toLowerCase() === name) ?? []);
  const owner = findNodeMatchingPlugName(plug ?? "", known);
  const fenced = named.length > 0 ? named : owner === null ? known : [owner];
  return {
    plugs: new Map(fenced.map((name) => [name, plug ?? map.get(name.toLowerCase()) ?? name])),
    isUnlisted: named.length === 0 && owner === null,
  };
}

/** Returns the name of a fence agent in cluster.toml. */
function fenceAgentOf({ attributes: { type = "" } }: XmlElement): string {
  if (type === "meatware") return "manual";
  return type.startsWith("fence_") || type.startsWith("external/") ? type : `stonith:${type}`;
}

/** The device parameters that become keys of [[fence]], each with its key and parser. */
const KEYS: Readonly<
  Record<string, readonly [key: string, read: (value: string) => TomlValue | null]>
> = {
  pcmk_delay_base: ["delay", delayOf],
  pcmk_delay_max: ["random_delay", toTomlDuration],
  pcmk_reboot_timeout: ["timeout", toTomlDuration],
  pcmk_off_timeout: ["timeout", toTomlDuration],
  pcmk_reboot_retries: ["retries", readCibInteger],
  pcmk_off_retries: ["retries", readCibInteger],
  pcmk_reboot_action: ["action", actionOf],
};

export const tomlKeyForPacemakerFenceParam = (param: string): string | undefined =>
  getOwnProperty(KEYS, param)?.[0];

/** Parses `pcmk_delay_base`: one delay for all nodes, or a list such as `node1:5s;node2:0`. */
function delayOf(value: string): TomlValue | null {
  if (!value.includes(":")) return toTomlDuration(value);
  const each = value.split(/[;\s]+/).flatMap((part) => {
    const [node = "", delay = ""] = part.split(":");
    const time = toTomlDuration(delay);
    return time === null ? [] : [[node, time]];
  });
  return each.length === 0 ? null : Object.fromEntries(each);
}

function actionOf(value: string): string | null {
  return value === "off" || value === "reboot" ? value : null;
}

/**
 * Matches the fence device parameters that are not copied to cluster.toml. hb either chooses their
 * values itself or supplies them when it calls the agent.
 */
const NEEDLESS =
  /^(action|pcmk_host_(check|argument)|pcmk_(monitor|list|status|on)_.*|priority|pcmk_action_limit|stonith-timeout)$/;

function writeDevice(
  configuration: CibConversionTracker,
  table: ConvertedTomlTableBuilder,
  { element, pairs }: Device,
  { action, targets }: {
    readonly action: string;
    readonly targets: readonly string[];
  },
): void {
  const agent = fenceAgentOf(element);
  configuration.set(table, "agent", agent, element, "class", "provider", "type");
  const monitor = childElementsNamed(element, "operations").flatMap((set) =>
    childElementsNamed(set, "op")
  )
    .find(({ attributes: { name } }) => name === "monitor");
  const interval = toTomlDuration(monitor?.attributes["interval"]);
  if (monitor !== undefined && interval !== null) {
    configuration.set(table, "monitor", interval, monitor, "interval");
  }
  for (const meta of configuration.pairsIn(element, "meta_attributes")) {
    if (meta.name === "provides" && meta.value === "unfencing") {
      configuration.set(table, "unfencing", true, meta.element);
    }
  }
  const params: EffectiveNvPair[] = [];
  for (const { name, value, element: pair } of pairs) {
    const rule = getOwnProperty(KEYS, name);
    const read = rule === undefined ? null : restrictToTargets(rule[1](value), targets);
    const inUse = name.replace(/^pcmk_(?:off|reboot)_(?=timeout|retries)/, `pcmk_${action}_`);
    if (inUse !== name && pairs.some((other) => other.name === inUse)) {
      configuration.report(
        "needless",
        pair,
        `the fencing action is ${action}, so ${inUse} applies`,
      );
    } else if (rule !== undefined && read !== null) configuration.set(table, rule[0], read, pair);
    else if (
      rule !== undefined || NEEDLESS.test(name) ||
      (agent === "fence_scsi" && /^key(_value)?$/.test(name))
    ) {
      configuration.report("needless", pair, "hb handles this automatically");
    } else if (/^pcmk_/.test(name) && !targetParams(agent).includes(name)) {
      configuration.report("left", pair, `hb does not support ${name}`);
    } else if (!targetParams(agent).includes(name)) {
      if (agent === "manual") {
        configuration.report("needless", pair, "manual fencing has no parameters");
      } else params.push({ name, value, element: pair });
    }
  }
  convertResourceParamsToToml(configuration, table, params);
}

/**
 * Restricts a per-node value, such as a fencing delay, to the given nodes. Null if no node remains.
 */
function restrictToTargets(value: TomlValue | null, targets: readonly string[]): TomlValue | null {
  if (value === null || typeof value !== "object") return value;
  const its = Object.entries(value).filter(([node]) => targets.includes(node));
  return its.length === 0 ? null : Object.fromEntries(its);
}

/**
 * Returns the names of the fence device parameters that specify which nodes it fences. They are
 * converted to the `nodes` key of [[fence]].
 */
const targetParams = (
  agent: string,
): readonly string[] => [...fencePlugParamNames(agent), "pcmk_host_list", "pcmk_host_map"];

function writeNodes(
  configuration: CibConversionTracker,
  table: ConvertedTomlTableBuilder,
  { element, plugs, pairs }: Device,
  targets: readonly string[],
  nodes: readonly PacemakerNode[],
): void {
  const origin = pairs.filter(({ name }) => targetParams(fenceAgentOf(element)).includes(name))
    .flatMap(({ element }) => configuration.of(element));
  const isByName = targets.every((name) => plugs.get(name) === name || !plugs.has(name));
  const isAll = isByName && targets.length === nodes.length;
  const value = isByName
    ? targets
    : Object.fromEntries(targets.map((name) => [name, plugs.get(name) ?? name]));
  if (!isAll || origin.length > 0) {
    if (origin.length > 0) configuration.setBy(table, "nodes", value, origin);
    else table.set("nodes", value, "from the fencing topology");
  }
}

/**
 * Returns the nodes that the location constraints allow to run the fence device. Returns null if
 * the constraints allow all nodes, or none.
 */
function usersOf(
  configuration: CibConversionTracker,
  id: string,
  nodes: readonly PacemakerNode[],
): Users | null {
  const constraints = childElementsNamed(configuration.section("constraints"), "rsc_location");
  const bans = constraints.filter(({ attributes }) => attributes["rsc"] === id)
    .flatMap((element) => {
      const rule = childElementsNamed(element, "rule")[0];
      const where = rule === undefined
        ? null
        : convertLocationRule(configuration.reading, rule, nodes);
      const node = where?.kind === "node" ? where.node : element.attributes["node"];
      const score = readCibScore((rule ?? element).attributes["score"]);
      return node !== undefined && score <= -INFINITY ? [{ node, element }] : [];
    });
  const names = nodes.map(({ name }) => name)
    .filter((name) => !bans.some(({ node }) => node === name));
  if (names.length === nodes.length || names.length === 0) return null;
  for (const { element } of bans) {
    for (const part of [element, ...descendantsOf(element)]) configuration.carried(part);
  }
  return { names, statements: bans.flatMap(({ element }) => configuration.of(element, "rsc")) };
}

const SBD_SERVICE = "sbd.service stops with Corosync, and hb cannot fence a node without sbd; " +
  "after you stop Corosync, run on each node: systemctl enable --now hb-sbd";
