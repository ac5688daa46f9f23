/** `hb setup --config`: deploys an existing configuration file. */
import {
  configuredVipAddresses,
  formatConfigProblem,
  guaranteesOf,
  parseConfig,
  parseKeysFile,
} from "../../config/mod.ts";
import { type ClusterConfig, isServiceAgent, type Millis } from "../../model/mod.ts";
import { nagiosResultOf, statusWarningsOf } from "../../views/status/mod.ts";
import { splitBrainProtectionLines } from "../check/check.ts";
import { DEFAULT_CONFIG_PATH, type ParsedArgs } from "../command.ts";
import type { CliIo } from "../io.ts";
import { planAdoptionOfEqualFiles } from "./adoption.ts";
import { planAgentValidation } from "./agent_validation.ts";
import { adviseOnDifferences, surveyServices } from "./compared_paths.ts";
import { abortProcedure, parseConfigOrAbort, runAllOrAbort } from "../ssh/failure.ts";
import { type RootShellHost, sh } from "../ssh/host.ts";
import {
  abortForExistingCluster,
  abortIfHbRunsOrHasSavedState,
  collectHostInventory,
  type HostInspectionResult,
  inspectSetupHost,
} from "./inventory.ts";
import { draftFromFile } from "./file_data.ts";
import { planLinkTrial } from "./link_trial.ts";
import {
  protect,
  type Protection,
  type ProtectionChoice,
  requireChosenFencing,
} from "./protection.ts";
import { Rollback } from "./rollback.ts";
import { abortIfVirtualIpsInUse, findHostAddressInSameSubnet } from "./network.ts";
import { announcePorts, planPorts, printPorts } from "./ports.ts";
import { pollUntilNoProblem, type ProcedurePlan, type ProcedureStep } from "../ssh/procedure.ts";
import {
  groupStepsIntoPhases,
  isWitnessHost,
  planHbInstallation,
  planHostProvisioning,
  reuseOrGenerateKeysFile,
} from "./provision.ts";
import { healthCheckEndpointOnVirtualIp, resourceOfVirtualIp } from "./services.ts";
import { awaitNodesJoined, awaitServiceRespondingOnVip } from "./verify.ts";
import { fetchClusterSnapshotViaHost, fetchClusterStatusViaHost } from "../ssh/cluster_status.ts";

/**
 * Plans the steps that deploy the configuration `file` to the hosts.
 *
 * With --no-start, the hosts are only prepared. hb is not started,
 * and existing services and other cluster software keep running.
 */
