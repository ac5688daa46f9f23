/**
 * Tracks orders. An order is a planned action that the DC has dispatched to a node.
 *
 *     plan ─► ready action ─► order ─► sent, retransmitted ─► acknowledged ─► reported complete
 *
 * Invariants
 * - A resource has one order on a node at a time.
 * - The DC never cancels an order, because a delayed copy could still arrive. An order ends when
 *   its node reports the result, is gone, or follows another DC and would reject the order as too
 *   old.
 *
 * The DC does not keep the rest of a plan. It plans again after each result, so an interrupted plan
 * needs no recovery.
 */
export { CloneNotificationTracker } from "./clone_notifications.ts";
export { type ConcurrentActionLimits, InFlightActions } from "./orders.ts";
