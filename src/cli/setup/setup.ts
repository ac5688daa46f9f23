/** `hb setup`: creates a cluster on hosts that it reaches by SSH. */
import { guaranteesOf, parseConfig } from "../../config/mod.ts";
import {
  type ClusterConfig,
  healthCheckEndpoint,
  type ResourceConfig,
  statelessResourcesOf,
} from "../../model/mod.ts";
import { splitBrainProtectionLines } from "../check/check.ts";
import { serviceKindOf } from "../check/known_services.ts";
import { type Command, DEFAULT_CONFIG_PATH, type ParsedArgs } from "../command.ts";
import { type ExitCode, printUsageError } from "../exit_code.ts";
import type { CliIo } from "../io.ts";
import { adviceAfterSetup, adviceBeforeSetup, findWeakCheck } from "./check_advice.ts";
import { isServiceHealthy, planCheckCorrection, readEarlierAttempt } from "./earlier_attempt.ts";
import {
  abortSetup,
  parseConfigOrAbort,
  runAllAndAggregateSetupErrors,
  SetupAbortedError,
  SetupUsageError,
} from "./failure.ts";
import { generateInitialConfig, type InitialConfigNode, urlOfCheck } from "./first_config.ts";
import { planSetupFromClusterToml } from "./from_file.ts";
import type { RootShellHost } from "./host.ts";
import {
  abortForExistingCluster,
  abortIfHbRunsOrHasSavedState,
  type HostInspectionResult,
  inspectSetupHost,
} from "./inventory.ts";
import { describeUnitPorts } from "./listeners.ts";
import {
  abortIfVirtualIpsInUse,
  dynamicAddressWarnings,
  findGatewayToUseAsPingNode,
  requireAddressInSubnet,
  sourceAddressForPeer,
} from "./network.ts";
import { announcePorts, planPorts } from "./ports.ts";
import { runSetupProcedure, SETUP_PROCEDURE_OPTIONS, type SetupPlan } from "./procedure.ts";
import {
  groupStepsIntoPhases,
  planHostProvisioning,
  reuseOrGenerateKeysFile,
} from "./provision.ts";
import { chooseReadinessKeys, NO_READINESS_KEYS } from "./readiness_keys.ts";
import {
  DEFAULT_NAMES,
  type MissingPortOptionError,
  parseSetupRequest,
  type SetupCommandOptions,
  type SetupRequest,
} from "./request.ts";
import { getLoadedSystemdUnitOrFail, resourceOfVirtualIp } from "./services.ts";
import {
  awaitNodesJoined,
  awaitServiceRespondingOnVip,
  fetchClusterSnapshotViaHost,
} from "./verify.ts";

