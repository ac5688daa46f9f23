/** Checks the services that a configuration needs on a host. */
import { configuredVipAddresses, ipAddressesAddedByResource } from "../../config/mod.ts";
import { formatSpellingSuggestion, shellCommand } from "../../base/mod.ts";
import {
  hasPreflightTimedOut,
  PREFLIGHT_TIMED_OUT,
  unassignedAddresses,
  whyNoPreflightResult,
} from "../../daemon/mod.ts";
import {
  type ClusterConfig,
  type HealthCheckEndpoint,
  healthCheckEndpoint,
  isStorageAgent,
  knownServiceOf,
  mountPointsOf,
  type ResourceConfig,
  serviceKindOf,
  statelessResourcesOf,
  WEB_SERVERS,
} from "../../model/mod.ts";
import { withDatabaseDefaults } from "../../engine/executor/mod.ts";
import { PAGE_ERRORS } from "../../views/status/mod.ts";
import { reportsReadOnly } from "./mariadb_status.ts";
import { findSlowStoppingServices } from "../check/slow_stop.ts";
import { runAllOrAbort } from "../ssh/failure.ts";
import type { RequestTarget } from "./final_request.ts";
import { Handover, isEnabledAtBoot } from "./handover.ts";
import type { RootShellHost, SystemdUnitState } from "../ssh/host.ts";
import { describeUnitPorts, formatPort, readUnitPorts, type ServicePort } from "./listeners.ts";
import { listeningAddressesOnPort } from "./network.ts";
import { probeHttp } from "./probes.ts";
import type { ProcedureStep } from "../ssh/procedure.ts";
import { confinedPreflight } from "../ssh/preflight.ts";
import { redactedLines } from "../ssh/server_output.ts";

export const resourceOfVirtualIp = (
  { resources }: ClusterConfig,
  vip: string,
): ResourceConfig | undefined =>
  resources.find((one, at) =>
    ipAddressesAddedByResource(one, at).some(({ address }) => address === vip)
  );

/**
 * Returns the address and port of the resource's health check if the address is a virtual IP, and
 * null otherwise.
 */
export function healthCheckEndpointOnVirtualIp(
  { check }: ResourceConfig,
  vips: readonly string[],
): HealthCheckEndpoint | null {
  const endpoint = check && healthCheckEndpoint(check);
  return endpoint && vips.includes(endpoint.host) ? endpoint : null;
}

export async function getLoadedSystemdUnitOrFail(
  host: RootShellHost,
  name: string,
): Promise<SystemdUnitState> {
  const unit = await host.unit(name);
  return unit.isLoaded ? unit : host.fail(
    `the systemd unit ${name} is missing or masked; install the service first` +
      (WEB_SERVERS.includes(name) ? "" : formatSpellingSuggestion(name, WEB_SERVERS)),
  );
}

export interface HostRole {
  /** The host joins a cluster, which can deploy its files afterwards. */
  readonly isJoining?: boolean;
  /** hb has chosen the check by the pages of all hosts, so this one may still lack the page. */
  readonly mayLackPage?: boolean;
}

/**
 * Returns the steps that stop and disable the resources' systemd units, so that only hb starts
 * them. A stateless service keeps running, and hb adopts it.
 */
export async function planDisablingSystemdUnits(
  host: RootShellHost,
  config: ClusterConfig,
  { isJoining = false, mayLackPage = false }: HostRole = {},
): Promise<readonly Handover[]> {
  const vips = [...configuredVipAddresses(config)];
  // A disk is busy until its service has stopped.
  const managed = config.resources.filter(({ agent }) => agent.class === "systemd")
    .toSorted((one, other) =>
      Number(isStorageAgent(one.agent)) - Number(isStorageAgent(other.agent))
    );
  const stateless = statelessResourcesOf(config);
  const handovers = await runAllOrAbort(managed, async (resource) => {
    if (/^sshd?(\.service|\.socket)?$/.test(resource.agent.type)) {
      host.fail(
        `hb would stop ${resource.agent.type} on every standby node and lock you out. To cluster ` +
          "an SSH or SFTP service, give it a separate unit",
      );
    }
    const unit = await getLoadedSystemdUnitOrFail(host, resource.agent.type);
    const endpoint = healthCheckEndpointOnVirtualIp(resource, vips);
    const awaitsFiles = isJoining && unit.isActive && resource.compare !== undefined;
    if (endpoint !== null) await (awaitsFiles ? checkPortOwner : checkPort)(host, unit, endpoint);
    const mustStop = !stateless.has(resource.id);
    if (unit.isActive) {
      await checkPreflight(host, resource, mustStop, vips);
      const excused = mayLackPage ? PAGE_ERRORS : [];
      if (!awaitsFiles && await hasEarlierMembers(host, resource, config)) {
        await checkPage(host, resource, endpoint, excused);
      }
    }
    return unit.isEnabled || (unit.isActive && mustStop)
      ? [new Handover(host, unit, !mustStop)]
      : [];
  });
  return handovers.flat();
}

