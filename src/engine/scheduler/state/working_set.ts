/**
 * All that one run of the scheduler works on. It is made from the input, and thrown away with the
 * plan (pe_working_set_t).
 */
import type { SchedulerInput } from "../input.ts";
import type { SchedulerNode } from "./node.ts";
import type { Resource } from "./resource.ts";
import type { Ordering } from "./ordering.ts";
import type { GraphAction } from "./action.ts";

export interface WorkingSet {
  readonly input: SchedulerInput;
  readonly nodes: readonly SchedulerNode[];
  readonly nodeByName: ReadonlyMap<string, SchedulerNode>;
  /** Top-level resources, orphans last. */
  readonly resources: Resource[];
  /** All resources by id, instances included (`rsc:0`). */
  readonly byId: Map<string, Resource>;
  /** In the order in which they were made. */
  readonly orderings: Ordering[];
  /** All actions. An action's `id` is its place here. */
  readonly actions: GraphAction[];
  /** Actions that belong to no resource, by key: fencings, shutdowns, points in the order. */
  readonly singles: Map<string, GraphAction[]>;
  /** Fencing is enabled, and there is a device or a watchdog. */
  readonly fencingPossible: boolean;
  /** This partition has quorum. Without it, no-quorum-policy says what may go on. */
  readonly quorum: boolean;
  /** Scores are collected with their named parts, and as lines. */
  readonly collectScores: boolean;
  /** The lines of `crm_simulate -s`, in its order. Empty unless collected. */
  readonly scoreLines: string[];
}
