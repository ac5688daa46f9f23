/** Vote counts and the quorum rule. */
import type { QuorumConfig } from "../../model/mod.ts";

export interface VoteCount {
  /**
   * The votes of this node and the other members of its partition, plus the arbiter's vote if this
   * node has it.
   */
  readonly here: number;
  /** The total of the configured votes, including the arbiter's. */
  readonly of: number;
  /**
   * Whether this node is the survivor of a two-node cluster. That is the case if its peer is dead,
   * has shut down, or has reported that it is cut off from the network.
   */
  readonly survivor: boolean;
}

/**
 * Quorum requires more than half of all votes, so at most one partition can have it. As an
 * exception, the surviving node of a two-node cluster has quorum (Corosync's `two_node`).
 */
export function hasQuorum({ here, of, survivor }: VoteCount): boolean {
  return here * 2 > of || survivor;
}

type Voters = Pick<QuorumConfig, "nodes" | "arbiter">;

/** The total of the nodes' votes, plus one for an arbiter. */
export const totalVotesOf = ({ nodes, arbiter }: Voters): number =>
  nodes.reduce((sum, { votes }) => sum + votes, arbiter === null ? 0 : 1);
