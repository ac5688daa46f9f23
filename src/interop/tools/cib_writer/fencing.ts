/**
 * Exports fence devices to the CIB as stonith resources, with their location constraints and
 * fencing levels.
 */
import type { XmlElement } from "../../../base/xml/mod.ts";
import {
  type ClusterConfig,
  fenceDeviceBans,
  type FenceDeviceConfig,
  isFencingEnabled,
  resourcesNeedingProof,
  resourcesNeedingProofByDefault,
  resourcesWithoutFailover,
  stonithEnabledOf,
} from "../../../model/mod.ts";
import { formatPacemakerTime, type PacemakerNameValuePairs } from "../pacemaker_format.ts";
import { buildXmlElement, elementIfHasChildren } from "../xml.ts";
import { locationElement } from "./constraints.ts";
import { buildNvpairSetElement, nullIfDefault, toNameValuePairs } from "./elements.ts";

/**
 * The placeholder agent that the CIB export uses for a fence device with a custom command. No such
 * agent exists, so fencing fails until an administrator replaces it. Omitting the device would be
 * unsafe: its fencing level could then succeed without it.
 */
export const PLACEHOLDER_FENCE_AGENT = "fence_command";

/**
 * Without a device, `stonith-enabled` keeps Pacemaker from starting any resource. It is therefore
 * false for a cluster whose resources all fail over without fencing.
 */
export const exportsStonithEnabled = (config: ClusterConfig): boolean =>
  isFencingEnabled(config.fencing) || (stonithEnabledOf(config) &&
    (config.resources.length === 0 || resourcesNeedingProofByDefault(config).size > 0));

/** True if takeovers rely on [watchdog] without a fence device, as they do on diskless SBD. */
export const provesStopsByWatchdog = (config: ClusterConfig): boolean =>
  !isFencingEnabled(config.fencing) && resourcesNeedingProof(config).size > 0 &&
  resourcesWithoutFailover(config).length === 0;

/**
 * Returns a fence device's name without the suffix `.partN`. If a device has different fencing
 * levels for different nodes, cluster.toml splits it into several tables. The extra tables are
 * named `DEVICE.part2` and so on.
 */
const deviceName = ({ name }: FenceDeviceConfig): string => name.replace(/\.part\d+$/, "");

/**
 * Returns the fence devices that become stonith resources. Watchdog devices do not, because
 * Pacemaker configures watchdog fencing as a cluster property.
 */
const stonithDevices = ({ fencing }: ClusterConfig): readonly FenceDeviceConfig[] =>
  fencing.devices.filter(({ agent }) => agent.kind !== "watchdog");

/**
 * Returns a fence device's CIB id: its name, plus `.fence` if a resource has the same name. Unlike
 * hb, Pacemaker has one namespace for devices and resources.
 */
function deviceId(name: string, { resources, groups, clones }: ClusterConfig): string {
  const isTaken = resources.some(({ id }) => id === name) ||
    [...groups, ...clones].some((unit) => unit.name === name);
  return isTaken ? `${name}.fence` : name;
}

export const stonithElements = (config: ClusterConfig): readonly XmlElement[] =>
  wholeDevices(stonithDevices(config)).map((one) =>
    stonith(deviceId(one.name, config), one, config)
  );

/** Joins the parts of each device. */
export const wholeDevices = (parts: readonly FenceDeviceConfig[]): readonly FenceDeviceConfig[] =>
  [...Map.groupBy(parts, deviceName)].map(([name, tables]) => ({
    ...tables.reduce(merged),
    name: name as FenceDeviceConfig["name"],
  }));

const merged = (first: FenceDeviceConfig, next: FenceDeviceConfig): FenceDeviceConfig => ({
  ...first,
  targets: { ...first.targets, ...next.targets },
  delay: { ...first.delay, ...next.delay },
});

const escaped = (plug: string): string => plug.replace(/[\s;:=\\]/g, "\\$&");

