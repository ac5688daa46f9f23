/** Checks the file, and this executable, against the cluster that is running. */
import type { ConfigParseResult, ConfigProblem } from "../../config/mod.ts";
import { explainOldPeers, isTwoNodeCluster, type NodeRelease } from "../../model/mod.ts";
import { outdatedTwoNodePeerWarning } from "../../engine/node/mod.ts";
import type { StatusDocument } from "../../views/status/mod.ts";
import type { ParsedArgs } from "../command.ts";
import { fetchDaemonStatus } from "../daemon_client.ts";
import type { CliIo } from "../io.ts";

/** Returns null if no daemon answers, because `hb check` also runs before the first start. */
export async function fetchRunningCluster(
  file: string,
  given: ParsedArgs,
  io: CliIo,
): Promise<StatusDocument | null> {
  const status = await fetchDaemonStatus(withInstanceSocket(given, file, io), io);
  return status.ok ? status.value : null;
}

export const checkRunningCluster = (
  parsed: ConfigParseResult,
  file: string,
  status: StatusDocument,
): readonly ConfigProblem[] => [
  ...checkVersions(parsed, file, status),
  ...checkTwoNodePeer(parsed, file, status),
];

const releasesOf = ({ snapshot, version }: StatusDocument): readonly NodeRelease[] =>
  snapshot.nodes.map(({ name, hb }) => ({ name, hb: name === snapshot.node ? { version } : hb }));

/** The daemon of `hb@NAME` names only its file when it runs `hb check`. */
export function withInstanceSocket(given: ParsedArgs, file: string, io: CliIo): ParsedArgs {
  const name = /^\/etc\/hb\/([^/]+)\.toml$/.exec(file)?.[1];
  const socket = `/run/hb-${name}/hb.sock`;
  return name === undefined || io.environment("HB_SOCKET") || !io.hostFacts(file).fileExists(socket)
    ? given
    : { ...given, values: new Map([["socket", socket], ...given.values]) };
}

/** A daemon runs `hb check` before a reload, so this error keeps an old one running. */
function checkVersions(
  { config, locate }: ConfigParseResult,
  file: string,
  status: StatusDocument,
): readonly ConfigProblem[] {
  if (status.snapshot.cluster !== config?.name) return [];
  const old = explainOldPeers(releasesOf(status));
  if (old === null) return [];
  const message = `Incompatible versions: ${old}, or stop hb on all nodes before the upgrade`;
  return [{ severity: "error", file, ...locate(["cluster", "name"]), message }];
}

/** Until a peer has left its two-node configuration, the printed guarantees do not hold. */
function checkTwoNodePeer(
  { config, locate }: ConfigParseResult,
  file: string,
  { snapshot }: StatusDocument,
): readonly ConfigProblem[] {
  if (config === null || config.nodes.length < 2 || isTwoNodeCluster(config)) return [];
  const peer = snapshot.revisions?.twoNodePeer;
  const index = config.nodes.findIndex(({ name }) => name === peer);
  if (peer === undefined || index < 0) return [];
  const { line, column } = locate(["node", index, "name"]);
  return [{ severity: "warning", file, line, column, message: outdatedTwoNodePeerWarning(peer) }];
}
