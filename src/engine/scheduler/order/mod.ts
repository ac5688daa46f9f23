/**
 * Orders the actions and decides which of them enter the plan.
 *
 * 1. `unpackOrderConstraints` turns order constraints into orderings.
 * 2. `addInternalConstraints` adds the implicit orderings of resources, groups and clones.
 * 3. `resolveAndPropagateOrderings` turns orderings into edges between actions, and propagates the
 *    actions' flags (`ActionFlagPropagator`).
 * 4. `selectActionsForPlan` selects the required, runnable actions and their prerequisites.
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
