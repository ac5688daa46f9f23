/** `pcs host auth`, and the `pcs cluster` commands that control hb's service on nodes. */
import { parseConfig } from "../../config/mod.ts";
import type { RootShell } from "../../host/mod.ts";
import type { PcsNodeActionRequest } from "../../interop/tools/mod.ts";
import type { ClusterConfig } from "../../model/mod.ts";
import type { ClusterStatusSnapshot } from "../../engine/node/mod.ts";
import { RECHECK_FAILOVER_STATUS_URL_PATH } from "../../views/status/mod.ts";
import { DEFAULT_CONFIG_PATH, type ParsedArgs } from "../command.ts";
import { fetchDaemonStatus } from "../daemon_client.ts";
import { ExitCode } from "../exit_code.ts";
import { exampleConfigFile } from "../install/installed_files.ts";
import type { CliIo } from "../io.ts";
import { abortProcedure, ProcedureAbortedError, runAllOrAbort } from "../ssh/failure.ts";
import { type RootShellHost, sh } from "../ssh/host.ts";
import { DELETE_HB_STATE_SCRIPT } from "./inventory.ts";
import { requireNodeNameIsHostName } from "./pcs_setup.ts";
import { openRootShellsOnHosts, pollUntilNoProblem } from "../ssh/procedure.ts";
import { stopNodes } from "./stop_nodes.ts";
import { awaitNodesJoined, hasNodeJoinedCluster } from "./verify.ts";
import { fetchClusterSnapshotViaHost } from "../ssh/cluster_status.ts";
import { wouldKeepQuorum } from "./votes.ts";

const JOIN_TIMEOUT = 60_000;

/** The progress message for each action, worded as in pcs. */
const SERVICE = {
  start: "Starting Cluster...",
  stop: "Stopping Cluster...",
  enable: "Cluster Enabled",
  disable: "Cluster Disabled",
} as const;

export async function runPcsAuthOrServiceCommand(
  request: PcsNodeActionRequest,
  given: ParsedArgs,
  io: CliIo,
): Promise<ExitCode> {
  const shells: RootShell[] = [];
  const problems: string[] = [];
  const record = (error: unknown): readonly RootShellHost[] => {
    if (!(error instanceof ProcedureAbortedError)) throw error;
    problems.push(...error.message.split("\n"));
    return [];
  };
  try {
    const status = await fetchDaemonStatus(given, io, RECHECK_FAILOVER_STATUS_URL_PATH);
    const snapshot = status.ok ? status.value.snapshot : null;
    const members = snapshot?.nodes.map(({ name }) => name) ??
      (await localConfig(io))?.nodes.map(({ name }) => name) ?? [];
    const names = selectNodes(request, members, snapshot?.node ?? io.hostname());
    if (request.action === "stop" && !request.force) requireQuorumWithout(names, snapshot);
    const hosts: RootShellHost[] = [];
    // As in pcs, an unreachable node is reported, and the command continues with the other nodes.
    for (const name of names) {
      if (request.action === "start" && isOnline(name, snapshot)) {
        io.print(`${name}: ${SERVICE.start}`);
      } else hosts.push(...await reach(name, request, shells, io).catch(record));
    }
    await perform(request, hosts, snapshot, io);
    const [observer] = hosts;
    if (request.action === "start" && observer !== undefined && problems.length === 0) {
      await awaitStart(request, names, observer, io);
    }
  } catch (error) {
    record(error);
  } finally {
    await Promise.all(shells.map((shell) => shell.close()));
  }
  if (problems.length === 0) return ExitCode.done;
  io.printError(problems.map((problem) => `pcs: ${problem}`));
  return ExitCode.couldNot;
}

const configIn = (text: string | null): ClusterConfig | null =>
  text === null || text === exampleConfigFile(DEFAULT_CONFIG_PATH).text
    ? null
    : parseConfig(text, DEFAULT_CONFIG_PATH).config;

async function localConfig(io: CliIo): Promise<ClusterConfig | null> {
  const text = await io.readFile(DEFAULT_CONFIG_PATH);
  return configIn(text.ok ? text.value : null);
}

function selectNodes(
  { action, nodes }: PcsNodeActionRequest,
  members: readonly string[],
  self: string,
): readonly string[] {
  const needsCluster = nodes === "all" || (action !== "auth" && action !== "destroy");
  if (needsCluster && members.length === 0) {
    abortProcedure(
      `cluster is not currently configured on this node, or ${DEFAULT_CONFIG_PATH} is unreadable`,
    );
  }
  if (nodes === "all") return members;
  const unknown = needsCluster ? nodes.find((name) => !members.includes(name)) : undefined;
  if (unknown !== undefined) abortProcedure(`node '${unknown}' does not exist`);
  return nodes.length === 0 ? [self] : [...new Set(nodes)];
}

