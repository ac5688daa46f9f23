/** Prints a configuration as cluster.toml, with every default written out. */
import {
  ACTIONS_WITH_CONFIGURABLE_TIMEOUT,
  type ClusterConfig,
  type FenceDeviceConfig,
  type LocationConstraint,
  type MonitorConfig,
  type ResourceConfig,
} from "../model/mod.ts";
import { encodeConfigTables } from "./schema/cluster_schema.ts";
import { formatTomlFile } from "./toml/toml_text.ts";

/**
 * Formats a configuration as TOML that `parseConfig` can read back unchanged. This function only
 * rearranges the values into the tables of the file. The schema does the encoding.
 */
export const formatConfigAsToml = (config: ClusterConfig): string =>
  formatTomlFile(encodeConfigTables({
    cluster: { ...config, ...config.options },
    node: config.nodes,
    link: config.links.map((link) => ({
      ...link,
      ...link.kind !== "serial" && link.port === config.udpport && { port: null },
      // The schema reads the key `nodes` from the field that a fence device has for it.
      ..."nodes" in link && { targets: link.nodes },
    })),
    defaults: config.defaults,
    group: config.groups.map((group) => ({ ...group, ...group.meta })),
    clone: config.clones.map((clone) => ({ ...clone, ...clone.meta })),
    resource: config.resources.map(resourceTable),
    location: config.locations.map(locationTable),
    colocation: [
      ...config.colocations.map((each) => ({ ...each, name: each.id, role: each.resourceRole })),
      ...config.colocationSets.map(named),
    ],
    order: [...config.orders, ...config.orderSets].map(named),
    fencing: config.fencing,
    fence: config.fencing.devices.map(fenceTable),
    watchdog: config.watchdog,
    arbiter: config.arbiter,
    // Omit a ping node's name if it is the default (its first address), because an IPv6 address
    // would be rejected as an explicit name.
    ping: config.pings.map((ping) =>
      ping.name as string === ping.addresses[0] ? { ...ping, name: null } : ping
    ),
    alert: config.alerts,
    notify: config.notifyScripts.map((script) => ({ ...script, targets: script.nodes })),
    run: config.runs,
    compat: config.heartbeat && { heartbeat3: true, ...config.heartbeat },
    log: config.log,
    status: { ...config.status, listen: config.status.listen ?? "off" },
  }));

const named = <Thing extends { readonly id: string }>(thing: Thing) => ({
  ...thing,
  name: thing.id,
});

const locationTable = ({ where, ...location }: LocationConstraint) => ({
  ...named(location),
  ...where,
  ...(typeof where.score === "number"
    ? {}
    : { score: null, scoreAttribute: where.score.attribute }),
});

const fenceTable = (device: FenceDeviceConfig) => ({
  ...device,
  command: device.agent.kind === "command" ? device.agent.command : null,
});

function resourceTable(resource: ResourceConfig) {
  const plain = resource.monitors.find(isPlain);
  return {
    ...named(resource),
    ...resource.meta,
    ...resource.knownService && { preflight: resource.preflight ?? [] },
    monitor: plain?.interval ?? 0,
    operation: [
      ...ACTIONS_WITH_CONFIGURABLE_TIMEOUT.flatMap((name) => {
        const { startDelay, enabled } = (name === "monitor" ? plain : undefined) ?? {};
        const settings = {
          timeout: resource.timeouts[name],
          onFail: resource.onFail[name],
          startDelay,
          enabled,
        };
        return Object.values(settings).every((value) => value === undefined)
          ? []
          : { name, ...settings };
      }),
      ...resource.monitors.filter((each) => !isPlain(each))
        .map((each) => ({ ...each, name: "monitor" })),
    ],
  };
}

/**
 * True for a resource's ordinary monitor, which has depth 0 and no role. Its interval is printed as
 * the resource's `monitor` key.
 */
const isPlain = ({ depth, role }: MonitorConfig): boolean => depth === 0 && role === null;
