/** Chooses the cluster.toml of `hb setup`: a new one, a correction, or that of an earlier run. */
import { parseConfig } from "../../config/mod.ts";
import {
  type ClusterConfig,
  type HealthCheck,
  healthCheckEndpoint,
  type ResourceConfig,
  resourcesThatMustRunOnce,
  resourcesWithoutFailover,
  serviceKindOf,
  statelessResourcesOf,
} from "../../model/mod.ts";
import { DEFAULT_CONFIG_PATH } from "../command.ts";
import type { CliIo } from "../io.ts";
import { adviseOnMissingLink, findBackNetworks } from "./back_networks.ts";
import { resolveCheck } from "./client_check.ts";
import { chooseDataLayout, type DataDoubt } from "./data_layout.ts";
import { isServiceHealthy, readEarlierAttempt } from "./earlier_attempt.ts";
import { parseConfigOrAbort, runAllOrAbort } from "../ssh/failure.ts";
import {
  generateInitialConfig,
  type InitialConfigNode,
  resourceNameOf,
  urlOfCheck,
} from "./first_config.ts";
import type { RootShellHost } from "../ssh/host.ts";
import { testsWritable } from "../check/mariadb_checks.ts";
import {
  abortForExistingCluster,
  abortIfHbRunsOrHasSavedState,
  type HostInspectionResult,
} from "./inventory.ts";
import {
  dynamicAddressWarnings,
  findGatewayToUseAsPingNode,
  requireAddressInSubnet,
  sourceAddressForPeer,
} from "./network.ts";
import { withProtection } from "./protection.ts";
import { chooseReadinessKeys, NO_READINESS_KEYS, type ReadinessKeys } from "./readiness_keys.ts";
import { requireReplicationSource } from "./replication_source.ts";
import { DEFAULT_NAMES, type RequestedCheck, type SetupCommandOptions } from "./request.ts";
import { resourceOfVirtualIp } from "./services.ts";
import type { SharedDisk } from "./shared_storage.ts";

export interface ChosenConfig {
  readonly text: string;
  /** `live` replaces the check of a running cluster. */
  readonly origin: "new" | "existing" | "live";
  /** Lines for the plan. */
  readonly notes?: readonly string[];
  readonly doubts?: readonly DataDoubt[];
}

export const chooseConfig = async (
  request: SetupCommandOptions,
  all: readonly HostInspectionResult[],
  witness: RootShellHost | undefined,
  io: CliIo,
): Promise<ChosenConfig> =>
  await correctedConfig(request, all, witness, io) ?? await existingConfig(request, all, witness) ??
    await discoverConfig(request, all, witness, io);

const serviceHosts = (
  all: readonly HostInspectionResult[],
  witness: RootShellHost | undefined,
): readonly RootShellHost[] => all.map(({ host }) => host).filter((host) => host !== witness);

function isRequestedCheck(check: RequestedCheck, vip: string, actual?: HealthCheck): boolean {
  if (actual === undefined) return false;
  const port = healthCheckEndpoint(actual)?.port ?? check.port;
  return port === check.port && (check.isDefault || actual[check.kind] !== undefined) &&
    (check.lookup === undefined || actual.lookup === check.lookup) &&
    (check.page === undefined ||
      (actual.http === urlOfCheck(vip, check) && actual.host === check.page.host &&
        actual.insecure === check.insecure));
}

/**
 * Finds the configured resources for the virtual IP and the service that were given to `hb setup`.
 * Returns null if either is missing from the configuration.
 */
export function requestedResources(
  request: SetupCommandOptions,
  config: ClusterConfig,
): readonly ResourceConfig[] | null {
  const { vip, service, stateless, replicated, check } = request;
  const isService = ({ id, agent, check: actual }: ResourceConfig): boolean =>
    replicated ? id === resourceNameOf(request) : agent.class === "systemd" &&
      agent.type === service && (!stateless || statelessResourcesOf(config).has(id)) &&
      (check === null || isRequestedCheck(check, vip, actual));
  const found = [
    resourceOfVirtualIp(config, vip),
    ...service === null ? [] : [config.resources.find(isService)],
  ];
  return found.every((one) => one !== undefined) ? found : null;
}

