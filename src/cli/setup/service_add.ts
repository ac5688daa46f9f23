/** `hb service add`: adds a service to the running cluster, with a new or an existing virtual IP. */
import { guaranteesOf, listConfigObjects, parseDurationMillis } from "../../config/mod.ts";
import {
  type ClusterConfig,
  formatMillis,
  isStorageAgent,
  isTwoNodeCluster,
  isWitness,
  type ResourceConfig,
} from "../../model/mod.ts";
import { splitBrainProtectionLines } from "../check/check.ts";
import type { Command, ParsedArgs } from "../command.ts";
import { printUsageError } from "../exit_code.ts";
import type { CliIo } from "../io.ts";
import { asFurtherAddress, planAddress, resourceOfService } from "./address_add.ts";
import {
  adviseOnMissingLink,
  type BackNetwork,
  findBackNetworks,
  hasWorkingLink,
  pingLines,
} from "./back_networks.ts";
import { findBackend, planBackend } from "./backend_add.ts";
import { requestedResources } from "./choose_config.ts";
import { discoverService } from "./discovery.ts";
import { requireNoForeignDisk, requireUnusedDisks, withoutOwnedDisks } from "./disk_owners.ts";
import { abortProcedure, parseConfigOrAbort, runAllOrAbort } from "../ssh/failure.ts";
import { fitRequest } from "./fit_request.ts";
import { deadtimeFor, generateServiceTables, membersOf, resourceNameOf } from "./first_config.ts";
import { undoHandovers } from "./handover.ts";
import { collectHostInventory, type HostInspectionResult } from "./inventory.ts";
import {
  type ClusterStatusConfigAndKeys,
  fetchClusterStatusConfigAndKeys,
  prepareConfigCommitStep,
  requireClusterNode,
  validateOnAllNodes,
} from "./local_cluster.ts";
import { abortIfVirtualIpsInUse, requireAddressInSubnet } from "./network.ts";
import { abortIfVirtualIpsAreClaimed } from "./other_managers.ts";
import { Obstacles } from "./obstacles.ts";
import { closeOpenedPorts } from "./ports.ts";
import { protect, type Protection } from "./protection.ts";
import {
  type Connect,
  printTables,
  PROCEDURE_OPTIONS,
  type ProcedurePlan,
  runProcedure,
  showsPlan,
} from "../ssh/procedure.ts";
import {
  type BackendRequest,
  parseSetupRequest,
  SERVICE_OPTIONS,
  type SetupRequest,
} from "./request.ts";
import { planService } from "./service_plan.ts";
import {
  planDisablingSystemdUnits,
  planRemainingHandovers,
  planShorterStops,
  resourceOfVirtualIp,
} from "./services.ts";
import { surveyStack } from "./stack/survey.ts";
import { hasNodeJoinedCluster } from "./verify.ts";
import { unitsOfStack } from "./stack/request.ts";

export const serviceAddCommand: Command = {
  name: "service add",
  operands: "[HOST…]",
  summary: "Add a service, or an application behind a proxy, over SSH",
  details:
    "Run this command as root on a node, after installing the service on each. It works like\n" +
    "hb setup, whose HOST defaults to the nodes' names. Other services keep running.\n\n" +
    "With an existing virtual IP, the service joins that group, is checked on loopback, and\n" +
    "gets no open port. With an existing stateless service, the address becomes a site that\n" +
    "moves independently, or joins the group that --name selects.",
  examples: [
    {
      args: "--vip 192.168.1.100 --service shop --stateless",
      purpose: "Add the application behind the proxy on 192.168.1.100",
    },
    {
      args: "--vip 10.0.0.8 --service nginx --stateless --name blog --url http://blog/",
      purpose: "Add a second site to the cluster's nginx",
    },
    {
      args: "--vip 2001:db8::100 --name web",
      purpose: "Give the site web an IPv6 address",
    },
  ],
  options: [
    ...SERVICE_OPTIONS,
    { name: "name", value: "NAME", help: "A new or existing group (default: UNIT-group)" },
    ...PROCEDURE_OPTIONS,
  ],
  run: (given, io) => {
    const parsed = parseSetupRequest(given);
    if (!parsed.ok) return printUsageError("service add", parsed.problem, io);
    const named = given.values.get("name");
    if (named === undefined && parsed.value.service === null && !parsed.value.stack) {
      return printUsageError("service add", "specify --service, or --name for only an address", io);
    }
    const stem = named ??
      (parsed.value.service === null
        ? "disk"
        : resourceNameOf({ ...parsed.value, name: "", replicated: false }));
    const request = { ...parsed.value, name: named ?? `${stem}-group`, vipName: `${stem}-vip` };
    const plan = (connect: Connect) => planAddition(request, connect, given, io);
    return runProcedure("service add", given.operands, plan, given, io);
  },
};

