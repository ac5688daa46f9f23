/** The scheduler's complete input: the configuration and the cluster state. */
import type {
  ClusterDecisionReason,
  ColocationConstraint,
  ColocationSetConstraint,
  Flaw,
  LocationConstraint,
  Millis,
  OnFail,
  OperationOptions,
  OrderConstraint,
  OrderSetConstraint,
  ResourceMetaAttributes,
  ResourceRole,
  Score,
  TicketConstraint,
} from "../../model/mod.ts";

export interface SchedulerInput {
  /** The wall clock time in seconds since 1970, for date rules and failure expiry. */
  readonly now: number;
  readonly options: SchedulerClusterProperties;
  /** Whether this partition has quorum. */
  readonly quorum: boolean;
  /** The nodes, in configuration order. */
  readonly nodes: readonly SchedulerNodeInput[];
  /**
   * The top-level resources, in configuration order. The scheduler uses this order to break ties.
   */
  readonly resources: readonly SchedulerResourceInput[];
  /** Returns the resource defaults for an orphaned resource. If absent, there are no defaults. */
  readonly defaultsOf?: (agent: AgentClassProviderType) => ResourceMetaAttributes;
  readonly constraints: SchedulerConstraints;
  readonly tickets: readonly SchedulerTicketState[];
  /** The state of each resource on each node, in the order in which it was recorded. */
  readonly facts: readonly ResourceStateOnNode[];
  /**
   * The names of the nodes that have an operation history, even an empty one. They are in the order
   * in which the histories were recorded.
   */
  readonly reported?: readonly string[];
  readonly failures: readonly SchedulerFailCount[];
  /**
   * The nodes' operation histories, if available. The resource states in this input are derived
   * from them. A simulation appends operations to the histories and derives the states again.
   */
  readonly histories?: OperationHistories;
  /** Actions that must not begin now, even if they are otherwise runnable. */
  readonly obstacles?: readonly BlockedResourceAction[];
  /** Clone instances that are assigned to a node but will not start there in this plan. */
  readonly deferredInstances?: readonly DeferredCloneInstanceStart[];
  /**
   * Enables extra rules for clones, so that repeated planning reaches a stable placement. Pacemaker
   * 2.1.5 does not always reach one. The rules are:
   * - Interchangeable instances do not swap nodes.
   * - No node gets two interchangeable instances.
   * - An anti-colocation with a clone applies to each of its instances.
   */
  readonly ensureConvergence?: boolean;
  /**
   * The node on which each stopped group or standalone resource last ran, by resource id. An entry
   * is omitted if that node can no longer run the resource.
   *
   * The scheduler uses this when it sorts resources for assignment, as if they were still running.
   * The order then stays the same from one plan to the next.
   */
  readonly ranOn?: ReadonlyMap<string, string>;
  /**
   * The nodes that an earlier plan chose, by resource id. The scheduler keeps such a node while it
   * can run the resource, even if another node now scores higher. An id names a standalone
   * resource, a group, a clone or an instance of a globally unique clone.
   */
  readonly intended?: ReadonlyMap<string, PreviousPlanTargetNodes>;
  /** The node on which each promotable clone was last promoted. */
  readonly promotedOn?: ReadonlyMap<string, string>;
  /** The nodes' flaws, by resource id. If absent, the scheduler follows only Pacemaker's rules. */
  readonly flaws?: ReadonlyMap<string, readonly Flaw[]>;
  /** Whether any fence devices are configured outside of `resources`. */
  readonly hasFenceDevices?: boolean;
}

/** The names of the nodes on which a resource should run and should be promoted. */
export interface PreviousPlanTargetNodes {
  readonly nodes: ReadonlySet<string>;
  readonly promoted: ReadonlySet<string>;
}

/** The resource operation histories of all nodes. */
export interface OperationHistories {
  readonly facts: () => readonly ResourceStateOnNode[];
  /** Returns a copy of the histories with these executed actions appended in order. */
  readonly after: (steps: readonly SimulatedHistoryEntry[]) => OperationHistories;
}

/**
 * An executed action (a fencing or a resource operation) that a simulation appends to a node's
 * operation history.
 */
