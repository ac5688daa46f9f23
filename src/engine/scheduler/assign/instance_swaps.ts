/**
 * Keeps the instances of an anonymous clone on their current nodes. The instances are
 * interchangeable. So if instance A runs on the node that was assigned to instance B, A and B swap
 * their assignments.
 *
 * Pacemaker would instead move the instances, one per transition. In hb those moves would never
 * end, because hb computes a new plan after every action.
 */
import { type Clone, type Primitive, primitivesOf, type WorkingSet } from "../state/mod.ts";

export function avoidInstanceSwaps(working: WorkingSet): void {
  for (const resource of working.resources) {
    if (resource.kind === "clone" && !resource.promotable) keepInPlace(resource);
  }
}

/** A promotable clone needs this before its roles are chosen, or its primary loses its score. */
export function keepInPlace({ children, promotable }: Clone): void {
  for (const one of children) {
    const [first] = primitivesOf(one);
    if (first === undefined || first.unique) return;
    const [here] = first.runningOn;
    if (here === undefined || first.assignedTo === here) continue;
    const other = children.find((each) => {
      const [member] = primitivesOf(each);
      return member?.assignedTo === here && !member.runningOn.includes(here);
    });
    if (other === undefined) continue;
    const [mine, theirs] = [primitivesOf(one), primitivesOf(other)];
    mine.forEach((member, index) => {
      const peer = theirs[index] as Primitive;
      exchange(member, peer);
      if (promotable) exchangeScores(member, peer);
    });
  }
}

function exchangeScores(one: Primitive, other: Primitive): void {
  [one.allowed, other.allowed] = [other.allowed, one.allowed];
  other.parts?.push(...one.parts?.splice(0, Infinity, ...other.parts.splice(0)) ?? []);
}

function exchange(one: Primitive, other: Primitive): void {
  const { assignedTo, nextRole, nextRoleBecause, unassigned } = one;
  one.assignedTo = other.assignedTo;
  one.nextRole = other.nextRole;
  one.nextRoleBecause = other.nextRoleBecause;
  one.unassigned = other.unassigned;
  Object.assign(other, { assignedTo, nextRole, nextRoleBecause, unassigned });
  for (const [each, replaced] of [[one, other], [other, one]] as const) {
    const list = each.assignedTo?.assigned;
    const at = list?.indexOf(replaced) ?? -1;
    if (one.assignedTo !== other.assignedTo && at >= 0) list?.splice(at, 1, each);
  }
}
