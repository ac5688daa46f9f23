/**
 * Preferences of colocated resources: a resource is drawn to nodes that suit the resources that are
 * to be with it. Each preference is weakened by the score of the colocation, and further on by that
 * of the next. Source: pcmk__add_colocated_node_scores.
 */
import { addScores, INFINITY } from "../../../model/mod.ts";
import { ABSENT, type Colocation, type Group, type Resource } from "../state/mod.ts";
import {
  type Assignment,
  copyScores,
  isAnyFit,
  noteParts,
  placesBy,
  replaceScores,
} from "./assignment.ts";
import { hasInfluence } from "./new_colocation.ts";

interface Merging {
  /** The node attribute of the colocation that led here. */
  readonly attribute: string;
  /** The part of each score that counts. Below 0: it counts against the node. */
  readonly factor: number;
  /** Follow the resources on which this one depends, instead of those that depend on it. */
  readonly onward: boolean;
  /** A good node must not become a bad one. */
  readonly positive: boolean;
  /** If no node would be left, the scores stay as they were. */
  readonly revertible: boolean;
}

/** A node that must not be used, while scores are merged. */
const UNUSABLE = -100 * INFINITY;

/**
 * The most steps from one colocation to the next. Where many resources are to be apart from each
 * other, there are too many ways to follow them all. Beyond this only direct colocations count: a
 * cluster that gets no plan is worse off than one with a less perfect plan.
 */
const MAX_MERGES = 500_000;

/** C's `float`, so that scores are equal to Pacemaker's to the last digit. */
const { fround } = Math;

/** A copy of `scores`, with those of `resource` and of all that is colocated with it added. */
function addColocatedScores(
  a: Assignment,
  resource: Resource,
  scores: Int32Array,
  merging: Merging,
): Int32Array {
  if (a.merging[resource.index] === 1) return scores;
  a.merging[resource.index] = 1;
  a.merges += 1;
  // Copied once more, as Pacemaker does.
  const merged = isNonemptyGroup(resource)
    ? addColocatedScores(a, firstOf(resource), copyScores(a, scores), merging)
    : addOwnScores(a, resource, scores, merging);
  return followOthers(a, resource, scores, merged, merging);
}

/** A resource's scores with those of all that it is colocated with, for the order of assignment. */
export function ownColocatedScores(a: Assignment, resource: Resource): Int32Array {
  const merging: Merging = {
    attribute: "#uname",
    factor: 1,
    onward: true,
    positive: false,
    revertible: false,
  };
  a.merging[resource.index] = 1;
  const own = isNonemptyGroup(resource)
    ? ownColocatedScores(a, lastOf(resource))
    : copyScores(a, resource.allowed.scores);
  return followOthers(a, resource, null, own, merging);
}

const isNonemptyGroup = (resource: Resource): resource is Group =>
  resource.kind === "group" && resource.children.length > 0;

const firstOf = (group: Group) => group.children[0] as Group["children"][number];

const lastOf = (group: Group) => group.children.at(-1) as Group["children"][number];

function followOthers(
  a: Assignment,
  resource: Resource,
  before: Int32Array | null,
  own: Int32Array,
  merging: Merging,
): Int32Array {
  let scores = own;
  if (isAnyFit(a, scores)) {
    const sign = merging.factor < 0 ? -1 : 1;
    const others = a.merges > MAX_MERGES ? [] : followed(resource, merging.onward);
    for (const colocation of others) {
      if (!merging.onward && !hasInfluence(colocation)) continue;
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
  a: Assignment,
  { allowed }: Resource,
  scores: Int32Array,
  { attribute, factor, positive }: Merging,
): Int32Array {
  const merged = copyScores(a, scores);
  const places = placesBy(a, attribute);
  const best = places === null ? null : bestByPlace(a, allowed.scores, places);
  for (let node = 0; node < merged.length; node += 1) {
    const old = merged[node] as number;
    if (old === ABSENT || old === UNUSABLE) continue;
    const theirs = best === null || places === null
      ? a.usable[node] === 1 ? Math.max(allowed.scores[node] as number, -INFINITY) : -INFINITY
      : best[places[node] as number] as number;
    // A node that they avoid is no better for a resource that is to be apart from them.
    if (factor < 0 && theirs < 0) continue;
    const now = addScores(weakened(theirs, factor), old);
    if (positive && now < 0 && old >= 0) {
      if (old > 0) merged[node] = UNUSABLE;
      continue;
    }
    merged[node] = now;
  }
  return merged;
}

/** By place: the highest score of its nodes. */
function bestByPlace(a: Assignment, scores: Int32Array, places: Int32Array): Int32Array {
  const best = new Int32Array(places.length).fill(-INFINITY);
  for (let node = 0; node < places.length; node += 1) {
    const place = places[node] as number;
    const score = scores[node] as number;
    if (a.usable[node] === 1 && score > (best[place] as number)) best[place] = score;
  }
  return best;
}

/** Rounded, but never to 0: a small preference still counts. */
function weakened(score: number, factor: number): number {
  const exact = fround(factor * score);
  const rounded = Math.trunc(exact < 0 ? exact - 0.5 : exact + 0.5);
  return rounded === 0 && score !== 0 ? Math.sign(factor) : rounded;
}

/**
 * `scores`, with those of the dependent or primary of a colocation, and of all that is colocated with
 * that one. By default a dependent's preferences never make a good node a bad one.
 */
export const addScoresOf = (
  a: Assignment,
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

/** Adds the preferences of a dependent to the scores of its primary, `resource`. */
export function addDependentScores(
  a: Assignment,
  resource: Resource,
  colocation: Colocation,
  positive: boolean,
): void {
  if (!hasInfluence(colocation)) return;
  const before = resource.allowed.scores;
  const scores = addScoresOf(a, "dependent", colocation, before, { positive, revertible: true });
  if (scores === before) return;
  replaceScores(resource, scores);
  noteParts(a, resource, before, colocation);
}