export type SimulatedHistoryEntry =
  | { readonly kind: "fenced"; readonly node: string }
  | {
    /** The operation completed with the expected result. */
    readonly kind: "done";
    readonly node: string;
    /**
     * The names under which the node's operation history may list this resource. If the history has
     * none of them, the new entry uses the last name.
     */
    readonly names: readonly string[];
    readonly agent: AgentClassProviderType;
    readonly task: string;
    readonly interval: Millis;
    /** The expected exit status. */
    readonly expects: number;
    readonly migration?: { readonly source: string; readonly target: string };
  };

/** The reason why an action cannot begin. */
export interface BlockedActionReason {
  readonly reason: ClusterDecisionReason;
  /**
   * True if the action is blocked only temporarily, until a running operation or probe finishes.
   */
  readonly passing: boolean;
}

export interface BlockedResourceAction extends BlockedActionReason {
  /**
   * The id of the primitive resource. An instance of an anonymous clone has no `:N` suffix here.
   */
  readonly resource: string;
  /** The blocked task: `start` or `promote`. */
  readonly task: string;
  /** The node on which the task is blocked, or null for all nodes. */
  readonly node: string | null;
}

export interface DeferredCloneInstanceStart {
  /** The scheduler's id of the clone instance. */
  readonly resource: string;
  readonly node: string;
}

/**
 * A location constraint as the scheduler receives it. hb also adds temporary constraints for a
 * single plan. Only those have `aim`, which is their purpose: to move the resource or to keep it in
 * place. They never make an instance eligible for promotion.
 */
export interface PlannerLocationConstraint extends LocationConstraint {
  readonly aim?: "move" | "stay";
}

export interface SchedulerConstraints {
  readonly locations: readonly PlannerLocationConstraint[];
  readonly colocations: readonly ColocationConstraint[];
  readonly colocationSets: readonly ColocationSetConstraint[];
  readonly orders: readonly SchedulerOrder[];
  readonly orderSets: readonly OrderSetConstraint[];
  readonly tickets: readonly TicketConstraint[];
}

export interface SchedulerOrder extends OrderConstraint {
  /** `then` waits only for the instance of `first` on its own node. Pacemaker has no such order. */
  readonly isLocal?: true;
}

/** Pacemaker's cluster properties. */
export interface SchedulerClusterProperties {
  readonly clusterName: string | null;
  readonly noQuorumPolicy: "stop" | "freeze" | "ignore" | "demote" | "fence";
  readonly symmetric: boolean;
  readonly stopAllResources: boolean;
  readonly maintenanceMode: boolean;
  readonly enableStartupProbes: boolean;
  readonly fencingEnabled: boolean;
  readonly fencingAction: "reboot" | "off";
  /** Whether a node that was never seen is fenced (startup-fencing). */
  readonly startupFencing: boolean;
  readonly concurrentFencing: boolean;
  readonly priorityFencingDelay: Millis;
  /** Whether a watchdog can stand in for a fence device (stonith-watchdog-timeout). */
  readonly watchdogFencing: boolean;
  readonly stopOrphanResources: boolean;
  readonly stopOrphanActions: boolean;
  readonly removeAfterStop: boolean;
  readonly nodeHealth: {
    readonly strategy: "none" | "only-green" | "migrate-on-red" | "progressive" | "custom";
    readonly base: Score;
    readonly red: Score;
    readonly yellow: Score;
    readonly green: Score;
  };
  readonly placementStrategy: "default" | "utilization" | "minimal" | "balanced";
  /**
   * How long resources stay locked to a node after its shutdown (shutdown-lock,
   * shutdown-lock-limit). 0 means until the node returns, and null disables the lock.
   */
  readonly shutdownLock: Millis | null;
  /**
   * True if all nodes must be unfenced. That is the case if a resource requires unfencing or a
   * fence device provides it.
   */
  readonly unfencing: boolean;
}

