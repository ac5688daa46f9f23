/**
 * Merges the node scores of colocated resources, so that a resource prefers nodes that also suit
 * the resources colocated with it. In a chain of colocations, each constraint's score weights the
 * node scores that pass through it. Source: Pacemaker's pcmk__add_colocated_node_scores.
 */
import { addScores, INFINITY } from "../../../model/mod.ts";
import { type Colocation, type Group, type Resource, SCORE_NOT_ALLOWED } from "../state/mod.ts";
import {
  copyNodeScores,
  groupNodesByAttributeValue,
  hasEligibleNode,
  type NodeAssignmentScratchState,
  recordColocationScoreChanges,
  replaceNodeScores,
} from "./assignment.ts";
import { dependentInfluencesPrimary } from "./new_colocation.ts";

interface MergeOptions {
  /**
   * The `node-attribute` of the current colocation constraint. Nodes with the same value of this
   * attribute count as the same location.
   */
  readonly attribute: string;
  /**
   * The factor by which the other resource's scores are multiplied before they are added. It is
   * negative for an anti-colocation.
   */
  readonly factor: number;
  /**
   * The direction in which a chain of colocations is traversed. True means from dependent resource
   * to primary resource, and false means the reverse.
   */
  readonly onward: boolean;
  /** If true, merging must not turn a non-negative score into a negative one. */
  readonly positive: boolean;
  /**
   * If true, the original node scores are kept whenever the merged scores would leave no node that
   * can run the resource.
   */
  readonly revertible: boolean;
}

/**
 * A sentinel score that temporarily marks a node as unusable while the scores of colocated
 * resources are merged.
 */
const UNUSABLE = -100 * INFINITY;

/**
 * Limits how often one scheduler run merges the scores of colocated resources. With many mutual
 * anti-colocations, following every chain of constraints would take too long. After this many
 * merges, only direct colocations count, because a suboptimal plan is better than no plan.
 */
const MAX_MERGES = 500_000;

/** Rounds to C's `float`, so that scores match Pacemaker's exactly. */
const { fround } = Math;

/**
 * Adds the node scores of `resource`, and of the resources colocated with it, to `scores`. Returns
 * the sums without modifying `scores`.
 */
function addColocatedScores(
  a: NodeAssignmentScratchState,
  resource: Resource,
  scores: Int32Array,
  merging: MergeOptions,
): Int32Array {
  if (a.merging[resource.index] === 1) return scores;
  a.merging[resource.index] = 1;
  a.merges += 1;
  // For a group, copy the scores once more, as Pacemaker does. Pacemaker breaks ties by the order
  // of the nodes in its score table, and that order depends on how often the table was copied.
  const merged = isNonemptyGroup(resource)
    ? addColocatedScores(a, firstOf(resource), copyNodeScores(a, scores), merging)
    : addOwnScores(a, resource, scores, merging);
  return followOthers(a, resource, scores, merged, merging);
}

/**
 * Returns a resource's node scores merged with those of the resources that it is colocated with
 * (its primaries). The result determines the order in which resources are assigned.
 */
export function scoresWithColocationPrimaries(
  a: NodeAssignmentScratchState,
  resource: Resource,
): Int32Array {
  const merging: MergeOptions = {
    attribute: "#uname",
    factor: 1,
    onward: true,
    positive: false,
    revertible: false,
  };
  a.merging[resource.index] = 1;
  const own = isNonemptyGroup(resource)
    ? scoresWithColocationPrimaries(a, lastOf(resource))
    : copyNodeScores(a, resource.allowed.scores);
  return followOthers(a, resource, null, own, merging);
}

const isNonemptyGroup = (resource: Resource): resource is Group =>
  resource.kind === "group" && resource.children.length > 0;

const firstOf = (group: Group) => group.children[0] as Group["children"][number];

const lastOf = (group: Group) => group.children.at(-1) as Group["children"][number];

function followOthers(
  a: NodeAssignmentScratchState,
  resource: Resource,
  before: Int32Array | null,
  own: Int32Array,
  merging: MergeOptions,
): Int32Array {
  let scores = own;
  if (hasEligibleNode(a, scores)) {
    const sign = merging.factor < 0 ? -1 : 1;
    const others = a.merges > MAX_MERGES ? [] : followed(resource, merging.onward);
    for (const colocation of others) {
      if (!merging.onward && !dependentInfluencesPrimary(colocation)) continue;
      const other = merging.onward ? colocation.primary : colocation.dependent;
      scores = addColocatedScores(a, other, scores, {
        ...merging,
        attribute: colocation.nodeAttribute,
        factor: fround(sign * colocation.score / INFINITY),
        revertible: true,
      });
    }
  } else if (merging.revertible) {
    a.merging[resource.index] = 0;
    return before ?? scores;
  }
  if (merging.positive) scores = withUnusable(scores);
  a.merging[resource.index] = 0;
  return scores;
}

