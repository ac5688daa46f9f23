/** Builds test configurations with different votes. */
import type { ClusterConfig } from "../../../../src/model/mod.ts";
import { clusterConfig, ETCD_ARBITER } from "../../../support/cluster_config.ts";

/** A configuration whose nodes have the given votes, with an optional arbiter. */
export function configWithVotes(
  votes: readonly number[],
  arbiter: boolean = false,
  more: Partial<ClusterConfig> = {},
): ClusterConfig {
  const config = clusterConfig({ nodes: votes.length });
  const nodes = config.nodes.map((node, index) => ({ ...node, votes: votes[index] ?? 1 }));
  return { ...config, nodes, arbiter: arbiter ? ETCD_ARBITER : null, ...more };
}