type Nodes = readonly [HostInspectionResult, ...HostInspectionResult[]];

async function planAddition(
  typed: SetupRequest,
  connect: Connect,
  given: ParsedArgs,
  io: CliIo,
): Promise<ProcedurePlan> {
  const cluster = await fetchClusterStatusConfigAndKeys(given, io);
  const further = typed.stack ? null : asFurtherAddress(typed, cluster, given);
  if (further !== null) {
    if (!further.exists) requireRoom(further.site ? [] : [further.name, further.vipName], cluster);
    return await planAddress(further, cluster, await inspectNodes(cluster, connect), given, io);
  }
  const isAdded = (some: SetupRequest): boolean =>
    requestedResources(some, cluster.config)?.[0]?.id === some.vipName;
  const isResumed = isAdded({ ...typed, check: null });
  const backend = isResumed ? null : asBackend(typed, cluster.config, given);
  if (backend !== null) {
    const isNew = findBackend(backend, cluster) === undefined;
    if (isNew) {
      requireNewService(backend, cluster.config);
      const { services, timers } = membersOf(backend);
      requireRoom([...services, ...timers], cluster);
    }
    const hosts = (await inspectNodes(cluster, connect)).map(({ host }) => host);
    if (isNew) await requireNoForeignDisk(backend, cluster.config, hosts, given);
    return await planBackend(backend, cluster, hosts, given, io);
  }
  if (!isResumed) requireOwnGroup(typed, cluster);
  const nodes = await inspectNodes(cluster, connect);
  const hosts = nodes.map(({ host }) => host);
  await runAllOrAbort(
    hosts,
    (host) => abortIfVirtualIpsAreClaimed(host, [typed.vip]),
  );
  const earlier = isResumed ? { text: cluster.text, hasStarted: true } : null;
  if (!isResumed) await requireNoForeignDisk(typed, cluster.config, hosts, given);
  const obstacles = new Obstacles();
  const surveyed = await surveyStack(typed, hosts, obstacles);
  if (!isResumed) requireUnusedDisks(surveyed, cluster.config, given);
  const request = await obstacles.require(() => fitRequest(surveyed, hosts, earlier, io));
  if (isResumed && !isAdded(request)) requireOwnGroup(request, cluster);
  const { text, steps: fenceTests } = isResumed
    ? { text: cluster.text, steps: [] }
    : await obstacles.require(() => appendService(request, cluster, nodes, obstacles, given, io));
  const config = parseConfigOrAbort(text);
  const { members = [] } = config.groups.find(({ name }) => name === request.name) ?? {};
  const disks = config.resources.filter(({ id, agent }) =>
    members.includes(id) && isStorageAgent(agent)
  );
  const own = restrictTo(
    [...new Set([...requestedResources(request, config) ?? [], ...disks])],
    config,
  );
  const stops = isResumed ? [] : await runAllOrAbort(hosts, (host) => planShorterStops(host, own));
  const release = (await runAllOrAbort(
    hosts,
    (host) =>
      isResumed
        ? planRemainingHandovers(host, own)
        : planDisablingSystemdUnits(host, own, { mayLackPage: true }),
  )).flat();
  const what = `add ${request.name} with the virtual IP ${request.vip}`;
  const commit = isResumed
    ? []
    : [prepareConfigCommitStep(what, cluster, text, given, io, { isShown: true })];
  // A rejection after the release would leave the service stopped.
  if (!isResumed) await validateOnAllNodes(cluster, text, given, io);
  const service = await planService({
    request,
    config: own,
    nodes,
    hosts,
    hasNewCheck: !isResumed,
    adoptsFiles: !isResumed,
    isManaged: isResumed,
    hasOtherSteps: !isResumed,
    remedy: "correct it with hb config edit. To undo the addition, run: hb config rollback",
    asks: showsPlan(given),
  }, io);
  return {
    phases: [
      isResumed ? [] : request.stack?.trials ?? [],
      fenceTests,
      service.preparation,
      stops.flat(),
      release,
      commit,
    ],
    advice: service.advice,
    // A commit that reports a failure may still take effect.
    recover: async (begun) => {
      const isAbsent = !isResumed && !commit.some((step) => begun.has(step));
      return [
        ...await undoHandovers(
          release,
          () => isAbsent,
          "make sure that hb config does not list it",
        ),
        ...isAbsent ? await closeOpenedPorts(begun) : [],
      ];
    },
    finish: async (timeout) => {
      await service.verify(timeout);
      io.print([
        `The group ${request.name} is running.`,
        ...splitBrainProtectionLines(guaranteesOf(config)),
        `To test a failover, run: hb drill ${request.name}`,
      ]);
      service.printAdvice();
    },
  };
}