export async function planSetupFromClusterToml(
  file: string,
  choice: ProtectionChoice,
  connect: () => Promise<readonly RootShellHost[]>,
  given: ParsedArgs,
  io: CliIo,
): Promise<ProcedurePlan> {
  const starts = !given.flags.has("no-start");
  const source = await readConfigFile(file, io);
  const supplied = await readKeysBeside(file, source.config, io);
  const hosts = await connect();
  requireAllNodes(hosts, source.config, file);
  const all = await runAllOrAbort(
    hosts,
    starts ? inspectSetupHost : collectHostInventory,
  );
  const runners = hosts.filter((host) => !isWitnessHost(host, source.config));
  const isDeployed = all.some(({ isRunning, configText }) =>
    isRunning && configText === source.text
  );
  if (isDeployed) requireChosenFencing(source.text, choice);
  const { text, steps: fenceTests } = isDeployed
    ? { text: source.text, steps: [] }
    : await completeFile(source.text, hosts, runners, choice, given, io);
  const config = parseConfigOrAbort(text);
  const copies = (await runAllOrAbort(all, (one) => planReplacement(one, all, text, config)))
    .flat();
  const keys = await reuseOrGenerateKeysFile(hosts, config.keysFile, io, supplied);
  const files = { text, config, keys };
  const nodes = all.filter(({ host }) => !isWitnessHost(host, config));
  const ports = await planPorts(nodes, config);
  const validation = nodes.filter(({ isRunning }) => !isRunning)
    .flatMap(({ host }) => planAgentValidation(host, config, io));
  if (!starts) {
    printPorts(ports, io);
    if (ports.hasFirewall && ports.stopped.length > 0) {
      io.printError(
        `Warning: you must open the ports of ${ports.stopped.join(", ")} in firewalld, unless a ` +
          "health check names them on a virtual IP. They are unknown until the service runs",
      );
    }
    const stopped = all.filter(({ isRunning }) => !isRunning);
    return {
      phases: [
        copies,
        ports.steps,
        (await runAllOrAbort(stopped, (one) => planHbInstallation(one, files)))
          .flat(),
        validation,
        fenceTests,
      ],
      finish: () =>
        io.print("The hosts are prepared. To start hb, repeat the command without --no-start."),
    };
  }
  const isManaged = all.some(({ isRunning }) => isRunning);
  if (!isManaged) await requireFreeAddresses(nodes, config);
  const services = isManaged ? [] : await surveyServices(runners, config.resources, true);
  const adoption = planAdoptionOfEqualFiles(runners, services);
  const differences = services.flatMap(adviseOnDifferences);
  const provisions = await runAllOrAbort(
    all,
    (one) => planHostProvisioning(one, files),
  );
  const [installation = [], ...takeover] = groupStepsIntoPhases(provisions);
  const phases = [
    copies,
    ports.steps,
    adoption,
    installation,
    validation,
    planLinkTrial(all, io),
    fenceTests,
    ...takeover,
  ];
  const rollback = new Rollback(all, provisions, config);
  const isConfirmed = phases.flat().length > 0;
  const finishPorts = announcePorts(ports, () => planPorts(nodes, config), isConfirmed, io);
  return {
    phases,
    advice: [...ports.warnings, ...differences],
    recover: rollback.run,
    finish: async (timeout) => {
      await awaitNodesJoined(
        config.nodes.map(({ name }) => name),
        () => fetchClusterSnapshotViaHost(runners[0] as RootShellHost),
        timeout,
        io,
      );
      rollback.hasJoined = true;
      await verify(nodes, config, timeout, io);
      await finishPorts();
      io.print([
        `The cluster ${config.name} is running.`,
        "",
        ...splitBrainProtectionLines(guaranteesOf(config)),
      ]);
      differences.forEach((line) => io.printError(line));
    },
  };
}

/** Returns the text to deploy, which has the shared disks and the choice of protection. */
async function completeFile(
  source: string,
  hosts: readonly RootShellHost[],
  runners: readonly RootShellHost[],
  choice: ProtectionChoice,
  given: ParsedArgs,
  io: CliIo,
): Promise<Protection> {
  const draft = await draftFromFile(source, runners, choice);
  const protection = await protect(draft, choice, hosts, given, io);
  for (const line of [...draft.notes, ...protection.notes]) io.print(line);
  return protection;
}

async function readConfigFile(
  file: string,
  io: CliIo,
): Promise<{ readonly text: string; readonly config: ClusterConfig }> {
  const text = await io.readFile(file);
  if (!text.ok) abortProcedure(`Cannot read ${file}: ${text.problem}`);
  const { config, problems } = parseConfig(text.value, file);
  const lines = problems.map((problem) => formatConfigProblem(problem));
  if (config === null) abortProcedure(lines.join("\n"));
  lines.forEach((line) => io.printError(line));
  return { text: text.value, config };
}

/**
 * Reads the keys file that is in the same directory as the configuration file. Both `hb convert -o`
 * and a backup of /etc/hb put it there. Returns null if there is no such file.
 */
async function readKeysBeside(
  file: string,
  { keysFile }: ClusterConfig,
  io: CliIo,
): Promise<string | null> {
  const directory = file.slice(0, file.lastIndexOf("/") + 1) || "./";
  const name = keysFile.slice(keysFile.lastIndexOf("/") + 1);
  const path = `${directory}${name}`;
  const names = await io.namesIn(directory);
  if (!names.ok) abortProcedure(`Cannot read ${directory}: ${names.problem}`);
  if (!names.value.includes(name)) {
    io.print(`There is no ${path}; using the hosts' key, or a new key if they have none`);
    return null;
  }
  const text = await io.readFile(path);
  if (!text.ok) abortProcedure(`Cannot read ${path}: ${text.problem}`);
  const { keys, problems } = parseKeysFile(text.value, path);
  if (keys === null) {
    abortProcedure(problems.map((problem) => formatConfigProblem(problem)).join("\n"));
  }
  io.print(`Using the keys in ${path}`);
  return text.value;
}

/**
 * Aborts unless the hosts are exactly the configured nodes. A cluster that starts without one of
 * its nodes could fence that node, or run resources that the node still runs.
 */