/** False if the host lacks a disk or service that precedes the resource in its group. */
async function hasEarlierMembers(
  host: RootShellHost,
  { id }: ResourceConfig,
  { groups, resources }: ClusterConfig,
): Promise<boolean> {
  const { members = [] } = groups.find((group) => group.members.includes(id)) ?? {};
  const earlier = resources.filter((one) => members.slice(0, members.indexOf(id)).includes(one.id));
  // systemctl takes a directory for its mount unit.
  const units = earlier.flatMap((one) =>
    one.agent.class === "systemd" ? [one.agent.type] : mountPointsOf([one])
  );
  return (await runAllOrAbort(units, (name) => host.unit(name))).every(({ isActive }) => isActive);
}

/** Returns the handovers that a failed command has undone on a host whose hb manages the units. */
export async function planRemainingHandovers(
  host: RootShellHost,
  config: ClusterConfig,
): Promise<readonly Handover[]> {
  const stateless = statelessResourcesOf(config);
  const handovers: Handover[] = [];
  for (const { id, agent } of config.resources) {
    if (agent.class !== "systemd" || !stateless.has(id)) continue;
    const unit = await host.unit(agent.type);
    if (unit.isEnabled && await isEnabledAtBoot(host, unit.name)) {
      handovers.push(new Handover(host, unit, true));
    }
  }
  return handovers;
}

const stopDropIn = (
  setting: string,
): string => `# Written by hb setup. A graceful stop would refuse new clients until the last download has ended.
[Service]
${setting}
`;

/** Returns the steps that keep a graceful stop from causing an outage during a move. */
export async function planShorterStops(
  host: RootShellHost,
  config: ClusterConfig,
): Promise<readonly ProcedureStep[]> {
  const run = (argv: readonly string[]) => host.run(shellCommand(argv));
  return (await findSlowStoppingServices(config, host.name, run)).map(({ unit, wait, remedy }) => {
    const path = `/etc/systemd/system/${unit}.d/hb-stop.conf`;
    return {
      where: host.name,
      what: `set ${remedy} in ${path}, because ${unit} ${wait}, which delays a move`,
      run: async () => {
        await host.write(path, stopDropIn(remedy), "644");
        await host.run("systemctl daemon-reload");
      },
    };
  });
}

/**
 * Aborts if a running service fails its preflight command. Otherwise `hb setup` would stop a working
 * service that hb cannot start again. A timeout aborts only if the service must stop.
 */
async function checkPreflight(
  host: RootShellHost,
  { id, agent, preflight, compare, overlap }: ResourceConfig,
  mustStop: boolean,
  vips: readonly string[],
): Promise<void> {
  if (preflight === undefined) return;
  const code = await confinedPreflight(host, { agent, preflight, compare });
  const { status, stderr } = await host.shell.run(code);
  if (whyNoPreflightResult(stderr) !== null) return;
  const awaitsAddress = mustStop && !overlap &&
    unassignedAddresses(stderr).some((one) => vips.includes(one));
  const isUnknown = hasPreflightTimedOut(stderr);
  if (status === 0 || awaitsAddress || (isUnknown && !mustStop)) return;
  const output = (await redactedLines(host, stderr)).join("\n");
  const problem = isUnknown
    ? `it is unknown whether ${id} would start again: ${preflight[0]} ${PREFLIGHT_TIMED_OUT}`
    : `${id} would not start again: ${preflight[0]} failed: ${output}`;
  host.fail(
    `${problem}\nIf the test is wrong, stop the service on all nodes and repeat the command`,
  );
}

/**
 * Aborts if a running service fails its HTTP health check.
 * @param excused the HTTP statuses that do not abort.
 */
