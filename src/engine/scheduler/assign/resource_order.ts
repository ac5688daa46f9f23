/**
 * The order in which resources are assigned if a placement strategy uses utilization
 * (pcmk__sort_resources).
 */
import {
  ABSENT,
  activeNode,
  type Resource,
  type SchedulerNode,
  type WorkingSet,
} from "../state/mod.ts";
import type { Assignment } from "./assignment.ts";
import { initialOrder } from "./node_order.ts";
import { ownColocatedScores } from "./colocated_scores.ts";
import { INFINITY } from "../../../model/mod.ts";

interface Turn {
  readonly resource: Resource;
  readonly current: number;
  readonly scores: Int32Array;
}

/**
 * Sorts resources by priority, then by their score on their current node, then by their scores on
 * each node, best node first.
 */
export function sortForAssignment(a: Assignment): void {
  const { working } = a;
  const nodes = initialOrder(working);
  const turns = working.resources.map((resource): Turn => {
    const scores = ownColocatedScores(a, resource);
    const active = resource.runningOn.length === 0
      ? lastNode(working, resource)
      : activeNode(resource);
    return { resource, scores, current: active === null ? -INFINITY : scoreOf(scores, active) };
  });
  turns.sort((one, other) =>
    other.resource.priority - one.resource.priority || other.current - one.current ||
    compareScores(one, other, nodes)
  );
  turns.forEach(({ resource }, index) => working.resources[index] = resource);
}

function lastNode({ nodes, input: { ranOn } }: WorkingSet, { id }: Resource): SchedulerNode | null {
  const name = ranOn?.get(id);
  return name === undefined ? null : nodes.find((node) => node.name === name) ?? null;
}

const scoreOf = (scores: Int32Array, node: SchedulerNode): number => {
  const score = scores[node.index] as number;
  return score === ABSENT ? -INFINITY : score;
};

function compareScores(one: Turn, other: Turn, nodes: readonly SchedulerNode[]): number {
  for (const node of nodes) {
    const difference = scoreOf(other.scores, node) - scoreOf(one.scores, node);
    if (difference !== 0) return difference;
  }
  return 0;
}
