/** Compares the versions of cluster.toml that one simulation run uses. */
import { isTwoNodeCluster, totalVotesOf } from "../../../src/engine/membership/mod.ts";
import { type ClusterConfig, type NodeName, quorumDigestInput } from "../../../src/model/mod.ts";
import type { ScheduledFault } from "../faults/fault.ts";

interface RunWithFiles {
  readonly config: ClusterConfig;
  readonly files?: readonly ClusterConfig[];
  readonly faults: readonly ScheduledFault[];
}

/**
 * Returns true if no node in this simulation run could form a second cluster beside the running
 * one.
 *
 * The risk comes from nodes that do not know about the running cluster. Such a node has lost /var,
 * was just installed, is being removed, or has another cluster's file. It follows its own
 * cluster.toml. If it is isolated, only a lack of votes keeps it from starting resources.
 */
export function staysOneCluster({ config, files, faults }: RunWithFiles): boolean {
  if (files === undefined) return true;
  const loose = new Set<NodeName>(
    config.nodes.map(({ name }) => name).filter((name) =>
      !files.every((file) => hasNode(file, name))
    ),
  );
  for (const { fault } of faults) {
    const isForgetting = fault.kind === "wipe" && (fault.what === "disk" || fault.what === "all");
    const isWrong = fault.kind === "reload" && files[fault.file]?.name !== config.name;
    if ((isForgetting || isWrong) && "node" in fault) loose.add(fault.node);
  }
  return files.every((file) => {
    const nodes = file.nodes.filter(({ name }) => loose.has(name));
    const votes = nodes.reduce((sum, node) => sum + node.votes, file.arbiter === null ? 0 : 1);
    return nodes.length === 0 || (votes * 2 <= totalVotesOf(file) && !isTwoNodeCluster(file));
  });
}

export const hasNode = ({ nodes }: ClusterConfig, name: NodeName): boolean =>
  nodes.some((node) => node.name === name);

/**
 * Describes the quorum configuration of `file`. If `than` is given, lists only the keys that differ
 * from it.
 */
export function describeQuorumConfig(
  file: ClusterConfig,
  than: ClusterConfig | null = null,
): string {
  const before = than === null ? {} : quorumDigestInput(than);
  const changed = Object.entries(quorumDigestInput(file)).filter(([key, value]) =>
    JSON.stringify(value) !== JSON.stringify(before[key])
  );
  return changed.length === 0
    ? "nothing of that"
    : changed.map(([key, value]) => `${key} ${JSON.stringify(value)}`).join(", ");
}
