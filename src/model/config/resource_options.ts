/**
 * Resource meta attributes and operation options, with Pacemaker's names, meanings and defaults.
 */
import type { ResourceRole } from "./constraint.ts";
import type { Score } from "../score.ts";
import type { Millis } from "../time.ts";

/**
 * A resource's meta attributes. If the resource does not set one, the value comes from its group or
 * clone. Failing that, it comes from [defaults], and finally from Pacemaker's default.
 */
export interface ResourceMetaAttributes {
  /** If not all resources can run, those with a lower priority stop first. Default: 0. */
  readonly priority?: Score;
  /**
   * Pacemaker's `critical` attribute: the default `influence` of the constraints that colocate this
   * resource with another. If true, this resource can affect where the other one runs. Default:
   * true.
   */
  readonly critical?: boolean;
  readonly targetRole?: Exclude<ResourceRole, "unknown">;
  readonly managed?: boolean;
  readonly maintenance?: boolean;
  /** The score for staying on the current node. Default: 0, or 1 for clone instances. */
  readonly stickiness?: Score;
  readonly requires?: "nothing" | "quorum" | "fencing" | "unfencing";
  /**
   * The fail count at which the resource must leave a node. Default: INFINITY. 0 also means
   * INFINITY.
   */
  readonly migrationThreshold?: number;
  /** The time after which failures expire, or 0 for never. */
  readonly failureTimeout?: Millis;
  readonly multipleActive?: "stop_start" | "block" | "stop_only" | "stop_unexpected";
  /**
   * With "restart", the resource restarts whenever a resource that is ordered before it restarts.
   * This applies even if the order constraint is optional. Default: "ignore".
   */
  readonly restartType?: "ignore" | "restart";
  readonly allowMigrate?: boolean;
  readonly allowUnhealthyNodes?: boolean;
  readonly cloneMax?: number;
  readonly cloneNodeMax?: number;
  readonly cloneMin?: number;
  readonly globallyUnique?: boolean;
  readonly notify?: boolean;
  /**
   * If true, a group's members (default: true) or a clone's instances (default: false) start
   * sequentially.
   */
  readonly ordered?: boolean;
  /** All members of a group run on one node. Default: true. */
  readonly colocated?: boolean;
  readonly interleave?: boolean;
  readonly promotable?: boolean;
  readonly promotedMax?: number;
  readonly promotedNodeMax?: number;
  /** If true, a replica that was away may be promoted. Pacemaker has no such attribute. */
  readonly promoteOutdated?: boolean;
  /** If true, the daemon runs `hb rejoin` on a former primary. Pacemaker has no such attribute. */
  readonly autoRejoin?: boolean;
}

/** The consequence of a failed operation. */
export type OnFail = "ignore" | "block" | "stop" | "restart" | "standby" | "fence" | "demote";