export const setupCommand: Command = {
  name: "setup",
  operands: "HOST HOST…",
  fewest: 1,
  summary: "Create a cluster with a virtual IP and a service over SSH",
  details:
    "Each HOST is [USER@]HOST or an alias from your SSH configuration. A user other than root\n" +
    "needs sudo. Run the command on a workstation or on one of the hosts.\n\n" +
    "hb checks all hosts, shows its plan and asks for confirmation. It then installs itself,\n" +
    "writes cluster.toml and a shared key, opens the ports in firewalld, starts the cluster and\n" +
    "tests the service through the virtual IP. The service must already be installed.\n\n" +
    "The service runs on one node at a time. With --stateless it runs on every node and only\n" +
    "the virtual IP moves, which suits a proxy or a web server that stores no data.\n\n" +
    "hb opens the ports of --port and --url. It opens another port of the service only if that\n" +
    "port is already open on one node, and lists the ports that stay closed.\n\n" +
    "--config deploys an existing file instead, with the keys file in its directory if there is\n" +
    "one. List one HOST for each node of the file, including witnesses.\n\n" +
    "The command never overwrites an existing cluster. Repeat it to resume after a failure,\n" +
    "if necessary with another --port, --check, --url or --insecure.",
  examples: [
    {
      args: "node1 node2 --vip 192.168.1.100 --service nginx --stateless",
      purpose: "Cluster nginx",
    },
    {
      args: "a b --vip 10.0.0.9 --service nginx --url https://example.org/ --insecure",
      purpose: "Check HTTPS with a self-signed certificate",
    },
    {
      args: "a b --vip 10.0.0.9 --service named --port 53 --port 53/udp",
      purpose: "Open two ports",
    },
    {
      args: "a b --witness c --vip 10.0.0.9 --service postfix --port 25",
      purpose: "Use a witness",
    },
    {
      args: "--config new/cluster.toml node1 node2",
      purpose: "Deploy a converted file or a backup",
    },
  ],
  options: [
    {
      name: "vip",
      value: "ADDRESS",
      many: true,
      help: "The virtual IP: an unused address in the nodes' subnet",
    },
    {
      name: "service",
      value: "UNIT",
      many: true,
      help: "The systemd unit that runs with the virtual IP",
    },
    { name: "stateless", help: "Run the service on every node, and move only the virtual IP" },
    {
      name: "port",
      value: "PORT",
      many: true,
      help: "A port to open, as in 53/udp; hb checks the first TCP port (http default: 80)",
    },
    {
      name: "check",
      value: "KIND",
      help: "http, tcp or none (default: http for web servers, otherwise tcp)",
    },
    {
      name: "url",
      value: "URL",
      many: true,
      help: "The HTTP or HTTPS page to check; hb requests it from the virtual IP",
    },
    { name: "insecure", help: "Check HTTPS, and accept any certificate (default port: 443)" },
    { name: "witness", value: "HOST", many: true, help: "An additional host that only votes" },
    {
      name: "name",
      value: "NAME",
      help: "The cluster and group name (default: web for http, otherwise main)",
    },
    { name: "config", value: "FILE", help: "Deploy this configuration instead of generating one" },
    { name: "no-start", help: "With --config: prepare the hosts, but stop and start nothing" },
    ...SETUP_PROCEDURE_OPTIONS,
  ],
  run: (given, io) => {
    const file = given.values.get("config");
    if (file !== undefined) return deployFile(file, given, io);
    if (given.flags.has("no-start")) {
      return printUsageError("setup", "--no-start requires --config", io);
    }
    if (given.operands.length < 2) {
      return printUsageError("setup", "specify at least two hosts", io);
    }
    const request = parseSetupRequest(given);
    if (!request.ok) return rejectRequest(request.problem, given, io);
    const destinations = [...given.operands, ...given.lists.get("witness") ?? []];
    return runSetupProcedure(
      "setup",
      destinations,
      async (connect) => {
        const hosts = await connect();
        const isNamed = given.values.has("name");
        return await planSetup(request.value, isNamed, hosts, hosts[given.operands.length], io);
      },
      given,
      io,
    );
  },
};

function rejectRequest(
  problem: string | MissingPortOptionError,
  given: ParsedArgs,
  io: CliIo,
): ExitCode | Promise<ExitCode> {
  if (typeof problem === "string") return printUsageError("setup", problem, io);
  const { service } = problem;
  const checkUnit = async (connect: () => Promise<readonly RootShellHost[]>): Promise<never> => {
    await runAllAndAggregateSetupErrors(
      await connect(),
      (host) => getLoadedSystemdUnitOrFail(host, service),
    );
    throw new SetupUsageError(
      `specify the TCP port of ${service} with --port, or use --check none`,
    );
  };
  return runSetupProcedure("setup", given.operands, checkUnit, given, io);
}

function deployFile(file: string, given: ParsedArgs, io: CliIo): ExitCode | Promise<ExitCode> {
  const conflict = [
    "vip",
    "service",
    "stateless",
    "port",
    "check",
    "url",
    "insecure",
    "witness",
    "name",
  ].find((
    name,
  ) => given.values.has(name) || given.flags.has(name));
  if (conflict !== undefined) {
    return printUsageError(
      "setup",
      `--${conflict} cannot be used with --config; edit the file`,
      io,
    );
  }
  return runSetupProcedure(
    "setup",
    given.operands,
    (connect) => planSetupFromClusterToml(file, !given.flags.has("no-start"), connect, io),
    given,
    io,
  );
}

