/**
 * A resource counts as stopped on a node only if there is evidence that it has stopped. Without
 * evidence, its state is unknown, and the scheduler does not start it on another node.
 */
import type { ResourceId } from "../names.ts";
import type { NodeState } from "./node_state.ts";
import type { ResourceReport } from "./report.ts";

export type ResourceStopEvidence =
  /** The node reported a completed probe or a verified stop. */
  | "reported"
  /** A fence device or an operator confirmed that the node is off. */
  | "fenced"
  /** The node's lease has expired, so the node was required to stop the resource. */
  | "leaseExpired"
  /**
   * The node cannot have run any resource. It is a witness, or it has never joined since it was
   * added to the cluster.
   */
  | "neverEligible"
  /**
   * The node is only assumed to have stopped its resources, after a timeout. This applies to:
   * - two-node clusters that have neither a third vote nor fencing;
   * - clusters with `no_quorum = "ignore"` or `"freeze"`;
   * - a node that `hb simulate` takes offline.
   */
  | "assumed";

/** Evidence that a node has stopped its resources, for a node that no longer sends reports. */
export interface AbsentNodeStopEvidence {
  readonly evidence: ResourceStopEvidence;
  /**
   * The resources and clone instances that `evidence` does not cover. They may still be running on
   * the node.
   */
  readonly except: readonly ResourceId[];
  /** Present if a power device or an administrator has confirmed that the node is off. */
  readonly isOff?: true;
}

interface NodeFacts {
  readonly standing: NodeState;
  readonly resources: Readonly<Record<ResourceId, ResourceReport>> | null;
  readonly departure?: AbsentNodeStopEvidence;
}

/** The evidence that the resource is stopped on the node, or null if it may be running. */
export function findResourceStopEvidence(
  node: NodeFacts,
  id: ResourceId,
): ResourceStopEvidence | null {
  const { standing, resources, departure } = node;
  if (standing === "witness") return "neverEligible";
  if (standing === "offline") return departure?.evidence ?? "assumed";
  if (standing === "unclean") return null;
  if (departure === undefined) return resources?.[id]?.state === "stopped" ? "reported" : null;
  const isExcepted = departure.except.some((each) => each === id || each.startsWith(`${id}:`));
  return isExcepted ? null : departure.evidence;
}