function followed(resource: Resource, onward: boolean): readonly Colocation[] {
  if (onward) return resource.thisWith;
  return isNonemptyGroup(resource) ? lastOf(resource).withThis : resource.withThis;
}

function withUnusable(scores: Int32Array): Int32Array {
  return scores.includes(UNUSABLE) ? scores.map((score) => score === UNUSABLE ? 1 : score) : scores;
}

function addOwnScores(
  a: NodeAssignmentScratchState,
  { allowed }: Resource,
  scores: Int32Array,
  { attribute, factor, positive }: MergeOptions,
): Int32Array {
  const merged = copyNodeScores(a, scores);
  const places = groupNodesByAttributeValue(a, attribute);
  const best = places === null ? null : bestScoreByNodeClass(a, allowed.scores, places);
  for (let node = 0; node < merged.length; node += 1) {
    const old = merged[node] as number;
    if (old === SCORE_NOT_ALLOWED || old === UNUSABLE) continue;
    const theirs = best === null || places === null
      ? a.usable[node] === 1 ? Math.max(allowed.scores[node] as number, -INFINITY) : -INFINITY
      : best[places[node] as number] as number;
    // In an anti-colocation, skip nodes on which the other resource has a negative score.
    // Multiplying by the negative factor would turn that score into a bonus.
    if (factor < 0 && theirs < 0) continue;
    const now = addScores(scaledScore(theirs, factor), old);
    if (positive && now < 0 && old >= 0) {
      if (old > 0) merged[node] = UNUSABLE;
      continue;
    }
    merged[node] = now;
  }
  return merged;
}

/**
 * Groups the available nodes by the value of a node attribute, and returns the highest score in
 * each group.
 */
function bestScoreByNodeClass(
  a: NodeAssignmentScratchState,
  scores: Int32Array,
  places: Int32Array,
): Int32Array {
  const best = new Int32Array(places.length).fill(-INFINITY);
  for (let node = 0; node < places.length; node += 1) {
    const place = places[node] as number;
    const score = scores[node] as number;
    if (a.usable[node] === 1 && score > (best[place] as number)) best[place] = score;
  }
  return best;
}

/**
 * Scales and rounds a score. A non-zero score never rounds to 0, so a small preference still
 * counts.
 */
function scaledScore(score: number, factor: number): number {
  const exact = fround(factor * score);
  const rounded = Math.trunc(exact < 0 ? exact - 0.5 : exact + 0.5);
  return rounded === 0 && score !== 0 ? Math.sign(factor) : rounded;
}

/**
 * Returns `scores` plus the node scores of one of a colocation's two resources, which `side`
 * selects. It recursively adds the scores of further colocated resources. By default, a dependent
 * resource's scores cannot turn an allowed node's score negative.
 */
export const mergeColocationScores = (
  a: NodeAssignmentScratchState,
  side: "dependent" | "primary",
  colocation: Colocation,
  scores: Int32Array,
  { revertible, positive = side === "dependent" }: {
    readonly revertible: boolean;
    readonly positive?: boolean;
  },
): Int32Array =>
  addColocatedScores(a, colocation[side], scores, {
    attribute: colocation.nodeAttribute,
    factor: fround(colocation.score / INFINITY),
    onward: false,
    positive,
    revertible,
  });

/**
 * Adds the node scores of a colocation's dependent resource to those of its primary, `resource`.
 * The primary then prefers nodes that also suit the dependent.
 */
export function addColocationDependentScores(
  a: NodeAssignmentScratchState,
  resource: Resource,
  colocation: Colocation,
  positive: boolean,
): void {
  if (!dependentInfluencesPrimary(colocation)) return;
  const before = resource.allowed.scores;
  const scores = mergeColocationScores(a, "dependent", colocation, before, {
    positive,
    revertible: true,
  });
  if (scores === before) return;
  replaceNodeScores(resource, scores);
  recordColocationScoreChanges(a, resource, before, colocation);
}
