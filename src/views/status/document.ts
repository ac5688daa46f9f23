/** The document that every view is made from, and the warnings on top of it. */
import type { Guarantee } from "../../config/mod.ts";
import type { Millis, NodeName, WallTime } from "../../model/mod.ts";
import type { Event, FailoverView, Snapshot } from "../../engine/node/mod.ts";
import type { Activity } from "./events/activity.ts";

/** A node's snapshot, and when it was taken. */
export interface StatusDocument {
  readonly madeAt: WallTime;
  readonly madeBy: NodeName;
  /** The version of hb on `madeBy`. */
  readonly version: string;
  readonly snapshot: Snapshot;
  /** Recent ones, oldest first, bounded. */
  readonly events: readonly RecordedEvent[];
  /** Who was active when within the last day. */
  readonly activity: Activity;
  /** Time since the main loop last turned. */
  readonly loopTurnedAgo: Millis;
  /** As configured. `loopTurnedAgo` and the peers' silences are compared with it. */
  readonly deadtime: Millis;
  /** What the configuration in force promises under each fault. */
  readonly promises: readonly Guarantee[];
  /** The programs of [[run]] on `madeBy`. Absent: its hb has none yet. */
  readonly programs?: readonly ProgramView[];
  /** The number of virtual IPs that `madeBy` has restored, by resource. Absent in older versions. */
  readonly addressRepairs?: Readonly<Record<string, number>>;
  /** Installed files that the daemon on `madeBy` refused to load. Absent in older versions. */
  readonly rejected?: readonly RejectedFile[];
  /** Whether cluster.toml on `madeBy` differs from the loaded text. Absent in older versions. */
  readonly hasUnloadedFile?: boolean;
  /** The name of the host `madeBy`, if it is no longer the node's. Absent in older versions. */
  readonly changedHostName?: string | null;
  /** Null or absent: there is no arbiter, or `madeBy` could not check it. */
  readonly arbiterWriteCheck?: ArbiterWriteCheck | null;
  /** Null: not assessed yet. Absent in Heartbeat 3 mode and in older versions. */
  readonly failover?: FailoverView | null;
}

export interface ArbiterWriteCheck {
  /** Why etcd refused a lease or a write; null: it accepted both. */
  readonly problem: string | null;
}

export type RejectedFile = "configuration" | "executable";

/** A program that hb keeps running beside itself. */
export interface ProgramView {
  readonly name: string;
  readonly user: string;
  /** waits: it has ended, and is started again soon. over: it has said that it is not wanted. */
  readonly state: "runs" | "waits" | "over";
  /** For how long it has been so. */
  readonly for: Millis;
  /** How often in a row it has ended soon after its start. */
  readonly ends: number;
  /** Why it ended the last time; null: it never has. */
  readonly why: string | null;
}

export interface RecordedEvent {
  readonly wall: WallTime;
  readonly event: Event;
  /** The groups and clones of the resource in it, where that is kept: in a node's own history. */
  readonly units?: readonly string[];
}

/** A sentence that an administrator must read first. */
export interface Warning {
  /**
   * critical: the service is down, runs twice, or its state is not known. notice: an operator has
   * set it so, and should not forget it.
   */
  readonly severity: "critical" | "warning" | "notice";
  readonly text: string;
}

export const critical = (text: string): Warning => ({ severity: "critical", text });
export const warning = (text: string): Warning => ({ severity: "warning", text });
export const notice = (text: string): Warning => ({ severity: "notice", text });
