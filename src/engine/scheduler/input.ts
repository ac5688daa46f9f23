/** The scheduler's complete input: the configuration and the cluster state. */
import type {
  ColocationConstraint,
  ColocationSets,
  LocationConstraint,
  Millis,
  OnFail,
  OperationOptions,
  OrderConstraint,
  OrderSets,
  Reason,
  ResourceMeta,
  Role,
  Score,
  TicketConstraint,
} from "../../model/mod.ts";

export interface SchedulerInput {
  /** The wall clock time in seconds since 1970, for date rules and failure expiry. */
  readonly now: number;
  readonly options: ClusterOptions;
  /** Whether this partition has quorum. */
  readonly quorum: boolean;
  /** The nodes, in configuration order. */
  readonly nodes: readonly NodeInput[];
  /** The top-level resources in configuration order, which breaks ties. */
  readonly resources: readonly ResourceInput[];
  /** Returns the resource defaults for an orphaned resource. If absent, there are no defaults. */
  readonly defaultsOf?: (agent: AgentName) => ResourceMeta;
  readonly constraints: Constraints;
  readonly tickets: readonly TicketInput[];
  /** The state of each resource on each node, in the order in which it was recorded. */
  readonly facts: readonly ResourceFact[];
  /** The nodes in the order of their histories, including nodes whose history is empty. */
  readonly reported?: readonly string[];
  readonly failures: readonly FailureInput[];
  /**
   * The operation histories behind `facts`, if they are available. A simulation appends to them to
   * derive new facts.
   */
  readonly histories?: OperationHistories;
  /** Actions that must not begin now, even if they are otherwise runnable. */
  readonly obstacles?: readonly ActionObstacle[];
  /** Clone instances that are assigned to a node but will not start there in this plan. */
  readonly deferredInstances?: readonly DeferredInstance[];
  /**
   * Enables rules for clones that make a running cluster converge, which Pacemaker 2.1.5 does not
   * always do. Interchangeable instances do not swap nodes, no node gets two of them, and an
   * anti-colocation with a clone applies to each of its instances.
   */
  readonly ensureConvergence?: boolean;
  /**
   * The last node of each inactive group or ungrouped resource, if that node could still run it.
   * The assignment order treats the resource as still running there; otherwise the order would
   * change with every plan.
   */
  readonly ranOn?: ReadonlyMap<string, string>;
  /**
   * The target nodes of ungrouped resources, groups, clones and unique instances, by id. An
   * eligible target wins even if another node scores higher.
   */
  readonly intended?: ReadonlyMap<string, IntendedNodes>;
  /** By resource and node: a rank above 0 makes the node a last resort for that resource. */
  readonly lastResorts?: ReadonlyMap<string, ReadonlyMap<string, number>>;
  /** Whether any fence devices are configured outside of `resources`. */
  readonly hasFenceDevices?: boolean;
}

/** The names of the nodes on which a resource should run and should be promoted. */
export interface IntendedNodes {
  readonly nodes: ReadonlySet<string>;
  readonly promoted: ReadonlySet<string>;
}

/** The resource operation histories of all nodes. */
export interface OperationHistories {
  readonly facts: () => readonly ResourceFact[];
  /** Returns the histories with these steps appended in order. */
  readonly after: (steps: readonly HistoryStep[]) => OperationHistories;
}

/** An executed action that changes a node's history. */
export type HistoryStep =
  | { readonly kind: "fenced"; readonly node: string }
  | {
    /** The operation completed with the expected result. */
    readonly kind: "done";
    readonly node: string;
    /**
     * The names that the resource may have in the node's history. A new history uses the last name.
     */
    readonly names: readonly string[];
    readonly agent: AgentName;
    readonly task: string;
    readonly interval: Millis;
    /** The expected exit status. */
    readonly expects: number;
    readonly migration?: { readonly source: string; readonly target: string };
  };

/** The reason why an action cannot begin. */
export interface BlockReason {
  readonly reason: Reason;
  /** True if the block is temporary, because it waits for a running operation or probe. */
  readonly passing: boolean;
}

export interface ActionObstacle extends BlockReason {
  /** A primitive's id, without the `:N` suffix for anonymous clone instances. */
  readonly resource: string;
  /** The blocked task: `start` or `promote`. */
  readonly task: string;
  /** The node on which the task is blocked, or null for all nodes. */
  readonly node: string | null;
}

export interface DeferredInstance {
  /** The scheduler's id of the clone instance. */
  readonly resource: string;
  readonly node: string;
}

/**
 * A location constraint. `aim` is set if hb added it for one plan, to move a unit or to keep it in
 * place.
 */
export interface PlannerLocation extends LocationConstraint {
  readonly aim?: "move" | "stay";
  /**
   * The score only ranks instances that are already eligible for promotion; it makes no other
   * instance eligible.
   */
  readonly onlyIfEligible?: true;
}

export interface Constraints {
  readonly locations: readonly PlannerLocation[];
  readonly colocations: readonly ColocationConstraint[];
  readonly colocationSets: readonly ColocationSets[];
  readonly orders: readonly OrderConstraint[];
  readonly orderSets: readonly OrderSets[];
  readonly tickets: readonly TicketConstraint[];
}

/** Pacemaker's cluster properties. */
export interface ClusterOptions {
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
  /** True if a resource requires unfencing or a device provides it. All nodes are then unfenced. */
  readonly unfencing: boolean;
}

