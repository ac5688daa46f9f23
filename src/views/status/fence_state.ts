/** Fencing state derived from a snapshot: unclean nodes, failed attempts and failed devices. */
import type { FenceAttempt, NodeName } from "../../model/mod.ts";
import type { ClusterStatusSnapshot, FenceDeviceView, NodeView } from "../../engine/node/mod.ts";
import { isNodeUp } from "./queries.ts";

/**
 * Returns the reason why a node is unclean, or null if it is not. Even a reachable node can be
 * unclean, after a failed stop.
 */
export function uncleanReasonOf(node: NodeView, { fencing }: ClusterStatusSnapshot): string | null {
  const wanted = fencing.pending.find((one) => one.node === node.name && one.action !== "on");
  // Look for a fencing attempt in progress. On any node but the DC, this is the only sign that a
  // reachable node is unclean.
  const begun = fencing.history.find(({ target, state, action }) =>
    target === node.name && state === "underWay" && (action === "off" || action === "reboot")
  );
  const silent = node.standing === "unclean" ? "it is unreachable" : null;
  return node.unclean ?? wanted?.because ?? begun?.because ?? silent;
}

/**
 * True if the node sends no heartbeats and has not been fenced. It may still be running behind a
 * network partition.
 */
export const isNodeSilentAndNotFenced = ({ because, stopEvidence }: NodeView): boolean =>
  because === "silent" && stopEvidence !== "fenced";

/** False if the node is known to be running. No warning then suggests `hb fence confirm` for it. */
export const mayBeOff = ({ because, stillAnswers, hb }: NodeView): boolean =>
  because !== "self" && because !== "heard" && !stillAnswers && hb?.understood !== false;

/** Describes the latest failure to fence the node. Null if there is none. */
export function describeLastFenceFailure(
  node: NodeName,
  { fencing }: ClusterStatusSnapshot,
): string | null {
  const pendingProblem = fencing.pending.find((one) => one.node === node)?.problem ?? null;
  if (pendingProblem !== null) return pendingProblem;
  const last = fencing.history.find(({ target, state }) => target === node && state !== "underWay");
  return last?.state === "failed" ? `${last.device} on ${last.by}: ${last.why}` : null;
}

/**
 * Returns the failed fencing attempts that are unresolved. A failure is resolved once a later
 * attempt has succeeded. It is also resolved if the target node is no longer unclean and its hb
 * daemon has since stopped or restarted.
 */
export function unresolvedFenceFailures(snapshot: ClusterStatusSnapshot): readonly FenceAttempt[] {
  const { history } = snapshot.fencing;
  return history.filter((attempt, index) => {
    if (attempt.state !== "failed") return false;
    const isResolved = history.slice(0, index).some(({ target, state, action }) =>
      target === attempt.target && state === "done" && action !== "status"
    );
    const target = snapshot.nodes.find(({ name }) => name === attempt.target);
    return !isResolved && target !== undefined && mayStillRun(target, attempt, snapshot);
  });
}

function mayStillRun(
  target: NodeView,
  { generation }: FenceAttempt,
  snapshot: ClusterStatusSnapshot,
): boolean {
  if (uncleanReasonOf(target, snapshot) !== null) return true;
  return isNodeUp(target) && (target.generation ?? 0) <= generation;
}

/** Returns the nodes on which the device's monitor fails, each with the reason. */
export const fenceDeviceMonitorFailuresOf = ({ on }: FenceDeviceView): FenceDeviceView["on"] =>
  on.filter(({ state }) => state === "failed");
