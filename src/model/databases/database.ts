/** What the rules for replicas need from a database, so that none asks which database it is. */
import type { NodeName, ResourceId } from "../names.ts";
import type { Hindrance } from "../state/hindered_replica.ts";
import type { Objection } from "../state/outdated_replica.ts";
import type { DataCopy } from "./data_copy.ts";
import type { DatabaseReport } from "./report.ts";

/** A reachable node's instance. `report` is absent if its node sends none. */
export interface Holder {
  readonly node: NodeName;
  readonly isStarted: boolean;
  readonly report: DatabaseReport | undefined;
}

/** The data with which an instance would become primary. */
export type Holding =
  /** The node reports no copy, as with an older release. The replica record alone judges it. */
  | { readonly kind: "unreported" }
  | { readonly kind: "pending" }
  /** The server has kept running since it replicated, so nobody has replaced its files. */
  | { readonly kind: "live"; readonly copy: DataCopy }
  /**
   * The server is stopped, has only loaded its files, or cannot be queried. Its position may exceed
   * that of the same data on another node by `margin`.
   */
  | { readonly kind: "cold"; readonly copy: DataCopy; readonly margin?: number };

/** An `undecided` replica keeps its place in the replica record. */
export type ReplicaState = "following" | "away" | "undecided";

/** A higher number means more data. A node without one is not ranked. */
export type Ranks = Readonly<Record<string, number>>;

/** The ranks in each clone that has lost its primary. */
export type ReplicaPositions = Readonly<Record<string, Ranks>>;

export interface Database {
  readonly id: ResourceId;
  /** Every commit waits for a standby, which the agent marks. */
  readonly isSynchronous: boolean;
  /** The attribute by which the agent excludes a node from its own election. Null without one. */
  readonly markName: string | null;
  /** Null if the files always have all data. */
  readonly memory: MemoryRules | null;
  holdingOf(holder: Holder): Holding;
  /** Judges a replica beside its primary. Null leaves that to the general rule. */
  judge(primary: Holder, replica: Holder): ReplicaState | null;
  /** Why a running replica, promoted now, would lack writes although its link may work. */
  objectionTo(replica: Holder, primary: Holder | undefined): Objection | null;
  /** Why its promotion would probably fail. */
  hindranceOf(replica: Holder, primary: Holder): Hindrance | null;
  /** True if the primary shows that the replica has every acknowledged write. */
  verifies(primary: Holder, replica: Holder, wasVerified: boolean): boolean;
  /** Tells one start of the server from the next, whoever started it. */
  startOf(holder: Holder): number | undefined;
  /** True if a server ran on a former primary's files after that start, although the agent refuses. */
  ranByHand(holder: Holder, start: number | undefined): boolean;
}

/** The rules for a database that serves from memory, and that restarts as a primary with its files. */
export interface MemoryRules {
  /** False if the primary is known to have saved all that the replica has. */
  mayExceedFiles(primary: Holder, replica: Holder): boolean;
  /** True if the replica's link is down, so its position is final, and the primary has saved more. */
  trailsFiles(primary: Holder, replica: Holder): boolean;
  /** True if the replica lacks writes that the primary had. False if hb cannot query one of them. */
  trailsServer(primary: Holder, replica: Holder): boolean;
  /** Null while the last primary is live, because it leads until a switchover has ended. */
  rank(holders: readonly Holder[], primary: NodeName): Ranks | null;
}
