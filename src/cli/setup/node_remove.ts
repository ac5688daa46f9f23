/** `hb node remove`: stops hb on a node and removes the node from the running cluster. */
import { guaranteesOf, parseConfig, removeNodeFromConfig } from "../../config/mod.ts";
import { formatSpellingSuggestion } from "../../base/mod.ts";
import type { NodeView } from "../../engine/node/mod.ts";
import {
  nodesWithAnyResourceActive,
  type StatusDocument,
  unmanagedLabelOf,
} from "../../views/status/mod.ts";
import { waitUntilClusterIsIdle } from "../control/await_idle.ts";
import { splitBrainProtectionLines } from "../check/check.ts";
import { isNodeKnownStopped } from "../check/against.ts";
import { type Command, DEFAULT_CONFIG_PATH, type ParsedArgs } from "../command.ts";
import type { CliIo } from "../io.ts";
import {
  abortProcedure,
  parseConfigOrAbort,
  ProcedureAbortedError,
  unwrapOrAbort,
} from "../ssh/failure.ts";
import { type RootShellHost, sh } from "../ssh/host.ts";
import { DELETE_HB_STATE_SCRIPT } from "./inventory.ts";
import {
  type ClusterStatusConfigAndKeys,
  fetchClusterStatusConfigAndKeys,
  fetchSnapshotFromLocalDaemon,
  fetchStatusFromLocalDaemon,
  prepareConfigCommitStep,
} from "./local_cluster.ts";
import {
  pollUntilNoProblem,
  PROCEDURE_OPTIONS,
  type ProcedurePlan,
  type ProcedureStep,
  runProcedure,
} from "../ssh/procedure.ts";
import { wouldKeepQuorum } from "./votes.ts";
import { hasNodeJoinedCluster } from "./verify.ts";
import { isUnitUnableToFailOver } from "../../engine/failover/mod.ts";

export const nodeRemoveCommand: Command = {
  name: "node remove",
  operands: "NODE",
  summary: "Stop hb on a node over SSH and remove it from the cluster",
  details:
    "Run this command as root on a node that stays. hb moves NODE's resources, disables hb\n" +
    "there, and deletes its key and state. It then removes NODE from the links, constraints\n" +
    "and fence devices.",
  examples: [
    { args: "node3 --no-ssh", purpose: "Remove a dead node after hb fence confirm" },
  ],
  options: [
    { name: "host", value: "HOST", help: "The node's SSH destination (default: NODE)" },
    {
      name: "no-ssh",
      help: "Only change the configuration; the node must be stopped or confirmed off",
    },
    ...PROCEDURE_OPTIONS,
  ],
  run: (given, io) => {
    const [name = ""] = given.operands;
    const destinations = given.flags.has("no-ssh") ? [] : [given.values.get("host") ?? name];
    return runProcedure(
      "node remove",
      destinations,
      (connect) => planRemoval(name, connect, given, io),
      given,
      io,
    );
  },
};

async function planRemoval(
  name: string,
  connect: () => Promise<readonly RootShellHost[]>,
  given: ParsedArgs,
  io: CliIo,
): Promise<ProcedurePlan> {
  const cluster = await fetchClusterStatusConfigAndKeys(given, io);
  const node = requireRemovable(name, await fetchStatusFromLocalDaemon(given, io));
  const text = unwrapOrAbort(removeNodeFromConfig(name)(cluster.text));
  const [host] = await connect().catch((error: unknown) => {
    if (!(error instanceof ProcedureAbortedError && isNodeKnownStopped(node))) throw error;
    return abortProcedure(`${error.message}\nIf ${name} is powered off, add --no-ssh`);
  });
  if (host !== undefined) await requireIdentity(host, node, cluster);
  else if (!isNodeKnownStopped(node)) abortProcedure(`${name} is still running hb; omit --no-ssh`);
  else {
    io.printError(
      `Warning: Split brain possible: ${name} keeps its configuration and key, and may start the ` +
        "resources when it boots. Reinstall it, or keep it off the network until you have run " +
        "there: systemctl disable --now hb",
    );
  }
  const commit = prepareConfigCommitStep(`remove node ${name}`, cluster, text, given, io);
  const moving = cluster.snapshot.units.filter(({ clone, holders }) =>
    clone === null && holders.includes(node.name)
  );
  return {
    phases: [host === undefined ? [] : retire(host, cluster, given, io), [commit]],
    finish: async (timeout) => {
      for (const unit of moving) {
        const problem = await waitUntilClusterIsIdle(timeout, unit.name, given, io);
        if (problem !== null) abortProcedure(`${name} was removed, but ${problem}`);
      }
      const config = parseConfigOrAbort(text);
      io.print([
        `${name} was removed from the cluster.`,
        "",
        ...config.nodes.filter(({ witness }) => !witness).length > 1
          ? splitBrainProtectionLines(guaranteesOf(config))
          : ["No failover is possible until you add a node with: hb node add HOST"],
      ]);
    },
  };
}

const isSafelyStopped = (node: NodeView): boolean =>
  isNodeKnownStopped(node) && !node.mayRun?.length && node.unclean === null;