async function planSetup(
  typed: SetupRequest,
  isNamed: boolean,
  hosts: readonly RootShellHost[],
  witness: RootShellHost | undefined,
  io: CliIo,
): Promise<SetupPlan> {
  const all = await runAllAndAggregateSetupErrors(hosts, inspectSetupHost);
  const request = isNamed ? typed : withRunningDefaultName(typed, all);
  const corrected = await correctedConfig(request, all, witness, io);
  const existing = corrected === null ? await existingConfig(request, all, witness) : null;
  const text = corrected ?? existing ?? await discoverConfig(request, all, witness, io);
  const isLive = corrected !== null && all.every(({ isRunning }) => isRunning);
  const config = parseConfigOrAbort(text);
  const keys = await reuseOrGenerateKeysFile(hosts, config.keysFile, io);
  const provisions = await runAllAndAggregateSetupErrors(all, async (inventory) => {
    if (inventory === all[0] && !all.some(({ isRunning }) => isRunning)) {
      await abortIfVirtualIpsInUse([request.vip], inventory.host);
    }
    return await planHostProvisioning(inventory, { text, config, keys });
  });
  // Print cluster.toml only if it was just generated, because an existing file may contain
  // passwords.
  io.print(
    existing === null
      ? ["", `${DEFAULT_CONFIG_PATH}:`, ...text.split("\n").map((line) => `  ${line}`.trimEnd())]
      : `Keeping the existing ${DEFAULT_CONFIG_PATH}`,
  );
  const { service, stateless } = request;
  if (
    existing === null && !isLive && service !== null && !stateless &&
    serviceKindOf(service) !== "data"
  ) {
    io.print([
      `${service} will run on one node at a time. If it stores no data, add --stateless: it then ` +
      "runs on every node, and only the virtual IP moves.",
      "",
    ]);
  }
  const nodes = all.filter(({ host }) => host !== witness);
  const resources = requestedResources(request, config) ?? [];
  if (existing === null && resources[1] !== undefined) {
    await adviseOnCheck(nodes, request.vip, resources[1], io);
  }
  const planCurrentPorts = () => planPorts(nodes, config, typed.ports);
  const ports = await planCurrentPorts();
  const phases = [
    ports.steps,
    ...isLive
      ? [[planCheckCorrection(hosts[0] as RootShellHost, text)]]
      : groupStepsIntoPhases(provisions),
  ];
  const finishPorts = announcePorts(ports, planCurrentPorts, phases.flat().length > 0, io);
  return {
    phases,
    finish: async (timeout) => {
      await awaitNodesJoined(
        hosts.map(({ name }) => name),
        () => fetchClusterSnapshotViaHost(hosts[0] as RootShellHost),
        timeout,
        io,
      );
      await awaitServiceRespondingOnVip(
        request.vip,
        resources,
        hosts,
        timeout,
        io,
      ).catch(async (error) => {
        if (!(error instanceof SetupAbortedError) || !request.check || !service) throw error;
        abortSetup([
          error.message,
          ...await describeListeners(nodes, service),
          "If the check is wrong, repeat the command with --port, --url or --insecure",
        ].join("\n"));
      });
      await finishPorts();
      const weakness = resources[1] &&
        await findWeakCheck(hosts[0] as RootShellHost, request.vip, resources[1]);
      if (weakness) io.printError(adviceAfterSetup(weakness));
      const promises = guaranteesOf(config);
      const needsVote = hosts.length === 2 &&
        promises.some(({ fault, atMostOne }) => fault === "cut" && !atMostOne);
      const group = config.groups[0]?.name;
      io.print([
        `The cluster ${config.name} is running.`,
        ...group === undefined
          ? []
          : [`Its group is named ${group}. To move it, run on a node: hb move ${group}`],
        "",
        ...splitBrainProtectionLines(promises),
        ...needsVote
          ? [
            "A third vote prevents split brain in a network partition. On a node, run: hb " +
            "node add HOST --witness",
          ]
          : [],
      ]);
    },
  };
}

/** Tests the service on loopback, because no node has the virtual IP yet. */
async function adviseOnCheck(
  nodes: readonly HostInspectionResult[],
  vip: string,
  service: ResourceConfig,
  io: CliIo,
): Promise<void> {
  const loopback = vip.includes(":") ? "::1" : "127.0.0.1";
  const found = await runAllAndAggregateSetupErrors(
    nodes,
    async ({ host }) =>
      service.check?.tcp !== undefined || (await host.unit(service.agent.type)).isActive
        ? await findWeakCheck(host, loopback, service)
        : null,
  );
  const weakness = found.find((one) => one !== null);
  if (weakness !== undefined) io.printError(adviceBeforeSetup(weakness));
}