/** The default name depends on the check, but a corrected check must not rename a running group. */
export function withRunningDefaultName(
  request: SetupCommandOptions,
  all: readonly HostInspectionResult[],
): SetupCommandOptions {
  const text = all.find(({ isRunning }) => isRunning)?.configText ?? "";
  const running = parseConfig(text, DEFAULT_CONFIG_PATH).config?.name;
  return {
    ...request,
    name: Object.values(DEFAULT_NAMES).find((one) => one === running) ?? request.name,
  };
}

const hasSameNodes = (
  nodes: readonly { readonly name: string; readonly witness: boolean }[],
  all: readonly HostInspectionResult[],
  witness: RootShellHost | undefined,
): boolean =>
  nodes.length === all.length &&
  all.every(({ host }) =>
    nodes.some((node) => node.name === host.name && node.witness === (host === witness))
  );

/**
 * Returns the cluster.toml that replaces the unedited file of a failed attempt on the same hosts,
 * or null. Any option may change until hb has run. Afterwards only the health check may change, and
 * only while the service is not healthy.
 */
async function correctedConfig(
  request: SetupCommandOptions,
  all: readonly HostInspectionResult[],
  witness: RootShellHost | undefined,
  io: CliIo,
): Promise<ChosenConfig | null> {
  const texts = [...new Set(all.flatMap(({ configText }) => configText ?? []))];
  const attempts = texts.map(readEarlierAttempt);
  const [text, earlier] = [texts[0], attempts[0]];
  if (text === undefined || !earlier) return null;
  if (!attempts.every((one) => one && hasSameNodes(one.members, all, witness))) return null;
  const { members, pingNode, readiness, backNetworks, request: before } = earlier;
  // The earlier attempt may have stopped the service, so the hosts no longer show where it ran.
  const repeated = {
    ...request,
    preferred: before.preferred,
    mounts: before.mounts,
    hasOwnQuorum: before.hasOwnQuorum,
    stateless: request.stateless ||
      (before.stateless && request.data === undefined &&
        serviceKindOf(request.service ?? "") === "mail"),
  };
  const generate = (check: SetupCommandOptions["check"]): string =>
    withProtection(
      generateInitialConfig(
        { ...repeated, prefix: request.prefix ?? before.prefix, check },
        members,
        pingNode,
        readiness,
        backNetworks,
      ),
      request,
    );
  const { check, warnings } = await resolveCheck(request, serviceHosts(all, witness));
  // A cluster of an earlier release may not know a resource's name in a check.
  const address = check?.address ??
    (before.check?.address === request.vip ? request.vip : undefined);
  const preflight = testsWritable(check?.command) ? before.check?.preflight : undefined;
  const corrected = generate(check && { ...check, address, preflight });
  const isUnused = all.every(({ isRunning, hasState }) => !isRunning && !hasState);
  // The data may have moved since, and the file does not record every option about it.
  const needsSurvey = isUnused && resourcesThatMustRunOnce(parseConfigOrAbort(text)).size > 0;
  if (texts.length === 1 && corrected === text && !needsSurvey) return null;
  if (isUnused) {
    return await discoverConfig({ ...request, preferred: before.preferred }, all, witness, io);
  }
  // A replica fails the strict check by design, which is no reason to fall back to a ping.
  const isWeaker = testsWritable(before.check?.command) && !testsWritable(check?.command);
  if (isWeaker && request.check?.kind === "command") return null;
  const isCorrectable = texts.length === 1 && all.every(({ isRunning }) => isRunning) &&
    generate(before.check) === text &&
    !await isServiceHealthy((all[0] as HostInspectionResult).host);
  if (!isCorrectable) return null;
  warnings.forEach((line) => io.printError(line));
  return { text: corrected, origin: "live" };
}

/**
 * Returns the cluster.toml that an earlier `hb setup` with the same arguments left on the hosts, or
 * null if there is none. Aborts if a host has any other configuration.
 */