export interface SchedulerNodeInput {
  readonly id: string;
  readonly name: string;
  /** A `member` is a full cluster node. A `ping` node runs no resources. */
  readonly kind: "member" | "ping";
  readonly online: boolean;
  /**
   * The reason why the node must be fenced before its resources may run elsewhere. Null if the node
   * is clean.
   */
  readonly unclean: string | null;
  /** The node is joining the cluster and cannot run actions yet. */
  readonly pending: boolean;
  readonly standby: boolean;
  readonly maintenance: boolean;
  /** The node has requested a shutdown, so all its resources stop. */
  readonly shutdown: boolean;
  /** Whether the node has been seen since the cluster started. */
  readonly seen: boolean;
  /** Whether the node is the DC. */
  readonly dc: boolean;
  /** The initial score of every resource on this node. Defaults to 0. */
  readonly score: Score;
  /** The node's attributes. A transient attribute overrides a permanent one of the same name. */
  readonly attributes: ReadonlyMap<string, string>;
  /** The node attributes that survive a reboot. If absent, all of `attributes` survive. */
  readonly permanent?: ReadonlyMap<string, string>;
  readonly utilization: ReadonlyMap<string, number>;
  /** False if no probes are scheduled on this node. */
  readonly probes: boolean;
}

export interface AgentClassProviderType {
  /** The agent standard, such as `ocf`, `lsb`, `systemd`, `stonith` or `hb`. */
  readonly class: string;
  readonly provider: string | null;
  readonly type: string;
}

export type SchedulerResourceInput =
  | SchedulerPrimitiveInput
  | SchedulerGroupInput
  | SchedulerCloneInput;

interface ResourceBase {
  readonly id: string;
  /** The meta attributes set on the resource itself. */
  readonly meta: ResourceMetaAttributes;
  /** The resource defaults (rsc_defaults) that apply to this resource. */
  readonly defaults: ResourceMetaAttributes;
}

export interface SchedulerPrimitiveInput extends ResourceBase {
  readonly kind: "primitive";
  readonly agent: AgentClassProviderType;
  /**
   * The id of the container resource that this resource runs in, if any. It can be probed only
   * while the container runs.
   */
  readonly container?: string;
  /** The target-role as written in the configuration, which may use a legacy role name. */
  readonly targetRoleText?: string;
  readonly operations: readonly OperationOptions[];
  /** Returns the options that op_defaults gives an operation that is not listed in `operations`. */
  readonly operationDefaults: (name: string, interval: Millis) => Partial<OperationOptions>;
  readonly utilization: ReadonlyMap<string, number>;
  /** The resource's parameters, which rules can refer to. */
  readonly params: ReadonlyMap<string, string>;
}

export interface SchedulerGroupInput extends ResourceBase {
  readonly kind: "group";
  readonly members: readonly SchedulerPrimitiveInput[];
}

export interface SchedulerCloneInput extends ResourceBase {
  readonly kind: "clone";
  readonly child: SchedulerPrimitiveInput | SchedulerGroupInput;
}

export interface SchedulerTicketState {
  readonly id: string;
  readonly granted: boolean;
  readonly standby: boolean;
}

/**
 * The state of one resource on one node. `resource` is its name in the operation history: the
 * primitive's id, followed by `:N` for an instance of a globally unique clone.
 */
