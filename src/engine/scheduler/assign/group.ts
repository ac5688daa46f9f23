/** Groups: the first member gets its node, and the others follow. Source: pcmk__group_assign. */
import type { Assignment } from "./assignment.ts";
import type { Group, SchedulerNode } from "../state/mod.ts";
import { showScores } from "./score_lines.ts";
import { assignPrimitive } from "./primitive.ts";
import { addThisWith, addWithThis } from "./new_colocation.ts";
import { INFINITY } from "../../../model/mod.ts";

/** The node of the first member that gets one. null: none, or members need not be together. */
export function assignGroup(
  a: Assignment,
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
  handDown(group);
  showScores(a, group, "pcmk__group_assign");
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
 * Hands the group's colocations down. The first member takes those in which the group is the
 * dependent, for the others follow it. The last member takes those in which it is the primary.
 */
function handDown(group: Group): void {
  const [first, ...others] = group.children;
  const last = group.children.at(-1);
  if (first === undefined || last === undefined) return;
  for (const colocation of group.thisWith) addThisWith(first.thisWith, colocation);
  // A member that is not managed stays where it is. Members after it would follow that one.
  let broken = !first.managed;
  for (const member of others) {
    if (broken) {
      for (const colocation of group.thisWith) {
        if (colocation.score >= INFINITY) addThisWith(member.thisWith, colocation);
      }
    } else if (!member.managed) {
      broken = true;
    }
  }
  group.thisWith.length = 0;
  for (const colocation of group.withThis) addWithThis(last.withThis, colocation);
  group.withThis.length = 0;
}
