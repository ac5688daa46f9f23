/** Edges of the graph: one action comes before another. */
import { type Follower, type GraphAction, ORDER } from "../state/mod.ts";

/** With more edges than this, doubles are looked up in an index. */
const FEW = 16;

/**
 * Puts `first` before `then`. False: nothing was added, for an edge between them has one of the
 * flags already. Source: order_actions.
 */
export function orderActions(first: GraphAction, then: GraphAction, flags: number): boolean {
  if (flags === ORDER.none || first === then) return false;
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

/** All flags that the edges between two actions were given. */
function kindsBetween(first: GraphAction, then: GraphAction): number {
  if (first.after.length <= FEW) return kindsAmong(first.after, then);
  if (then.before.length <= FEW) return kindsAmong(then.before, first);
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

function kindsAmong(edges: readonly Follower[], other: GraphAction): number {
  let kinds = 0;
  for (const edge of edges) if (edge.action === other) kinds |= edge.given;
  return kinds;
}
