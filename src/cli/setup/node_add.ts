/** `hb node add`: provisions a host and adds it to the running cluster. */
import {
  addNodeToConfig,
  addPlaceholder,
  guaranteesOf,
  parseConfig,
  placeholderFor,
} from "../../config/mod.ts";
import {
  type ClusterConfig,
  formatMillis,
  isAttachedToLink,
  isFencingEnabled,
  isTwoNodeCluster,
  type LinkConfig,
  linkInterfaceOnNode,
  type Millis,
  type NetworkLinkConfig,
} from "../../model/mod.ts";
import type { ClusterStatusSnapshot } from "../../engine/node/mod.ts";
import { waitUntilClusterIsIdle } from "../control/await_idle.ts";
import { splitBrainProtectionLines } from "../check/check.ts";
import { type Command, DEFAULT_CONFIG_PATH, type ParsedArgs } from "../command.ts";
import type { CliIo } from "../io.ts";
import { abortProcedure, parseConfigOrAbort, unwrapOrAbort } from "../ssh/failure.ts";
import { planAdoptionOnNewNode } from "./adoption.ts";
import { undoHandovers } from "./handover.ts";
import { RootShellHost, sh } from "../ssh/host.ts";
import { planFencePassword, requirePoweredOn } from "./fencing/new_node.ts";
import {
  abortForExistingCluster,
  DELETE_HB_STATE_SCRIPT,
  type HostInspectionResult,
  inspectSetupHost,
} from "./inventory.ts";
import { type InspectedHostAddress, readAddresses } from "../ssh/addresses.ts";
import {
  type ClusterStatusConfigAndKeys,
  fetchClusterStatusConfigAndKeys,
  fetchSnapshotFromLocalDaemon,
  prepareConfigCommitStep,
} from "./local_cluster.ts";
import {
  canPingAddress,
  dynamicAddressWarnings,
  findHostAddressInSameSubnet,
  requireAddressInSubnet,
  sourceAddressForPeer,
} from "./network.ts";
import { planPorts, printPorts } from "./ports.ts";
import {
  PROCEDURE_OPTIONS,
  type ProcedurePlan,
  type ProcedureStep,
  runProcedure,
} from "../ssh/procedure.ts";
import { planHostProvisioning } from "./provision.ts";
import { awaitNodesJoined, CHECK_GRACE, describeUnready, hasNodeJoinedCluster } from "./verify.ts";

export const nodeAddCommand: Command = {
  name: "node add",
  operands: "HOST",
  summary: "Install hb on a host over SSH and add it to the cluster",
  details:
    "Run this command as root on a node, after installing the services on HOST ([USER@]HOST or\n" +
    "an SSH alias). It joins each link in its networks. A host that is already configured is\n" +
    "only installed and started, which resumes the command or replaces a dead node.",
  examples: [
    { args: "admin@node3 --witness", purpose: "Add a third vote, using sudo" },
  ],
  options: [{ name: "witness", help: "Add a node that only votes" }, ...PROCEDURE_OPTIONS],
  run: (given, io) =>
    runProcedure(
      "node add",
      given.operands,
      async (connect) => {
        const cluster = await fetchClusterStatusConfigAndKeys(given, io);
        const [host] = await connect() as readonly [RootShellHost];
        return await planAddition(cluster, await inspectSetupHost(host), given, io);
      },
      given,
      io,
    ),
};

