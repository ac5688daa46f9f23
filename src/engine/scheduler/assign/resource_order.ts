/**
 * Determines the order in which resources are assigned to nodes. It is used if the placement
 * strategy considers utilization. Source: Pacemaker's pcmk__sort_resources.
 */
import {
  currentNodeOf,
  type Resource,
  type SchedulerNode,
  SCORE_NOT_ALLOWED,
  type WorkingSet,
} from "../state/mod.ts";
import type { NodeAssignmentScratchState } from "./assignment.ts";
import { nodeOrderWithoutConstraints } from "./node_order.ts";
import { scoresWithColocationPrimaries } from "./colocated_scores.ts";
import { INFINITY } from "../../../model/mod.ts";

interface ResourceSortKey {
  readonly resource: Resource;
  readonly current: number;
  readonly scores: Int32Array;
}

/**
 * Sorts the resources into the order in which they are assigned to nodes. It compares their
 * priority first, and then their score on their current node. Remaining ties are broken by their
 * scores on each node, starting with the best node.
 */
export function sortResourcesForAssignment(a: NodeAssignmentScratchState): void {
  const { working } = a;
  const nodes = nodeOrderWithoutConstraints(working);
  const sortKeys = working.resources.map((resource): ResourceSortKey => {
    const scores = scoresWithColocationPrimaries(a, resource);
    const active = resource.runningOn.length === 0
      ? lastNode(working, resource)
      : currentNodeOf(resource);
    return { resource, scores, current: active === null ? -INFINITY : scoreOf(scores, active) };
  });
  sortKeys.sort((one, other) =>
    other.resource.priority - one.resource.priority || other.current - one.current ||
    compareScores(one, other, nodes)
  );
  sortKeys.forEach(({ resource }, index) => working.resources[index] = resource);
}

function lastNode({ nodes, input: { ranOn } }: WorkingSet, { id }: Resource): SchedulerNode | null {
  const name = ranOn?.get(id);
  return name === undefined ? null : nodes.find((node) => node.name === name) ?? null;
}

const scoreOf = (scores: Int32Array, node: SchedulerNode): number => {
  const score = scores[node.index] as number;
  return score === SCORE_NOT_ALLOWED ? -INFINITY : score;
};

function compareScores(
  one: ResourceSortKey,
  other: ResourceSortKey,
  nodes: readonly SchedulerNode[],
): number {
  for (const node of nodes) {
    const difference = scoreOf(other.scores, node) - scoreOf(one.scores, node);
    if (difference !== 0) return difference;
  }
  return 0;
}
