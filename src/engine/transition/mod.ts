/**
 * Tracks the planned actions that the DC has sent to nodes. The code calls such an action an
 * "order".
 *
 * A planned action becomes an order once it has no other action to wait for. The DC retransmits the
 * order until the node acknowledges it, and tracks it until the node reports the result.
 *
 * Invariants
 * - Each resource has at most one order per node at a time.
 * - The DC never cancels an order, because a delayed copy could still reach the node.
 * - An order ends when its node reports the result or leaves the cluster. It also ends when the
 *   node follows another DC, and would therefore reject the order as outdated.
 *
 * The DC discards the actions that it cannot send yet. It computes a new plan after each result, so
 * an interrupted plan needs no recovery.
 */
export { CloneNotificationTracker } from "./clone_notifications.ts";
export { type ConcurrentActionLimits, InFlightActions } from "./orders.ts";