async function planAddition(
  cluster: ClusterStatusConfigAndKeys,
  inventory: HostInspectionResult,
  given: ParsedArgs,
  io: CliIo,
): Promise<ProcedurePlan> {
  const { host } = inventory;
  const witness = given.flags.has("witness");
  const listed = cluster.snapshot.nodes.find(({ name }) => name === host.name);
  if (listed && listed.witness !== witness) {
    host.fail(
      `the node is already configured; ${
        witness ? "omit" : "add"
      } --witness, or change its role with hb config edit`,
    );
  }
  if (listed && hasNodeJoinedCluster(listed) && !inventory.isRunning) {
    host.fail("another host with this name is online in the cluster");
  }
  if (listed?.standing === "unclean" && !inventory.isRunning) {
    host.fail(
      "the node is unclean. Make sure that the old host is off, then run: hb fence confirm " +
        `${host.name} --yes`,
    );
  }
  const ends = listed ? [] : await findEnds(inventory, cluster, io);
  dynamicAddressWarnings(host.name, ends).forEach((line) => io.printError(line));
  const fenceDevice = listed || witness || !isFencingEnabled(cluster.config.fencing)
    ? null
    : placeholderFor(host.name, cluster.text);
  const added = listed
    ? cluster.text
    : unwrapOrAbort(addNodeToConfig(host.name, witness, ends)(cluster.text));
  const text = fenceDevice === null ? added : unwrapOrAbort(addPlaceholder(fenceDevice)(added));
  const config = parseConfigOrAbort(text);
  await requirePoweredOn(host, config, cluster.snapshot.node, io);
  const reset = await planReset(inventory, cluster, text);
  const { prepare, release, start } = await planHostProvisioning(
    inventory,
    { text, config, keys: cluster.keys },
    { isJoining: true },
  );
  const ports = witness ? [] : await planPortsOfNewNode(inventory, config, cluster.snapshot, io);
  const adoption = witness || inventory.isRunning
    ? []
    : await planAdoptionOnNewNode(host, config, cluster.snapshot.node, io);
  const places = ends.flatMap((end) => end ? [`${end.address} on ${end.interface}`] : []);
  const what = `add ${witness ? "witness" : "node"} ${host.name} (${places.join(", ")})`;
  const commit = listed ? [] : [prepareConfigCommitStep(what, cluster, text, given, io)];
  const warnOfManualFencing = (): void => {
    if (fenceDevice === null) return;
    io.printError(
      `Warning: manual fencing for ${host.name}: no other device targets it, so a failover from ` +
        "it waits for hb fence confirm. After it has joined, add its device with hb fence add, " +
        `then run: hb fence remove ${fenceDevice.name}`,
    );
  };
  warnOfManualFencing();
  const joining = startsFirst(config, cluster.snapshot) ? [start, commit] : [commit, start];
  return {
    phases: [
      reset,
      witness ? [] : await planFencePassword(host, config, io),
      ports,
      adoption,
      prepare,
      release,
      ...joining,
    ],
    recover: () => undoHandovers(release, () => false, "remove its resource from the cluster"),
    finish: async (timeout) => {
      await awaitNodesJoined(
        [host.name],
        () => fetchSnapshotFromLocalDaemon(given, io),
        timeout,
        io,
      );
      await awaitFirstActions(host.name, config, timeout, given, io);
      io.print([
        `${host.name} is a member of the cluster ${config.name}.`,
        "",
        ...splitBrainProtectionLines(guaranteesOf(config)),
      ]);
      warnOfManualFencing();
      const snapshot = await fetchSnapshotFromLocalDaemon(given, io);
      warnOfRestrictions(host.name, snapshot, io);
      if (!witness) adviseDeployments(host.name, config, snapshot, io);
    },
  };
}

/**
 * Returns the steps that open the services' ports on the new node. The local node serves as the
 * model, because the command has no shell on the other nodes.
 */
async function planPortsOfNewNode(
  added: HostInspectionResult,
  config: ClusterConfig,
  { node: local, nodes }: ClusterStatusSnapshot,
  io: CliIo,
): Promise<readonly ProcedureStep[]> {
  const { name } = added.host;
  if (!(await added.host.unit("firewalld")).isActive) return [];
  const shell = unwrapOrAbort(await io.openRootShell(null));
  try {
    const host = new RootShellHost(local, shell);
    const isModel = nodes.some((node) => node.name === local && !node.witness) && local !== name;
    const models = isModel ? [{ host, addresses: await readAddresses(host) }] : [];
    const plan = await planPorts([...models, added], config);
    printPorts(plan, io);
    if (plan.stopped.length > 0) {
      io.printError(
        `Warning: unknown ports: ${plan.stopped.join(", ")} runs neither here nor on ${name}, so ` +
          "hb opens only the ports of health checks. To open the ports that the active node " +
          "admits, repeat the command there",
      );
    }
    return plan.steps.filter(({ where }) => where === name);
  } finally {
    await shell.close();
  }
}

