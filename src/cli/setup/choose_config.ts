/** Chooses the cluster.toml of `hb setup`: a new one, a correction, or that of an earlier run. */
import {
  composeTomlEdits,
  parseConfig,
  readTomlValue,
  setTomlValue,
  unsetTomlValue,
} from "../../config/mod.ts";
import {
  type ClusterConfig,
  type HealthCheck,
  healthCheckEndpoint,
  isTimer,
  knownServiceOf,
  placementChecksOf,
  type ResourceConfig,
  resourcesWithoutFailover,
  statelessResourcesOf,
} from "../../model/mod.ts";
import { DEFAULT_CONFIG_PATH } from "../command.ts";
import type { CliIo } from "../io.ts";
import { adviseOnMissingLink, type BackNetwork, findBackNetworks } from "./back_networks.ts";
import { resolveCheck } from "./client_check.ts";
import type { DataDoubt } from "./data_layout.ts";
import { discoverService } from "./discovery.ts";
import { isServiceHealthy, isUnedited, withChecksum } from "./earlier_attempt.ts";
import { parseConfigOrAbort, runAllOrAbort, unwrapOrAbort } from "../ssh/failure.ts";
import {
  generateInitialConfig,
  generateResourceTable,
  type InitialConfigNode,
  urlOfCheck,
} from "./first_config.ts";
import type { RootShellHost } from "../ssh/host.ts";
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
import { NO_READINESS_KEYS } from "./readiness_keys.ts";
import { DEFAULT_NAMES, type RequestedCheck, type SetupCommandOptions } from "./request.ts";
import { resourceOfVirtualIp } from "./services.ts";
import { mountsDisk } from "./stack/request.ts";

export interface ChosenConfig {
  readonly text: string;
  /** `live` replaces the check of a running cluster. */
  readonly origin: "new" | "existing" | "live";
  /** Lines for the plan. */
  readonly notes?: readonly string[];
  readonly doubts?: readonly DataDoubt[];
  /** The networks whose link and ping are the last of the file, if that link is untested. */
  readonly backNetworks?: readonly BackNetwork[];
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
 * Finds the configured resources for the virtual IP, the service and the rest of its stack, in that
 * order. Returns null if one is missing from the configuration.
 */
export function requestedResources(
  request: SetupCommandOptions,
  config: ClusterConfig,
): readonly ResourceConfig[] | null {
  const { vip, service, stateless, replicated, check, stack } = request;
  const address = resourceOfVirtualIp(config, vip);
  const group = config.groups.find(({ members }) => members.some((id) => id === address?.id));
  const followed = group === undefined ? [] : placementChecksOf(group, config);
  const isService = ({ id, agent, check: actual }: ResourceConfig): boolean =>
    replicated ? followed.some((one) => one.id === id) : agent.class === "systemd" &&
      agent.type === service &&
      (!stateless || isTimer(agent) || statelessResourcesOf(config).has(id)) &&
      (check === null || isRequestedCheck(check, vip, actual));
  const found = [
    address,
    ...service === null ? [] : [config.resources.find(isService)],
    ...(stack?.supports ?? []).map((unit) =>
      config.resources.find(({ agent }) => agent.class === "systemd" && agent.type === unit)
    ),
    ...(stack?.disks ?? []).map((disk) => config.resources.find((one) => mountsDisk(one, disk))),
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
  const [text] = texts;
  if (text === undefined || !texts.every(isUnedited)) return null;
  const configs = texts.map(parseConfigOrAbort);
  if (!configs.every(({ nodes }) => hasSameNodes(nodes, all, witness))) return null;
  const [config] = configs as [ClusterConfig];
  if (all.every(({ isRunning, hasState }) => !isRunning && !hasState)) {
    // The earlier attempt may have stopped the service, so the hosts no longer show where it ran.
    const preferred = request.preferred ?? config.groups[0]?.prefer[0];
    return await discoverConfig({ ...request, preferred }, all, witness, io);
  }
  const [, front] = requestedResources({ ...request, check: null }, config) ?? [];
  const isCorrectable = texts.length === 1 && all.every(({ isRunning }) => isRunning) &&
    config.name === request.name && front !== undefined && !request.replicated;
  if (!isCorrectable) return null;
  const { check, warnings } = await resolveCheck(request, serviceHosts(all, witness));
  const table = generateResourceTable({ ...request, check }, NO_READINESS_KEYS).join("\n");
  const edits = (knownServiceOf(front.agent.type)?.client ? ["check", "known_service"] : ["check"])
    .map((key) => {
      const path = ["resource", front.id, key];
      const value = readTomlValue(table, path);
      return value === undefined ? unsetTomlValue(path) : setTomlValue(path, value);
    });
  const corrected = unwrapOrAbort(composeTomlEdits(edits)(text));
  if (corrected === text || await isServiceHealthy(all[0]!.host)) return null;
  warnings.forEach((line) => io.printError(line));
  return { text: withChecksum(corrected), origin: "live" };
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
  const networks = isPair
    ? found.filter(({ ends }) => ends.length > 0)
    : found.map((one) => ({ ...one, ends: [] }));
  const ping = pingNode.ok ? pingNode.value : null;
  const text = generateInitialConfig(options, members, ping, readiness, networks);
  return { text, origin: "new", notes, doubts, backNetworks: isPair ? networks : [] };
}
