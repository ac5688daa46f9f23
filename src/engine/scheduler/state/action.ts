/**
 * A vertex of the scheduler's action graph (Pacemaker: pe_action_t). It represents an action that
 * the cluster could run. Most such actions stay optional and never enter the plan. A separate type,
 * `PlannedAction` (`transition_plan.ts`), represents the actions that the DC sends to nodes.
 *
 * The number of actions grows with the number of resources times the number of nodes. Rarely used
 * fields are therefore allocated lazily.
 */
import type { Resource } from "./resource.ts";
import type { SchedulerNode } from "./node.ts";
import type { Millis } from "../../../model/mod.ts";

export class GraphAction {
  /** True while nothing requires the action. An optional action normally stays out of the plan. */
  optional = true;
  /** The action can run, because all its requirements are met. */
  runnable = true;
  /** The action executes nothing and exists only for ordering. */
  pseudo = false;
  /** True if this recurring operation must be rescheduled because its definition has changed. */
  reschedule = false;
  /**
   * True if the action can run even if only some of the actions ordered before it can run
   * (require-all = false, clone-min).
   */
  requiresAny = false;
  /** A live migration may replace this stop or start. */
  migrateRunnable = false;
  /** The action was selected for the plan. */
  inPlan = false;
  /**
   * True if the action was added after the Pacemaker-compatible scheduler had run. An example is
   * the stop of a duplicate resource after a split brain.
   */
  added = false;
  /**
   * True if this stop cleans up after a dangling migration (Pacemaker's term). The resource has
   * already migrated to its target, but was not stopped on the source node. No start needs to
   * follow this stop.
   */
  dangling = false;
  /**
   * If true, the plan includes this action even if it is optional (Pacemaker:
   * pe_action_print_always). For example, a group's start pseudo action is included if a member
   * must start.
   */
  shown = false;
  /** The cluster condition that the action requires. */
  needs: "nothing" | "quorum" | "fencing" = "nothing";
  /** The expected OCF exit status. Null means 0. */
  expects: number | null = null;
  /** Why the action is needed, or why it cannot run. The first recorded reason is normally kept. */
  reason: string | null = null;
  /** The action that made this one unrunnable, if any. */
  awaits: GraphAction | null = null;
  /** The incoming edges, from actions that run earlier. */
  readonly before: IncomingEdge[] = [];
  /** The outgoing edges, to actions that run later. */
  readonly after: OutgoingEdge[] = [];
  /**
   * An index for fast lookups of this action's outgoing edges, built only if there are many. The
   * key is the id of the later action. The value is the original `ORDERING_FLAGS` of the edges to
   * that action.
   */
  kindsAfter: Map<number, number> | null = null;
  #requiredBefore: { count: number; runnable: number } | null = null;
  #meta: Map<string, string> | null = null;
  #key: string | null;
  readonly #custom: boolean;

  /** If `key` is null, the action gets the default operation key, such as `web_start_0`. */
  constructor(
    /** The action's index in creation order. */
    readonly id: number,
    readonly resource: Resource | null,
    public node: SchedulerNode | null,
    /**
     * Pacemaker's task name, such as `monitor`, `start` or `stonith`. The tasks `running`,
     * `stopped`, `promoted` and `demoted` mark the completion of a group's or clone's task.
     */
    public task: string,
    readonly interval: Millis,
    key: string | null,
  ) {
    this.#key = key;
    this.#custom = key !== null;
  }

  /**
   * The operation key, in the form `RESOURCE_TASK_INTERVAL` (such as `web_start_0`), or the name of
   * a pseudo action.
   */
  get key(): string {
    return this.#key ??= `${this.resource?.id}_${this.task}_${this.interval}`;
  }

  /**
   * Counters for an action that needs only some of its predecessors to be runnable. `count` is how
   * many it needs. `runnable` is how many have been found runnable so far.
   */
  get requiredBefore(): { count: number; runnable: number } {
    return this.#requiredBefore ??= { count: 0, runnable: 0 };
  }

  /** The action's meta attributes, such as `notify_type`. */
  get meta(): Map<string, string> {
    return this.#meta ??= new Map();
  }

  /** Turns a recurring operation into its cancellation. The action keeps its key. */
  turnIntoCancel(): void {
    if (this.task === "cancel") return;
    this.#key = this.key;
    this.meta.set("operation", this.task);
    this.task = "cancel";
  }

  /**
   * Whether the action has this task and operation key. If `key` is null, the action must have the
   * default key, such as `web_start_0`.
   */
  isNamed(task: string, key: string | null): boolean {
    const name = this.task === "cancel" ? this.meta.get("operation") : this.task;
    if (name !== task) return false;
    if (key !== null) return this.key === key;
    return !this.#custom || this.key === `${this.resource?.id}_${name}_${this.interval}`;
  }
}

/** The exit statuses that a monitor can expect besides success. Source: OCF 1.1. */
export const OCF_EXIT_STATUS = {
  notRunning: 7,
  promoted: 8,
} as const;

/** An outgoing edge of the action graph. */
export interface OutgoingEdge {
  readonly action: GraphAction;
  /** The edge's original ordering flags, as a bit mask of `ORDERING_FLAGS`. */
  readonly given: number;
}

/**
 * An incoming edge of the action graph. It also stores the scheduler's working state for
 * propagating flags, such as `optional` and `runnable`, along the edge.
 */
export interface IncomingEdge extends OutgoingEdge {
  /**
   * The edge's current ordering flags (`ORDERING_FLAGS`). The scheduler starts with the original
   * flags and clears any flag that does not apply.
   */
  type: number;
  /**
   * Whether the edge is part of the plan. `duplicate` means that it was merged into another edge
   * between the same two actions.
   */
  state: "none" | "inPlan" | "duplicate";
  /**
   * The versions of the earlier and the later action when this edge was last evaluated. The
   * scheduler uses them to skip the edge if neither action has changed since.
   */
  seenFirst: number;
  seenThen: number;
}
