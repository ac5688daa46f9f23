/** The order in which instances of a clone get their nodes (pcmk__cmp_instance). */
import type { Assignment } from "./assignment.ts";
import {
  ABSENT,
  activeNode,
  byNumber,
  childrenOf,
  type Instance,
  type Resource,
  type SchedulerNode,
} from "../state/mod.ts";
import { mergeSorted } from "./glib_order.ts";
import { initialScore } from "./node_order.ts";
import { addScoresOf } from "./colocated_scores.ts";
import { hasInfluence } from "./new_colocation.ts";

/** Sorts in place. `before`: a comparison that comes before all others. */
export function sortInstances(
  a: Assignment,
  instances: Instance[],
  before: (one: Instance, other: Instance) => number = () => 0,
): void {
  const standings = instances.map((one) => standingOf(a, one));
  const sorted = mergeSorted(
    standings,
    (one, other) => before(one.instance, other.instance) || compare(one, other),
  );
  sorted.forEach(({ instance }, index) => instances[index] = instance);
}

interface Standing {
  readonly a: Assignment;
  readonly instance: Instance;
  /** How many nodes it is active on. */
  readonly places: number;
  /** The node where it is active, if it may stay there. */
  readonly node: SchedulerNode | null;
  /** It is active on a node that it must leave. */
  readonly misplaced: boolean;
  /** Its node could run anything new. */
  readonly usable: boolean;
  /** The clone is allowed on its node. */
  readonly allowed: boolean;
  /** How many instances its node has already. */
  readonly others: number;
  readonly failed: boolean;
  /** Its score for its node by colocations. null: not asked for yet. */
  attraction: number | null;
}

function standingOf(a: Assignment, instance: Instance): Standing {
  const active = activeNode(instance);
  const misplaced = active !== null && (instance.allowed.scores[active.index] as number) < 0;
  const node = misplaced ? null : active;
  const whole = (instance.parent ?? instance).allowed;
  return {
    a,
    instance,
    places: instance.runningOn.length,
    node,
    misplaced,
    usable: node !== null && a.usable[node.index] === 1,
    allowed: node !== null && whole.scores[node.index] !== ABSENT,
    others: node === null ? 0 : whole.counts?.[node.index] ?? 0,
    failed: isFailed(instance),
    attraction: null,
  };
}

const isFailed = (resource: Resource): boolean =>
  resource.failed || childrenOf(resource).some(isFailed);

/**
 * First come instances that are active on fewer nodes, need not move, and have a higher priority.
 * Then active ones: on usable nodes, on allowed ones, on nodes with few instances. Then instances
 * that have not failed, that colocations hold on their node, and that have the lower number.
 */
function compare(one: Standing, other: Standing): number {
  if (one.places > 0 && other.places > 0 && one.places !== other.places) {
    return one.places - other.places;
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
  return attractions !== 0 ? attractions : byNumber(one.instance, other.instance);
}

/** The score of its node, by the clone's colocations (cmp_instance_by_colocation). */
function attractionOf(standing: Standing): number {
  standing.attraction ??= attraction(standing);
  return standing.attraction;
}

function attraction({ a, instance, node }: Standing): number {
  const { parent } = instance;
  if (node === null || parent === null) return 0;
  let scores: Int32Array = new Int32Array(a.working.nodes.length).fill(ABSENT);
  scores[node.index] = initialScore(node);
  for (const colocation of parent.thisWith) {
    scores = addScoresOf(a, "primary", colocation, scores, { revertible: false });
  }
  for (const colocation of parent.withThis) {
    if (!hasInfluence(colocation, instance)) continue;
    scores = addScoresOf(a, "dependent", colocation, scores, { revertible: false });
  }
  return scores[node.index] as number;
}