export interface NodeInput {
  readonly id: string;
  readonly name: string;
  /** A ping node runs no resources. */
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
  /** Permanent attributes, overlaid by transient ones. */
  readonly attributes: ReadonlyMap<string, string>;
  /** The attributes that survive a reboot. If absent, all attributes do. */
  readonly permanent?: ReadonlyMap<string, string>;
  readonly utilization: ReadonlyMap<string, number>;
  /** False if no probes are scheduled on this node. */
  readonly probes: boolean;
}

export interface AgentName {
  /** The agent standard, such as `ocf`, `lsb`, `systemd`, `stonith` or `hb`. */
  readonly class: string;
  readonly provider: string | null;
  readonly type: string;
}

export type ResourceInput = PrimitiveInput | GroupInput | CloneInput;

interface ResourceBase {
  readonly id: string;
  /** The meta attributes set on the resource itself. */
  readonly meta: ResourceMeta;
  /** The resource defaults (rsc_defaults) that apply to this resource. */
  readonly defaults: ResourceMeta;
}

export interface PrimitiveInput extends ResourceBase {
  readonly kind: "primitive";
  readonly agent: AgentName;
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

export interface GroupInput extends ResourceBase {
  readonly kind: "group";
  readonly members: readonly PrimitiveInput[];
}

export interface CloneInput extends ResourceBase {
  readonly kind: "clone";
  readonly child: PrimitiveInput | GroupInput;
}

export interface TicketInput {
  readonly id: string;
  readonly granted: boolean;
  readonly standby: boolean;
}

/**
 * The state of one resource on one node. `resource` is the name in the history: a primitive's id
 * or, for a clone instance, the id of the cloned primitive, with `:N` if the clone is globally
 * unique.
 */
export interface ResourceFact {
  /** True if a simulation assumed this probe result. The probe is still scheduled. */
  readonly assumed?: boolean;
  readonly resource: string;
  readonly node: string;
  /** The agent in the history, which is needed to stop an orphaned resource. */
  readonly agent: AgentName;
  /** `unknown` if the resource has not been probed on this node. */
  readonly role: Role;
  /** The resource has a failure that is displayed but not recovered (on-fail = ignore). */
  readonly failureIgnored: boolean;
  /**
   * The response that a failure requires, or null. `recover` means a restart, and `ban` follows a
   * fatal start failure.
   */
  readonly reaction: FailureReaction | null;
  /** The next role that a failure forces on the resource, or null. */
  readonly nextRole: Role | null;
  /** The reason why the probe could not run, such as `not installed`. Absent if it ran. */
  readonly probeFailure?: string;
  /** Bans that result from the agent's hard and fatal errors. */
  readonly bans: readonly Ban[];
  /**
   * The pending operation, such as `start`, `stop`, `monitor` or `migrate_to`. Null if there is
   * none.
   */
  readonly pending: string | null;
  /** The recurring operations that are active on this node. */
  readonly recurring: readonly RecurringFact[];
  /**
   * Whether the definition has changed since the start, and if so whether it needs a reload or a
   * restart.
   */
  readonly definition: "same" | "reload" | "restart";
  /**
   * Discards any next role that earlier facts forced, so that only this fact's `nextRole` counts.
   */
  readonly nextRoleCleared?: boolean;
  /** The reason to clear the fail count: the failures expired, or the definition changed. */
  readonly clearFailures?: string | null;
  /** The resource is blocked until an administrator intervenes. */
  readonly blocked?: boolean;
  /** An incomplete live migration. */
  readonly migrating?: MigrationFact;
  /** The state of the resource's shutdown lock on this node. Absent if there is no lock. */
  readonly shutdownLock?: "held" | "expired";
}

export interface Ban {
  /** The banned node, or null for all nodes. */
  readonly node: string | null;
  readonly why: string;
  /** The ban applies only to this instance; other instances may run on the node. */
  readonly instance?: boolean;
  /** The ban applies to the clone itself, and reaches the instances when they are assigned. */
  readonly whole?: boolean;
}

/** A live migration from or to this node that is incomplete or has failed. */
export interface MigrationFact {
  /** Another node on which the resource is or may be active. */
  readonly alsoOn?: string;
  /** The migration is in progress and may continue (a partial migration). */
  readonly partial?: { readonly source: string; readonly target: string };
  /** The resource has reached the target, but must still be stopped on this node. */
  readonly dangling?: boolean;
  /** The migration failed, so the resource must restart instead of migrating again. */
  readonly failed?: boolean;
  /** A node on which the resource must be stopped in any case. */
  readonly stopOn?: string;
}

export type FailureReaction = OnFail | "ban" | "recover" | "restart-container";

export interface RecurringFact {
  readonly name: string;
  readonly interval: Millis;
  /** False if the operation's definition has changed, so that it must be rescheduled. */
  readonly same: boolean;
  /** The operation must be restarted, because its failure is being cleared. */
  readonly again?: boolean;
  /** The operation was recorded after a stop, and need not be cancelled. */
  readonly sinceStop?: boolean;
  /** The expected OCF exit status: 0 for started, 8 for promoted, 7 for stopped. */
  readonly expects: number;
  /** The operation is pending and has no result yet. */
  readonly underWay?: boolean;
}

/** Failures of one operation of one resource on one node. */
export interface FailureInput {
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

export type SimulatedEvent =
  /** `down` is a sudden node failure, and `up` makes the node a full member. */
  | { readonly kind: "down" | "up" | "standby"; readonly node: string }
  /** A monitor fails on this node, which increments the resource's fail count. */
  | { readonly kind: "failed"; readonly resource: string; readonly node: string };