const isOnline = (name: string, snapshot: ClusterStatusSnapshot | null): boolean =>
  snapshot?.nodes.some((node) => node.name === name && hasNodeJoinedCluster(node)) ?? false;

function requireQuorumWithout(
  names: readonly string[],
  snapshot: ClusterStatusSnapshot | null,
): void {
  if (!snapshot?.quorum.held) return;
  const remaining = snapshot.nodes.filter((node) =>
    hasNodeJoinedCluster(node) && !names.includes(node.name)
  );
  if (remaining.length === 0 || wouldKeepQuorum(remaining, snapshot)) return;
  abortProcedure("Stopping the node(s) will cause a loss of the quorum, use --force to override");
}

async function reach(
  name: string,
  { action }: PcsNodeActionRequest,
  shells: RootShell[],
  io: CliIo,
): Promise<readonly RootShellHost[]> {
  const hosts = await openRootShellsOnHosts([name], shells, { ...io, print: () => {} });
  // Verify the host name, so that a wrong DNS or SSH entry cannot make the command stop the wrong
  // host.
  if (action !== "auth") hosts.forEach((host) => requireNodeNameIsHostName(host, name));
  else io.print(`${name}: Authorized`);
  return hosts;
}

async function perform(
  { action }: PcsNodeActionRequest,
  hosts: readonly RootShellHost[],
  snapshot: ClusterStatusSnapshot | null,
  io: CliIo,
): Promise<void> {
  if (action === "auth") return;
  if (action === "destroy") return await destroy(hosts, snapshot, io);
  const systemctl = async (host: RootShellHost, wait = ""): Promise<void> => {
    await host.run(wait + sh`systemctl ${action} hb`);
    io.print(`${host.name}: ${SERVICE[action]}`);
  };
  if (action === "stop") await stopNodes(hosts, snapshot, systemctl, io);
  else await runAllOrAbort(hosts, systemctl);
}

/**
 * Implements `pcs cluster destroy`. It stops hb on all hosts before it removes any file, and keeps
 * cluster.toml as a backup.
 */
async function destroy(
  hosts: readonly RootShellHost[],
  snapshot: ClusterStatusSnapshot | null,
  io: CliIo,
): Promise<void> {
  const installed = await runAllOrAbort(
    hosts,
    async (host) => (await host.unit("hb")).isLoaded ? [host] : [],
  );
  // Disable hb last, because that reloads systemd, which would delay the stop.
  await stopNodes(
    installed.flat(),
    snapshot,
    (host, wait) => host.run(`${wait}systemctl stop hb hb-cleanup; systemctl disable hb`),
    io,
  );
  await runAllOrAbort(hosts, async (host) => {
    const text = await host.read(DEFAULT_CONFIG_PATH);
    if (text !== null && text !== exampleConfigFile(DEFAULT_CONFIG_PATH).text) {
      await host.run(sh`mv ${DEFAULT_CONFIG_PATH} ${DEFAULT_CONFIG_PATH}.removed`);
    }
    await host.run(
      sh`rm -f ${configIn(text)?.keysFile ?? "/etc/hb/keys"}; ` + DELETE_HB_STATE_SCRIPT,
    );
    io.print(`${host.name}: Successfully destroyed cluster`);
  });
}

/**
 * Waits for the nodes after `pcs cluster start`:
 * - With `--all`, it always waits for quorum, because the next command of a script needs quorum.
 * - Without `--all`, it waits only if `--wait` is given, and only until the nodes have joined. They
 *   may be too few for quorum.
 */
async function awaitStart(
  { nodes, timeout }: PcsNodeActionRequest,
  names: readonly string[],
  observer: RootShellHost,
  io: CliIo,
): Promise<void> {
  if (nodes === "all") {
    return await awaitNodesJoined(
      names,
      () => fetchClusterSnapshotViaHost(observer),
      timeout ?? JOIN_TIMEOUT,
      io,
    );
  }
  if (timeout === null) return;
  await pollUntilNoProblem(
    async () => {
      const snapshot = await fetchClusterSnapshotViaHost(observer);
      const missing = names.filter((name) =>
        snapshot.phase !== "joined" || !isOnline(name, snapshot)
      );
      return missing.length === 0 ? null : `${missing.join(", ")} did not join; see hb status`;
    },
    timeout,
    io,
  );
}
