/**
 * `hb service add` for a stateless service that the cluster already has: the virtual IP becomes a
 * follower (`followers.ts`). The service and its other addresses do not change.
 */
import { composeTomlEdits, configuredVipAddresses, setTomlValue } from "../../config/mod.ts";
import {
  checkKindOf,
  type ClusterConfig,
  formatMillis,
  type HealthCheck,
  healthCheckEndpoint,
  isVirtualIp,
  mayDrain,
  type ResourceConfig,
  servicesBehind,
  type Unit,
} from "../../model/mod.ts";
import type { ParsedArgs } from "../command.ts";
import type { CliIo } from "../io.ts";
import { abortProcedure, parseConfigOrAbort, runAllOrAbort } from "../ssh/failure.ts";
import { printTables, type ProcedurePlan } from "../ssh/procedure.ts";
import { generateServiceTables, urlOfCheck } from "./first_config.ts";
import { groupOfService, mayFollow, tieFollower, unitOf, unitsToFollow } from "./followers.ts";
import type { HostInspectionResult } from "./inventory.ts";
import { tcpPortsOf } from "./listeners.ts";
import {
  type ClusterStatusConfigAndKeys,
  prepareConfigCommitStep,
  validateOnAllNodes,
} from "./local_cluster.ts";
import { abortIfVirtualIpsInUse, fitPrefix, requireAddressInSubnet } from "./network.ts";
import { abortIfVirtualIpsAreClaimed } from "./other_managers.ts";
import { planPorts } from "./ports.ts";
import { NO_READINESS_KEYS } from "./readiness_keys.ts";
import type { SetupRequest } from "./request.ts";
import { checkService, healthCheckEndpointOnVirtualIp, resourceOfVirtualIp } from "./services.ts";
import { awaitServiceRespondingOnVip } from "./verify.ts";

export const resourceOfService = (
  { resources }: ClusterConfig,
  unit: string | null,
): ResourceConfig | undefined =>
  resources.find(({ agent }) =>
    agent.class === "systemd" && agent.type.replace(/\.service$/, "") === unit
  );

export interface AddressRequest extends SetupRequest {
  /** The units that the address must run beside. */
  readonly primaries: readonly Unit[];
  /** The service that accepts the clients. */
  readonly server: ResourceConfig;
  /** The resource of the virtual IP, if an earlier run or the administrator has added it. */
  readonly existing: ResourceConfig | undefined;
}

/** Null unless the options name a further address for a stateless service of the cluster. */
export function asFurtherAddress(
  request: SetupRequest,
  config: ClusterConfig,
): AddressRequest | null {
  const service = resourceOfService(config, request.service);
  if (!request.stateless || !service?.stateless) return null;
  const existing = resourceOfVirtualIp(config, request.vip);
  if (existing !== undefined && !mayFollow(unitOf(config, existing.id), config)) return null;
  const group = groupOfService(config, service);
  const primaries = group ? unitsToFollow(config, group.name) : [unitOf(config, service.id)];
  const vips = [...configuredVipAddresses(config)];
  const server = [service, ...primaries.flatMap(({ members }) => members)]
    .find((one) => one.stateless && healthCheckEndpointOnVirtualIp(one, vips) !== null) ?? service;
  return { ...request, primaries, server, existing };
}

type Nodes = readonly [HostInspectionResult, ...HostInspectionResult[]];

export async function planAddress(
  request: AddressRequest,
  cluster: ClusterStatusConfigAndKeys,
  nodes: Nodes,
  given: ParsedArgs,
  io: CliIo,
): Promise<ProcedurePlan> {
  const { vip, server, existing, primaries } = request;
  const hosts = nodes.map(({ host }) => host);
  const unit = server.agent.type;
  const port = existing?.check === undefined
    ? choosePort(request, given)
    : healthCheckEndpoint(existing.check)?.port;
  if (existing === undefined) {
    await runAllOrAbort(nodes, (node) => requireAddressInSubnet(node, vip));
    await runAllOrAbort(hosts, (host) => abortIfVirtualIpsAreClaimed(host, [vip]));
    await abortIfVirtualIpsInUse([vip], nodes[0].host);
  }
  await runAllOrAbort(hosts, (host) => checkService(host, { vip, unit, port }, server));

  const prefix = existing ? null : await fitPrefix(request, hosts, io);
  const tables = existing
    ? ""
    : generateAddressTables({ ...request, prefix }, port, cluster.config, nodes);
  const untied = existing ? cluster.text : cluster.text.replace(/\n?$/, "\n") + tables;
  const name = existing ? unitOf(cluster.config, existing.id).name : request.name;
  const text = tieFollower(untied, cluster.config, name, primaries);
  const config = parseConfigOrAbort(text);
  const address = resourceOfVirtualIp(config, vip)!;
  const services = primaries.map(({ name, clone }) => clone?.of ?? name).join(", ");
  const what = existing
    ? `tie ${name} to ${services}`
    : `add ${name} with the virtual IP ${vip}, tied to ${services}`;
  const commit = text === cluster.text
    ? []
    : [prepareConfigCommitStep(what, cluster, text, given, io, { isShown: !existing })];
  if (!existing) printTables(tables, [], given, io);
  if (commit.length > 0) await validateOnAllNodes(cluster, text, given, io);

  // The check opens no port, because the first address may admit only some clients.
  const own = { ...config, resources: [address, server] };
  const ports = await planPorts(nodes, own, existing ? [] : request.ports, port);
  return {
    phases: [ports.steps, commit],
    advice: ports.warnings,
    finish: async (timeout) => {
      const check = requestFor(server, vip, port) ?? address.check;
      const target = { vip, unit, port, check, isRestricted: ports.isRestricted };
      await awaitServiceRespondingOnVip(target, [address], hosts, timeout, io);
      io.print([
        `${name} runs on a node on which ${services} ${primaries.length > 1 ? "work" : "works"}.`,
        `To test a failover, run: hb drill ${name}`,
      ]);
      ports.warnings.forEach((line) => io.printError(line));
    },
  };
}