export interface ResourceStateOnNode {
  /**
   * True if a simulation assumed this resource state and no probe has confirmed it. The scheduler
   * still plans the probe.
   */
  readonly assumed?: boolean;
  readonly resource: string;
  readonly node: string;
  /**
   * The agent recorded in the operation history. It is needed to stop a resource that is no longer
   * configured.
   */
  readonly agent: AgentClassProviderType;
  /** The resource's role on this node, or `unknown` if it has not been probed there. */
  readonly role: ResourceRole;
  /** The resource has a failure that is displayed but not recovered (on-fail = ignore). */
  readonly failureIgnored: boolean;
  /**
   * The required reaction to the resource's failure, or null if it has not failed. `recover` means
   * a restart. `ban` is the reaction to a fatal start failure.
   */
  readonly reaction: SchedulerOnFailPolicy | null;
  /**
   * The role to which the resource must change because of a failure. Null if no failure forces a
   * role.
   */
  readonly nextRole: ResourceRole | null;
  /** The reason why the probe could not run, such as `not installed`. Absent if it ran. */
  readonly probeFailure?: string;
  /**
   * The nodes from which the resource is banned because its agent returned a hard or fatal OCF
   * error.
   */
  readonly bans: readonly BanCausedByAgentError[];
  /**
   * The pending operation, such as `start`, `stop`, `monitor` or `migrate_to`. Null if there is
   * none.
   */
  readonly pending: string | null;
  /** The recurring operations that are active on this node. */
  readonly recurring: readonly RecurringOperationState[];
  /**
   * `same` if the resource's definition is unchanged since it started. Otherwise, the action that
   * the change requires.
   */
  readonly definition: "same" | "reload" | "restart";
  /**
   * A failure on one node can force the resource's next role, such as `stopped`. If this is true,
   * the scheduler discards a role that earlier entries forced, and uses only this entry's
   * `nextRole`.
   */
  readonly nextRoleCleared?: boolean;
  /** The reason to clear the fail count: the failures expired, or the definition changed. */
  readonly clearFailures?: string | null;
  /** The resource is blocked until an administrator intervenes. */
  readonly blocked?: boolean;
  /** An incomplete live migration. */
  readonly migrating?: LiveMigrationState;
  /** The state of the resource's shutdown lock on this node. Absent if there is no lock. */
  readonly shutdownLock?: "held" | "expired";
}

export interface BanCausedByAgentError {
  /** The banned node, or null for all nodes. */
  readonly node: string | null;
  readonly why: string;
  /**
   * True if the ban applies only to this clone instance, so that other instances may run on the
   * node.
   */
  readonly instance?: boolean;
  /**
   * True if the ban is set on the clone as a whole. Its instances inherit the ban when they are
   * assigned to nodes.
   */
  readonly whole?: boolean;
}

/** A live migration from or to this node that is incomplete or has failed. */
export interface LiveMigrationState {
  /** Another node on which the resource is or may be active. */
  readonly alsoOn?: string;
  /** The migration is in progress and may continue (a partial migration). */
  readonly partial?: { readonly source: string; readonly target: string };
  /**
   * True if the resource has migrated to the target node, but still has to be stopped on this node
   * (a dangling migration).
   */
  readonly dangling?: boolean;
  /** The migration failed, so the resource must restart instead of migrating again. */
  readonly failed?: boolean;
  /** A node on which the resource must be stopped in any case. */
  readonly stopOn?: string;
}

export type SchedulerOnFailPolicy = OnFail | "ban" | "recover" | "restart-container";

export interface RecurringOperationState {
  readonly name: string;
  readonly interval: Millis;
  /**
   * False if the recurring operation's definition has changed. The operation must then be
   * rescheduled.
   */
  readonly same: boolean;
  /**
   * True if this recurring operation must be restarted because its recorded failure is being
   * cleared.
   */
  readonly again?: boolean;
  /**
   * True if this recurring operation was recorded after the resource last stopped. It then does not
   * need to be cancelled.
   */
  readonly sinceStop?: boolean;
  /** The expected OCF exit status: 0 for started, 8 for promoted, 7 for stopped. */
  readonly expects: number;
  /** The operation is pending and has no result yet. */
  readonly underWay?: boolean;
}

/** Failures of one operation of one resource on one node. */
export interface SchedulerFailCount {
  /** The resource's name in the history, without `:N` for anonymous clone instances. */
  readonly resource: string;
  readonly node: string;
  /** The failed operation, or null if the fail count does not name one. */
  readonly operation: { readonly name: string; readonly interval: Millis } | null;
  /** The fail count. INFINITY marks a fatal failure. */
  readonly count: number;
  /** The time of the last failure in seconds since 1970, or null if it is unknown. */
  readonly last: number | null;
  /** The failure never expires, because the operation has on-fail = block. */
  readonly lasting?: boolean;
}

export type SimulatedNodeOrFailureEvent =
  /**
   * A simulated node event: `down` fails the node suddenly, `up` brings it online, and `standby`
   * puts it in standby.
   */
  | { readonly kind: "down" | "up" | "standby"; readonly node: string }
  /** A monitor fails on this node, which increments the resource's fail count. */
  | { readonly kind: "failed"; readonly resource: string; readonly node: string };
