/** `hb key rotate`: replaces the shared key on all nodes. */
import { generateClusterKey, parseKeysFile } from "../../config/mod.ts";
import { type ClusterKey, type ClusterKeys, formatMillis, type Millis } from "../../model/mod.ts";
import type { StatusDocument } from "../../views/status/mod.ts";
import { parseTimeoutOption } from "../control/await_effect.ts";
import { type Command, DEFAULT_CONFIG_PATH } from "../command.ts";
import { fetchDaemonStatus, printCommandFailure } from "../daemon_client.ts";
import { ExitCode } from "../exit_code.ts";
import type { CliIo } from "../io.ts";
import { abortProcedure, parseConfigOrAbort, runAllOrAbort } from "../ssh/failure.ts";
import type { RootShellHost } from "../ssh/host.ts";
import {
  pollUntilNoProblem,
  PROCEDURE_OPTIONS,
  type ProcedurePlan,
  type ProcedureStep,
  runProcedure,
} from "../ssh/procedure.ts";
import {
  FINAL_KEY_ROTATION_ROUND,
  keyRotationRoundOfKeysFile,
  keyRotationRoundToResume,
  keysFileAfterRound,
  newKeyOfUnfinishedRotation,
} from "./rotation_rounds.ts";
import { hasNodeJoinedCluster } from "./verify.ts";
import { fetchClusterStatusViaHost } from "../ssh/cluster_status.ts";

export const keyRotateCommand: Command = {
  name: "key rotate",
  operands: "[HOST…]",
  summary: "Replace the shared key on all nodes without downtime",
  details:
    "All nodes must be online. On a node, HOST (as in hb setup) defaults to the nodes' names.\n" +
    "Repeat the command to resume after an interruption.",
  examples: [
    { args: "admin@node1 admin@node2", purpose: "Rotate the key from a workstation, using sudo" },
  ],
  options: PROCEDURE_OPTIONS,
  run: async (given, io) => {
    const timeout = parseTimeoutOption(given, io);
    if (timeout === null) return ExitCode.usage;
    const local = given.operands.length === 0 ? await fetchDaemonStatus(given, io) : null;
    if (local?.ok === false) return printCommandFailure(local.problem, io);
    return await runProcedure(
      "key rotate",
      local?.value.snapshot.nodes.map(({ name }) => name) ?? given.operands,
      async (connect) => await planRotation(await connect(), timeout, io),
      given,
      io,
    );
  },
};

interface KeysFile {
  readonly host: RootShellHost;
  readonly path: string;
  readonly text: string;
  readonly keys: ClusterKeys;
  readonly deadtime: Millis;
}

const ROUNDS: readonly string[] = [
  "accept the new key",
  "sign with the new key",
  "remove the old key",
];

async function planRotation(
  hosts: readonly RootShellHost[],
  timeout: Millis,
  io: CliIo,
): Promise<ProcedurePlan> {
  const files = await runAllOrAbort(hosts, (host) => readKeysFile(host, hosts));
  const [marked] = files.flatMap(({ text }) => newKeyOfUnfinishedRotation(text) ?? []);
  const newKey = marked ?? generateClusterKey(io.randomBytes);
  io.print(`${marked ? "Resuming the rotation to" : "The new key is"} ${newKey.id}`);
  const first = keyRotationRoundToResume(
    files.map(({ keys }) => keyRotationRoundOfKeysFile(keys, newKey)),
  );
  const phases = ROUNDS.flatMap((what, index) => {
    const round = index + 1;
    if (round < first) return [];
    const steps = files.map((file): ProcedureStep => ({
      where: file.host.name,
      what: `${what}, and reload hb`,
      run: async () => {
        await file.host.write(file.path, textAfter(round, file, newKey), "600");
        await file.host.run("systemctl reload hb");
      },
    }));
    const run = () => verifyRound(round, files, newKey, timeout, io);
    return [steps, [{
      where: "cluster",
      what: `verify round ${round} of ${FINAL_KEY_ROTATION_ROUND}`,
      run,
    }]];
  });
  const deadtime = Math.max(...files.map((file) => file.deadtime));
  return {
    phases,
    finish: () =>
      io.print(
        `All nodes sign with ${newKey.id}, and stop accepting the old key after ` +
          `${formatMillis(deadtime)}. Update your backups and any other copy of the keys file.`,
      ),
  };
}

const textAfter = (round: number, { keys, text }: KeysFile, newKey: ClusterKey): string =>
  keyRotationRoundOfKeysFile(keys, newKey) > round ? text : keysFileAfterRound(round, keys, newKey);

/**
 * Reads a node's keys file. Aborts the key rotation if it is not safe to reload that node's daemon
 * now.
 */
async function readKeysFile(
  host: RootShellHost,
  hosts: readonly RootShellHost[],
): Promise<KeysFile> {
  if (!(await host.unit("hb")).isActive) {
    host.fail("hb is not running. Start it, or remove the node with hb node remove");
  }
  const status = await fetchClusterStatusViaHost(host);
  const nodes = status.snapshot.nodes.map(({ name }) => name);
  if (nodes.length !== hosts.length || hosts.some(({ name }) => !nodes.includes(name))) {
    host.fail(`its cluster has the nodes ${nodes.join(", ")}; list exactly these hosts`);
  }
  const obstacle = obstacleIn(status);
  if (obstacle !== null) abortProcedure(obstacle);
  const config = parseConfigOrAbort(await host.read(DEFAULT_CONFIG_PATH) ?? "");
  if (config.heartbeat !== null) host.fail("Heartbeat 3 mode signs with Heartbeat's authkeys file");
  const path = config.keysFile;
  const text = await host.read(path) ?? "";
  const keys = parseKeysFile(text, path).keys ??
    host.fail(`${path} is missing or invalid; copy it from another node`);
  return { host, path, text, keys, deadtime: config.deadtime };
}

function obstacleIn({ snapshot, hasUnloadedFile }: StatusDocument): string | null {
  const absent = snapshot.nodes.find((node) => !hasNodeJoinedCluster(node));
  if (absent !== undefined) {
    return `${snapshot.node}: ${absent.name} is ${absent.standing}, but all nodes must be online`;
  }
  if (hasUnloadedFile === undefined) return `${snapshot.node}: upgrade hb on this node first`;
  if (hasUnloadedFile) {
    return `${snapshot.node}: ${DEFAULT_CONFIG_PATH} has changes that a reload would apply; see hb config diff`;
  }
  return snapshot.config.next === null
    ? null
    : `${snapshot.node}: a configuration change is pending; see hb status`;
}

/**
 * Waits until every node has loaded the keys file from this round of the key rotation. The next
 * round is not safe before then.
 */
async function verifyRound(
  round: number,
  files: readonly KeysFile[],
  newKey: ClusterKey,
  timeout: Millis,
  io: CliIo,
): Promise<void> {
  await runAllOrAbort(files, async (file) => {
    const { host, path } = file;
    await pollUntilNoProblem(
      async () => {
        const status = await fetchClusterStatusViaHost(host);
        const [keyless] = status.snapshot.config.keyless;
        return keyless === undefined
          ? obstacleIn(status)
          : `${host.name}: ${keyless} does not accept the new key yet`;
      },
      timeout,
      io,
    );
    if (await host.read(path) !== textAfter(round, file, newKey)) {
      host.fail(`another program or another hb key rotate has changed ${path}`);
    }
  });
}
