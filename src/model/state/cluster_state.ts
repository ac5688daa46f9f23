/**
 * The state of a cluster at one moment, as JSON-serializable data. It is the planner's input, also
 * for `hb explain` and `hb simulate`.
 */
import type { ResourceBan } from "./ban.ts";
import type { ClusterConfig } from "../config/cluster.ts";
import type { Disk } from "./disk.ts";
import type { Flaw } from "../flaw.ts";
import type { NodeName, ResourceId, UnitName } from "../names.ts";
import type { NodeState } from "./node_state.ts";
import type { RuntimeResourceOverrides } from "./overrides.ts";
import type { StandbyReadinessReport } from "./readiness.ts";
import type { UncleanReason } from "../reason.ts";
import type { DispatchedActionName, ResourceReport } from "./report.ts";
import type { AbsentNodeStopEvidence } from "./stop_evidence.ts";
import type { ReplicaPositions } from "../databases/database.ts";
import type { HinderedReplica } from "./hindered_replica.ts";
import type { OutdatedReplica } from "./outdated_replica.ts";

export interface ClusterState {
  readonly config: ClusterConfig;
  /** The DC, or null if there is none. If several nodes must be fenced, the DC is fenced last. */
  readonly coordinator: NodeName | null;
  /** All nodes, in the order of the configuration. That order breaks ties in placement. */
  readonly nodes: readonly ClusterNodeState[];
  readonly quorum: boolean;
  /**
   * True if this partition has had quorum at some time. `no_quorum = "fence"` applies only to a
   * partition that had quorum and then lost it.
   */
  readonly hadQuorum: boolean;
  /** The wall clock in seconds since 1970, for date rules. */
  readonly now: number;
  /** A hash of each resource's current definition in the configuration. */
  readonly definitions: Readonly<Record<ResourceId, string>>;
  readonly wishes: RuntimeResourceOverrides;
  /**
   * The bans that an administrator has set at run time, to keep resources off nodes. Absent if
   * there are none.
   */
  readonly bans?: readonly ResourceBan[];
  /** The replicas that must not be promoted. Absent if there are none. */
  readonly outdatedReplicas?: readonly OutdatedReplica[];
  readonly hinderedReplicas?: readonly HinderedReplica[];
  readonly positions?: ReplicaPositions;
  readonly moves: Readonly<Record<UnitName, PendingMoveTarget>>;
  /** Absent if there are none. */
  readonly lastingMoves?: readonly LastingMove[];
  /**
   * Maps each resource, group or clone that is in split brain to the one node on which it keeps
   * running.
   */
  readonly kept: Readonly<Record<UnitName, NodeName>>;
  /**
   * The node on which each resource was last active during this DC's epoch. No other node can have
   * started the resource since. So the DC can start it without waiting for other nodes whose state
   * is unknown.
   */
  readonly lastHolders: Readonly<Record<ResourceId, NodeName>>;
  /**
   * The resources, groups and clones that are or were in split brain. Once only one node runs them,
   * that node must send gratuitous ARP.
   */
  readonly announce: readonly UnitName[];
  /**
   * Set if the nodes have been stable for `failback_delay`, so that resources may move back to a
   * preferred node. Only the DC sets it.
   */
  readonly isFailbackDue?: true;
}

/** True if a running resource may move to a node with a better score now. */
export const isFailbackAllowed = ({ config, isFailbackDue }: ClusterState): boolean =>
  config.autoFailback && (!config.failbackDelay || isFailbackDue === true);

/**
 * An administrator's one-time request to move a resource, group or clone. If `to` is null, it may
 * move to any other node.
 */
export interface PendingMoveTarget {
  readonly to: NodeName | null;
}

/** A finished move that `auto_failback` must not undo. */
export interface LastingMove {
  readonly unit: UnitName;
  readonly to: NodeName;
}

/** A resource whose compared files are not known to equal those on the node `other`. */
export interface UnequalFiles {
  readonly resource: ResourceId;
  readonly other: NodeName;
  readonly state: "different" | "unknown";
}

/** One node, as seen by the node that built the cluster state. */
export interface ClusterNodeState {
  readonly name: NodeName;
  readonly standing: NodeState;
  /** True if the node has the same configuration as the node that built this cluster state. */
  readonly sameConfig: boolean;
  /**
   * Set if the node has not installed the latest cluster.toml that the cluster has committed. Such
   * a node must not start resources.
   */
  readonly outdated?: "installing" | "failed";
  /**
   * The resource states from the node's last report. Empty if the node is off, and null if no
   * report can be trusted.
   */
  readonly resources: Readonly<Record<ResourceId, ResourceReport>> | null;
  /**
   * The evidence that the node's resources have stopped. Present only for a node that no longer
   * sends reports.
   */
  readonly departure?: AbsentNodeStopEvidence;
  /** Why the node must be fenced, or null if it need not be. */
  readonly unclean: UncleanReason | null;
  /** Why fencing the node has failed so far, or null if it has not. */
  readonly fenceProblem: string | null;
  /**
   * Set if the node is reachable, but has not been granted access to shared storage (unfenced) yet.
   * The node must not start resources until then.
   */
  readonly unfencing?: "pending" | "blocked";
  /**
   * The results of the node's own checks of whether it could start each resource. Absent if the
   * results are unknown.
   */
  readonly readiness?: StandbyReadinessReport;
  /** The flaws that a comparison with the other nodes has found. Absent if there are none. */
  readonly differences?: readonly Flaw[];
  /** Absent if there are none, and without `auto_failback`. */
  readonly unequalFiles?: readonly UnequalFiles[];
  /** The disks in the node's last report, also after it has left. Absent if they are unknown. */
  readonly disks?: readonly Disk[];
  /**
   * The number of ping nodes that the node reaches. Null if none is configured, or if the nodes'
   * counts are not comparable yet.
   */
  readonly reach: number | null;
  /** Permanent and transient attributes. */
  readonly attributes: Readonly<Record<string, string>>;
  /** The actions that the DC has ordered on the node and that have not finished yet. */
  readonly ordered: Readonly<Record<ResourceId, DispatchedActionName>>;
}