/**
 * True if `hb node add` must start the new node's daemon before it adds the node to cluster.toml.
 * The default is the reverse order, so that no daemon is left running if the configuration change
 * fails.
 */
function startsFirst(config: ClusterConfig, { nodes }: ClusterStatusSnapshot): boolean {
  // In a two-node cluster, change cluster.toml before starting hb on the new node. In the reverse
  // order, a failed change would leave the new node running alone. It would then gain quorum and
  // could fence the existing node.
  if (isTwoNodeCluster(config)) return false;
  const total = (voters: readonly { readonly votes: number }[]): number =>
    voters.reduce((sum, { votes }) => sum + votes, config.arbiter === null ? 0 : 1);
  const needsNewVote = total(nodes.filter(hasNodeJoinedCluster)) * 2 <= total(config.nodes);
  // If fencing is enabled, start hb on the new node before adding it to cluster.toml. In the
  // reverse order, a DC that restarts between the two steps would find the new node missing and
  // fence it.
  return needsNewVote || isFencingEnabled(config.fencing);
}

/**
 * Waits until the node has probed its resources and started its instances, because a move to it
 * would fail before. It does not wait for a health check that may need a deployment.
 */
async function awaitFirstActions(
  name: string,
  config: ClusterConfig,
  timeout: Millis,
  given: ParsedArgs,
  io: CliIo,
): Promise<void> {
  const deployable = config.resources.flatMap(({ id, compare }) => compare === undefined ? [] : id);
  const start = io.now();
  const end = start + timeout;
  for (; io.now() < end; await io.pause(200)) {
    const { units } = await fetchSnapshotFromLocalDaemon(given, io);
    const instances = units.flatMap(({ resources }) => resources).flatMap((
      { id, on, maintenance },
    ) => on.filter(({ node }) => node === name && !maintenance).map((one) => ({ ...one, id })));
    if (instances.some(({ state, busy }) => state === "unknown" && busy !== "start")) continue;
    const starting = instances.filter(({ busy }) => busy === "start");
    const mayLackFiles = starting.length > 0 &&
      starting.every(({ id, check }) => deployable.includes(id) && check !== undefined);
    if (mayLackFiles && io.now() >= start + CHECK_GRACE) {
      starting.forEach((one) => io.printError(describeUnready(one.id, one)));
      return;
    }
    if (await waitUntilClusterIsIdle(0, undefined, given, io) === null) return;
  }
  io.printError(`Warning: the cluster is still busy after ${formatMillis(timeout)}; see hb status`);
}

/** The command copies no files itself, because a deployment reloads the service on every node. */
function adviseDeployments(
  name: string,
  config: ClusterConfig,
  { units }: ClusterStatusSnapshot,
  io: CliIo,
): void {
  for (const { id } of config.resources.filter(({ compare }) => compare !== undefined)) {
    const source = units.find(({ resources }) => resources.some((one) => one.id === id))
      ?.holders.find((node) => node !== name) ?? "a node with the current files";
    io.print(`To give ${name} the files of ${id}, run on ${source}: hb deploy ${id} --delete`);
  }
}

/**
 * Warns if the added node is in standby or maintenance mode. These settings are stored by node
 * name, so a replacement host inherits them.
 */
function warnOfRestrictions(name: string, { nodes }: ClusterStatusSnapshot, io: CliIo): void {
  const node = nodes.find((one) => one.name === name);
  if (node?.standby) io.printError(`Warning: ${name} is in standby. Run: hb online ${name}`);
  if (node?.maintenance) {
    io.printError(`Warning: ${name} is in maintenance mode. Run: hb maintenance off ${name}`);
  }
}

/**
 * Returns the host's end of each link, or null if the link will omit the host. A default route
 * also matches a direct cable between other nodes, so a route alone does not prove a connection.
 */
