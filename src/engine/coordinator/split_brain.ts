/** Chooses the node that keeps a unit after a split brain. */
import { assert } from "../../base/mod.ts";
import type { Millis, NodeName, ResourceReport, Unit } from "../../model/mod.ts";

export interface SplitBrainWinnerCandidate {
  readonly node: NodeName;
  /** The node has no access to shared storage, because it has not been unfenced. */
  readonly lacksStorage?: boolean;
  /** True if the node is in standby, so it would have to stop the resources anyway. */
  readonly inStandby: boolean;
  readonly resources: Readonly<Record<string, ResourceReport>>;
  /**
   * The time since the node was last disconnected, or null if it never was. A node is disconnected
   * if all its links are down, or if too few nodes receive its heartbeats.
   */
  readonly cutOffFor: Millis | null;
}

export interface SplitBrainWinner {
  readonly node: NodeName;
  /**
   * A description of the rule that chose this node as the winner. It becomes part of a log message.
   */
  readonly rule: string;
  /**
   * The duration of the split brain: how long the resources have been active on two or more nodes.
   */
  readonly together: Millis;
}

/**
 * Chooses the node that keeps a resource, group or clone after a split brain. The preferences are,
 * in order:
 * 1. A node that is not in standby and not cut off from its storage by fencing. The resources would
 *    have to leave any other node immediately.
 * 2. The node that runs more of the resources, and is not about to stop them.
 * 3. A node that stayed connected. It either kept serving its clients or took over legitimately.
 * 4. The node that has run the resources longer, because it has the sessions and the data.
 * 5. The first node in the configuration.
 *
 * @param copies the candidate nodes, at least two, in configuration order.
 */
export function chooseSplitBrainWinner(
  unit: Unit,
  copies: readonly SplitBrainWinnerCandidate[],
): SplitBrainWinner {
  const together = overlapDurationOf(unit, copies);
  const judged = copies.map((copy) => ({
    node: copy.node,
    lacksStorage: copy.lacksStorage === true,
    inStandby: copy.inStandby,
    started:
      unit.members.filter(({ id }) =>
        copy.resources[id]?.state === "started" && !copy.resources[id].interrupted
      ).length,
    cutOff: copy.cutOffFor !== null && copy.cutOffFor <= together,
    heldFor: activeDurationOf(unit, copy),
  }));
  const ranked = [...judged].sort((one, other) =>
    Number(one.lacksStorage) - Number(other.lacksStorage) ||
    Number(one.inStandby) - Number(other.inStandby) || other.started - one.started ||
    Number(one.cutOff) - Number(other.cutOff) ||
    other.heldFor - one.heldFor
  );
  const [first, second] = ranked;
  assert(first !== undefined && second !== undefined, "one of several holders is to be chosen");
  const rule = first.lacksStorage !== second.lacksStorage
    ? `${second.node} is not unfenced`
    : first.inStandby !== second.inStandby
    ? `${second.node} is in standby`
    : first.started !== second.started
    ? "it runs more of the group's resources"
    : first.cutOff !== second.cutOff
    ? `${second.node} was disconnected`
    : first.heldFor !== second.heldFor
    ? "it has been active longer"
    : "it comes first in the configuration";
  return { node: first.node, rule, together };
}

function activeDurationOf(unit: Unit, { resources }: SplitBrainWinnerCandidate): Millis {
  return Math.max(0, ...unit.members.map(({ id }) => resources[id]?.startedFor ?? 0));
}

function overlapDurationOf(unit: Unit, copies: readonly SplitBrainWinnerCandidate[]): Millis {
  const [, second = 0] = copies.map((copy) => activeDurationOf(unit, copy)).sort((a, b) => b - a);
  return second;
}
