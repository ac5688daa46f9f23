/**
 * A node's view of the cluster at one moment, as plain data. All status views are derived from it.
 */
import type { ArbiterLeaseStatus } from "../../arbiter/mod.ts";
import type {
  AgentAction,
  AgentRef,
  Condition,
  DatabaseReports,
  Epoch,
  FailedResourceRetryStatus,
  FenceAgentRef,
  FenceAttempt,
  FenceDeviceName,
  FenceDeviceReport,
  FinishedOperationReport,
  HbReleaseInfo,
  HealthCheckStatus,
  LinkName,
  Millis,
  NodeName,
  NodeState,
  OperationFailCountRecord,
  OutdatedReplica,
  PendingFencing,
  PingNodeName,
  ResourceBan,
  ResourceId,
  ResourceRole,
  ResourceState,
  ResourceStopEvidence,
  RuntimeResourceOverrides,
  Score,
  StandbyHealthCheckReport,
  StrayResource,
  UnitName,
  WatchdogDeviceStatus,
  WrongNodeFencingRisk,
} from "../../../model/mod.ts";
import type {
  ConfigActivationStatus,
  ConfigRolloutStatus,
  ConfigValidationResultsByNode,
} from "../../reconfiguration/mod.ts";
import type { UnitSplitBrainRecord } from "../../settings/mod.ts";
import type { ResourceStartReadinessStatus } from "../readiness/view.ts";
import type { PgsqlDuty } from "./duty.ts";

export type { ArbiterLeaseStatus } from "../../arbiter/mod.ts";

export interface ClusterStatusSnapshot {
  readonly cluster: string;
  readonly node: NodeName;
  readonly generation: number;
  readonly phase: NodeLifecyclePhase;
  /** The DC that this node follows, or null. */
  readonly coordinator: NodeName | null;
  /**
   * The reason why this node has no DC. Null if it has a DC, or if the only reason is that too few
   * votes are present.
   */
  readonly apart: string | null;
  readonly epoch: Epoch | null;
  readonly quorum: {
    readonly held: boolean;
    readonly votes: number;
    readonly of: number;
    /** The nodes that must come online before there is quorum (`wait_for_all`). */
    readonly waitsFor: readonly NodeName[];
    /**
     * Present if an administrator has overridden quorum. `proxy` is the node that votes on behalf
     * of the absent `nodes`. The vote count in the status excludes these votes.
     */
    readonly override?: { readonly proxy: NodeName; readonly nodes: readonly NodeName[] };
    /**
     * The remaining time before this daemon will accept `--override-quorum`. Present only shortly
     * after the daemon has started.
     */
    readonly overrideDelay?: Millis;
  };
  readonly fencing: FencingView;
  /** Null if no arbiter is configured. */
  readonly arbiter: ArbiterLeaseStatus | null;
  readonly configDigest: string;
  /**
   * The version of hb's network protocol that this node uses for sending. It is the highest version
   * that all nodes are known to support.
   */
  readonly level: number;
  readonly config: ConfigActivationStatus;
  /**
   * The result of each node's validation of the most recently distributed cluster.toml. Null if
   * there are no results.
   */
  readonly given: ConfigValidationResultsByNode | null;
  /**
   * The progress of distributing cluster.toml changes to all nodes. Absent if hb runs as a
   * Heartbeat 3 member, or if the status comes from an older hb version.
   */
  readonly revisions?: ConfigRolloutStatus;
  readonly nodes: readonly NodeView[];
  readonly units: readonly UnitView[];
  /**
   * True if the whole cluster is in maintenance, so that nothing is started, stopped or monitored.
   */
  readonly maintenance: boolean;
  /** The runtime settings with which administrators override cluster.toml. */
  readonly wishes: RuntimeResourceOverrides;
  /** The standby and maintenance settings that have a time limit. */
  readonly limited: readonly TimedStandbyOrMaintenanceView[];
  /** Runtime bans. Absent if there are none. */
  readonly bans?: readonly ResourceBanView[];
  /**
   * The unmanaged resources that this node cannot yet keep running without quorum. It may do so
   * only after the peers have acknowledged that these resources stay active. Absent if there are
   * none.
   */
  readonly unacknowledged?: readonly ResourceId[];
  /** Split brains that no administrator has acknowledged. Absent if there are none. */
  readonly splitBrains?: readonly UnitSplitBrainRecord[];
  /** The replicas that must not be promoted. Absent if there are none. */
  readonly outdatedReplicas?: readonly OutdatedReplica[];
  /** The standbys that are proven to have every commit that this node acknowledged as primary. */
  readonly verifiedReplicas?: readonly Pick<OutdatedReplica, "unit" | "node">[];
  /** What the nodes must do for their PostgreSQL instances. Absent if nothing is due. */
  readonly duties?: readonly PgsqlDuty[];
  /** The Redis clones in which this node has never been the primary or a current replica. */
  readonly unjoinedClones?: readonly UnitName[];
  readonly links: readonly LinkView[];
  readonly pace: LoadThrottleView;
  /** Pacemaker's cluster properties, including those that agents have set. */
  readonly properties: Readonly<Record<string, string>>;
  /**
   * The conditions that no other field shows, such as a failure to save the state. Absent in the
   * status of an older hb. `views/status/warnings/warnings.ts` derives all other conditions.
   */
  readonly conditions?: readonly Condition[];
  /** The texts of `conditions`, which older clients read. */
  readonly warnings: readonly string[];
  /** Counters by name, e.g. `sent`, `received`, `junk.badSignature`. */
  readonly counters: Readonly<Record<string, number>>;
}

