/**
 * Applies colocation constraints. A colocation places a dependent resource relative to a primary
 * resource. Once the primary has a node, this module adjusts the dependent's node scores or
 * promotion score. Source: Pacemaker's method `apply_coloc_score`.
 */
import {
  copyNodeScores,
  hasEligibleNode,
  haveSameAttributeValue,
  type NodeAssignmentScratchState,
  recordColocationScoreChanges,
  replaceNodeScores,
} from "./assignment.ts";
import {
  type ChildResource,
  type Clone,
  type Colocation,
  type Group,
  highestRoleOf,
  isResourceOrChildBlocked,
  type Primitive,
  primitivesOf,
  type Resource,
  type SchedulerNode,
  SCORE_NOT_ALLOWED,
  soleNodeOfResource,
} from "../state/mod.ts";
import { addScores, INFINITY } from "../../../model/mod.ts";
import { whatColocationCanStillAffect } from "./new_colocation.ts";
import { findCompatibleCloneInstance } from "./compatible_instance.ts";
import { assignPrimitiveOrStop } from "./finish_assignment.ts";

/**
 * Applies a colocation that places `dependent` relative to `primary`, by changing the dependent's
 * scores. Either resource may be a member or instance of the group or clone that the constraint
 * names.
 */
export function applyColocationScores(
  a: NodeAssignmentScratchState,
  dependent: ChildResource,
  primary: Resource,
  colocation: Colocation,
): void {
  if (dependent.kind === "group") return applyToGroup(a, dependent, primary, colocation);
  const before = dependent.allowed.scores;
  const copy = dependent.parts === null ? before : before.slice();
  applyToPrimitive(a, dependent, primary, colocation);
  recordColocationScoreChanges(a, dependent, copy, colocation);
}

/**
 * Applies a colocation that places a group relative to another resource. If the group's members
 * must run together, only the first member's scores change, because the other members follow it.
 */
function applyToGroup(
  a: NodeAssignmentScratchState,
  group: Group,
  primary: Resource,
  colocation: Colocation,
): void {
  const [first] = group.children;
  if (first === undefined) return;
  if (group.colocated) return applyColocationScores(a, first, primary, colocation);
  if (colocation.score >= INFINITY) return;
  for (const member of group.children) applyColocationScores(a, member, primary, colocation);
}

function applyToPrimitive(
  a: NodeAssignmentScratchState,
  dependent: Primitive,
  primary: Resource,
  colocation: Colocation,
): void {
  switch (primary.kind) {
    case "primitive":
      return applyWithPrimitive(a, dependent, primary, colocation);
    case "group":
      return applyWithGroup(a, dependent, primary, colocation);
    case "clone":
      return applyWithClone(a, dependent, primary, colocation);
  }
}

function applyWithPrimitive(
  a: NodeAssignmentScratchState,
  dependent: Primitive,
  primary: Primitive,
  colocation: Colocation,
): void {
  switch (whatColocationCanStillAffect(dependent, primary, colocation, false)) {
    case "nothing":
      return;
    case "location":
      return applyToScores(a, dependent, primary.assignedTo, colocation);
    case "role":
      return applyToPriority(a, dependent, primary, colocation);
  }
}

/**
 * Applies a colocation of a resource with a group. A mandatory colocation requires the whole group
 * to run, so it is applied to the group's last member.
 */
function applyWithGroup(
  a: NodeAssignmentScratchState,
  dependent: Primitive,
  group: Group,
  colocation: Colocation,
): void {
  if (group.unassigned) return;
  const mandatory = colocation.score >= INFINITY;
  if (group.colocated) {
    const member = mandatory ? group.children.at(-1) : group.children[0];
    if (member !== undefined) applyWithPrimitive(a, dependent, member, colocation);
  } else if (!mandatory) {
    for (const member of group.children) applyWithPrimitive(a, dependent, member, colocation);
  }
}

function applyToScores(
  a: NodeAssignmentScratchState,
  dependent: Primitive,
  place: SchedulerNode | null,
  { score, nodeAttribute }: Colocation,
): void {
  if (place === null && score < 0) return;
  const scores = copyNodeScores(a, dependent.allowed.scores);
  for (const node of a.working.nodes) {
    const old = scores[node.index] as number;
    if (old === SCORE_NOT_ALLOWED) continue;
    if (place === null) {
      scores[node.index] = addScores(-score, old);
    } else if (haveSameAttributeValue(a, nodeAttribute, place, node)) {
      // This node satisfies the colocation. Add the score if the colocation is optional. A
      // mandatory colocation instead bans all other nodes, in the next branch.
      if (score < INFINITY) scores[node.index] = addScores(score, old);
    } else if (score >= INFINITY) {
      scores[node.index] = addScores(-score, old);
    }
  }
  // An optional colocation never keeps a resource from running.
  const mandatory = Math.abs(score) >= INFINITY;
  if (mandatory || hasEligibleNode(a, scores)) replaceNodeScores(dependent, scores);
}

/**
 * Applies a colocation to the promotion score of the dependent resource. During role selection, the
 * scheduler stores that score in the resource's `priority` field.
 */
