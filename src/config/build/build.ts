/** Builds the `ClusterConfig` from a parsed, error-free cluster.toml, and fills in all defaults. */
import {
  asLinkName,
  asNodeName,
  asResourceId,
  asUnitName,
  type ClusterConfig,
  type LinkConfig,
} from "../../model/mod.ts";
import {
  assertNoInvalidValues,
  toConfigFieldsOmittingUnset,
  tomlTableToConfigFields,
  type WithoutInvalidValues,
} from "./accepted.ts";
import {
  buildFencingConfig,
  buildWatchdogConfig,
  defaultPriorityFencingDelay,
  defaultWaitForAll,
} from "./fencing.ts";
import {
  buildArbiterConfig,
  buildHeartbeat3CompatConfig,
  buildPingConfig,
  supervisedProgramName,
} from "./integrations.ts";
import { buildResourceConfig } from "./resource.ts";
import type { ConstraintsByKind, ConstraintWithTomlPath } from "./constraints.ts";
import type { ConfigNameIndex } from "./directory.ts";
import {
  CLONE_META_SCHEMA,
  FAILURE_AND_STICKINESS_SCHEMA,
  META_ATTRIBUTES_SCHEMA,
} from "../schema/resource_schema.ts";
import { DEFAULT_MULTICAST_GROUP } from "../schema/link_values.ts";
import {
  CLUSTER_TABLE_SCHEMA,
  NODE_TABLE_SCHEMA,
  PACEMAKER_CLUSTER_OPTIONS_SCHEMA,
  type ParsedConfigTables,
  type ParsedLinkTable,
} from "../schema/cluster_schema.ts";
import { heartbeatTimingWithDefaults } from "./times.ts";

/**
 * Builds the `ClusterConfig`. `directory` and `constraints` must have been built from `draft`.
 * @param draft the parsed cluster.toml, which must have no errors.
 */
export function buildConfig(
  draft: ParsedConfigTables,
  directory: ConfigNameIndex,
  constraints: ConstraintsByKind,
): ClusterConfig {
  const { cluster, defaults, log, status, ...file } = assertNoInvalidValues(draft);
  const times = assertNoInvalidValues(heartbeatTimingWithDefaults(cluster));
  const nodes = file.node.map((node) => ({
    ...tomlTableToConfigFields(NODE_TABLE_SCHEMA, node),
    name: asNodeName(node.name),
  }));
  const arbiter = buildArbiterConfig(file.arbiter, cluster.name, times.deadtime);
  const voters = { nodes, hasArbiter: arbiter !== null };
  const fencing = buildFencingConfig(file.fencing, file.fence, nodes, {
    priorityDelay: defaultPriorityFencingDelay(voters, times),
  });
  return {
    ...tomlTableToConfigFields(CLUSTER_TABLE_SCHEMA, cluster),
    ...times,
    waitForAll: cluster.wait_for_all ?? defaultWaitForAll(fencing, voters),
    options: tomlTableToConfigFields(PACEMAKER_CLUSTER_OPTIONS_SCHEMA, cluster),
    nodes,
    links: file.link.map((link) => buildLink(link, file, cluster.udpport)),
    groups: file.group.map((group) => ({
      name: asUnitName(group.name),
      prefer: group.prefer.map(asNodeName),
      members: group.members.map(asResourceId),
      ...group.uses?.length ? { uses: group.uses } : {},
      ...group.replicated === null ? {} : { replicated: group.replicated },
      meta: toConfigFieldsOmittingUnset(
        { ...FAILURE_AND_STICKINESS_SCHEMA, ...META_ATTRIBUTES_SCHEMA },
        group,
      ),
    })),
    resources: assertNoInvalidValues(directory.resources).map((each) =>
      buildResourceConfig(each, defaults, directory)
    ),
    clones: file.clone.map((clone) => ({
      name: asUnitName(clone.name),
      of: asResourceId(clone.of),
      prefer: clone.prefer.map(asNodeName),
      meta: toConfigFieldsOmittingUnset({
        ...FAILURE_AND_STICKINESS_SCHEMA,
        ...META_ATTRIBUTES_SCHEMA,
        ...CLONE_META_SCHEMA,
      }, clone),
    })),
    ...withoutPaths(constraints),
    defaults: toConfigFieldsOmittingUnset(META_ATTRIBUTES_SCHEMA, defaults),
    fencing,
    watchdog: buildWatchdogConfig(file.watchdog, times.deadtime),
    arbiter,
    pings: file.ping.map((each) => buildPingConfig(each, times)),
    alerts: file.alert,
    notifyScripts: file.notify.map((
      { append_state: appendState, if_insecure: ifInsecure, ...rest },
    ) => ({
      ...rest,
      appendState,
      ifInsecure,
    })),
    runs: file.run.map((run) => ({ ...run, name: supervisedProgramName(run) })),
    heartbeat: buildHeartbeat3CompatConfig(file.compat),
    log: {
      ...log.file === null ? {} : { file: log.file },
      ...log.facility === null ? {} : { facility: log.facility },
      level: log.level,
    },
    status: {
      ...status.listen === null ? {} : { listen: status.listen },
      ...status.hosts.length === 0 ? {} : { hosts: status.hosts },
      ...status.allow.length === 0 ? {} : { allow: status.allow },
      ...status.tls === null ? {} : { tls: status.tls },
      ...status.token_file === null ? {} : { tokenFile: status.token_file },
    },
  };
}

/** The default baud rate, which is the same as Heartbeat's (ha.cf(5)). */
const DEFAULT_BAUD = 19200;

function buildLink(
  link: WithoutInvalidValues<ParsedLinkTable>,
  { link: links, node: nodes }: Pick<WithoutInvalidValues<ParsedConfigTables>, "link" | "node">,
  udpport: number,
): LinkConfig {
  const { kind, addresses, device } = link;
  if (kind === "serial") {
    const devices = link.devices ??
      Object.fromEntries(nodes.map(({ name }) => [name, device ?? ""]));
    const [line = ""] = Object.values(devices);
    const name = asLinkName(`serial:${line.replace(/^\/dev\//, "")}`);
    return { kind, name, devices, baud: link.baud ?? DEFAULT_BAUD };
  }
  const port = link.port ?? udpport;
  const defaultInterface = (each: WithoutInvalidValues<ParsedLinkTable>): string =>
    each.interface ?? nodes.flatMap(({ name }) => each.interfaces?.[name] ?? [])[0] ?? "";
  const name = defaultInterface(link);
  const alike = links.filter((other) => other.kind === kind && defaultInterface(other) === name);
  const short = `${kind}:${name}`;
  const base = {
    name: asLinkName(alike.length > 1 ? `${short}:${port}` : short),
    interface: name,
    ...link.interfaces === null ? {} : { interfaces: link.interfaces },
    ...link.nodes === null ? {} : { nodes: link.nodes.map(asNodeName) },
    port,
  };
  switch (kind) {
    case "bcast":
      return { ...base, kind };
    case "mcast":
      return { ...base, kind, group: link.group ?? DEFAULT_MULTICAST_GROUP, ttl: link.ttl ?? 1 };
    case "ucast":
      return { ...base, kind, addresses: addresses ?? {} };
  }
}

function withoutPaths(read: ConstraintsByKind) {
  const its = <Constraint>(written: readonly ConstraintWithTomlPath<Constraint>[]) =>
    written.map(({ it }) => it);
  return {
    locations: its(read.locations),
    colocations: its(read.colocations),
    colocationSets: its(read.colocationSets),
    orders: its(read.orders),
    orderSets: its(read.orderSets),
  };
}