export interface ResourceBanView extends ResourceBan {
  /** The time until the ban expires; null if it has no time limit. */
  readonly left: Millis | null;
  /**
   * Present if this node has stored the ban, but has not yet replicated it to a quorum of reachable
   * nodes.
   */
  readonly unconfirmed?: true;
}

export interface TimedStandbyOrMaintenanceView {
  readonly wish: "standby" | "maintenance";
  /** The node in standby or maintenance. Null if the setting applies to the whole cluster. */
  readonly node: NodeName | null;
  readonly left: Millis;
}

/**
 * The lifecycle phase of the local node:
 * - `starting`: it is waiting for its peers, for at most `initdead`.
 * - `joined`: it has a DC.
 * - `apart`: it has no DC.
 * - `releasing`: it is stopping its resources on its own, without a DC.
 * - `leaving`: it is shutting down, and handing its resources over to other nodes.
 */
export type NodeLifecyclePhase = "starting" | "joined" | "apart" | "releasing" | "leaving";

export type NodeStatus =
  | "online"
  | "standby"
  /** A member on which hb starts and stops nothing. */
  | "maintenance"
  /** The node is alive, but it has not joined or its report has not arrived. */
  | "pending"
  /** The node is unreachable, and must be fenced before its resources may run elsewhere. */
  | "unclean"
  | "offline";

export interface NodeView {
  readonly name: NodeName;
  readonly standing: NodeStatus;
  /**
   * The node's state as the planner sees it. It is more detailed than the status shown to
   * administrators.
   */
  readonly state: NodeState;
  /**
   * For an offline node, the evidence that its resources have stopped. Resources that may still run
   * there are listed separately, in `mayRun`.
   */
  readonly stopEvidence?: ResourceStopEvidence;
  /** Resources that may still run on the node although it is offline. Absent if there are none. */
  readonly mayRun?: readonly ResourceId[];
  /** True if an administrator has set standby, even if the node is offline. */
  readonly standby: boolean;
  /** True if an administrator has set maintenance, even if the node is offline. */
  readonly maintenance: boolean;
  /**
   * The local node's contact with this node:
   * - heard: it sends heartbeats.
   * - left: it shut down cleanly.
   * - silent: it has sent no heartbeat for deadtime.
   * - unseen: it has sent no heartbeat since the local daemon started.
   */
  readonly because: "heard" | "left" | "silent" | "unseen" | "self";
  /** Set if a peer that counts as unreachable sends unverified heartbeats, or its service answers. */
  readonly stillAnswers?: true;
  readonly generation: number | null;
  /** The time since the peer's last heartbeat. Null if none has arrived, and for the local node. */
  readonly heardAgo: Millis | null;
  /**
   * The longest gap between two messages from the peer in the last 24 to 48 hours, not counting
   * restarts of its daemon.
   */
  readonly worstSilence: Millis;
  /**
   * How long the peer has been continuously reachable. Null if it is unreachable, and for the local
   * node.
   */
  readonly heardFor: Millis | null;
  readonly late: boolean;
  /** True if the peer receives the local node's heartbeats. Null if unknown. */
  readonly hearsUs: boolean | null;
  /** True if the node's configuration has the same digest as the local node's. Null if unknown. */
  readonly sameConfig: boolean | null;
  /** The node's version of hb, or null if unknown. */
  readonly hb: HbReleaseView | null;
  /** The version that an absent node ran when the local node last saw it, if known. */
  readonly lastVersion?: string;
  /**
   * False if the node's quorum configuration differs from the local node's, so that neither counts
   * the other's vote. Null if unknown.
   */
  readonly sameTerms: boolean | null;
  readonly votes: number;
  readonly witness: boolean;
  /** Why the node must be fenced, or null if it need not be. */
  readonly unclean: string | null;
  /**
   * The state of the node's watchdog device. Null if none is configured or its state is unknown.
   */
  readonly watchdog: WatchdogDeviceStatus | null;
  /** The SBD devices that cannot fence the node; absent if there are none. */
  readonly sbdProblems?: readonly { readonly device: string; readonly problem: string }[];
  /**
   * The results of the health checks that standby nodes send to virtual IPs, as this node reports
   * them. Absent if no check fails.
   */
  readonly externalChecks?: StandbyHealthCheckReport;
  /** What the node's replicated databases report. */
  readonly databases?: DatabaseReports;
  /**
   * Resources that are active or enabled at boot on the node, outside of hb's control. Absent if
   * there are none.
   */
  readonly strays?: readonly StrayResource[];
  /**
   * The results of the node's checks of whether it could start each resource. Absent if the node is
   * a witness, is offline or runs an older hb version.
   */
  readonly readiness?: ResourceStartReadinessStatus;
  readonly pings: Readonly<Record<PingNodeName, boolean>>;
  readonly attributes: NodeAttributesView;
  readonly links: readonly {
    readonly link: LinkName;
    readonly up: boolean;
    readonly heardAgo: Millis | null;
    /**
     * One value for each of the last 60 minutes, oldest first: the longest gap between heartbeats
     * in that minute, or 0 if unknown.
     */
    readonly gaps: readonly Millis[];
  }[];
}

