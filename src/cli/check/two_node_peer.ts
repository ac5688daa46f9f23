/**
 * Warns if a node of the running cluster still uses an earlier two-node configuration. Until that
 * node has the new configuration, the split-brain guarantees that `hb check` prints do not hold.
 */
import type { ConfigParseResult, ConfigProblem } from "../../config/mod.ts";
import { isTwoNodeCluster } from "../../model/mod.ts";
import { outdatedTwoNodePeerWarning } from "../../engine/node/mod.ts";
import type { ParsedArgs } from "../command.ts";
import { fetchDaemonStatus } from "../daemon_client.ts";
import type { CliIo } from "../io.ts";

export async function checkPeerStillOnTwoNodeConfig(
  { config, locate }: ConfigParseResult,
  file: string,
  given: ParsedArgs,
  io: CliIo,
): Promise<readonly ConfigProblem[]> {
  if (config === null || config.nodes.length < 2 || isTwoNodeCluster(config)) return [];
  // A failed status query is not an error, because `hb check` also runs before the daemon has
  // started.
  const status = await fetchDaemonStatus(given, io);
  const peer = status.ok ? status.value.snapshot.revisions?.twoNodePeer : undefined;
  const index = config.nodes.findIndex(({ name }) => name === peer);
  if (peer === undefined || index < 0) return [];
  const { line, column } = locate(["node", index, "name"]);
  return [{ severity: "warning", file, line, column, message: outdatedTwoNodePeerWarning(peer) }];
}
