/** Votes, and when they are a quorum. */
import type { QuorumConfig } from "../../model/mod.ts";

export interface Votes {
  /** The votes of this node, of its members, and of the arbiter while this node has it. */
  readonly here: number;
  /** All configured votes, with the arbiter's. */
  readonly of: number;
  /** Of two nodes (`isPair`) this one is left: the other is silent for deadtime, has left, or is isolated. */
  readonly survivor: boolean;
}

/**
 * More than half of all votes, or the one that is left of two nodes (corosync: two_node). Two
 * partitions can never both have more than half.
 */
export function hasQuorum({ here, of, survivor }: Votes): boolean {
  return here * 2 > of || survivor;
}

type Voters = Pick<QuorumConfig, "nodes" | "arbiter">;

/** All votes: those of the nodes, and one of the arbiter. */
export const votesOf = ({ nodes, arbiter }: Voters): number =>
  nodes.reduce((sum, { votes }) => sum + votes, arbiter === null ? 0 : 1);