async function findEnds(
  inventory: HostInspectionResult,
  { config, snapshot: { node } }: ClusterStatusConfigAndKeys,
  io: CliIo,
): Promise<readonly (InspectedHostAddress | null)[]> {
  const { host } = inventory;
  const { interfaces } = io.hostFacts(config.keysFile);
  const peerOn = (link: NetworkLinkConfig): string | undefined => {
    if (link.kind === "ucast") return link.addresses[node] ?? Object.values(link.addresses)[0];
    const local = interfaces.find(({ name }) => name === linkInterfaceOnNode(link, node));
    return isAttachedToLink(link, node) ? local?.addresses[0]?.replace(/\/.*/, "") : undefined;
  };
  const links = config.links.filter((link) => link.kind !== "serial").map((link) => ({
    link,
    peer: peerOn(link) ?? abortProcedure(
      `${node} has no address on the link ${link.name}; run the command on a node that has one`,
    ),
  }));
  const ends = new Map<LinkConfig, InspectedHostAddress>();
  for (const { link, peer } of links) {
    const near = findHostAddressInSameSubnet(inventory, peer);
    if (near !== undefined) ends.set(link, near);
  }
  const routed = links.filter(({ link }) => link.kind === "ucast" && !ends.has(link));
  const route = async ({ link, peer }: typeof links[number]): Promise<void> => {
    const end = await sourceAddressForPeer(inventory, peer);
    if (ends.values().some((other) => other.interface === end.interface)) return;
    ends.set(link, end);
    io.printError(
      `Warning: ${host.name} is not in the subnet of the link ${link.name}, ` +
        "so that link needs a route in both directions",
    );
  };
  for (const one of routed) if (await canPingAddress(host, one.peer)) await route(one);
  // A firewall may drop pings, and the host needs at least one link.
  if (ends.size === 0 && routed[0] !== undefined) await route(routed[0]);
  if (ends.size === 0 && links[0] !== undefined) requireAddressInSubnet(inventory, links[0].peer);
  for (const { link } of links.filter(({ link }) => !ends.has(link))) {
    io.print(`${host.name} will not use the link ${link.name}: it has no address in that subnet`);
  }
  return config.links.map((link) => ends.get(link) ?? null);
}

/**
 * Returns the setup steps that delete hb's old state from a former member of this cluster. The list
 * is empty for a new host, and when an interrupted `hb node add` is repeated. Aborts if the host
 * belongs to another cluster.
 */
async function planReset(
  inventory: HostInspectionResult,
  { config, keys }: ClusterStatusConfigAndKeys,
  text: string,
): Promise<readonly ProcedureStep[]> {
  const { host, configText, hasState, isRunning } = inventory;
  const ownKeys = await host.read(config.keysFile);
  if (ownKeys !== null && ownKeys !== keys) {
    abortForExistingCluster(inventory, `${config.keysFile} has different keys`);
  }
  const isListed = (name: string): boolean => config.nodes.some((node) => node.name === name);
  if (configText === text && (isRunning || !hasState || isListed(host.name))) return [];
  if (configText === null) {
    if (isRunning || hasState) {
      abortForExistingCluster(inventory, "hb has run with a different configuration");
    }
    return [];
  }
  const own = parseConfig(configText, DEFAULT_CONFIG_PATH).config;
  const isOurs = ownKeys !== null && own?.name === config.name &&
    own.nodes.some(({ name }) => name !== host.name && isListed(name));
  if (!isOurs) {
    abortForExistingCluster(inventory, `${DEFAULT_CONFIG_PATH} belongs to a different cluster`);
  }
  if (!isRunning && !hasState) return [];
  if (isListed(host.name)) {
    host.fail(
      `the node is already a member, but its ${DEFAULT_CONFIG_PATH} differs. ` +
        (isRunning ? "See hb status" : "Run there: systemctl enable --now hb"),
    );
  }
  if (isRunning) {
    host.fail(
      "hb is running with an obsolete configuration. Run there: systemctl disable --now hb",
    );
  }
  return [{
    where: host.name,
    what:
      "delete the saved state of its former membership; copy cluster.toml to cluster.toml.removed",
    run: () =>
      host.run(
        sh`cp -p ${DEFAULT_CONFIG_PATH} ${DEFAULT_CONFIG_PATH}.removed; ` + DELETE_HB_STATE_SCRIPT,
      ),
  }];
}
