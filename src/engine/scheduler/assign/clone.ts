/** Distributes a clone's instances over the nodes. Source: pcmk__clone_allocate. */
import { keepInPlace } from "./instance_swaps.ts";
import {
  copyNodeScores,
  type NodeAssignmentScratchState,
  replaceNodeScores,
} from "./assignment.ts";
import {
  addScoreOnAllNodes,
  childrenOf,
  type ChildResource,
  type Clone,
  currentNodeOf,
  type Group,
  type Primitive,
  type SchedulerNode,
  SCORE_NOT_ALLOWED,
  soleNodeOfResource,
} from "../state/mod.ts";
import { addPromotionScores } from "./promotion_score.ts";
import { assignResource } from "./assign.ts";
import { addColocationDependentScores } from "./colocated_scores.ts";
import { recordAllocationScoreLines } from "./score_lines.ts";
import { sortCloneInstances } from "./instance_order.ts";
import { chooseInstanceRoles } from "./promotion.ts";
import { INFINITY } from "../../../model/mod.ts";
import { undoAssignment } from "./finish_assignment.ts";
import {
  dependentInfluencesPrimary,
  insertColocationSortedByDependent,
  insertColocationSortedByPrimary,
} from "./new_colocation.ts";

export function assignClone(
  a: NodeAssignmentScratchState,
  clone: Clone,
  preferred: SchedulerNode | null,
): void {
  if (!clone.unassigned || clone.assigning) return;
  if (clone.promotable) addPromotionScores(a, clone);
  clone.assigning = true;
  for (const { primary } of [...clone.thisWith]) assignResource(a, primary, preferred);
  for (const colocation of [...clone.withThis]) {
    addColocationDependentScores(a, clone, colocation, true);
  }
  recordAllocationScoreLines(a, clone, "pcmk__clone_allocate");
  sortCloneInstances(a, clone.children);
  distributeInstances(a, clone);
  if (clone.promotable && a.working.input.ensureConvergence) keepInPlace(clone);
  if (clone.promotable) chooseInstanceRoles(a, clone);
  clone.unassigned = clone.assigning = false;
}

function distributeInstances(a: NodeAssignmentScratchState, clone: Clone): void {
  const { scores } = clone.allowed;
  clone.allowed.counts = new Int32Array(scores.length);
  let usable = 0;
  for (let node = 0; node < scores.length; node += 1) {
    if (scores[node] !== SCORE_NOT_ALLOWED && a.usable[node] === 1) usable += 1;
  }
  const distribution: Distribution = {
    a,
    clone,
    counts: clone.allowed.counts,
    // Apply the clone's optional colocations only if it has fewer instances than usable nodes. With
    // enough instances, every node gets one regardless of the colocations.
    all: clone.cloneMax < usable,
  };
  const optimal = Math.max(1, usable === 0 ? 0 : Math.floor(clone.cloneMax / usable));
  let assigned = 0;
  for (const instance of clone.children) {
    if (assigned >= clone.cloneMax) break;
    if (keepOnCurrentNode(distribution, instance, optimal)) assigned += 1;
  }
  for (const instance of clone.children) {
    if (!instance.unassigned) continue;
    if (assigned >= clone.cloneMax) {
      addScoreOnAllNodes(instance, a.working.nodes, -INFINITY, "clone-max is reached");
    } else if (assignInstance(distribution, instance, null) !== null) {
      assigned += 1;
    }
  }
}

interface Distribution {
  readonly a: NodeAssignmentScratchState;
  readonly clone: Clone;
  /** By node index: the number of instances assigned to the node. */
  readonly counts: Int32Array;
  /**
   * True if the instances inherit all of the clone's colocations. If false, they inherit only the
   * mandatory ones and those with a negative score.
   */
  readonly all: boolean;
}

/**
 * Tries to keep a clone instance on its current node, to avoid a needless move. It fails if that
 * node already has `optimal` instances. Returns true on success.
 */