/** Null unless the options name a service for the group of an existing virtual IP. */
function asBackend(
  request: SetupRequest,
  config: ClusterConfig,
  { values }: ParsedArgs,
): BackendRequest | null {
  const { service, vip, replicated } = request;
  const address = resourceOfVirtualIp(config, vip);
  const group = address && config.groups.find(({ members }) => members.includes(address.id));
  if (!address || !group || (service === null && !request.stack) || replicated) return null;
  if ((values.get("name") ?? group.name) !== group.name) return null;
  const choosesKind = !values.has("check");
  return { ...request, name: group.name, service, group, address, choosesKind };
}

function requireOwnGroup(request: SetupRequest, cluster: ClusterStatusConfigAndKeys): void {
  const { vip, name, vipName = "" } = request;
  const owner = resourceOfVirtualIp(cluster.config, vip);
  if (owner !== undefined) {
    abortProcedure(
      `The virtual IP ${vip} already belongs to ${owner.id}. Choose another address. To add a ` +
        `service beside it, omit --name and --replicated; ${owner.id} must be in a group`,
    );
  }
  requireNewService(request, cluster.config);
  requireRoom(
    [name, vipName, resourceNameOf(request), ...membersOf(request).services],
    cluster,
  );
}

function requireNewService({ service, stack }: SetupRequest, config: ClusterConfig): void {
  for (const unit of stack ? unitsOfStack(service, stack) : []) {
    const { id } = resourceOfService(config, unit) ?? {};
    if (id !== undefined) abortProcedure(`The resource ${id} already manages ${unit}; omit it`);
  }
  const manager = resourceOfService(config, service);
  if (manager === undefined) return;
  abortProcedure(
    `The resource ${manager.id} already manages ${service}. To give it another address, ` +
      (manager.stateless
        ? "specify an unused one and --stateless"
        : "specify an unused one, and its group with --name"),
  );
}