async function checkPage(
  host: RootShellHost,
  { id, check }: ResourceConfig,
  endpoint: HealthCheckEndpoint | null,
  excused: readonly number[],
): Promise<void> {
  if (check === undefined || endpoint === null) return;
  // Skip the HTTP test if the service listens on the virtual IP, because that address is not
  // assigned yet.
  if ((await listeningAddressesOnPort(host, "tcp", endpoint.port)).includes(endpoint.host)) return;
  const loopback = endpoint.host.includes(":") ? "::1" : "127.0.0.1";
  const http = await probeHttp(host, { ...endpoint, host: loopback }, check);
  if (http?.passed === false && !excused.includes(http.status ?? 0)) {
    host.fail(
      `${id} would fail its health check: ${http.result} on port ${endpoint.port}. ` +
        "Fix the service, name another page with --url, or use --check tcp",
    );
  }
}

/** Tests a service whose check does not name the virtual IP. `planDisablingSystemdUnits` tests others. */
export async function checkService(
  host: RootShellHost,
  { vip, unit: name, port }: RequestTarget,
  resource: ResourceConfig | undefined,
): Promise<void> {
  if (name === undefined || port === undefined || resource === undefined) return;
  if (healthCheckEndpointOnVirtualIp(resource, [vip]) !== null) return;
  const unit = await getLoadedSystemdUnitOrFail(host, name);
  await checkPort(host, unit, { host: vip, port });
  const followed = withDatabaseDefaults(resource).params["command"];
  if (followed === undefined) return;
  const { status, output } = await host.runUtility(["sh", "-c", followed]);
  if (status !== 0 && !reportsReadOnly(output)) {
    const failure = output === "" ? `${followed} fails` : `the check fails: ${output}`;
    host.fail(`${failure}. With --replicated, hb does not start ${name}; start it first`);
  }
}

/** Aborts if the service could not accept clients on the virtual IP. */
async function checkPort(
  host: RootShellHost,
  unit: SystemdUnitState,
  { host: vip, port, protocol: udp }: HealthCheckEndpoint,
): Promise<void> {
  const protocol = udp ?? "tcp";
  const addresses = await listeningAddressesOnPort(host, protocol, port);
  const listens = coversAddress(addresses, vip);
  if (listens === unit.isActive || (!listens && mayBindEachAddress(unit.name, addresses))) return;
  if (listens) refuseUsedPort(host, unit.name, { port, protocol });
  const others = await describeUnitPorts(host, unit.name);
  host.fail(
    `${unit.name} is running but would not accept connections to ${vip} port ${port}` +
      `${others && `; it listens on ${others}`}. Correct the port, or make the service listen on ` +
      `all ${vip.includes(":") ? "IPv6 " : ""}addresses` +
      (serviceKindOf(unit.name) === "data"
        ? ". If only a local application uses it, add that with another --service"
        : ""),
  );
}

/** Aborts if another program has the port, which the running service may not use yet. */
async function checkPortOwner(
  host: RootShellHost,
  { name }: SystemdUnitState,
  { host: vip, port, protocol }: HealthCheckEndpoint,
): Promise<void> {
  const needed: ServicePort = { port, protocol: protocol ?? "tcp" };
  if (!coversAddress(await listeningAddressesOnPort(host, needed.protocol, port), vip)) return;
  const own = await readUnitPorts(host, name);
  // A container's sockets belong to another unit, so a unit without ports proves nothing.
  if (!own?.ok || own.value.length === 0) return;
  if (!own.value.map(formatPort).includes(formatPort(needed))) refuseUsedPort(host, name, needed);
}

const coversAddress = (listening: readonly string[], vip: string): boolean =>
  ["*", vip, vip.includes(":") ? "::" : "0.0.0.0"].some((one) => listening.includes(one));

const refuseUsedPort = (host: RootShellHost, unit: string, port: ServicePort): never =>
  host.fail(
    `another program uses port ${formatPort(port)}, which ${unit} needs. If it is the service's ` +
      "socket unit, stop and disable that unit. If the service was started outside systemd, " +
      `stop it and run: systemctl start ${unit}`,
  );

/** The final request shows whether such a service also binds to the virtual IP. */
function mayBindEachAddress(unit: string, addresses: readonly string[]): boolean {
  const others = addresses.filter((one) => !/^(127\.|::1$)/.test(one));
  const known = knownServiceOf(unit);
  return others.length > 0 &&
    (known === undefined ? others.length < addresses.length : known.bindsEachAddress === true);
}
