/** The status document that every view renders, and the type of the warnings derived from it. */
import type { Guarantee } from "../../config/mod.ts";
import type { Millis, NodeName, WallTime } from "../../model/mod.ts";
import type { Event, FailoverView, Snapshot } from "../../engine/node/mod.ts";
import type { ActivityHistory } from "./events/activity.ts";

/** A node's snapshot, and when it was taken. */
export interface StatusDocument {
  readonly madeAt: WallTime;
  readonly madeBy: NodeName;
  /** The version of hb on `madeBy`. */
  readonly version: string;
  readonly snapshot: Snapshot;
  /** A bounded list of recent events, oldest first. */
  readonly events: readonly RecordedEvent[];
  /** The active nodes of each unit during the last 24 hours. */
  readonly activity: ActivityHistory;
  /** The time since the last iteration of the main loop. */
  readonly loopTurnedAgo: Millis;
  /**
   * The configured deadtime, the limit for `loopTurnedAgo` and for the age of each peer's
   * heartbeat.
   */
  readonly deadtime: Millis;
  /** The guarantees of the active configuration under each kind of fault. */
  readonly promises: readonly Guarantee[];
  /** The supervised programs ([[run]]) on `madeBy`. Absent in older versions. */
  readonly programs?: readonly ProgramView[];
  /** The number of virtual IPs that `madeBy` has restored, by resource. Absent in older versions. */
  readonly addressRepairs?: Readonly<Record<string, number>>;
  /** Installed files that the daemon on `madeBy` refused to load. Absent in older versions. */
  readonly rejected?: readonly RejectedFile[];
  /** Whether cluster.toml on `madeBy` differs from the loaded text. Absent in older versions. */
  readonly hasUnloadedFile?: boolean;
  /** The host name of `madeBy`, if it no longer matches the node name. Absent in older versions. */
  readonly changedHostName?: string | null;
  /**
   * The latest test write to the arbiter. Null or absent without an arbiter, or if `madeBy` could
   * not test it.
   */
  readonly arbiterWriteCheck?: ArbiterWriteCheck | null;
  /**
   * Failover readiness. Null until it is assessed; absent in Heartbeat 3 mode and in older
   * versions.
   */
  readonly failover?: FailoverView | null;
}

export interface ArbiterWriteCheck {
  /** The reason why etcd refused a lease or a write. Null if it accepted both. */
  readonly problem: string | null;
}

export type RejectedFile = "configuration" | "executable";

/** The status of a program that the daemon supervises. */
export interface ProgramView {
  readonly name: string;
  readonly user: string;
  /**
   * `waits`: the program exited and will be restarted. `over`: it reported that it is not needed.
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
   * The groups and clones that contain the event's resource. Only a node's own history stores them.
   */
  readonly units?: readonly string[];
}

/** A message shown at the top of every status view. */
export interface Warning {
  /**
   * `critical`: a service is down, runs on several nodes, or has an unknown state. `notice`: a
   * reminder of a setting that an operator made.
   */
  readonly severity: "critical" | "warning" | "notice";
  readonly text: string;
}

export const critical = (text: string): Warning => ({ severity: "critical", text });
export const warning = (text: string): Warning => ({ severity: "warning", text });
export const notice = (text: string): Warning => ({ severity: "notice", text });