function applyToPriority(
  a: NodeAssignmentScratchState,
  dependent: Primitive,
  primary: Primitive,
  { score, nodeAttribute, dependentRole, primaryRole }: Colocation,
): void {
  if (primary.assignedTo === null || dependent.assignedTo === null) return;
  if (!haveSameAttributeValue(a, nodeAttribute, dependent.assignedTo, primary.assignedTo)) {
    if (score >= INFINITY && dependentRole === "promoted") dependent.priority = -INFINITY;
    return;
  }
  if (primaryRole !== null && primaryRole !== primary.nextRole) return;
  const sign = dependentRole === "unpromoted" ? -1 : 1;
  dependent.priority = addScores(sign * score, dependent.priority);
}

function applyWithClone(
  a: NodeAssignmentScratchState,
  dependent: Primitive,
  clone: Clone,
  colocation: Colocation,
): void {
  if (clone.unassigned) return;
  if (clone.promotable && colocation.primaryRole !== null) {
    if (dependent.unassigned) return applyWithPromotable(a, dependent, clone, colocation);
    if (colocation.dependentRole === "promoted") {
      return applyPromotablePriority(a, dependent, clone, colocation);
    }
  }
  const isApart = colocation.score < 0 && a.working.input.ensureConvergence === true;
  if (isInterleaved(colocation) && !isApart) {
    return applyInterleaved(a, dependent, clone, colocation);
  }
  if (colocation.score >= INFINITY) {
    const usable = clone.children.filter((child) => !isResourceOrChildBlocked(child));
    return restrictToNodesOf(a, dependent, usable, false);
  }
  for (const child of clone.children) applyToPrimitive(a, dependent, child, colocation);
}

/**
 * Whether the dependent clone is interleaved, so that each instance pairs with one instance of the
 * primary.
 */
function isInterleaved({ dependent, primary }: Colocation): boolean {
  return dependent.kind === "clone" && dependent.meta.interleave &&
    copiesPerNode(dependent) === copiesPerNode(primary);
}

const copiesPerNode = (resource: Resource): number =>
  resource.kind === "clone" ? resource.meta.cloneNodeMax : 1;

function applyInterleaved(
  a: NodeAssignmentScratchState,
  dependent: Primitive,
  clone: Clone,
  colocation: Colocation,
): void {
  const instance = findCompatibleCloneInstance(a.working, dependent, clone, null, "next");
  if (instance !== null) return applyToPrimitive(a, dependent, instance, colocation);
  if (colocation.score >= INFINITY) assignPrimitiveOrStop(a, dependent, null, true);
}

/**
 * Restricts the dependent resource of a colocation to the nodes to which the given clone instances
 * are assigned. If `merged` is true, each instance's score on its node is added to the dependent's
 * score there.
 */
function restrictToNodesOf(
  a: NodeAssignmentScratchState,
  dependent: Primitive,
  instances: readonly ChildResource[],
  merged: boolean,
): void {
  const found = new Map<number, number>();
  for (const instance of [...instances].reverse()) {
    const place = soleNodeOfResource(instance, "next");
    if (place === null || found.has(place.index)) continue;
    found.set(place.index, assignedScoreOf(a, instance));
  }
  const { scores } = dependent.allowed;
  for (let node = 0; node < scores.length; node += 1) {
    const theirs = found.get(node);
    const old = scores[node] as number;
    if (theirs === undefined) {
      if (old !== SCORE_NOT_ALLOWED) scores[node] = -INFINITY;
    } else if (old === SCORE_NOT_ALLOWED) {
      scores[node] = -INFINITY;
    } else if (merged) {
      scores[node] = addScores(old, theirs);
    }
  }
}

/**
 * Returns the clone instance's score on its assigned node. For a cloned group, this is the score of
 * its first assigned member.
 */
function assignedScoreOf(a: NodeAssignmentScratchState, instance: ChildResource): number {
  const placed = primitivesOf(instance).find(({ assignedTo }) => assignedTo !== null);
  return placed === undefined ? 0 : a.assignedScore[placed.index] as number;
}

/**
 * Applies a colocation with a promotable clone. The dependent resource is placed only relative to
 * the instances that will have the role named in the constraint, such as promoted.
 */
function applyWithPromotable(
  a: NodeAssignmentScratchState,
  dependent: Primitive,
  clone: Clone,
  { score, nodeAttribute, dependentRole, primaryRole }: Colocation,
): void {
  const { scores } = dependent.allowed;
  const meant: ChildResource[] = [];
  for (const instance of clone.children) {
    const place = soleNodeOfResource(instance, "next");
    if (place === null || highestRoleOf(instance, "next") !== primaryRole) continue;
    meant.push(instance);
    if (score >= INFINITY) continue;
    for (const node of a.working.nodes) {
      const old = scores[node.index] as number;
      if (old === SCORE_NOT_ALLOWED || !haveSameAttributeValue(a, nodeAttribute, place, node)) {
        continue;
      }
      scores[node.index] = addScores(old, score);
    }
  }
  // If both sides of the colocation are promoted roles, it restricts only where the dependent clone
  // is promoted. Do not ban any node, because the dependent's unpromoted instances may run
  // anywhere.
  if (dependentRole === "promoted" && primaryRole === "promoted") return;
  if (score >= INFINITY) restrictToNodesOf(a, dependent, meant, true);
}

function applyPromotablePriority(
  a: NodeAssignmentScratchState,
  dependent: Primitive,
  clone: Clone,
  { score, primaryRole }: Colocation,
): void {
  const instance = findCompatibleCloneInstance(a.working, dependent, clone, primaryRole, "next");
  if (instance !== null) {
    dependent.priority = addScores(dependent.priority, score);
  } else if (score >= INFINITY) {
    dependent.priority = -INFINITY;
  }
}
