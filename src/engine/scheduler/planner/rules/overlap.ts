/**
 * A resource with `overlap = true` may run on two nodes while its group moves. A service that
 * starts slowly is then ready on the new node before the virtual IP arrives:
 *
 *     n1   vip, nginx ─────────────────── vip stops ──────────── nginx stops
 *     n2                nginx starts ─────────────── vip starts
 *
 * An instance that runs apart from the rest of its group is called a _copy_. Like Pacemaker, the
 * scheduler expects each resource on only one node, so this module hides the copies from it. The
 * scheduler then plans an ordinary move, and `overlap_move.ts` reorders the actions as shown above.
 */
import {
  type ClusterNodeState,
  membersAllowedToOverlapInMove,
  type NodeName,
  type ResourceConfig,
  type ResourceId,
  type Unit,
} from "../../../../model/mod.ts";
import { withResourcesAsStopped } from "./multiple_active.ts";
import { reloadOrRestartNeededFor } from "../input/reported_facts.ts";
import { lastActiveNodesOfUnit } from "../input/last_active.ts";
import {
  isActiveFailedOrChanging,
  nodesWithActiveUnitMember,
  resourceStatusOn,
} from "../input/resource_status.ts";
import type { ScheduleInput } from "../input/schedule_input.ts";

export interface ExtraInstanceDuringMove {
  readonly unit: Unit;
  readonly resource: ResourceId;
  readonly node: ClusterNodeState;
  /**
   * True if this instance runs without a failure and with the currently configured definition. The
   * same must be true, on this node, of all earlier group members with `overlap = true`.
   */
  readonly isGood: boolean;
}

/**
 * A group or standalone resource, with those of its members that may run on two nodes during a move
 * (`overlap = true`).
 */
export interface UnitAllowingMoveOverlap {
  readonly unit: Unit;
  readonly members: readonly ResourceConfig[];
}

/**
 * Returns the units that have members with `overlap = true`, which may run on two nodes during a
 * move. Returns an empty list without quorum.
 */
export const unitsAllowingMoveOverlap = (
  { units, config, kept, quorum }: ScheduleInput,
): readonly UnitAllowingMoveOverlap[] =>
  !quorum ? [] : units.flatMap((unit) => {
    const members = membersAllowedToOverlapInMove(unit, config);
    // Skip a group that is recovering from a split brain. It stays on one node. The other nodes
    // must stop all its members, even those with `overlap = true`.
    return members.length === 0 || kept[unit.name] !== undefined ? [] : [{ unit, members }];
  });

export const extraInstancesDuringMoves = (
  input: ScheduleInput,
  overlapping: readonly UnitAllowingMoveOverlap[],
): readonly ExtraInstanceDuringMove[] =>
  overlapping.flatMap(({ unit, members }) => {
    const bound = unit.members.filter((member) => !members.includes(member));
    const primaryNodes = nodesWithActiveUnitMember({ ...unit, members: bound }, input.nodes);
    // If the group's members without `overlap = true` run on several nodes, this is a split brain,
    // not a move. Return nothing, because the DC must first choose the node that keeps the group.
    if (primaryNodes.length > 1) return [];
    const primaryNode = primaryNodes[0] ?? primaryNodeOf(unit, input);
    return input.nodes.flatMap((node) =>
      members.filter((member) => {
        if (!isActiveFailedOrChanging(resourceStatusOn(node, member))) return false;
        const before = unit.members.slice(0, unit.members.indexOf(member));
        return node.name !== primaryNode ||
          before.some((one) => bound.includes(one) && resourceStatusOn(node, one).state !== "on");
      }).map((member) => ({
        unit,
        resource: member.id,
        node,
        isGood: members.slice(0, members.indexOf(member) + 1)
          .every(({ id }) => isGood(id, node, input)),
      }))
    );
  });

function isGood(id: ResourceId, node: ClusterNodeState, { definitions }: ScheduleInput): boolean {
  const report = node.resources?.[id];
  return report !== undefined && reloadOrRestartNeededFor(id, report, definitions) === "same" &&
    resourceStatusOn(node, { id }).state === "on";
}

/**
 * Chooses the node that counts as a group's location if only members with `overlap = true` are
 * running. It must be a node that runs such a member. The destination of the current move is
 * preferred, then the node on which the group last ran.
 */
function primaryNodeOf(
  unit: Unit,
  input: ScheduleInput,
): NodeName | undefined {
  const { nodes, targets } = input;
  const activeNodes = nodesWithActiveUnitMember(unit, nodes);
  const target = targets.find((one) => one.unit === unit.name);
  const last = lastActiveNodesOfUnit(unit, input);
  return activeNodes.find((name) => target?.nodes.has(name)) ??
    activeNodes.find((name) => last.includes(name)) ?? activeNodes[0];
}

/**
 * Hides the second copy of each resource that may run on two nodes during a move (`overlap =
 * true`). The returned input shows those copies as stopped.
 */
export function withExtraInstancesAsStopped(
  input: ScheduleInput,
  copies: readonly ExtraInstanceDuringMove[],
): ScheduleInput {
  if (copies.length === 0) return input;
  const nodes = input.nodes.map((node) =>
    withResourcesAsStopped(node, copies.flatMap((copy) => copy.node === node ? copy.resource : []))
  );
  return { ...input, nodes };
}
