/**
 * A node of the graph: something that the cluster could do. Most actions turn out optional, and are
 * not in the plan. (The orders of a running cluster are `Action`s, in `transition_plan.ts`.)
 * Pacemaker: pe_action_t.
 *
 * There are as many actions as resources times nodes, so parts that few actions need are made when
 * they are asked for.
 */
import type { Resource } from "./resource.ts";
import type { SchedulerNode } from "./node.ts";
import type { Millis } from "../../../model/mod.ts";

export class GraphAction {
  /** It need not be done. */
  optional = true;
  /** It can be done: everything that it needs is there. */
  runnable = true;
  /** Nothing is carried out: it marks a point in the order. */
  pseudo = false;
  /** It is set up again, for its definition has changed. */
  reschedule = false;
  /** It needs only some of the actions before it (require-all = false, clone-min). */
  requiresAny = false;
  /** A live migration may take the place of this stop or start. */
  migrateRunnable = false;
  /** In the plan. */
  inPlan = false;
  /** A stage after the scheduler has added it, e.g. the stop of a duplicate instance. */
  added = false;
  /** It stops half of a migration that was given up. No start follows from it. */
  dangling = false;
  /** It is in the plan even where it is optional, for it marks where something begins or ends. */
  shown = false;
  /** What it needs before it can be done. */
  needs: "nothing" | "quorum" | "fencing" = "nothing";
  /** What it is to find: OCF status; null: 0. */
  expects: number | null = null;
  /** Why, as a clause; the first reason stays. */
  reason: string | null = null;
  /** The action because of which it cannot be done, if that is the reason. */
  awaits: GraphAction | null = null;
  /** What must be done before. */
  readonly before: Edge[] = [];
  /** What must be done after. */
  readonly after: Follower[] = [];
  /** Where `after` is long: the flags given between it and each other action, by that one's id. */
  kindsAfter: Map<number, number> | null = null;
  #requiredBefore: { count: number; runnable: number } | null = null;
  #meta: Map<string, string> | null = null;
  #key: string | null;
  readonly #custom: boolean;

  /** `key` null: the usual key. */
  constructor(
    /** Its number, in the order in which actions were made. */
    readonly id: number,
    readonly resource: Resource | null,
    public node: SchedulerNode | null,
    /**
     * Pacemaker's name: `monitor`, `start`, `stonith`, … `running`, `stopped`, `promoted` and
     * `demoted` end a task of a group or clone.
     */
    public task: string,
    readonly interval: Millis,
    key: string | null,
  ) {
    this.#key = key;
    this.#custom = key !== null;
  }

  /** `RESOURCE_TASK_INTERVAL`, or the name of a pseudo action. */
  get key(): string {
    return this.#key ??= `${this.resource?.id}_${this.task}_${this.interval}`;
  }

  /** With `requiresAny`: how many it needs, and how many of them are runnable. */
  get requiredBefore(): { count: number; runnable: number } {
    return this.#requiredBefore ??= { count: 0, runnable: 0 };
  }

  /** By what more it is told, e.g. `notify_type`. */
  get meta(): Map<string, string> {
    return this.#meta ??= new Map();
  }

  /** Turns the start of a recurring operation into its end, which is found by the same name. */
  turnIntoCancel(): void {
    if (this.task === "cancel") return;
    this.#key = this.key;
    this.meta.set("operation", this.task);
    this.task = "cancel";
  }

  /** `key` null: the usual key. */
  isNamed(task: string, key: string | null): boolean {
    const name = this.task === "cancel" ? this.meta.get("operation") : this.task;
    if (name !== task) return false;
    if (key !== null) return this.key === key;
    return !this.#custom || this.key === `${this.resource?.id}_${name}_${this.interval}`;
  }
}

/** What agents answer when they are asked how a resource is. Source: OCF 1.1, exit statuses. */
export const OCF = {
  notRunning: 7,
  promoted: 8,
} as const;

/** What comes after an action. */
export interface Follower {
  readonly action: GraphAction;
  /** The set of `ORDER` flags with which it was put there. */
  readonly given: number;
}

/** What comes before an action, and what is left of that. */
export interface Edge extends Follower {
  /** As `given`, but for what has turned out not to apply. */
  type: number;
  /** Whether it is in the plan; a duplicate is another edge between the same two. */
  state: "none" | "inPlan" | "duplicate";
  /**
   * The states of first and then at the last look. While they stay there is no need for another.
   */
  seenFirst: number;
  seenThen: number;
}