function requireRemovable(name: string, { snapshot, failover }: StatusDocument): NodeView {
  const { nodes, units } = snapshot;
  const node = nodes.find((one) => one.name === name) ??
    abortProcedure(
      `There is no node ${name}${formatSpellingSuggestion(name, nodes.map((one) => one.name))}`,
    );
  if (name === snapshot.node) {
    abortProcedure(`${name} is this node; run the command on a node that stays`);
  }
  if (isSafelyStopped(node)) return node;
  if (!hasNodeJoinedCluster(node)) {
    if (node.because === "heard") abortProcedure(`${name} is ${node.standing}; see hb status`);
    abortProcedure(
      `${name} is ${node.standing} and may still run ${node.mayRun?.join(", ") ?? "hb"}. ` +
        "Start hb on it, or make sure that it is powered off and run:\n" +
        `  hb fence confirm ${name} --yes\n  hb node remove ${name} --no-ssh`,
    );
  }
  const unmonitored = units.flatMap((unit) => unit.resources).find((resource) =>
    unmanagedLabelOf(resource, [node.name], snapshot) === "maintenance"
  );
  if (unmonitored !== undefined && !node.witness) {
    abortProcedure(
      `${unmonitored.id} is in maintenance mode, so hb neither monitors nor stops it on ` +
        `${name}. End the maintenance first; see hb status`,
    );
  }
  const others = nodes.filter((one) => one !== node && hasNodeJoinedCluster(one));
  const differing = others.find(({ sameConfig }) => sameConfig === false);
  if (differing) abortProcedure(`${differing.name} has a different configuration; see hb status`);
  if (!wouldKeepQuorum(others, snapshot)) {
    abortProcedure(
      `The cluster would lose quorum without ${name}; bring the other nodes online first`,
    );
  }
  for (
    const unit of units.filter((one) =>
      nodesWithAnyResourceActive(one, snapshot).includes(node.name)
    )
  ) {
    if (
      [unit, ...unit.resources].some((one) => unmanagedLabelOf(one, [node.name], snapshot) !== null)
    ) {
      abortProcedure(`${unit.name} is unmanaged and would keep running on ${name}`);
    }
    if (!failover) {
      abortProcedure(
        `The failover readiness of ${unit.name} is not known; first run: hb standby ${name}`,
      );
    }
    const entry = failover.units.find((one) => one.unit === unit.name && one.from === name);
    if (entry === undefined || entry.needsConfirmation) continue;
    if (isUnitUnableToFailOver(entry) || entry.state === "pinned") {
      abortProcedure(
        `No other node is ready to run ${unit.name}; see hb status, or run: hb stop ${unit.name}`,
      );
    }
  }
  return node;
}

/**
 * Aborts unless the host is the node to remove and belongs to this cluster. If the node is stopped,
 * its cluster.toml and keys may be missing. That is accepted, because an interrupted removal may
 * have deleted them.
 */
async function requireIdentity(
  host: RootShellHost,
  node: NodeView,
  { config, keys }: ClusterStatusConfigAndKeys,
): Promise<void> {
  if (host.name !== node.name) host.fail(`this host is not ${node.name}; correct --host`);
  const [text, ownKeys] = [await host.read(DEFAULT_CONFIG_PATH), await host.read(config.keysFile)];
  const isOurs = text === null
    ? isNodeKnownStopped(node) && (ownKeys ?? keys) === keys
    : ownKeys === keys && parseConfig(text, DEFAULT_CONFIG_PATH).config?.name === config.name;
  if (!isOurs) {
    host.fail(
      `${DEFAULT_CONFIG_PATH} or ${config.keysFile} does not match this cluster. Stop the node's ` +
        "daemon manually and use --no-ssh",
    );
  }
}

/**
 * Returns the steps that stop hb on the node and remove its files. These steps run before the
 * cluster adopts the new cluster.toml. A removed node can therefore never start with its old
 * configuration.
 */
function retire(
  host: RootShellHost,
  { config }: ClusterStatusConfigAndKeys,
  given: ParsedArgs,
  io: CliIo,
): readonly ProcedureStep[] {
  const hasNotLeft = async (): Promise<string | null> => {
    const node = (await fetchSnapshotFromLocalDaemon(given, io)).nodes.find(({ name }) =>
      name === host.name
    );
    return node !== undefined && isSafelyStopped(node)
      ? null
      : `${host.name} has not shut down cleanly; see hb status`;
  };
  return [{
    where: host.name,
    what: "stop and disable hb, which moves its resources",
    run: async () => {
      // Check again that the node can be removed, because the cluster may have changed while the
      // confirmation prompt was open.
      requireRemovable(host.name, await fetchStatusFromLocalDaemon(given, io));
      await host.run("systemctl disable hb; systemctl stop hb hb-cleanup");
      await pollUntilNoProblem(hasNotLeft, 2 * config.deadtime, io);
    },
  }, {
    where: host.name,
    what:
      `rename cluster.toml to cluster.toml.removed; delete ${config.keysFile} and the saved state`,
    run: () =>
      host.run(
        sh`if [ -e ${DEFAULT_CONFIG_PATH} ]; then mv ${DEFAULT_CONFIG_PATH} ${DEFAULT_CONFIG_PATH}.removed; fi
rm -f ${config.keysFile}; ` + DELETE_HB_STATE_SCRIPT,
      ),
  }];
}
