/** Adds edges to the action graph. An edge means that one action must run before another. */
import { type GraphAction, ORDERING_FLAGS, type OutgoingEdge } from "../state/mod.ts";

/**
 * The threshold for the search for duplicate edges between two actions. If both actions have more
 * edges than this, the search uses an index. Otherwise it is linear.
 */
const MAX_UNINDEXED_EDGES = 16;

/**
 * Adds an edge that orders the action `first` before the action `then`. `flags` is a combination of
 * `ORDERING_FLAGS`. If an edge between the two already has one of these flags, nothing is added and
 * the result is false. Source: Pacemaker's order_actions.
 */
export function addOrderingEdgeBetweenActions(
  first: GraphAction,
  then: GraphAction,
  flags: number,
): boolean {
  if (flags === ORDERING_FLAGS.none || first === then) return false;
  if ((kindsBetween(first, then) & flags) !== 0) return false;
  first.after.push({ action: then, given: flags });
  then.before.push({
    action: first,
    given: flags,
    type: flags,
    state: "none",
    seenFirst: -1,
    seenThen: -1,
  });
  const index = first.kindsAfter;
  if (index !== null) index.set(then.id, (index.get(then.id) ?? 0) | flags);
  return true;
}

/**
 * Returns the bitwise OR of the `ORDERING_FLAGS` of all edges from `first` to `then`. Changes to an
 * edge's flags after its creation are ignored.
 */
function kindsBetween(first: GraphAction, then: GraphAction): number {
  if (first.after.length <= MAX_UNINDEXED_EDGES) return kindsAmong(first.after, then);
  if (then.before.length <= MAX_UNINDEXED_EDGES) return kindsAmong(then.before, first);
  let index = first.kindsAfter;
  if (index === null) {
    index = new Map();
    for (const edge of first.after) {
      index.set(edge.action.id, (index.get(edge.action.id) ?? 0) | edge.given);
    }
    first.kindsAfter = index;
  }
  return index.get(then.id) ?? 0;
}

function kindsAmong(edges: readonly OutgoingEdge[], other: GraphAction): number {
  let kinds = 0;
  for (const edge of edges) if (edge.action === other) kinds |= edge.given;
  return kinds;
}