async function existingConfig(
  request: SetupCommandOptions,
  all: readonly HostInspectionResult[],
  witness: RootShellHost | undefined,
): Promise<ChosenConfig | null> {
  const source = all.find(({ configText }) => configText !== null);
  const isRequested = (config: ClusterConfig | null): boolean =>
    config?.name === request.name && requestedResources(request, config) !== null &&
    hasSameNodes(config.nodes, all, witness) &&
    (request.fencing === undefined || resourcesWithoutFailover(config).length === 0);
  await runAllOrAbort(all, (one) => {
    if (one.configText === null) abortIfHbRunsOrHasSavedState(one);
    else if (!isRequested(parseConfig(one.configText, DEFAULT_CONFIG_PATH).config)) {
      abortForExistingCluster(one, `${DEFAULT_CONFIG_PATH} does not match these arguments`);
    } else if (one.configText !== source?.configText) {
      abortForExistingCluster(
        one,
        `${DEFAULT_CONFIG_PATH} differs from the file on ${source?.host.name}`,
      );
    }
  });
  return source?.configText ? { text: source.configText, origin: "existing" } : null;
}

async function discoverConfig(
  request: SetupCommandOptions,
  all: readonly HostInspectionResult[],
  witness: RootShellHost | undefined,
  io: CliIo,
): Promise<ChosenConfig> {
  const { vip } = request;
  const { options, readiness, notes, doubts } = await discoverService(
    request,
    serviceHosts(all, witness),
    io,
  );
  const members = await runAllOrAbort(
    all,
    async (inventory): Promise<InitialConfigNode> => {
      const { host, addresses } = inventory;
      if (addresses.some(({ address }) => address === vip)) {
        host.fail(`the virtual IP ${vip} is already in use on this host`);
      }
      const end = host === witness
        ? await sourceAddressForPeer(inventory, vip)
        : requireAddressInSubnet(inventory, vip);
      dynamicAddressWarnings(host.name, [end]).forEach((line) => io.printError(line));
      return { ...end, name: host.name, witness: host === witness };
    },
  );
  const pingNode = await findGatewayToUseAsPingNode(all[0] as HostInspectionResult, all, vip);
  if (!pingNode.ok) {
    io.printError(`Warning: no ping node is configured, because ${pingNode.problem}`);
  }
  const found = await findBackNetworks(
    options,
    readiness,
    all.filter(({ host }) => host !== witness),
    (text) => io.printError(`Warning: ${text}`),
  );
  // Ping nodes affect quorum only in a pair.
  const isPair = all.length === 2;
  found.filter(({ ends }) => isPair && ends.length === 0)
    .forEach((one) => io.printError(adviseOnMissingLink(one)));
  const text = generateInitialConfig(
    options,
    members,
    pingNode.ok ? pingNode.value : null,
    readiness,
    isPair
      ? found.filter(({ ends }) => ends.length > 0)
      : found.map((one) => ({ ...one, ends: [] })),
  );
  return { text, origin: "new", notes, doubts };
}

export interface DiscoveredService {
  /** The request, with the check and the layout that the hosts allow. */
  readonly options: SetupCommandOptions;
  readonly readiness: ReadinessKeys;
  readonly notes: readonly string[];
  readonly doubts: readonly DataDoubt[];
  readonly disks: readonly SharedDisk[];
}

/** Inspects the service and its data on the hosts. */
export async function discoverService(
  request: SetupCommandOptions,
  hosts: readonly RootShellHost[],
  io: CliIo,
): Promise<DiscoveredService> {
  const { check, preferred, warnings } = await resolveCheck(request, hosts);
  const { notes, doubts, disks = [], ...layout } = await chooseDataLayout(
    { ...request, check },
    hosts,
  );
  const { hasOwnQuorum } = await requireReplicationSource(request, check, hosts);
  warnings.forEach((line) => io.printError(line));
  if (request.service !== null && request.check === null) {
    io.printError(`Warning: ${request.service} has no health check`);
  }
  const readiness = request.service === null || request.replicated
    ? NO_READINESS_KEYS
    : await chooseReadinessKeys(
      hosts,
      request.service,
      layout.stateless,
      (text) => io.printError(`Warning: ${text}`),
    );
  const first = preferred ?? check?.seenOn;
  const options = {
    ...request,
    ...layout,
    ...first !== undefined && { preferred: first },
    check,
    hasOwnQuorum,
  };
  return { options, readiness, notes, doubts, disks };
}