function requireAllNodes(
  hosts: readonly RootShellHost[],
  { nodes }: ClusterConfig,
  file: string,
): void {
  const [found, wanted] = [hosts, nodes].map((all) =>
    all.map(({ name }) => name).sort().join(", ")
  );
  if (found !== wanted) {
    abortProcedure(
      `${file} has the nodes ${wanted}, but the hosts are named ${found} (uname -n). ` +
        "List one host for each node, or correct the names",
    );
  }
}

/**
 * Handles a different cluster.toml that an earlier `hb setup` left on the host. Returns a step that
 * backs up the old file, so that the new one can replace it. Aborts instead if hb has already run
 * on any node.
 */
function planReplacement(
  inventory: HostInspectionResult,
  all: readonly HostInspectionResult[],
  text: string,
  { name }: ClusterConfig,
): readonly ProcedureStep[] {
  const { host, configText } = inventory;
  if (configText === null) abortIfHbRunsOrHasSavedState(inventory);
  if (configText === null || configText === text) return [];
  const hasStarted = all.some(({ isRunning, hasState }) => isRunning || hasState);
  if (hasStarted || parseConfig(configText, DEFAULT_CONFIG_PATH).config?.name !== name) {
    abortForExistingCluster(inventory, `${DEFAULT_CONFIG_PATH} differs from the file to deploy`);
  }
  return [{
    where: host.name,
    what: `copy the unused ${DEFAULT_CONFIG_PATH} to cluster.toml.replaced`,
    run: () => host.run(sh`cp -p ${DEFAULT_CONFIG_PATH} ${DEFAULT_CONFIG_PATH}.replaced`),
  }];
}

/**
 * Aborts if a virtual IP is already in use. Each address is pinged from a node in its subnet, or
 * from the first node if no node is in that subnet.
 */
async function requireFreeAddresses(
  nodes: readonly HostInspectionResult[],
  config: ClusterConfig,
): Promise<void> {
  const vips = [...configuredVipAddresses(config)];
  await runAllOrAbort(nodes, ({ host, addresses }) => {
    const own = addresses.find(({ address }) => vips.includes(address));
    if (own) host.fail(`the virtual IP ${own.address} is already in use on this host`);
  });
  const probes = Map.groupBy(
    vips,
    (vip) => nodes.find((one) => findHostAddressInSameSubnet(one, vip)) ?? nodes[0],
  );
  await runAllOrAbort(
    [...probes],
    ([from, some]) => from && abortIfVirtualIpsInUse(some, from.host),
  );
}

async function verify(
  nodes: readonly HostInspectionResult[],
  config: ClusterConfig,
  timeout: Millis,
  io: CliIo,
): Promise<void> {
  const hosts = nodes.map(({ host }) => host);
  const [observer] = hosts as [RootShellHost];
  io.print("Waiting for the cluster to become healthy");
  await pollUntilNoProblem(
    async () => {
      const status = await fetchClusterStatusViaHost(observer);
      const { code, line } = nagiosResultOf(status);
      const isProbing = statusWarningsOf(status).some((one) => one.code === "not_probed");
      return code < 2 && !isProbing
        ? null
        : `${line.split(" | ")[0]}. On ${observer.name}, see hb status`;
    },
    timeout,
    io,
  );
  const started = (await fetchClusterSnapshotViaHost(observer)).units.flatMap(({ resources }) =>
    resources
  )
    .filter(({ on }) => on.some(({ state }) => state === "started")).map(({ id }) => id);
  const vips = [...configuredVipAddresses(config)];
  const untested: string[] = [];
  for (const resource of config.resources.filter(({ id }) => started.includes(id))) {
    const endpoint = healthCheckEndpointOnVirtualIp(resource, vips);
    const vip = endpoint && resourceOfVirtualIp(config, endpoint.host);
    if (endpoint && vip) {
      await awaitServiceRespondingOnVip(
        { vip: endpoint.host, check: resource.check, unit: resource.agent.type },
        [...new Set([vip, resource])],
        hosts,
        timeout,
        io,
      );
    } else if (isServiceAgent(resource.agent)) untested.push(resource.id);
  }
  if (untested.length === 0) return;
  io.printError(
    `Warning: not tested: hb sent no request to ${untested.join(", ")}, because no health check ` +
      "names a virtual IP",
  );
}
