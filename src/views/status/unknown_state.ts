/**
 * Detects the situations in which this node cannot know the state of other nodes. Commands use this
 * to avoid presenting an unconfirmed result as fact.
 */
import type { NodeName } from "../../model/mod.ts";
import type { ClusterStatusSnapshot, NodeView, ResourceView } from "../../engine/node/mod.ts";
import { joinWithAnd } from "./format.ts";
import { isNodeUp } from "./queries.ts";

/**
 * If this node has no quorum, returns a message that the state of the other nodes is unknown.
 * Returns null if it has quorum, or if no-quorum-policy is `ignore`.
 */
export const describeMissingQuorum = (
  { node, quorum, properties }: ClusterStatusSnapshot,
): string | null =>
  quorum.held || properties["no-quorum-policy"] === "ignore"
    ? null
    : `${node} has no quorum, so the state of the other nodes is unknown`;

/**
 * Returns the nodes that might be running one of the given resources, but for which hb has no
 * current information.
 */
export const nodesWithUnknownResourceState = (
  resources: readonly ResourceView[],
  { nodes }: ClusterStatusSnapshot,
): readonly NodeName[] =>
  nodes.filter((node) => {
    if (node.witness) return false;
    if (isNodeUp(node)) {
      return node.state === "joining" &&
        resources.some(({ on }) => on.every((one) => one.node !== node.name));
    }
    return node.standing !== "offline" || resources.some(({ id }) => node.mayRun?.includes(id));
  }).map(({ name }) => name);

/**
 * True if the node is known to run no resources. Either it is confirmed to be powered off, or it
 * was added to the cluster and has not started yet.
 */
export const isKnownToRunNoResources = ({ stopEvidence, witness }: NodeView): boolean =>
  stopEvidence === "fenced" || (stopEvidence === "neverEligible" && !witness);

/**
 * Returns a message about unreachable nodes that may still be running resources. Returns null if
 * there are no such nodes, or if a majority, fencing or an arbiter protects the cluster.
 */
export function describePossibleSplitBrain(
  { nodes, quorum, fencing, arbiter }: ClusterStatusSnapshot,
): string | null {
  const isProtected = quorum.votes * 2 > quorum.of || fencing.enabled || arbiter !== null;
  const lost = nodes.filter((node) =>
    !isNodeUp(node) && node.because !== "left" && !isKnownToRunNoResources(node)
  );
  return isProtected || lost.length === 0
    ? null
    : `the state of ${
      joinWithAnd(lost.map(({ name }) => name))
    } is unknown (unreachable and not fenced)`;
}
