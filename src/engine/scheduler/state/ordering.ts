/** Orderings between actions, and the flags that define their effects. */
import type { Resource } from "./resource.ts";
import type { GraphAction } from "./action.ts";

/**
 * Bit flags for the effects that an ordering has in addition to running the earlier action before
 * the later one. They can be combined, and correspond to Pacemaker's `pe_order_…` flags.
 */
export const ORDERING_FLAGS = {
  /** Pacemaker's `pe_order_none`: the ordering does not apply. */
  none: 0,
  /** Pacemaker's `pe_order_optional`: orders the two actions if both run, but requires neither. */
  optional: 1 << 0,
  /**
   * Pacemaker's `pe_order_apply_first_non_migratable`: the ordering is ignored if the earlier
   * action's resource live-migrates. Separate orderings cover the migration.
   */
  unlessFirstMigrates: 1 << 1,
  /**
   * Pacemaker's `pe_order_implies_first`: if the later action is required, so is the earlier one.
   */
  impliesFirst: 1 << 2,
  /**
   * Pacemaker's `pe_order_promoted_implies_first`: if the later action is required and its resource
   * is promoted, the earlier action is required too.
   */
  impliesFirstIfPromoted: 1 << 3,
  /**
   * Pacemaker's `pe_order_implies_then`: if the earlier action is required, so is the later one.
   */
  impliesThen: 1 << 4,
  /**
   * Pacemaker's `pe_order_implies_then_on_node`: if the earlier action is required, so is the later
   * one. This applies only to clone instances on the same node as the earlier action.
   */
  impliesThenThere: 1 << 5,
  /**
   * Pacemaker's `pe_order_runnable_left`: the later action is runnable only if the earlier one is.
   */
  needsFirst: 1 << 6,
  /**
   * Pacemaker's `pe_order_implies_first_migratable`: if the later action is unrunnable, so is the
   * earlier one. It is used between the actions of a live migration.
   */
  migration: 1 << 7,
  /**
   * Pacemaker's `pe_order_pseudo_left`: if the earlier action is runnable, it replaces the later
   * action, which becomes a pseudo action. Otherwise the later action stays a real action.
   */
  insteadOfThen: 1 << 8,
  /**
   * Pacemaker's `pe_order_restart`: orders a stop before a start. The stop is required if the start
   * is required or unrunnable.
   */
  restart: 1 << 9,
  /**
   * Pacemaker's `pe_order_same_node`: the ordering applies only if both actions are on the same
   * node.
   */
  sameNode: 1 << 10,
  /** Pacemaker's `pe_order_serialize_only`: the two actions never run concurrently. */
  neverTogether: 1 << 11,
  /**
   * Pacemaker's `pe_order_implies_first_printed`: if the later action is required, the plan
   * includes the earlier action, even an optional one.
   */
  showsFirst: 1 << 12,
  /**
   * Pacemaker's `pe_order_implies_then_printed`: if the earlier action is required, the plan
   * includes the later action, even an optional one.
   */
  showsThen: 1 << 13,
  /**
   * Pacemaker's `pe_order_asymmetrical`: the later action does not run if the earlier one is
   * unrunnable. No reverse ordering is added for the resources' stops.
   */
  oneWay: 1 << 14,
  /**
   * Pacemaker's `pe_order_load`: the earlier action frees utilization capacity that the later one
   * needs.
   */
  load: 1 << 15,
  /**
   * Pacemaker's `pe_order_one_or_more`: the later action needs only some, not all, of the earlier
   * actions that are ordered before it with this flag.
   */
  oneOrMore: 1 << 16,
  /**
   * Pacemaker's `pe_order_anti_colocation`: two resources must not share a node. The earlier action
   * removes one of them from the node, to make way for the other's action.
   */
  apart: 1 << 17,
  /**
   * Pacemaker's `pe_order_preserve`: the ordering applies even if the earlier action is not
   * runnable. It is used for stops that are implied by fencing their node.
   */
  always: 1 << 18,
  /**
   * Pacemaker's `pe_order_then_cancels_first`: if the later action is required, the earlier one
   * becomes optional.
   */
  cancelsFirst: 1 << 19,
} as const;

/**
 * An ordering between two actions that may not exist yet. It is turned into edges of the action
 * graph after all actions have been created.
 */
export interface ActionOrdering {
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
