/**
 * `hb service add` for a service that the cluster already has: the virtual IP starts a site
 * (`sites.ts`), or joins one. The service and its other addresses do not change.
 */
import {
  addResourcesToGroup,
  composeTomlEdits,
  listConfigObjects,
  setTomlValue,
} from "../../config/mod.ts";
import {
  type ClusterConfig,
  type HealthCheck,
  healthCheckEndpoint,
  isVirtualIp,
  mayDrain,
  type ResourceConfig,
  type Unit,
  unitsOf,
} from "../../model/mod.ts";
import type { ParsedArgs } from "../command.ts";
import type { CliIo } from "../io.ts";
import { parseConfigOrAbort, runAllOrAbort, unwrapOrAbort } from "../ssh/failure.ts";
import { printTables, type ProcedurePlan } from "../ssh/procedure.ts";
import { type CheckedAddress, chooseAddressCheck, namesCheck } from "./address_check.ts";
import { generateAddressTable, generateServiceTables, urlOfCheck } from "./first_config.ts";
import type { HostInspectionResult } from "./inventory.ts";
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
import { checkService, resourceOfVirtualIp } from "./services.ts";
import {
  addressesOf,
  hasOnlyAddresses,
  homeOf,
  serverAmong,
  servicesOf,
  tieSite,
  unitOf,
  unitsToUse,
} from "./sites.ts";
import { awaitServiceRespondingOnVip } from "./verify.ts";

export const resourceOfService = (
  { resources }: ClusterConfig,
  unit: string | null,
): ResourceConfig | undefined =>
  resources.find(({ agent }) =>
    agent.class === "systemd" && agent.type.replace(/\.service$/, "") === unit
  );

export interface AddressRequest extends CheckedAddress {
  /** The site that has or gets the address. Undefined if the address starts a site. */
  readonly site: Unit | undefined;
  /** The units that the site needs, and is not tied to yet. */
  readonly ties: readonly Unit[];
  /** True if an earlier run or the administrator has added the virtual IP. */
  readonly exists: boolean;
}

/** Null unless the options name a further address for a service or a site of the cluster. */
export function asFurtherAddress(
  request: SetupRequest,
  { config, text }: Pick<ClusterStatusConfigAndKeys, "config" | "text">,
  { values }: ParsedArgs,
): AddressRequest | null {
  const service = resourceOfService(config, request.service);
  if (request.replicated || (request.service !== null && service === undefined)) return null;
  const existing = resourceOfVirtualIp(config, request.vip);
  const group = config.groups.find(({ name }) => name === values.get("name"));
  const site = existing
    ? unitOf(config, existing.id)
    : unitsOf(config).find(({ name }) => name === group?.name);
  const current = site ? servicesOf(config, site.name) : [];
  const server = serverAmong(current, config) ??
    (service &&
      (serverAmong([service, ...servicesOf(config, homeOf(config, service).name)], config) ??
        service));
  if (site && (service === undefined || homeOf(config, service).name === site.name)) {
    // The command that has added the group or this member is repeated.
    const isFirst = existing?.id === addressesOf(site)[0]?.id;
    if (existing && (isFirst || (service ?? server) !== server)) return null;
  } else {
    const isUsed = current.some(({ id }) => id === service?.id);
    if (!service?.stateless || !(request.stateless || isUsed)) return null;
    if (site && !hasOnlyAddresses(site)) return null;
  }
  const needed = [server, service].flatMap((one) =>
    !one?.stateless || current.some(({ id }) => id === one.id)
      ? []
      : current.length === 0
      ? unitsToUse(config, one)
      : [unitOf(config, one.id)]
  );
  const name = site?.name ?? request.name;
  return {
    ...request,
    name,
    vipName: existing?.id ?? (site ? unusedName(`${name}-vip`, text) : request.vipName ?? "vip"),
    site,
    server,
    siblings: site ? addressesOf(site) : [],
    ties: [...new Map(needed.map((unit) => [unit.name, unit])).values()],
    exists: existing !== undefined,
  };
}

function unusedName(stem: string, text: string): string {
  const taken = listConfigObjects(text).map(({ name }) => name);
  let count = 2;
  while (taken.includes(`${stem}${count}`)) count++;
  return `${stem}${count}`;
}

type Nodes = readonly [HostInspectionResult, ...HostInspectionResult[]];