export const hostMap = ({ targets }: FenceDeviceConfig): string =>
  Object.entries(targets).map(([node, plug]) => `${node}:${escaped(plug)}`).join(";");

/** Returns the delays, action, timeouts and retries that differ from Pacemaker's defaults. */
export function fencerParams(device: FenceDeviceConfig): PacemakerNameValuePairs {
  const delays = Object.entries(device.delay).map(([node, delay]) =>
    `${node}:${formatPacemakerTime(delay)}`
  );
  const timeout = nullIfDefault("60s", formatPacemakerTime(device.timeout));
  const retries = nullIfDefault(2, device.retries);
  return toNameValuePairs({
    pcmk_delay_base: nullIfDefault("", delays.join(";")),
    pcmk_delay_max: nullIfDefault("0s", formatPacemakerTime(device.randomDelay)),
    pcmk_reboot_action: device.action,
    pcmk_reboot_timeout: timeout,
    pcmk_off_timeout: timeout,
    pcmk_reboot_retries: retries,
    pcmk_off_retries: retries,
  });
}

function stonith(id: string, device: FenceDeviceConfig, { defaults }: ClusterConfig): XmlElement {
  const { agent, monitor } = device;
  const type = "name" in agent
    ? agent.name
    : agent.kind === "manual"
    ? "meatware"
    : PLACEHOLDER_FENCE_AGENT;
  const targets = Object.entries(device.targets);
  const params = toNameValuePairs({
    ...device.params,
    ...targets.every(([node, plug]) => node === plug)
      ? { pcmk_host_list: targets.map(([node]) => node).join(",") }
      : { pcmk_host_map: hostMap(device) },
    ...Object.fromEntries(fencerParams(device)),
  });
  const meta = toNameValuePairs({
    provides: device.unfencing ? "unfencing" : null,
    // Override a default target-role of Stopped, which would make Pacemaker disable the fence
    // device.
    "target-role": defaults.targetRole === "stopped" ? "Started" : null,
  });
  const interval = formatPacemakerTime(monitor);
  const op = buildXmlElement("op", {
    id: `${id}-monitor-interval-${interval}`,
    name: "monitor",
    interval,
  });
  return buildXmlElement("primitive", { id, class: "stonith", type }, [
    ...buildNvpairSetElement("instance_attributes", id, params),
    ...buildNvpairSetElement("meta_attributes", id, meta),
    ...elementIfHasChildren("operations", {}, monitor === 0 ? [] : [op]),
  ]);
}

/**
 * Returns the location constraints of the fence devices. In an opt-in cluster, a device also needs
 * a constraint for each node that may use it.
 */
export function stonithLocationElements(config: ClusterConfig): readonly XmlElement[] {
  const devices = stonithDevices(config).filter((device) => device.name === deviceName(device));
  const bans = fenceDeviceBans({ ...config, fencing: { ...config.fencing, devices } });
  return [
    ...bans.map((ban) => locationElement({ ...ban, resource: deviceId(ban.resource, config) })),
    ...config.options.symmetric ? [] : devices.flatMap(({ name, from }) =>
      from.map((node) => {
        const rsc = deviceId(name, config);
        return buildXmlElement("rsc_location", {
          id: `location-${rsc}-${node}-0`,
          rsc,
          node,
          score: 0,
        });
      })
    ),
  ];
}

export const fencingLevelElements = (config: ClusterConfig): readonly XmlElement[] =>
  config.nodes.flatMap(({ name: target }) => {
    const usable = config.fencing.devices.filter(({ targets }) => Object.hasOwn(targets, target))
      .toSorted((one, other) => one.level - other.level);
    return [...Map.groupBy(usable, ({ level }) => level)].map(([index, members]) => {
      const devices = members.map((device) =>
        device.agent.kind === "watchdog" ? "watchdog" : deviceId(deviceName(device), config)
      ).join(",");
      return buildXmlElement("fencing-level", {
        id: `fl-${target}-${index}`,
        index,
        target,
        devices,
      });
    });
  });
