/** Builds the `ClusterConfig` from the draft of an error-free file, and fills in all defaults. */
import {
  type ClusterConfig,
  type LinkConfig,
  linkName,
  nodeName,
  resourceId,
  unitName,
} from "../../model/mod.ts";
import { type Accepted, accepted, inModel, setInModel } from "./accepted.ts";
import { buildFencing, buildWatchdog, usualPriorityDelay, usualWaitForAll } from "./fencing.ts";
import { buildArbiter, buildHeartbeat, buildPing, runName } from "./outside.ts";
import { buildResource } from "./resource.ts";
import type { Constraints, Written } from "./constraints.ts";
import type { Directory } from "./directory.ts";
import { CLONING, FAILURES, META } from "../schema/resource_schema.ts";
import { DEFAULT_GROUP } from "../schema/link_values.ts";
import { CLUSTER, type Draft, type LinkDraft, NODE, OPTIONS } from "../schema/cluster_schema.ts";
import { timesOf } from "./times.ts";

/** @param draft must have no errors; `directory` and `constraints` must be derived from it. */
export function buildConfig(
  draft: Draft,
  directory: Directory,
  constraints: Constraints,
): ClusterConfig {
  const { cluster, defaults, log, status, ...file } = accepted(draft);
  const times = accepted(timesOf(cluster));
  const nodes = file.node.map((node) => ({ ...inModel(NODE, node), name: nodeName(node.name) }));
  const arbiter = buildArbiter(file.arbiter, cluster.name, times.deadtime);
  const voters = { nodes, hasArbiter: arbiter !== null };
  const fencing = buildFencing(file.fencing, file.fence, nodes, {
    priorityDelay: usualPriorityDelay(voters, times),
  });
  return {
    ...inModel(CLUSTER, cluster),
    ...times,
    waitForAll: cluster.wait_for_all ?? usualWaitForAll(fencing, voters),
    options: inModel(OPTIONS, cluster),
    nodes,
    links: file.link.map((link) => buildLink(link, file, cluster.udpport)),
    groups: file.group.map((group) => ({
      name: unitName(group.name),
      prefer: group.prefer.map(nodeName),
      members: group.members.map(resourceId),
      meta: setInModel({ ...FAILURES, ...META }, group),
    })),
    resources: accepted(directory.resources).map((each) =>
      buildResource(each, defaults, directory)
    ),
    clones: file.clone.map((clone) => ({
      name: unitName(clone.name),
      of: resourceId(clone.of),
      prefer: clone.prefer.map(nodeName),
      meta: setInModel({ ...FAILURES, ...META, ...CLONING }, clone),
    })),
    ...withoutPaths(constraints),
    defaults: setInModel(META, defaults),
    fencing,
    watchdog: buildWatchdog(file.watchdog, times.deadtime),
    arbiter,
    pings: file.ping.map((each) => buildPing(each, times)),
    alerts: file.alert,
    notifyScripts: file.notify.map(({ append_state: appendState, ...rest }) => ({
      ...rest,
      appendState,
    })),
    runs: file.run.map((run) => ({ ...run, name: runName(run) })),
    heartbeat: buildHeartbeat(file.compat),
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
const USUAL_BAUD = 19200;

function buildLink(
  link: Accepted<LinkDraft>,
  { link: links, node: nodes }: Pick<Accepted<Draft>, "link" | "node">,
  udpport: number,
): LinkConfig {
  const { kind, addresses, device } = link;
  if (kind === "serial") {
    const devices = link.devices ??
      Object.fromEntries(nodes.map(({ name }) => [name, device ?? ""]));
    const [line = ""] = Object.values(devices);
    const name = linkName(`serial:${line.replace(/^\/dev\//, "")}`);
    return { kind, name, devices, baud: link.baud ?? USUAL_BAUD };
  }
  const port = link.port ?? udpport;
  const defaultInterface = (each: Accepted<LinkDraft>): string =>
    each.interface ?? nodes.map(({ name }) => each.interfaces?.[name])[0] ?? "";
  const name = defaultInterface(link);
  const alike = links.filter((other) => other.kind === kind && defaultInterface(other) === name);
  const short = `${kind}:${name}`;
  const base = {
    name: linkName(alike.length > 1 ? `${short}:${port}` : short),
    interface: name,
    ...link.interfaces === null ? {} : { interfaces: link.interfaces },
    port,
  };
  switch (kind) {
    case "bcast":
      return { ...base, kind };
    case "mcast":
      return { ...base, kind, group: link.group ?? DEFAULT_GROUP, ttl: link.ttl ?? 1 };
    case "ucast":
      return { ...base, kind, addresses: addresses ?? {} };
  }
}

function withoutPaths(read: Constraints) {
  const its = <Constraint>(written: readonly Written<Constraint>[]) => written.map(({ it }) => it);
  return {
    locations: its(read.locations),
    colocations: its(read.colocations),
    colocationSets: its(read.colocationSets),
    orders: its(read.orders),
    orderSets: its(read.orderSets),
  };
}