export interface HbReleaseView extends HbReleaseInfo {
  /**
   * True if the two nodes can communicate, because this hb release and the local release support a
   * common protocol version.
   */
  readonly understood: boolean;
}

export interface FencingView {
  /** True if fence devices are configured and hb fences nodes automatically. */
  readonly enabled: boolean;
  readonly devices: readonly FenceDeviceView[];
  /** The fence attempts of all nodes, newest first. */
  readonly history: readonly FenceAttempt[];
  /** The nodes that are waiting to be fenced. */
  readonly pending: readonly PendingFencing[];
  /**
   * The nodes that cannot start resources until unfencing gives them access to shared storage.
   * Absent if there are none.
   */
  readonly notUnfenced?: readonly { readonly node: NodeName; readonly why: string }[];
  /** The nodes that only an administrator can fence. Absent if `allow_manual` accepts that. */
  readonly manualOnly?: readonly NodeName[];
}

export interface FenceDeviceView {
  readonly name: FenceDeviceName;
  readonly agent: FenceAgentRef;
  readonly level: number;
  readonly targets: readonly NodeName[];
  /**
   * The nodes that hb refuses to fence with this device, because it might fence the wrong node.
   * Absent if there are none.
   */
  readonly conflicts?: readonly WrongNodeFencingRisk[];
  /** The device's state on each node that may use it. */
  readonly on: readonly (Pick<FenceDeviceReport, "state" | "why"> & { readonly node: NodeName })[];
}

export interface NodeAttributesView {
  /** Attributes that last while the node is up, usually set by agents. */
  readonly transient: Readonly<Record<string, string>>;
  /**
   * The configured attributes, overridden by those that administrators and agents have set
   * permanently.
   */
  readonly permanent: Readonly<Record<string, string>>;
  /** The node's capacities, such as `cpu` and `memory`. */
  readonly utilization: Readonly<Record<string, string>>;
}

/** The daemon's processing delay, and the limit on concurrent agents that results from it. */
export interface LoadThrottleView {
  /** The longest scheduling delay of the daemon's timers in the last 24 to 48 hours. */
  readonly worstLateness: Millis;
  /**
   * The current limit on concurrent agents. hb lowers it while the host is so overloaded that the
   * daemon's timers fire late.
   */
  readonly agentsAtOnce: number;
}

export interface LinkView {
  readonly link: LinkName;
  /** True if the link's local interface is up. */
  readonly up: boolean;
  readonly why: string;
}

/**
 * The desired state of a resource, group or clone: its target role, and whether it is managed or in
 * maintenance. Inherited settings are included.
 */
interface DesiredState {
  readonly targetRole: Exclude<ResourceRole, "unknown"> | null;
  /**
   * False if hb must neither start nor stop the resource. Maintenance mode has the same effect, and
   * also pauses the monitors.
   */
  readonly managed: boolean;
  readonly maintenance: boolean;
}

