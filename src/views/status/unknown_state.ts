/** Explains which results of a command this node cannot know. */
import type { NodeName } from "../../model/mod.ts";
import type { NodeView, ResourceView, Snapshot } from "../../engine/node/mod.ts";
import { joinWithAnd } from "./format.ts";
import { isUp } from "./queries.ts";

/**
 * Explains that the other nodes' state is unknown without quorum. Null if this partition manages
 * resources.
 */
export const describeMissingQuorum = ({ node, quorum, properties }: Snapshot): string | null =>
  quorum.held || properties["no-quorum-policy"] === "ignore"
    ? null
    : `${node} has no quorum, so the state of the other nodes is unknown`;

/** The nodes that may run one of the resources although no current report shows it. */
export const unconfirmedNodes = (
  resources: readonly ResourceView[],
  { nodes }: Snapshot,
): readonly NodeName[] =>
  nodes.filter((node) => {
    if (node.witness) return false;
    if (isUp(node)) {
      return node.state === "joining" &&
        resources.some(({ on }) => on.every((one) => one.node !== node.name));
    }
    return node.standing !== "offline" || resources.some(({ id }) => node.mayRun?.includes(id));
  }).map(({ name }) => name);

/** The node is confirmed off, or was added and has not started yet. */
export const cannotBeRunning = ({ stopEvidence, witness }: NodeView): boolean =>
  stopEvidence === "fenced" || (stopEvidence === "neverEligible" && !witness);

/** Without a majority or fencing, an unreachable node may be running a partition of its own. */
export function possibleSplitBrain({ nodes, quorum, fencing, arbiter }: Snapshot): string | null {
  const isProtected = quorum.votes * 2 > quorum.of || fencing.enabled || arbiter !== null;
  const lost = nodes.filter((node) =>
    !isUp(node) && node.because !== "left" && !cannotBeRunning(node)
  );
  return isProtected || lost.length === 0
    ? null
    : `the state of ${
      joinWithAnd(lost.map(({ name }) => name))
    } is unknown (unreachable and not fenced)`;
}
