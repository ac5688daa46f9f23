/** Reads and changes the running cluster through this host's daemon, for commands that use SSH. */
import { diffConfigs, hashOfConfigText, parseConfig } from "../../config/mod.ts";
import { ok, refuse } from "../../base/mod.ts";
import type { Millis } from "../../model/mod.ts";
import type { ClusterStatusSnapshot } from "../../engine/node/mod.ts";
import { RECHECK_FAILOVER_STATUS_URL_PATH, type StatusDocument } from "../../views/status/mod.ts";
import { editConfigOnAllNodes } from "../config/change_config.ts";
import { commitConfigChange } from "../config/commit_change.ts";
import type { ParsedArgs } from "../command.ts";
import { fetchConfigText, fetchDaemonStatus } from "../daemon_client.ts";
import { ExitCode } from "../exit_code.ts";
import { describeIntroducedFenceConflicts } from "../config/fence_guard.ts";
import type { CliIo } from "../io.ts";
import { abortProcedure, parseConfigOrAbort } from "../ssh/failure.ts";
import type { RootShellHost } from "../ssh/host.ts";
import type { ProcedureStep } from "../ssh/procedure.ts";
import type { ClusterConfigAndKeys } from "./provision.ts";

export interface ClusterStatusConfigAndKeys extends ClusterConfigAndKeys {
  readonly snapshot: ClusterStatusSnapshot;
}

export async function fetchStatusFromLocalDaemon(
  given: ParsedArgs,
  io: CliIo,
): Promise<StatusDocument> {
  const status = await fetchDaemonStatus(given, io, RECHECK_FAILOVER_STATUS_URL_PATH);
  return status.ok
    ? status.value
    : abortProcedure(`${status.problem.text}\nRun this command as root on a running cluster node`);
}

export const fetchSnapshotFromLocalDaemon = async (
  given: ParsedArgs,
  io: CliIo,
): Promise<ClusterStatusSnapshot> => (await fetchStatusFromLocalDaemon(given, io)).snapshot;

/**
 * Reads the running cluster's status, configuration and keys. It aborts if the cluster cannot
 * commit a change now.
 */
export async function fetchClusterStatusConfigAndKeys(
  given: ParsedArgs,
  io: CliIo,
): Promise<ClusterStatusConfigAndKeys> {
  const snapshot = await fetchSnapshotFromLocalDaemon(given, io);
  if (!snapshot.quorum.held) {
    abortProcedure(
      "This node has no quorum. Use a node that has quorum, or start the offline nodes\n" +
        "If they are lost permanently, run hb fence confirm NODE for each. If quorum does not " +
        "return, remove them with hb apply FILE --without-quorum",
    );
  }
  if (snapshot.revisions === undefined) {
    abortProcedure(
      "This daemon does not support configuration transactions; upgrade all nodes first",
    );
  }
  if (snapshot.config.next !== null) {
    abortProcedure("Another configuration change is pending; see hb status");
  }
  const text = await fetchConfigText(given, io, "loaded");
  if (!text.ok) abortProcedure(text.problem.text);
  const config = parseConfigOrAbort(text.value);
  const keys = await io.readFile(config.keysFile);
  if (!keys.ok) abortProcedure(`Cannot read ${config.keysFile}: ${keys.problem}`);
  return { snapshot, text: text.value, config, keys: keys.value };
}

/**
 * Prints the changes that `text` makes to cluster.toml, and returns the step that applies them on
 * all nodes. With `isShown`, the caller describes the changes instead.
 */
export function prepareConfigCommitStep(
  what: string,
  cluster: ClusterStatusConfigAndKeys,
  text: string,
  given: ParsedArgs,
  io: CliIo,
  { isShown = false }: { readonly isShown?: boolean } = {},
): ProcedureStep {
  const config = parseConfigOrAbort(text);
  const { problem, together, atOnce } = diffConfigs(cluster.config, config);
  if (problem !== null) abortProcedure(problem);
  const conflicts = describeIntroducedFenceConflicts(cluster.config, config);
  if (conflicts.length > 0) abortProcedure(conflicts.join("\n"));
  const warningsOf = (one: string): ReadonlySet<string> =>
    new Set(parseConfig(one, "").problems.map(({ message }) => message));
  const changes = [...together, ...atOnce].map((line) => `  ${line}`);
  if (!isShown) io.print(["Configuration changes:", `  ${what}`, ...changes]);
  warningsOf(text).difference(warningsOf(cluster.text)).forEach((one) =>
    io.printError(`Warning: ${one}`)
  );
  return {
    where: "cluster",
    what,
    run: async () => {
      const status = await editConfigOnAllNodes(
        {
          what,
          hasWarned: true,
          hasPreviewed: isShown,
          lacksForce: true,
          isUnjudged: true,
          edit: (current) =>
            current === cluster.text
              ? ok(text)
              : refuse("the configuration changed in the meantime"),
        },
        given,
        io,
      );
      if (status !== ExitCode.done) abortProcedure("The configuration change did not complete");
    },
  };
}

/** Aborts if an online node would reject `text`, for example because it runs an older hb. */
export async function validateOnAllNodes(
  cluster: ClusterStatusConfigAndKeys,
  text: string,
  given: ParsedArgs,
  io: CliIo,
): Promise<void> {
  const request = {
    id: hashOfConfigText(io.randomBytes(16).join() + text),
    base: hashOfConfigText(cluster.text),
    text,
    what: "validate",
    ...{ login: null, force: false, withoutQuorum: false, dryRun: true },
  };
  const result = await commitConfigChange(request, io.now() + VALIDATION_LIMIT, given, io);
  if (result.kind !== "validated" && result.kind !== "active") abortProcedure(result.why);
}

const VALIDATION_LIMIT: Millis = 30_000;

/** Aborts unless the host is a node of this cluster, which its name alone does not prove. */
export async function requireClusterNode(
  host: RootShellHost,
  { config, keys }: ClusterConfigAndKeys,
): Promise<void> {
  const isListed = config.nodes.some(({ name }) => name === host.name);
  if (!isListed || await host.read(config.keysFile) !== keys) {
    host.fail(`this host is not a node of the cluster ${config.name}, or has different keys`);
  }
}