/** Aborts if the cluster already has one of the names, or would not start a resource now. */
function requireRoom(
  names: readonly string[],
  { text, snapshot }: ClusterStatusConfigAndKeys,
): void {
  const taken = listConfigObjects(text).find((object) => names.includes(object.name));
  if (taken !== undefined) {
    abortProcedure(
      `The ${taken.kind} ${taken.name} already exists. Rename it, or use another --name`,
    );
  }
  if (snapshot.maintenance || snapshot.nodes.some(({ maintenance }) => maintenance)) {
    abortProcedure("hb would not start the service in maintenance mode. Run: hb maintenance off");
  }
  const absent = snapshot.nodes.find((node) => !node.witness && !hasNodeJoinedCluster(node));
  if (absent !== undefined) abortProcedure(`${absent.name} is ${absent.standing}; start it first`);
}

/** Every node that can run the service must be checked, and must not start it at boot. */
async function inspectNodes(cluster: ClusterStatusConfigAndKeys, connect: Connect): Promise<Nodes> {
  const { config } = cluster;
  const names = config.nodes.filter(({ witness }) => !witness).map(({ name }) => name);
  const hosts = await connect(names);
  await runAllOrAbort(hosts, (host) => requireClusterNode(host, cluster));
  const missing = names.filter((name) => !hosts.some((host) => host.name === name));
  if (missing.length > 0) abortProcedure(`List a host for ${missing.join(", ")} too`);
  const runners = hosts.filter(({ name }) => !isWitness(config, name));
  return await runAllOrAbort(runners, collectHostInventory) as Nodes;
}

async function appendService(
  request: SetupRequest,
  { text, config, snapshot }: ClusterStatusConfigAndKeys,
  nodes: Nodes,
  obstacles: Obstacles,
  given: ParsedArgs,
  io: CliIo,
): Promise<Protection> {
  const { vip } = request;
  const [first] = nodes;
  const hosts = nodes.map(({ host }) => host);
  const found = await discoverService(request, hosts, io);
  const { options, readiness, notes, doubts } = withoutOwnedDisks(found, config, given);
  await runAllOrAbort(nodes, (node) => requireAddressInSubnet(node, vip));
  await abortIfVirtualIpsInUse([vip], first.host);
  const { prefix } = requireAddressInSubnet(first, vip);
  const pinged = config.pings.flatMap(({ addresses }) => addresses);
  const networks =
    (await findBackNetworks(options, readiness, nodes, (text) => io.printError(`Warning: ${text}`)))
      .filter(({ targets }) => !targets.some((one) => pinged.includes(one)));
  const isSafe = (one: BackNetwork): boolean =>
    !isTwoNodeCluster(config) || hasWorkingLink(one, config, snapshot);
  networks.filter((one) => !isSafe(one)).forEach((one) => io.printError(adviseOnMissingLink(one)));
  const tables = [
    ...networks.filter(isSafe).flatMap(pingLines),
    generateServiceTables(options, { name: first.host.name, prefix }, readiness),
  ].join("\n");
  const existing = config.resources.map(({ id }) => id);
  const draft = {
    text: text.replace(/\n?$/, "\n") + tables,
    doubts: obstacles.takeRepairs(doubts),
    existing,
  };
  const added = await protect(draft, options, hosts, given, io);
  obstacles.abortIfAny();
  printTables(tables, [...notes, ...added.notes], given, io);
  const deadtime = deadtimeFor(options);
  if ((parseDurationMillis(deadtime) ?? 0) > config.deadtime) {
    io.printError(
      `Warning: short deadtime: a pause of ${formatMillis(config.deadtime)} causes a failover of ` +
        `${request.service}. If that is costly, run: hb set cluster.deadtime ${deadtime}`,
    );
  }
  return added;
}

/** Omits the other services, whose units and ports this command must not change. */
function restrictTo(resources: readonly ResourceConfig[], config: ClusterConfig): ClusterConfig {
  const isOwn = (name: string): boolean => resources.some(({ id }) => id === name);
  return {
    ...config,
    resources,
    groups: config.groups.filter(({ members }) => members.every(isOwn)),
    clones: config.clones.filter(({ of }) => isOwn(of)),
  };
}
