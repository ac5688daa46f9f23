/** Sorts nodes by preference for a resource, best first. */
import {
  isNodeAvailable,
  type SchedulerNode,
  SCORE_NOT_ALLOWED,
  type WorkingSet,
} from "../state/mod.ts";
import { byNodeName, glibMergeSort, nodesInHashTableOrder } from "./glib_order.ts";
import { INFINITY, type Score } from "../../../model/mod.ts";

/**
 * Sorts the allowed nodes, best first, by these criteria (source: pcmk__sort_nodes):
 * - the highest score;
 * - the most free capacity, if placement-strategy is "balanced";
 * - the fewest assigned resources, unless placement-strategy is "minimal";
 * - being the `active` node, unless placement-strategy is "minimal";
 * - the node name.
 */
export function sortNodesByPreference(
  working: WorkingSet,
  scores: Int32Array,
  active: SchedulerNode | null,
): SchedulerNode[] {
  // The "balanced" strategy compares the nodes' free capacity. With several utilization attributes,
  // that comparison is not transitive, so the result depends on the order before sorting. Start
  // from the same order as Pacemaker.
  const isBalanced = working.input.options.placementStrategy === "balanced";
  const listed = isBalanced
    ? [...nodesInHashTableOrder(working.nodes, scores)].reverse()
    : working.nodes;
  return sorted(working, listed, scores, active);
}

/**
 * Returns all nodes sorted by preference, best first, without regard to any particular resource.
 */
export const nodeOrderWithoutConstraints = (working: WorkingSet): SchedulerNode[] =>
  sorted(
    working,
    [...working.nodes].sort(byNodeName),
    Int32Array.from(working.nodes, nodeScoreWithoutConstraints),
    null,
  );

function sorted(
  { input: { options: { placementStrategy } } }: WorkingSet,
  nodes: readonly SchedulerNode[],
  scores: Int32Array,
  active: SchedulerNode | null,
): SchedulerNode[] {
  const effective = (node: SchedulerNode): Score =>
    isNodeAvailable(node) ? scores[node.index] as number : -INFINITY;
  const allowed = nodes.filter(({ index }) => scores[index] !== SCORE_NOT_ALLOWED);
  return glibMergeSort(
    allowed,
    (one, other) =>
      effective(other) - effective(one) || compareLoad(placementStrategy, one, other, active) ||
      compareNames(one, other),
  );
}

/**
 * Returns the best node for these scores, or null if no node is allowed. It equals the first
 * element of `sortNodesByPreference`, but usually avoids the sort.
 */
export function mostPreferredNode(
  working: WorkingSet,
  usable: Uint8Array,
  scores: Int32Array,
  active: SchedulerNode | null,
): SchedulerNode | null {
  const { placementStrategy } = working.input.options;
  if (placementStrategy === "balanced") {
    return sortNodesByPreference(working, scores, active)[0] ?? null;
  }
  let best: SchedulerNode | null = null;
  let highest = -Infinity;
  for (const node of working.nodes) {
    const score = scores[node.index] as number;
    if (score === SCORE_NOT_ALLOWED) continue;
    const effective = usable[node.index] === 1 ? score : -INFINITY;
    if (effective < highest) continue;
    const wins = best === null || effective > highest ||
      (compareLoad(placementStrategy, node, best, active) || compareNames(node, best)) < 0;
    if (!wins) continue;
    best = node;
    highest = effective;
  }
  return best;
}

/** The score of a node for a resource without any constraint. */
export const nodeScoreWithoutConstraints = (node: SchedulerNode): Score =>
  node.online && !node.shutdown ? node.input.score : -INFINITY;

function compareLoad(
  strategy: WorkingSet["input"]["options"]["placementStrategy"],
  one: SchedulerNode,
  other: SchedulerNode,
  active: SchedulerNode | null,
): number {
  if (strategy === "minimal") return 0;
  if (strategy === "balanced") {
    const difference = compareCapacities(one.capacity, other.capacity);
    if (difference !== 0) return difference;
  }
  if (one.count !== other.count) return one.count - other.count;
  return Number(other === active) - Number(one === active);
}

/**
 * Returns a negative number if `one` has more free capacity. A missing utilization attribute counts
 * as 0. Source: pcmk__compare_node_capacities.
 */
export function compareCapacities(
  one: ReadonlyMap<string, number>,
  other: ReadonlyMap<string, number>,
): number {
  let result = 0;
  for (const [name, left] of one) result += Math.sign((other.get(name) ?? 0) - left);
  for (const [name, left] of other) if (!one.has(name)) result += Math.sign(left);
  return result;
}

/** The final tie-breaker: a plain string comparison of the node names. */
const compareNames = (one: SchedulerNode, other: SchedulerNode): number =>
  one.name < other.name ? -1 : one.name === other.name ? 0 : 1;
