/**
 * Assigns a node to each primitive, and a role to each instance of a promotable clone.
 *
 *     unpackPlacementConstraints    attach locations, node health, colocations and tickets
 *     applyNonColocationNodeScores  score nodes for each resource: locations, stickiness, failures
 *     assignAllResources            for each resource, by priority:
 *         assign its colocation primaries, apply colocations, pick the best node
 *         group: assign the first member; the other members follow it
 *         clone: assign instances that can stay, then the rest, then roles
 *
 * Input: unpacked resources and constraints. Output: `assignedTo` and `nextRole` of each resource.
 *
 * Invariants
 * - Each score change has a label, which `hb explain` prints.
 * - `SCORE_NOT_ALLOWED` is not a score: the node is excluded until a constraint names it.
 * - −INFINITY overrides INFINITY.
 * - A resource counts towards its node's load until it is unassigned.
 * - The number of resources on a node breaks ties, then the node name.
 *
 * `assign` and `assignPrimitive` are mutually recursive, because the primary of a colocation is
 * assigned first and can be any kind of resource. The `assigning` flag breaks colocation cycles.
 */
export { avoidInstanceSwaps } from "./instance_swaps.ts";
export { assignAllResources } from "./assign.ts";
export { findCompatibleCloneInstance } from "./compatible_instance.ts";
export { unassignAndStop } from "./finish_assignment.ts";
export { glibMergeSort } from "./glib_order.ts";
export { flawAgainst, flawAgainstPromotion } from "./ranking.ts";
export { addColocationToResources } from "./new_colocation.ts";
export { applyNonColocationNodeScores, unpackPlacementConstraints } from "./node_criteria.ts";
export { allocationScoreLinesOf } from "./score_lines.ts";
