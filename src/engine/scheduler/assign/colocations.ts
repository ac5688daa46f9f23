/** Unpacks colocation constraints, including those with resource sets (pcmk__unpack_colocation). */
import { findConstraintResource, type Resource, type WorkingSet } from "../state/mod.ts";
import {
  type ColocationConstraint,
  type ColocationSetConstraint,
  type ConstraintResourceSet,
  INFINITY,
} from "../../../model/mod.ts";
import { addColocationToResources } from "./new_colocation.ts";

export function unpackColocations(working: WorkingSet): void {
  for (const constraint of working.input.constraints.colocations) unpackPlain(working, constraint);
  for (const constraint of working.input.constraints.colocationSets) {
    unpackSets(working, constraint);
  }
}

function unpackPlain(working: WorkingSet, constraint: ColocationConstraint): void {
  const dependent = findConstraintResource(working, constraint.resource);
  const primary = findConstraintResource(working, constraint.with);
  if (dependent === null || primary === null) return;
  addColocationToResources(working, {
    id: constraint.id,
    dependent,
    primary,
    dependentRole: constraint.resourceRole,
    primaryRole: constraint.withRole,
    score: constraint.score,
    nodeAttribute: constraint.nodeAttribute,
    influence: constraint.influence,
  });
}

/**
 * Expands a constraint with resource sets into pairwise colocations. It colocates the members
 * within each sequential set, and each set with the next set. If a set names an unknown resource,
 * its remaining members are skipped.
 */
function unpackSets(working: WorkingSet, constraint: ColocationSetConstraint): void {
  let last: ConstraintResourceSet | null = null;
  for (const set of constraint.sets) {
    if (set.sequential) unpackSet(working, constraint, set);
    if (last !== null) relateSets(working, constraint, last, set);
    last = set;
  }
}

function unpackSet(
  working: WorkingSet,
  constraint: ColocationSetConstraint,
  set: ConstraintResourceSet,
): void {
  const { id, role } = set;
  const { influence } = constraint;
  const score = set.score ?? constraint.score;
  const earlier: Resource[] = [];
  for (const member of set.resources) {
    const dependent = findConstraintResource(working, member);
    if (dependent === null) return;
    // With a positive score, colocate each member with the previous one only. An anti-colocation is
    // not transitive, so it must be applied to every earlier member.
    for (const primary of score > 0 ? earlier.slice(-1) : earlier) {
      const roles = { dependentRole: role, primaryRole: role };
      addColocationToResources(working, { id, dependent, primary, ...roles, score, influence });
    }
    earlier.push(dependent);
  }
}

/**
 * Colocates the members of the set `dependents` with those of the set `primaries`. If `dependents`
 * is sequential, only its first member is colocated. If `primaries` is sequential, only its last
 * member is used.
 */
function relateSets(
  working: WorkingSet,
  { id, score, influence }: ColocationSetConstraint,
  dependents: ConstraintResourceSet,
  primaries: ConstraintResourceSet,
): void {
  const roles = { dependentRole: dependents.role, primaryRole: primaries.role };
  const from = dependents.sequential ? dependents.resources.slice(0, 1) : dependents.resources;
  const to = primaries.sequential ? primaries.resources.slice(-1) : primaries.resources;
  for (const one of from) {
    const dependent = findConstraintResource(working, one);
    if (dependent === null) return;
    for (const other of to) {
      const primary = findConstraintResource(working, other);
      if (primary === null) return;
      addColocationToResources(working, { id, dependent, primary, ...roles, score, influence });
    }
  }
}

/** Colocates each group member with the previous member. */
export function colocateGroupMembers(working: WorkingSet): void {
  for (const group of working.byId.values()) {
    if (group.kind !== "group" || !group.colocated) continue;
    group.children.forEach((dependent, index) => {
      const primary = group.children[index - 1];
      if (primary === undefined) return;
      const id = `group ${group.id}`;
      addColocationToResources(working, { id, dependent, primary, score: INFINITY, inGroup: true });
    });
  }
}