export async function planAddress(
  request: AddressRequest,
  cluster: ClusterStatusConfigAndKeys,
  nodes: Nodes,
  given: ParsedArgs,
  io: CliIo,
): Promise<ProcedurePlan> {
  const { vip, vipName, name, server, exists, ties } = request;
  const hosts = nodes.map(({ host }) => host);
  if (!exists) {
    await runAllOrAbort(nodes, (node) => requireAddressInSubnet(node, vip));
    await runAllOrAbort(hosts, (host) => abortIfVirtualIpsAreClaimed(host, [vip]));
    await abortIfVirtualIpsInUse([vip], nodes[0].host);
  }
  const check = exists && !namesCheck(given)
    ? undefined
    : await chooseAddressCheck(request, cluster.text, hosts, given);
  const setCheck = composeTomlEdits(
    check === undefined ? [] : [setTomlValue(["resource", vipName, "check"], check)],
  );
  const tables = exists ? "" : generateAddressTables(
    { ...request, prefix: await fitPrefix(request, hosts, io) },
    cluster.config,
    nodes,
  );
  const untied = composeTomlEdits([
    setCheck,
    ...request.site && !exists ? [addResourcesToGroup(name, [vipName])] : [],
  ])(exists ? cluster.text : cluster.text.replace(/\n?$/, "\n") + tables);
  const text = tieSite(unwrapOrAbort(untied), name, ties);
  const config = parseConfigOrAbort(text);
  const address = resourceOfVirtualIp(config, vip)!;
  const tested = address.check ?? (exists ? server?.check : undefined);
  const port = tested && healthCheckEndpoint(tested)?.port;
  const unit = server?.agent.class === "systemd" ? server.agent.type : undefined;
  await runAllOrAbort(hosts, (host) => checkService(host, { vip, unit, port }, server));

  const commit = text === cluster.text
    ? []
    : [prepareConfigCommitStep(describe(request), cluster, text, given, io, { isShown: !exists })];
  if (!exists) {
    // The headers of a copied check may contain passwords.
    printTables(check?.headers ? tables : unwrapOrAbort(setCheck(tables)), [], given, io);
  }
  if (commit.length > 0) await validateOnAllNodes(cluster, text, given, io);

  // The check opens no port, because the first address may admit only some clients.
  const own = { ...config, resources: [address, ...server ? [server] : []] };
  const ports = await planPorts(nodes, own, exists ? [] : request.ports, port);
  return {
    phases: [ports.steps, commit],
    advice: ports.warnings,
    finish: async (timeout) => {
      const page = server && address.check?.http === undefined
        ? requestFor(server, vip, port)
        : undefined;
      const { isRestricted } = ports;
      const target = { vip, unit, port, check: page ?? address.check, isRestricted };
      await awaitServiceRespondingOnVip(target, [address], hosts, timeout, io);
      io.print([`${vip} belongs to ${name}.`, `To test a failover, run: hb drill ${name}`]);
      ports.warnings.forEach((line) => io.printError(line));
    },
  };
}

function describe({ name, vip, vipName, site, exists, ties }: AddressRequest): string {
  const services = ties.map(({ name, clone }) => clone?.of ?? name).join(", ");
  if (exists) return services ? `tie ${name} to ${services}` : `change the check of ${vipName}`;
  return (site
    ? `add the virtual IP ${vip} to ${name}`
    : `add ${name} with the virtual IP ${vip}`) +
    (services && `, tied to ${services}`);
}

/** The virtual IP, and the group of a new site. It drains like the server's other addresses. */
function generateAddressTables(
  request: AddressRequest,
  config: ClusterConfig,
  nodes: Nodes,
): string {
  const { vip, vipName, site, siblings, server, ties } = request;
  const others = site
    ? siblings
    : config.resources.filter(({ id, agent }) =>
      isVirtualIp(agent) && servicesOf(config, id).some((one) => one.id === server?.id)
    );
  const mayMoveAlone = ties.every(({ clone }) => clone !== null);
  const drain = mayMoveAlone ? others.find(mayDrain)?.params["drain"] : undefined;
  const sites = new Map(others.map(({ id }) => unitOf(config, id)).map((one) => [one.name, one]));
  const loadOf = ({ host }: HostInspectionResult): number =>
    [...sites.values()].filter(({ prefer }) => prefer[0] === host.name).length;
  const [node] = nodes.toSorted((one, other) => loadOf(one) - loadOf(other)) as [...Nodes];
  const options = { ...request, service: null, check: null, stateless: drain !== undefined };
  const { prefix } = requireAddressInSubnet(node, vip);
  const tables = site
    ? [...generateAddressTable(options, prefix), ""].join("\n")
    : generateServiceTables(options, { name: node.host.name, prefix }, NO_READINESS_KEYS);
  return drain === undefined
    ? tables
    : unwrapOrAbort(setTomlValue(["resource", vipName, "params", "drain"], drain)(tables));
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
