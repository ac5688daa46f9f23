/** Predicts whether the cluster keeps quorum if some nodes are stopped. */
import type { ClusterStatusSnapshot, NodeView } from "../../engine/node/mod.ts";

/** True if `remaining` keep quorum after the other nodes have shut down cleanly. */
export function wouldKeepQuorum(
  remaining: readonly NodeView[],
  { nodes, quorum, arbiter }: ClusterStatusSnapshot,
): boolean {
  const votes = remaining.reduce((sum, one) => sum + one.votes, arbiter === null ? 0 : 1);
  const isPair = nodes.length === 2 && quorum.of === 2 && votes === 1;
  return isPair || votes * 2 > quorum.of;
}