export interface UnitView extends DesiredState {
  readonly name: UnitName;
  readonly isGroup: boolean;
  /** The clone settings, or null for a group or standalone resource. */
  readonly clone: CloneView | null;
  /** The clones of this group's stateless members. Absent if there are none. */
  readonly statelessClones?: readonly UnitName[];
  /**
   * The nodes that run this resource, this whole group or an instance of this clone. For a
   * promotable clone, only promoted instances count. See `isUnitFullyActiveOnNode`.
   */
  readonly holders: readonly NodeName[];
  /**
   * The first active node of this resource, group or clone, as a convenience for scripts. Null if
   * it is not active.
   */
  readonly holder: NodeName | null;
  /** Present if no node is known or presumed to have started it, as at a cold start. */
  readonly cold?: true;
  /**
   * The name of a disabled dependency that keeps this resource, group or clone stopped. Null if
   * there is none.
   */
  readonly lacks: string | null;
  /**
   * Why this resource, group or clone cannot reach its desired state. Null if nothing blocks it.
   */
  readonly blocked: string | null;
  /**
   * The node whose unknown resource state blocks this resource, group or clone. Null if there is
   * none.
   */
  readonly unsureOf: NodeName | null;
  /** A failed unmount keeps it from a node that could otherwise take over. */
  readonly isDiskBusy?: true;
  readonly resources: readonly ResourceView[];
  /** Each node's score and its components. Empty unless this node is DC. */
  readonly scores: readonly {
    readonly node: NodeName;
    readonly total: Score;
    readonly parts: readonly { readonly name: string; readonly score: Score }[];
  }[];
}

export interface CloneView {
  /** The resource or group that is cloned. */
  readonly of: UnitName | ResourceId;
  readonly promotable: boolean;
  /** True if the instances are numbered and distinct (Pacemaker: globally-unique). */
  readonly unique: boolean;
  /** The maximum number of instances. */
  readonly max: number;
  /** The maximum number of promoted instances, or 0 if the clone is not promotable. */
  readonly promotedMax: number;
  /** True if the clone's instances receive notify actions. Absent in the status of an older hb. */
  readonly notify?: boolean;
}

export interface ResourceView extends DesiredState {
  /** The resource ID, with the suffix `:N` for an instance of a unique clone. */
  readonly id: ResourceId;
  readonly agent: AgentRef;
  readonly migrationThreshold: number;
  /**
   * Failures expire this long after the last one, or never if 0. Absent in the status of an older
   * hb.
   */
  readonly failureTimeout?: Millis;
  /** Present if the resource has no monitor (`monitor = "off"`). */
  readonly unmonitored?: true;
  /** Present if the resource may run on two nodes while it moves (`overlap = true`). */
  readonly overlaps?: true;
  /** The addresses of a virtual IP. Absent for other resources, and in older versions. */
  readonly addresses?: readonly string[];
  /** The statuses that pass an HTTP check without `body`. Absent in older versions. */
  readonly acceptedStatuses?: readonly number[];
  /** The nodes on which connections are finishing. Present only for a virtual IP with `drain`. */
  readonly draining?: readonly { readonly node: NodeName; readonly connections: number }[];
  /** Present if the resource runs on every node, and needs no lease. */
  readonly stateless?: true;
  readonly on: readonly ResourceStatusOnNode[];
}

/** The state of a resource on one node, from that node's last report. */
export interface ResourceStatusOnNode {
  readonly node: NodeName;
  readonly state: ResourceState;
  readonly promoted: boolean;
  /** The operation in progress, or null. */
  readonly busy: AgentAction | null;
  readonly failcount: Score;
  readonly lastFailure: FinishedOperationReport | null;
  readonly failures: readonly OperationFailCountRecord[];
  /** The status of the resource's health check. Absent unless one is active. */
  readonly check?: HealthCheckStatus;
  /** The status of hb's automatic retry after a failure. Absent if there is no failure to retry. */
  readonly retry?: FailedResourceRetryStatus;
  /** True if a demotion has left PostgreSQL stopped, and its agent would refuse a start. */
  readonly lockedOut?: boolean;
  /** Why the agent of a database fails, although the server answers. */
  readonly agentProblem?: string;
  /** True if a reboot during maintenance has stopped the resource. */
  readonly stoppedByReboot?: boolean;
  /** Recent operations, oldest first. */
  readonly history: readonly FinishedOperationReport[];
}

/**
 * True for the local node, and for a peer whose heartbeats are arriving. False for a peer that has
 * never sent a heartbeat, even during the startup grace period (`initdead`).
 */
export const isNodeUp = ({ standing, because }: NodeView): boolean =>
  standing !== "offline" && (because === "heard" || because === "self");