/** The port on which the address is checked. Undefined if it gets no check. */
function choosePort(
  { server, existing, ports }: AddressRequest,
  { values, flags }: ParsedArgs,
): number | undefined {
  const usual = server.check && healthCheckEndpoint(server.check)?.port;
  if (existing !== undefined) return usual;
  const kind = values.get("check");
  if (kind === "none") return undefined;
  if (kind !== undefined || values.has("url") || flags.has("insecure")) {
    abortProcedure(
      `${server.id} keeps its health check, and hb checks only the port of a further address. ` +
        "Omit --check, --url and --insecure",
    );
  }
  return tcpPortsOf(ports)[0] ?? usual;
}

/** The group and its virtual IP, which drains like the server's first address. */
function generateAddressTables(
  request: AddressRequest,
  port: number | undefined,
  config: ClusterConfig,
  nodes: Nodes,
): string {
  const { vip, vipName = "vip", server, primaries } = request;
  const others = config.resources.filter(({ id, agent }) =>
    isVirtualIp(agent) && servicesBehind(id, config).some((one) => one.id === server.id)
  );
  const mayMoveAlone = primaries.every(({ clone }) => clone !== null);
  const drain = mayMoveAlone ? others.find(mayDrain)?.params["drain"] : undefined;
  const favored: readonly (string | undefined)[] = others.map(({ id }) =>
    unitOf(config, id).prefer[0]
  );
  const loadOf = ({ host }: HostInspectionResult): number =>
    favored.filter((name) => name === host.name).length;
  const [node] = nodes.toSorted((one, other) => loadOf(one) - loadOf(other)) as [...Nodes];
  const tables = generateServiceTables(
    { ...request, service: null, check: null, stateless: drain !== undefined },
    { name: node.host.name, prefix: requireAddressInSubnet(node, vip).prefix },
    NO_READINESS_KEYS,
  );
  const set = (path: readonly string[], value: Parameters<typeof setTomlValue>[1]) =>
    setTomlValue(["resource", vipName, ...path], value);
  const edited = composeTomlEdits([
    ...drain === undefined ? [] : [set(["params", "drain"], drain)],
    ...port === undefined ? [] : [set(["check"], portCheck(server.check, `[${vipName}]`, port))],
  ])(tables);
  return edited.ok ? edited.value : abortProcedure(edited.problem);
}

/**
 * The server's own check does not show that it listens on this address. The address may have
 * another site with other pages, so a web server gets only a connection.
 */
function portCheck(
  own: HealthCheck | undefined,
  host: string,
  port: number,
): Readonly<Record<string, string>> {
  const endpoint = `${host}:${port}`;
  if (own === undefined || (own.dns ?? own.smtp) === undefined) {
    return { tcp: endpoint, interval: "1s" };
  }
  const [interval, timeout] = [formatMillis(own.interval), formatMillis(own.timeout)];
  return { [checkKindOf(own)]: endpoint, interval, timeout };
}

const ANY_STATUS: readonly number[] = Array.from({ length: 400 }, (_, at) => 200 + at);

/** The final request to a web server. Any response passes, because the site may not exist yet. */
function requestFor(
  { check }: ResourceConfig,
  vip: string,
  port: number | undefined,
): HealthCheck | undefined {
  if (check?.http === undefined || port === undefined) return undefined;
  if (healthCheckEndpoint(check)?.port !== port) return undefined;
  const page = { scheme: new URL(check.http).protocol.slice(0, -1), path: "/" };
  const http = urlOfCheck(vip, { kind: "http", port, page });
  return { ...check, http, body: undefined, insecure: true, status: ANY_STATUS };
}
