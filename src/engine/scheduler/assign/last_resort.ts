/**
 * Lets a resource avoid some nodes without banning them. `SchedulerInput.lastResorts` gives each
 * node a rank, and ranks are compared before scores. Rank 0 is best. A resource goes to a
 * worse-ranked node only as a last resort, if no better-ranked node can run it. Pacemaker has no
 * such rule.
 *
 * Scores cannot express this. A negative score would ban the node, and no positive score for the
 * other nodes could outweigh an infinite stickiness.
 */
import { INFINITY } from "../../../model/mod.ts";
import {
  childrenOf,
  type ChildResource,
  type Colocation,
  enclosingCloneOf,
  type Primitive,
  type Resource,
  type SchedulerNode,
  soleNodeOfResource,
  type WorkingSet,
} from "../state/mod.ts";
import { copyNodeScores, isEligibleNode, type NodeAssignmentScratchState } from "./assignment.ts";
import { dependentInfluencesPrimary } from "./new_colocation.ts";

/**
 * Returns the resource's score for each node. Among the nodes that can run the resource, only those
 * with the best rank in `SchedulerInput.lastResorts` keep their score. The others get -INFINITY.
 */
export function scoresBanningLastResortNodes(
  a: NodeAssignmentScratchState,
  resource: Primitive,
): Int32Array {
  const { working } = a;
  const { scores } = resource.allowed;
  // Clone instances ignore the nodes' ranks. A badly ranked node may be one on which the instance
  // fails its health check. That instance may still be useful, and it has no better node to move
  // to.
  if (!working.input.lastResorts?.size || enclosingCloneOf(resource) !== null) return scores;
  const rankOn = rankingOf(working, resource);
  const fit = working.nodes.filter((node) => isEligibleNode(a, resource.allowed, node));
  const best = Math.min(...fit.map(rankOn));
  const limited = copyNodeScores(a, scores);
  for (const node of fit) if (rankOn(node) > best) limited[node.index] = -INFINITY;
  return limited;
}

/**
 * Returns true if `node` has a worse rank for the resource than the node that the scheduler chose
 * for it. Ranks come from `SchedulerInput.lastResorts`, and take precedence over scores.
 */
export function isLessPreferredThanAssignedNode(
  working: WorkingSet,
  resource: Primitive,
  node: SchedulerNode,
): boolean {
  if (resource.assignedTo === null || enclosingCloneOf(resource) !== null) return false;
  const rankOn = rankingOf(working, resource);
  return rankOn(node) > rankOn(resource.assignedTo);
}

/**
 * Returns how well the clone instance's node suits the promoted role, as a rank from
 * `SchedulerInput.lastResorts`. Rank 0 is best. Instances on better-ranked nodes are promoted
 * first.
 */
export function lastResortRankForPromotion(working: WorkingSet, instance: ChildResource): number {
  const node = soleNodeOfResource(instance, "next");
  if (!working.input.lastResorts?.size || node === null) return 0;
  const followers = instance.parent?.withThis.filter(({ primaryRole }) =>
    primaryRole === "promoted"
  );
  return rankingOf(working, instance, followers)(node);
}

/**
 * Returns a function that ranks a node as a place for the resource `first` and all resources that
 * must run with it. Rank 0 is best. Each of these resources ranks the node separately, and the
 * worst rank counts.
 */
function rankingOf(
  { input: { lastResorts } }: WorkingSet,
  first: Resource,
  more: readonly Colocation[] = [],
): (node: SchedulerNode) => number {
  const sharing = new Set([first, ...dependentsIn(more)]);
  for (const resource of sharing) {
    if (resource.meta.targetRole === "stopped") continue;
    const clones = resource.thisWith.filter((one) => isMandatory(one) && one.primaryRole === null)
      .flatMap(({ primary }) => enclosingCloneOf(primary) === null ? [] : childrenOf(primary));
    for (const other of [...childrenOf(resource), ...dependentsIn(resource.withThis), ...clones]) {
      sharing.add(other);
    }
  }
  // If one of the resources that must run together is unmanaged, give all nodes the same rank. hb
  // cannot move an unmanaged resource, so the others must not move to a better-ranked node without
  // it.
  if (sharing.values().some(({ managed }) => !managed)) return () => 0;
  const ranks = [...sharing].filter(({ meta }) => meta.targetRole !== "stopped")
    .flatMap(({ baseId }) => lastResorts?.get(baseId) ?? []);
  return ({ name }) => Math.max(0, ...ranks.map((byNode) => byNode.get(name) ?? 0));
}

const isMandatory = ({ score, nodeAttribute }: Colocation): boolean =>
  score >= INFINITY && nodeAttribute === "#uname";

const dependentsIn = (colocations: readonly Colocation[]): readonly Resource[] =>
  colocations.filter((one) => isMandatory(one) && dependentInfluencesPrimary(one)).map((one) =>
    one.dependent
  );