/** Also runs after a host has failed, so it omits the hosts that it cannot query. */
async function describeListeners(
  nodes: readonly HostInspectionResult[],
  service: string,
): Promise<readonly string[]> {
  const results = await Promise.allSettled(nodes.map(async ({ host }) => {
    const ports = await describeUnitPorts(host, service);
    return ports === "" ? [] : [`On ${host.name}, ${service} listens on ${ports}`];
  }));
  return results.flatMap((one) => one.status === "fulfilled" ? one.value : []);
}

/**
 * Finds the configured resources for the virtual IP and the service that were given to `hb setup`.
 * Returns null if either is missing from the configuration.
 */
function requestedResources(
  { vip, service, stateless, check }: SetupCommandOptions,
  config: ClusterConfig,
): readonly ResourceConfig[] | null {
  const isService = ({ id, agent, check: actual }: ResourceConfig): boolean =>
    agent.class === "systemd" && agent.type === service &&
    (!stateless || statelessResourcesOf(config).has(id)) &&
    (check?.page === undefined ||
      (actual?.http === urlOfCheck(vip, check) && actual.host === check.page.host &&
        actual.insecure === check.insecure)) &&
    (check === null ||
      (actual?.[check.kind] !== undefined && healthCheckEndpoint(actual)?.port === check.port));
  const found = [
    resourceOfVirtualIp(config, vip),
    ...service === null ? [] : [config.resources.find(isService)],
  ];
  return found.every((one) => one !== undefined) ? found : null;
}

/** The default name depends on the check, but a corrected check must not rename a running group. */
function withRunningDefaultName(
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
): Promise<string | null> {
  const texts = [...new Set(all.flatMap(({ configText }) => configText ?? []))];
  const attempts = texts.map(readEarlierAttempt);
  const [text, earlier] = [texts[0], attempts[0]];
  if (text === undefined || !earlier) return null;
  if (!attempts.every((one) => one && hasSameNodes(one.members, all, witness))) return null;
  const { members, pingNode, readiness, request: { prefix } } = earlier;
  const generate = (options: SetupCommandOptions): string =>
    generateInitialConfig(
      { ...options, prefix: options.prefix ?? prefix },
      members,
      pingNode,
      readiness,
    );
  if (texts.length === 1 && generate(request) === text) return null;
  if (all.every(({ isRunning, hasState }) => !isRunning && !hasState)) {
    return await discoverConfig(request, all, witness, io);
  }
  const isCorrectable = texts.length === 1 && all.every(({ isRunning }) => isRunning) &&
    generate({ ...request, check: earlier.request.check }) === text &&
    !await isServiceHealthy((all[0] as HostInspectionResult).host);
  return isCorrectable ? generate(request) : null;
}

/**
 * Returns the cluster.toml that an earlier `hb setup` with the same arguments left on the hosts, or
 * null if there is none. Aborts if a host has any other configuration.
 */
async function existingConfig(
  request: SetupCommandOptions,
  all: readonly HostInspectionResult[],
  witness: RootShellHost | undefined,
): Promise<string | null> {
  const source = all.find(({ configText }) => configText !== null);
  const isRequested = (config: ClusterConfig | null): boolean =>
    config?.name === request.name && requestedResources(request, config) !== null &&
    hasSameNodes(config.nodes, all, witness);
  await runAllAndAggregateSetupErrors(all, (one) => {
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
  return source?.configText ?? null;
}

async function discoverConfig(
  request: SetupCommandOptions,
  all: readonly HostInspectionResult[],
  witness: RootShellHost | undefined,
  io: CliIo,
): Promise<string> {
  const { vip } = request;
  const members = await runAllAndAggregateSetupErrors(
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
  if (request.service !== null && request.check === null) {
    io.printError(`Warning: ${request.service} has no health check`);
  }
  const readiness = request.service === null ? NO_READINESS_KEYS : await chooseReadinessKeys(
    all.map(({ host }) => host).filter((host) => host !== witness),
    request.service,
    request.stateless,
    (text) => io.printError(`Warning: ${text}`),
  );
  return generateInitialConfig(request, members, pingNode.ok ? pingNode.value : null, readiness);
}
