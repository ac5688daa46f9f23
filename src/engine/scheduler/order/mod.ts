/**
 * Orders the actions and decides which of them enter the plan.
 *
 *     unpackOrderConstraints  order constraints ─► orderings
 *     addInternalConstraints  implicit orders of resources, groups and clones ─► orderings
 *     resolveAndPropagateOrderings          orderings ─► edges; propagates flags (`ActionFlagPropagator`)
 *     selectActionsForPlan    selects the required, runnable actions and their prerequisites
 *
 * Input: constraints and the actions from `act/`. Output: `inPlan` of actions and edges.
 *
 * Invariants
 * - Propagation ends, because an action never becomes optional or runnable again. The
 *   exception is an action that needs only some of its predecessors (`requiresAny`).
 * - An ordering is evaluated again only if one of its actions has changed.
 * - An action in the plan waits only for actions in the plan.
 */
export { resolveAndPropagateOrderings } from "./apply_orderings.ts";
export { addInternalConstraints } from "./internal_constraints.ts";
export { selectActionsForPlan } from "./plan.ts";
export { unpackOrderConstraints } from "./unpack_orders.ts";
