/**
 * All the mutable state of one scheduler run. It is built from the input and discarded with the
 * plan (pe_working_set_t).
 */
import type { SchedulerInput } from "../input.ts";
import type { SchedulerNode } from "./node.ts";
import type { Resource } from "./resource.ts";
import type { ActionOrdering } from "./ordering.ts";
import type { GraphAction } from "./action.ts";

export interface WorkingSet {
  readonly input: SchedulerInput;
  readonly nodes: readonly SchedulerNode[];
  readonly nodeByName: ReadonlyMap<string, SchedulerNode>;
  /** The top-level resources. Orphaned resources come last. */
  readonly resources: Resource[];
  /** All resources by id, instances included (`rsc:0`). */
  readonly byId: Map<string, Resource>;
  /** All orderings, in creation order. */
  readonly orderings: ActionOrdering[];
  /** All actions, indexed by their `id`. */
  readonly actions: GraphAction[];
  /** The actions that belong to no resource, by key: fencing, shutdowns and pseudo actions. */
  readonly nonResourceActions: Map<string, GraphAction[]>;
  /** Fencing is enabled, and there is a device or a watchdog. */
  readonly fencingPossible: boolean;
  /** Whether this partition has quorum. Without it, no-quorum-policy applies. */
  readonly quorum: boolean;
  /**
   * Whether to record each score's components (such as stickiness or a constraint) and to fill
   * `scoreLines`.
   */
  readonly collectScores: boolean;
  /**
   * The node scores in the output format and order of `crm_simulate -s`. Empty unless
   * `collectScores` is set.
   */
  readonly scoreLines: string[];
}
