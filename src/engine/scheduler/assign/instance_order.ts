/** The order in which clone instances are assigned (pcmk__cmp_instance). */
import type { NodeAssignmentScratchState } from "./assignment.ts";
import {
  childrenOf,
  type ChildResource,
  compareByInstanceNumber,
  currentNodeOf,
  type Resource,
  type SchedulerNode,
  SCORE_NOT_ALLOWED,
} from "../state/mod.ts";
import { glibMergeSort } from "./glib_order.ts";
import { nodeScoreWithoutConstraints } from "./node_order.ts";
import { mergeColocationScores } from "./colocated_scores.ts";
import { dependentInfluencesPrimary } from "./new_colocation.ts";

/**
 * Sorts clone instances in place, in the order in which the scheduler assigns them to nodes. The
 * optional comparator `before` is applied first, and the usual criteria break its ties.
 */
export function sortCloneInstances(
  a: NodeAssignmentScratchState,
  instances: ChildResource[],
  before: (one: ChildResource, other: ChildResource) => number = () => 0,
): void {
  const sortKeys = instances.map((one) => sortKeyOf(a, one));
  const sorted = glibMergeSort(
    sortKeys,
    (one, other) => before(one.instance, other.instance) || compare(one, other),
  );
  sorted.forEach(({ instance }, index) => instances[index] = instance);
}

interface InstanceSortKey {
  readonly a: NodeAssignmentScratchState;
  readonly instance: ChildResource;
  /** The number of nodes on which the instance is active. */
  readonly activeNodeCount: number;
  /** The instance's current node, or null if it is inactive or must leave that node. */
  readonly node: SchedulerNode | null;
  /** The instance is active on a node on which its score is negative. */
  readonly misplaced: boolean;
  /** The instance's node is available to run resources. */
  readonly usable: boolean;
  /** The clone is allowed on the instance's node. */
  readonly allowed: boolean;
  /** The number of instances already assigned to the instance's node. */
  readonly others: number;
  readonly failed: boolean;
  /**
   * The colocation score of the node on which the instance now runs. Null until it is first needed.
   */
  attraction: number | null;
}

function sortKeyOf(a: NodeAssignmentScratchState, instance: ChildResource): InstanceSortKey {
  const active = currentNodeOf(instance);
  const misplaced = active !== null && (instance.allowed.scores[active.index] as number) < 0;
  const node = misplaced ? null : active;
  const whole = (instance.parent ?? instance).allowed;
  return {
    a,
    instance,
    activeNodeCount: instance.runningOn.length,
    node,
    misplaced,
    usable: node !== null && a.usable[node.index] === 1,
    allowed: node !== null && whole.scores[node.index] !== SCORE_NOT_ALLOWED,
    others: node === null ? 0 : whole.counts?.[node.index] ?? 0,
    failed: isFailed(instance),
    attraction: null,
  };
}

const isFailed = (resource: Resource): boolean =>
  resource.failed || childrenOf(resource).some(isFailed);

/**
 * Compares two clone instances, to decide which one is assigned to a node first. The first
 * criterion that differs decides, in favor of the instance that:
 * 1. is active on fewer nodes, if both are active;
 * 2. need not leave its node;
 * 3. has the higher priority;
 * 4. is active;
 * 5. is on an available node;
 * 6. is on a node that allows the clone;
 * 7. is on a node with fewer instances;
 * 8. has not failed;
 * 9. has the higher colocation score;
 * 10. has the lower instance number.
 */
function compare(one: InstanceSortKey, other: InstanceSortKey): number {
  if (
    one.activeNodeCount > 0 && other.activeNodeCount > 0 &&
    one.activeNodeCount !== other.activeNodeCount
  ) {
    return one.activeNodeCount - other.activeNodeCount;
  }
  if (one.misplaced !== other.misplaced) return Number(one.misplaced) - Number(other.misplaced);
  const priorities = other.instance.priority - one.instance.priority;
  if (priorities !== 0) return priorities;
  if (one.node === null || other.node === null) {
    return Number(one.node === null) - Number(other.node === null);
  }
  if (one.usable !== other.usable) return Number(other.usable) - Number(one.usable);
  if (!one.allowed || !other.allowed) return Number(other.allowed) - Number(one.allowed);
  if (one.others !== other.others) return one.others - other.others;
  if (one.failed !== other.failed) return Number(one.failed) - Number(other.failed);
  const attractions = attractionOf(other) - attractionOf(one);
  return attractions !== 0 ? attractions : compareByInstanceNumber(one.instance, other.instance);
}

/**
 * Returns the colocation score of the node on which the clone instance now runs. Source:
 * Pacemaker's cmp_instance_by_colocation.
 */
function attractionOf(sortKey: InstanceSortKey): number {
  sortKey.attraction ??= attraction(sortKey);
  return sortKey.attraction;
}

function attraction({ a, instance, node }: InstanceSortKey): number {
  const { parent } = instance;
  if (node === null || parent === null) return 0;
  let scores: Int32Array = new Int32Array(a.working.nodes.length).fill(SCORE_NOT_ALLOWED);
  scores[node.index] = nodeScoreWithoutConstraints(node);
  for (const colocation of parent.thisWith) {
    scores = mergeColocationScores(a, "primary", colocation, scores, { revertible: false });
  }
  for (const colocation of parent.withThis) {
    if (!dependentInfluencesPrimary(colocation, instance)) continue;
    scores = mergeColocationScores(a, "dependent", colocation, scores, { revertible: false });
  }
  return scores[node.index] as number;
}
