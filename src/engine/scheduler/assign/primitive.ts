/**
 * Assigns a primitive: applies its colocations and bans, then picks the best remaining node
 * (pcmk__primitive_assign).
 */
import {
  copyNodeScores,
  hasEligibleNode,
  isEligibleNode,
  type NodeAssignmentScratchState,
  replaceNodeScores,
} from "./assignment.ts";
import {
  addScoreOnAllNodes,
  type Colocation,
  currentNodeOf,
  enclosingCloneOf,
  type Primitive,
  roleRank,
  type SchedulerNode,
  SCORE_NOT_ALLOWED,
} from "../state/mod.ts";
import { assignResource } from "./assign.ts";
import { addColocationDependentScores } from "./colocated_scores.ts";
import { recordAllocationScoreLines } from "./score_lines.ts";
import { INFINITY } from "../../../model/mod.ts";
import { applyColocationScores } from "./apply_colocation.ts";
import { assignPrimitiveOrStop } from "./finish_assignment.ts";
import { mostPreferredNode, nodeScoreWithoutConstraints } from "./node_order.ts";
import { banNodesWithoutCapacity } from "./utilization.ts";
import { chooseNodeFromEarlierPlan } from "./intended.ts";
import { scoresOfBestRanked } from "./ranking.ts";

/**
 * Assigns a primitive to a node and returns that node, or null if it cannot run. `preferred` is
 * chosen unless another node scores higher.
 */
export function assignPrimitive(
  a: NodeAssignmentScratchState,
  resource: Primitive,
  preferred: SchedulerNode | null,
): SchedulerNode | null {
  const { parent } = resource;
  if (parent !== null && !parent.assigning) assignResource(a, parent, preferred);
  if (!resource.unassigned) return resource.assignedTo;
  if (resource.assigning) return null;
  resource.assigning = true;
  for (const colocation of [...resource.thisWith]) applyThisWith(a, resource, colocation);
  for (const colocation of [...resource.withThis]) {
    addColocationDependentScores(a, resource, colocation, false);
  }
  limitRole(a, resource);
  recordAllocationScoreLines(a, resource, "pcmk__primitive_assign");
  place(a, resource, preferred);
  resource.assigning = false;
  return resource.assignedTo;
}

/**
 * Assigns the colocation's primary resource to a node, and then applies the colocation's score to
 * `resource`.
 *
 * If that leaves `resource` with no eligible node, the score is undone in two cases: for an
 * optional anti-colocation, and for a colocation of the promoted role.
 */
function applyThisWith(
  a: NodeAssignmentScratchState,
  resource: Primitive,
  colocation: Colocation,
): void {
  const { score, dependentRole, primary } = colocation;
  const revertible = dependentRole === "promoted" || (score < 0 && score > -INFINITY);
  const before = revertible ? copyNodeScores(a, resource.allowed.scores) : null;
  assignResource(a, primary, null);
  applyColocationScores(a, resource, primary, colocation);
  if (before !== null && !hasEligibleNode(a, resource.allowed.scores)) {
    replaceNodeScores(resource, before);
  }
}

function limitRole({ working }: NodeAssignmentScratchState, resource: Primitive): void {
  if (resource.nextRole === "stopped") {
    addScoreOnAllNodes(
      resource,
      working.nodes,
      -INFINITY,
      resource.nextRoleBecause ?? "target-role",
    );
    return;
  }
  const frozen = !working.quorum && working.input.options.noQuorumPolicy === "freeze";
  if (frozen && roleRank(resource.nextRole) > roleRank(resource.role)) {
    resource.nextRole = resource.role;
    resource.nextRoleBecause = "no-quorum-policy = freeze";
  }
}

function place(
  a: NodeAssignmentScratchState,
  resource: Primitive,
  preferred: SchedulerNode | null,
): void {
  const { working } = a;
  const { fencingEnabled, stopAllResources } = working.input.options;
  if (fencingEnabled && !working.fencingPossible) resource.managed = false;
  if (!resource.managed) {
    resource.nextRole = resource.role;
    resource.nextRoleBecause = "is not managed";
    const node = currentNodeOf(resource);
    return assignPrimitiveOrStop(
      a,
      resource,
      node,
      true,
      node === null ? 0 : nodeScoreWithoutConstraints(node),
    );
  }
  if (stopAllResources) return assignPrimitiveOrStop(a, resource, null, true);
  const mostFreeNode = banNodesWithoutCapacity(a, resource);
  if (!resource.unassigned) return;
  const node = chooseNode(a, resource, preferred ?? mostFreeNode);
  const score = node === null ? 0 : resource.allowed.scores[node.index] as number;
  assignPrimitiveOrStop(a, resource, node, false, score);
}

function chooseNode(
  a: NodeAssignmentScratchState,
  resource: Primitive,
  preferred: SchedulerNode | null,
): SchedulerNode | null {
  const scores = scoresOfBestRanked(a, resource);
  const current = currentNodeOf(resource);
  const best = mostPreferredNode(a.working, a.usable, scores, current);
  if (best === null) return null;
  const intended = chooseNodeFromEarlierPlan(a, resource, [preferred, current]);
  if (intended !== undefined) return intended;
  const highest = scores[best.index] as number;
  if (preferred !== null && scores[preferred.index] !== SCORE_NOT_ALLOWED) {
    const score = scores[preferred.index] as number;
    if (score >= highest && isEligibleNode(a, resource.allowed, preferred)) return preferred;
  }
  // Keep the resource on its current node if that node ties for the best score. Skip this for a
  // globally unique clone, because its instances that can stay have already been assigned.
  const unique = resource.parent?.kind === "clone" && enclosingCloneOf(resource)?.unique === true;
  if (unique || highest <= 0 || a.usable[best.index] === 0 || current === null) return best;
  const stays = a.usable[current.index] === 1 && scores[current.index] === highest;
  return stays ? current : best;
}