function keepOnCurrentNode(d: Distribution, instance: ChildResource, optimal: number): boolean {
  if (instance.runningOn.length === 0 || !instance.unassigned || instance.failed) return false;
  const current = currentNodeOf(instance);
  if (current === null || d.a.usable[current.index] === 0) return false;
  const isAllowed = d.clone.allowed.scores[current.index] !== SCORE_NOT_ALLOWED;
  if (isAllowed && (d.counts[current.index] as number) >= optimal) return false;
  return assignInstance(d, instance, current) !== null;
}

/**
 * Assigns one instance. If `preferred` is set, the instance gets that node or stays unassigned.
 * Source: allocate_instance.
 */
function assignInstance(
  d: Distribution,
  instance: ChildResource,
  preferred: SchedulerNode | null,
): SchedulerNode | null {
  const { a, clone, counts } = d;
  if (!instance.unassigned) return soleNodeOfResource(instance, "next");
  if (instance.assigning) return null;
  inheritColocations(d, instance);
  if (preferred !== null && (instance.allowed.scores[preferred.index] as number) < 0) return null;
  banUnavailableNodes(d, instance);
  const before = preferred === null ? null : copyNodeScores(a, instance.allowed.scores);
  const members = preferred === null ? [] : childrenOf(instance).map((member) => ({
    member: member as Primitive,
    scores: copyNodeScores(a, member.allowed.scores),
  }));
  const chosen = assignResource(a, instance, preferred);
  if (chosen === null) return null;
  if (before !== null && chosen !== preferred) {
    replaceNodeScores(instance, before);
    if (instance.kind === "primitive") undoAssignment(instance);
    else if (a.working.input.ensureConvergence) unassignGroupInstance(instance, members);
    return null;
  }
  if (clone.allowed.scores[chosen.index] !== SCORE_NOT_ALLOWED) {
    counts[chosen.index] = (counts[chosen.index] as number) + 1;
  }
  return chosen;
}

/**
 * Undoes the node assignment of one instance of a cloned group. This is needed if the instance
 * should stay on its current node but was assigned to another node.
 *
 * Pacemaker 2.1.5 omits this step. Without it, a node can get two instances, and the placement
 * never becomes stable.
 */
function unassignGroupInstance(
  group: Group,
  members: readonly { readonly member: Primitive; readonly scores: Int32Array }[],
): void {
  if (members.some(({ member }) => member.assignedTo === null)) return;
  for (const { member, scores } of members) {
    replaceNodeScores(member, scores);
    undoAssignment(member);
  }
  group.unassigned = true;
  group.assignedTo = null;
}

/** Copies the clone's colocations to an instance. */
function inheritColocations({ clone, all }: Distribution, instance: ChildResource): void {
  for (const colocation of clone.thisWith) {
    const { score } = colocation;
    if (all || score < 0 || score >= INFINITY) {
      insertColocationSortedByPrimary(instance.thisWith, colocation);
    }
  }
  for (const colocation of clone.withThis) {
    if (!dependentInfluencesPrimary(colocation, instance)) continue;
    if (all || colocation.score < 0) {
      insertColocationSortedByDependent(instance.withThis, colocation);
    }
  }
}

/** Bans the instance from the nodes that cannot run it or have reached clone-node-max. */
function banUnavailableNodes({ a, clone, counts }: Distribution, instance: ChildResource): void {
  const { scores } = clone.allowed;
  for (const node of a.working.nodes) {
    if (instance.allowed.scores[node.index] === SCORE_NOT_ALLOWED) continue;
    const theirs = scores[node.index] as number;
    if (a.usable[node.index] === 0 || instance.orphan || theirs === SCORE_NOT_ALLOWED) {
      ban(instance, node, "cannot run there");
    } else if (theirs < 0) {
      ban(instance, node, `${clone.id} is not allowed on this node`);
    } else if ((counts[node.index] as number) >= clone.cloneNodeMax) {
      ban(instance, node, "clone-node-max is reached");
    }
  }
}

/** Bans the instance from a node. If the instance is a group, its members are banned too. */
function ban(resource: ChildResource, node: SchedulerNode, because: string): void {
  const { scores } = resource.allowed;
  if (scores[node.index] !== SCORE_NOT_ALLOWED) {
    scores[node.index] = -INFINITY;
    resource.parts?.push({ node: node.name, name: because, score: -INFINITY });
  }
  for (const child of childrenOf(resource)) ban(child, node, because);
}
