/**
 * Assigns a group: the first member chooses a node, and the other members follow it. Source:
 * pcmk__group_assign.
 */
import type { NodeAssignmentScratchState } from "./assignment.ts";
import type { Group, SchedulerNode } from "../state/mod.ts";
import { recordAllocationScoreLines } from "./score_lines.ts";
import { assignPrimitive } from "./primitive.ts";
import {
  insertColocationSortedByDependent,
  insertColocationSortedByPrimary,
} from "./new_colocation.ts";
import { INFINITY } from "../../../model/mod.ts";

/**
 * Assigns each member of the group to a node. Returns the node of the first member that could be
 * placed. Returns null if no member could be placed, or if the group does not colocate its members.
 */
export function assignGroupMembersToNodes(
  a: NodeAssignmentScratchState,
  group: Group,
  preferred: SchedulerNode | null,
): SchedulerNode | null {
  if (!group.unassigned || group.assigning) return null;
  const [first] = group.children;
  if (first === undefined) {
    group.unassigned = false;
    return null;
  }
  group.assigning = true;
  group.role = first.role;
  moveColocationsToMembers(group);
  recordAllocationScoreLines(a, group, "pcmk__group_assign");
  let node: SchedulerNode | null = null;
  for (const member of group.children) {
    const its = assignPrimitive(a, member, preferred);
    node ??= its;
  }
  group.nextRole = first.nextRole;
  group.nextRoleBecause = first.nextRoleBecause;
  group.assigning = group.unassigned = false;
  group.assignedTo = node;
  return group.colocated ? node : null;
}

/**
 * Moves a group's colocations to its members:
 * - If the group depends on another resource, the first member gets the colocation. The other
 *   members follow the first.
 * - If another resource depends on the group, the last member gets the colocation.
 */
function moveColocationsToMembers(group: Group): void {
  const [first, ...others] = group.children;
  const last = group.children.at(-1);
  if (first === undefined || last === undefined) return;
  for (const colocation of group.thisWith) {
    insertColocationSortedByPrimary(first.thisWith, colocation);
  }
  // Normally each member follows the one before it. An unmanaged member cannot move, so it could
  // keep the members after it on the wrong node. Those members therefore get the group's mandatory
  // colocations too.
  let broken = !first.managed;
  for (const member of others) {
    if (broken) {
      for (const colocation of group.thisWith) {
        if (colocation.score >= INFINITY) {
          insertColocationSortedByPrimary(member.thisWith, colocation);
        }
      }
    } else if (!member.managed) {
      broken = true;
    }
  }
  group.thisWith.length = 0;
  for (const colocation of group.withThis) {
    insertColocationSortedByDependent(last.withThis, colocation);
  }
  group.withThis.length = 0;
}
