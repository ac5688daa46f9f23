/** Warns if DRBD is not set up to notify hb that a replica is outdated. */
import type { ConfigParseResult, ConfigProblem } from "../../config/mod.ts";
import {
  type DrbdOptions,
  type DrbdResource,
  drbdResourceOf,
  explainMissingDrbdHandlerTools,
  readDrbdOptions,
} from "../../daemon/mod.ts";
import {
  type ClusterConfig,
  isFencingEnabled,
  isTwoNodeCluster,
  type NodeName,
} from "../../model/mod.ts";
import type { CliIo } from "../io.ts";

type Host = Pick<CliIo, "runTool">;

const DATA_LOSS = "hb can promote an outdated replica and lose committed writes";
const NO_FAILOVER = "a failover waits for hb accept-data-loss";

export async function checkDrbd(
  { config, locate }: ConfigParseResult,
  node: NodeName,
  file: string,
  host: Host,
): Promise<readonly ConfigProblem[]> {
  if (config === null || config.nodes.some(({ name, witness }) => name === node && witness)) {
    return [];
  }
  const problems: ConfigProblem[] = [];
  for (const [index, resource] of config.resources.entries()) {
    const drbd = drbdResourceOf(resource);
    if (drbd === null) continue;
    const { line, column } = locate(["resource", index, "params", "drbd_resource"]);
    for (
      const message of [...await warningsFor(drbd, host), ...quorumWarnings(drbd.name, config)]
    ) {
      problems.push({ severity: "warning", file, line, column, message });
    }
  }
  return problems;
}

/**
 * Warns if hb could promote an outdated DRBD replica. DRBD's fence-peer handler bans such a
 * replica, and only the cluster's nodes store the ban. If two quorums can form without a common
 * node, the second quorum may not know of the ban until its trust window closes.
 */
function quorumWarnings(name: string, config: ClusterConfig): readonly string[] {
  const warning = (cause: string, remedy: string): string =>
    `DRBD ban can be missed for ${name}: ${cause} while the primary is down, so ${DATA_LOSS}. ${remedy}`;
  if (config.noQuorum === "ignore") {
    return [warning("a secondary can run without quorum", 'Set no_quorum = "stop" in [cluster]')];
  }
  const votes = config.nodes.reduce((sum, node) => sum + node.votes, 0);
  const isHalfQuorate = isTwoNodeCluster(config) || (config.arbiter !== null && votes % 2 === 0);
  return isHalfQuorate && !isFencingEnabled(config.fencing)
    ? [warning("an isolated secondary can gain quorum", "Configure node fencing, or add a witness")]
    : [];
}

async function warningsFor(drbd: DrbdResource, host: Host): Promise<readonly string[]> {
  const { name } = drbd;
  const read = await readDrbdOptions(drbd, host.runTool);
  if (!read.ok) return [`Cannot check the fencing of DRBD resource ${name}: ${read.problem}`];
  const options = read.value;
  const policy = (options.get("fencing") ?? "dont-care") !== "dont-care" ? [] : [
    `No DRBD fencing policy for ${name}: DRBD never calls its fence-peer handler, so ${NO_FAILOVER}. ` +
    'Add "fencing resource-and-stonith;" to its net section (DRBD 8.4: disk section)',
  ];
  return [...policy, ...await handlerWarnings(name, options, host)];
}

async function handlerWarnings(
  name: string,
  options: DrbdOptions,
  host: Host,
): Promise<readonly string[]> {
  const fence = options.get("fence-peer");
  if (!fence) {
    return [
      `No DRBD fence-peer handler for ${name}: ${NO_FAILOVER}. Set fence-peer in its handlers ` +
      "section to /usr/lib/drbd/crm-fence-peer.9.sh (DRBD 8.4: crm-fence-peer.sh)",
    ];
  }
  if (!fence.includes("crm-fence-peer.") || /\s(-a|--fencing-attribute)\b/.test(fence)) {
    return [
      `Unsupported DRBD fence-peer handler for ${name}: ${fence}. hb supports crm-fence-peer.9.sh ` +
      `and crm-fence-peer.sh without --fencing-attribute. If the handler fails, ${DATA_LOSS}`,
    ];
  }
  const warnings: string[] = [];
  if (!options.values().some((command) => command.includes("crm-unfence-peer."))) {
    warnings.push(
      `No DRBD unfence handler for ${name}: the ban remains after a resync and prevents a failover. ` +
        "Set unfence-peer to /usr/lib/drbd/crm-unfence-peer.9.sh (DRBD 8.4: after-resync-target to crm-unfence-peer.sh)",
    );
  }
  const tools = await explainMissingDrbdHandlerTools(name, options, host.runTool);
  return tools === null ? warnings : [...warnings, tools];
}
