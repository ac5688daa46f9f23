/** Orderings between actions, and the flags that define their effects. */
import type { Resource } from "./resource.ts";
import type { GraphAction } from "./action.ts";

/**
 * The effects of an ordering in addition to "`first` runs before `then`". Flags can be combined.
 * Each comment begins with Pacemaker's name for the flag (`pe_order_…`).
 */
export const ORDER = {
  /** none: the ordering does not apply. */
  none: 0,
  /** optional: orders the actions if both run, but requires neither. */
  optional: 1 << 0,
  /**
   * apply_first_non_migratable: ignored if `first` migrates, because its migration is ordered
   * instead.
   */
  unlessFirstMigrates: 1 << 1,
  /** implies_first: if `then` is required, so is `first`. */
  impliesFirst: 1 << 2,
  /**
   * promoted_implies_first: if `then` is required and its resource is promoted, `first` is
   * required.
   */
  impliesFirstIfPromoted: 1 << 3,
  /** implies_then: if `first` is required, so is `then`. */
  impliesThen: 1 << 4,
  /** implies_then_on_node: like implies_then, but only for instances on the node of `first`. */
  impliesThenThere: 1 << 5,
  /** runnable_left: `then` is runnable only if `first` is. */
  needsFirst: 1 << 6,
  /**
   * implies_first_migratable: links the steps of a migration. `first` is unrunnable if `then` is.
   */
  migration: 1 << 7,
  /**
   * pseudo_left: `first` replaces `then`, which stays a pseudo action unless `first` is unrunnable.
   */
  insteadOfThen: 1 << 8,
  /** restart: the stop `first` is required if the start `then` is required or unrunnable. */
  restart: 1 << 9,
  /** same_node: applies only if both actions are on the same node. */
  sameNode: 1 << 10,
  /** serialize_only: the actions never run concurrently. */
  neverTogether: 1 << 11,
  /** implies_first_printed: if `then` is required, `first` enters the plan even if optional. */
  showsFirst: 1 << 12,
  /** implies_then_printed: if `first` is required, `then` enters the plan even if optional. */
  showsThen: 1 << 13,
  /** asymmetrical: has no reverse ordering. `then` does not run if `first` is unrunnable. */
  oneWay: 1 << 14,
  /** load: `first` frees utilization capacity that `then` needs. */
  load: 1 << 15,
  /** one_or_more: `then` needs only some of its predecessors with this flag. */
  oneOrMore: 1 << 16,
  /** anti_colocation: `first` vacates a node that the resource of `then` must not share. */
  apart: 1 << 17,
  /** preserve: applies whether or not `first` is runnable. Used for stops that fencing implies. */
  always: 1 << 18,
  /** then_cancels_first: if `then` is required, `first` becomes optional. */
  cancelsFirst: 1 << 19,
} as const;

/**
 * An ordering between actions that may not exist yet. It becomes edges after all actions are
 * created.
 */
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
