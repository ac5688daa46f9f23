/** The status document that every view renders. */
import type { CaughtBug } from "../../base/mod.ts";
import type { Guarantee } from "../../config/mod.ts";
import type { Millis, NodeName, WallTime } from "../../model/mod.ts";
import type { ClusterStatusSnapshot, Event } from "../../engine/node/mod.ts";
import type { ActiveNodeHistory } from "./events/activity.ts";
import type { FailoverReadinessView } from "../../engine/failover/mod.ts";

/**
 * The data that all status views render: one node's snapshot of the cluster, and its recent events.
 * `madeAt` and `madeBy` give the time and the node.
 */
export interface StatusDocument {
  readonly madeAt: WallTime;
  readonly madeBy: NodeName;
  /** The version of hb on the node that produced this status. */
  readonly version: string;
  readonly snapshot: ClusterStatusSnapshot;
  /** A bounded list of recent events, oldest first. */
  readonly events: readonly RecordedEvent[];
  /** The nodes on which each resource, group or clone was active during the last 24 hours. */
  readonly activity: ActiveNodeHistory;
  /** The time since the last iteration of the main loop. */
  readonly loopTurnedAgo: Millis;
  /**
   * The configured deadtime. Views compare it with the delay of the main loop and with the age of
   * each peer's last heartbeat.
   */
  readonly deadtime: Millis;
  /** The split-brain guarantee that the active configuration gives for each kind of fault. */
  readonly promises: readonly Guarantee[];
  /** The `[[run]]` programs that this node's daemon supervises. Absent in older versions. */
  readonly programs?: readonly SupervisedProgramStatus[];
  /** The alerts whose recipient refuses every delivery. Its reason may quote a secret. */
  readonly failingAlerts?: readonly string[];
  /**
   * How often this node has restored a virtual IP that was removed from its interface, by resource.
   * Absent in older versions.
   */
  readonly addressRepairs?: Readonly<Record<string, number>>;
  /**
   * The changed files (cluster.toml or the hb executable) that this node's daemon refused to load.
   * Absent in older versions.
   */
  readonly rejected?: readonly RejectedReloadFileKind[];
  /**
   * Whether this node's cluster.toml differs from the text that the daemon has loaded. Absent in
   * older versions.
   */
  readonly hasUnloadedFile?: boolean;
  /** This node's host name, if it no longer matches the node name. Absent in older versions. */
  readonly changedHostName?: string | null;
  /** The recent bugs in parts of the daemon that only report. Absent in older versions. */
  readonly internalErrors?: readonly CaughtBug[];
  /**
   * The result of the latest test write to the arbiter. Null or absent if there is no arbiter, or
   * if this node could not test it.
   */
  readonly arbiterWriteCheck?: ArbiterWriteTestResult | null;
  /**
   * Whether each resource could fail over now. Null until the daemon has computed this. Absent in
   * older versions, and while hb is a member of a Heartbeat 3 cluster.
   */
  readonly failover?: FailoverReadinessView | null;
}

export interface ArbiterWriteTestResult {
  /** The reason why etcd refused a lease or a write. Null if it accepted both. */
  readonly problem: string | null;
}

export type RejectedReloadFileKind = "configuration" | "executable";

/** The status of a `[[run]]` program, which the daemon starts and restarts after it exits. */
export interface SupervisedProgramStatus {
  readonly name: string;
  readonly user: string;
  /**
   * The program's state. `runs`: it is running. `waits`: it exited and will be restarted. `over`:
   * it reported that it is not needed.
   */
  readonly state: "runs" | "waits" | "over";
  /** The time spent in the current state. */
  readonly for: Millis;
  /** The number of consecutive exits shortly after a start (a crash loop). */
  readonly ends: number;
  /** The reason for the last exit. Null if the program has never exited. */
  readonly why: string | null;
}

export interface RecordedEvent {
  readonly wall: WallTime;
  readonly event: Event;
  /**
   * The groups and clones that contain the event's resource. Present only on events from the node's
   * own history.
   */
  readonly units?: readonly string[];
}
