/** Orderings: which action comes before which, and what follows from that. */
import type { Resource } from "./resource.ts";
import type { GraphAction } from "./action.ts";

/**
 * What an ordering means beside "first before then". One ordering may have several flags. Before
 * the colon stands Pacemaker's name (`pe_order_…`).
 */
export const ORDER = {
  /** none: it turned out not to apply. */
  none: 0,
  /** optional: only the order counts, where both are done. */
  optional: 1 << 0,
  /** apply_first_non_migratable: not where first migrates. Its migration is ordered instead. */
  unlessFirstMigrates: 1 << 1,
  /** implies_first: if then is required, so is first. */
  impliesFirst: 1 << 2,
  /** promoted_implies_first: the same, where the resource of then is promoted. */
  impliesFirstIfPromoted: 1 << 3,
  /** implies_then: if first is required, so is then. */
  impliesThen: 1 << 4,
  /** implies_then_on_node: the same, only for instances on the node of first. */
  impliesThenThere: 1 << 5,
  /** runnable_left: then can be done only if first can. */
  needsFirst: 1 << 6,
  /** implies_first_migratable: both of one migration. First is not begun if then cannot follow. */
  migration: 1 << 7,
  /** pseudo_left: first is done in place of then, which is a mark unless first cannot be done. */
  insteadOfThen: 1 << 8,
  /** restart: first stops what then starts. It is required if then is, or cannot be done. */
  restart: 1 << 9,
  /** same_node: only if both are on one node. */
  sameNode: 1 << 10,
  /** serialize_only: never both at once. */
  neverTogether: 1 << 11,
  /** implies_first_printed: if then is in the plan, so is first, as a mark. */
  showsFirst: 1 << 12,
  /** implies_then_printed: if first is in the plan, so is then, as a mark. */
  showsThen: 1 << 13,
  /** asymmetrical: there is no ordering for the way back. Then is not done if first cannot be. */
  oneWay: 1 << 14,
  /** load: first frees capacity (utilization) that then takes. */
  load: 1 << 15,
  /** one_or_more: then needs only some of several firsts. */
  oneOrMore: 1 << 16,
  /** anti_colocation: first frees a node that then must not share. */
  apart: 1 << 17,
  /** preserve: whether first can be done or not. For stops that fencing brings about. */
  always: 1 << 18,
  /** then_cancels_first: if then is required, first is not. */
  cancelsFirst: 1 << 19,
} as const;

/** An ordering between actions that may still be missing. It becomes edges once all are made. */
export interface Ordering {
  readonly firstResource: Resource | null;
  readonly firstTask: string | null;
  readonly firstInterval: number;
  readonly firstAction: GraphAction | null;
  readonly thenResource: Resource | null;
  readonly thenTask: string | null;
  readonly thenInterval: number;
  readonly thenAction: GraphAction | null;
  type: number;
}
