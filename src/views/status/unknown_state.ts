/**
 * Detects the situations in which this node cannot know the state of other nodes. Commands use this
 * to avoid presenting an unconfirmed result as fact.
 */
import type { NodeName } from "../../model/mod.ts";
import type {
  ClusterStatusSnapshot,
  NodeView,
  ResourceStatusOnNode,
  ResourceView,
} from "../../engine/node/mod.ts";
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

/**
 * Explains why a resource may be running although no node reports it as active. Returns null if the
 * resource is known to be stopped.
 */
export function explainUnknownResourceState(
  { id, on }: ResourceView,
  { fencing, phase, nodes, quorum }: ClusterStatusSnapshot,
): string | null {
  // Find the nodes that may still run the resource. With quorum, these are the unclean nodes,
  // and those whose timeout is no proof. Without quorum, they are all unreachable nodes.
  const silent = nodes.filter((node) =>
    !node.witness && !isKnownToRunNoResources(node) &&
    (quorum.held
      ? node.standing === "unclean" || (node.state === "silent" && node.mayRun?.includes(id))
      : ["silent", "unseen"].includes(node.because))
  );
  if (silent.length > 0 && phase !== "starting") {
    const obstacle = quorum.held && fencing.enabled ? "must be fenced" : "cannot be reached";
    return `unknown: ${
      joinWithAnd(silent.map(({ name }) => name))
    } may be running it and ${obstacle}`;
  }
  const isReported = phase !== "starting" && nodes.every((node) => hasReported(node, on));
  return isReported ? null : "not known yet";
}

/**
 * True if no report on the resource is outstanding from this node. That is the case if:
 * - the node has reported the resource's state;
 * - the node is not up, or is a witness; or
 * - the node has a different cluster.toml, which may lack the resource.
 */
export const hasReported = (node: NodeView, on: readonly ResourceStatusOnNode[]): boolean =>
  !isNodeUp(node) || node.witness || node.sameConfig === false ||
  on.some((here) => here.node === node.name && here.state !== "unknown");
