/** The input of a simulation: the scheduler's problem, and the details that only the output needs. */
import type { Problem } from "../../engine/scheduler/mod.ts";
import type { Millis } from "../../model/mod.ts";

export interface Scene {
  readonly problem: Problem;
  /** By the id of the member, as in `problem.units`. */
  readonly resources: ReadonlyMap<string, ResourceDetails>;
  /** By node name. It also lists the nodes that run no resources, which `problem` may omit. */
  readonly nodes: ReadonlyMap<string, NodeDetails>;
  readonly fenceAction: "off" | "reboot";
  /** A CIB's `remove-after-stop`: each stop is followed by the deletion of the resource's history. */
  readonly deletesAfterStop?: boolean;
  /** A CIB's `stop-orphan-actions = false`: a monitor that is no longer configured keeps running. */
  readonly keepsRemovedMonitors?: boolean;
}

export interface ResourceDetails {
  /** As crm_mon prints it: `ocf:heartbeat:IPaddr2`. */
  readonly agent: string;
  /** The enabled recurring monitors. */
  readonly monitors: readonly Monitor[];
}

export interface Monitor {
  readonly interval: Millis;
  /** `started` includes the unpromoted role. */
  readonly role: "stopped" | "started" | "promoted";
}

export interface NodeDetails {
  /** A node can be in standby and in maintenance, and either while it is offline. */
  readonly isStandby: boolean;
  readonly isInMaintenance: boolean;
  /** The resources that the simulation probes, with the number of a unique instance. */
  readonly unprobed: ReadonlySet<string>;
  /** The intervals of the monitors that run with their current definition, by resource id. */
  readonly monitors: ReadonlyMap<string, readonly Millis[]>;
  /** The resources whose failure `on_fail = "ignore"` hides. */
  readonly ignoredFailures: ReadonlySet<string>;
  /** The result of each probe that failed and left its resource stopped, such as `not installed`. */
  readonly probeFailures?: ReadonlyMap<string, string>;
  /** The resources that `shutdown-lock` keeps on this node. */
  readonly locked?: ReadonlySet<string>;
  /** The actions that precede the plan and change no placement. */
  readonly chores: readonly Chore[];
}

export type Chore =
  | { readonly task: "unfence"; readonly because: string }
  | { readonly task: "clear_failcount" | "lrm_delete" | "delete"; readonly resource: string };
