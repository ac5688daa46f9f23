/** The inverse of parsing, with every default written out. */
import {
  type ClusterConfig,
  type FenceDeviceConfig,
  type LocationConstraint,
  type MonitorConfig,
  type ResourceConfig,
  TIMED_ACTIONS,
} from "../model/mod.ts";
import { writeFile } from "./schema/cluster_schema.ts";
import { tomlFile } from "./toml/toml_text.ts";

/**
 * TOML that `parseConfig` reads as the same configuration. The schema writes each key. Here is only
 * what has another place in the file than in the configuration.
 */
export const printConfig = (config: ClusterConfig): string =>
  tomlFile(writeFile({
    cluster: { ...config, ...config.options },
    node: config.nodes,
    link: config.links.map((link) =>
      link.kind !== "serial" && link.port === config.udpport ? { ...link, port: null } : link
    ),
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
    // An IPv6 address is no name that a file may give, but what a ping node is called without one.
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
    monitor: plain?.interval ?? 0,
    operation: [
      ...TIMED_ACTIONS.flatMap((name) => {
        const { startDelay, enabled } = (name === "monitor" ? plain : undefined) ?? {};
        const said = {
          timeout: resource.timeouts[name],
          onFail: resource.onFail[name],
          startDelay,
          enabled,
        };
        return Object.values(said).every((value) => value === undefined) ? [] : { name, ...said };
      }),
      ...resource.monitors.filter((each) => !isPlain(each))
        .map((each) => ({ ...each, name: "monitor" })),
    ],
  };
}

/** The interval of this one is the resource's own key. */
const isPlain = ({ depth, role }: MonitorConfig): boolean => depth === 0 && role === null;
