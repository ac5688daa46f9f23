/** Tells a split brain from the two copies of a resource with `overlap = true` during a move. */
import {
  type ClusterNodeState,
  type ClusterState,
  membersAllowedToOverlapInMove,
  type ResourceId,
  type Unit,
} from "../../../../model/mod.ts";
import { nodesWithActiveUnitMember } from "../input/resource_status.ts";
import type { ScheduleInput } from "../input/schedule_input.ts";

/**
 * True if a standalone resource or a group member is active on several nodes although it must not
 * be. The `overlap` setting lets a resource run on two nodes during a move, but only while the DC
 * has quorum.
 */
export function isWronglyActiveOnSeveralNodes(
  unit: Unit,
  nodes: readonly ClusterNodeState[],
  { config, quorum }: Pick<ClusterState, "config" | "quorum">,
): boolean {
  if (unit.clone !== null) return false;
  const twice = unit.members.filter((member) =>
    nodesWithActiveUnitMember({ ...unit, members: [member] }, nodes).length > 1
  );
  if (twice.length === 0) return false;
  const overlapping = quorum ? membersAllowedToOverlapInMove(unit, config) : [];
  return twice.some((member) => !overlapping.includes(member));
}

/** The resources that may run on two nodes now. After a split brain, every duplicate must stop. */
export const overlappingIn = (
  { units, config, kept, quorum }: ScheduleInput,
): ReadonlySet<ResourceId> =>
  new Set(
    units.filter(({ name }) => quorum && kept[name] === undefined)
      .flatMap((unit) => membersAllowedToOverlapInMove(unit, config)).map(({ id }) => id),
  );
