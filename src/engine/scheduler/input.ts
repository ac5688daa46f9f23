/** Everything that a decision is made from: the configuration, and what is known of the cluster. */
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
  /** Wall clock, in seconds since 1970, for rules on dates and failures that expire. */
  readonly now: number;
  readonly options: ClusterOptions;
  /** Whether this partition may act. */
  readonly quorum: boolean;
  /** In the order of the configuration. */
  readonly nodes: readonly NodeInput[];
  /** In the order of the configuration, which breaks ties. */
  readonly resources: readonly ResourceInput[];
  /** The cluster's defaults for a resource that is configured no more; absent: none. */
  readonly defaultsOf?: (agent: AgentName) => ResourceMeta;
  readonly constraints: Constraints;
  readonly tickets: readonly TicketInput[];
  /** What is known of resources on nodes, in the order in which it was recorded. */
  readonly facts: readonly ResourceFact[];
  /** Nodes in the order in which there are facts of them, those without any included. */
  readonly reported?: readonly string[];
  readonly failures: readonly FailureInput[];
  /** Where the facts come from, if they can be told anew once more has been done. */
  readonly histories?: Histories;
  /** What must not be begun now, though nothing else speaks against it. */
  readonly obstacles?: readonly Obstacle[];
  /** Instances that have a node, and will not start there for now. */
  readonly forgone?: readonly Forgone[];
  /**
   * Clones are judged so that a running cluster comes to rest, which Pacemaker 2.1.5 does not
   * always do: instances that are alike do not change places, no node gets two, and a resource that
   * is to be apart from another clone is kept from each of its instances.
   */
  readonly comesToRest?: boolean;
  /**
   * By group or lone resource that runs nowhere: where it ran last, if that node could have it
   * again. It gets its turn as if it still ran there. Otherwise the order would change with every
   * plan.
   */
  readonly ranOn?: ReadonlyMap<string, string>;
  /**
   * By lone resource, group, clone or unique instance: where it is to be if it may, even if another
   * node is better.
   */
  readonly intended?: ReadonlyMap<string, Intended>;
  /** By resource and node: a rank above 0 makes the node a last resort for that resource. */
  readonly lastResorts?: ReadonlyMap<string, ReadonlyMap<string, number>>;
  /** Whether there are fence devices that are no resources. */
  readonly hasFenceDevices?: boolean;
}

/** Names of nodes. */
export interface Intended {
  readonly nodes: ReadonlySet<string>;
  readonly promoted: ReadonlySet<string>;
}

/** What nodes have recorded of resources. */
export interface Histories {
  readonly facts: () => readonly ResourceFact[];
  /** With what has been done since, in its order. */
  readonly after: (steps: readonly HistoryStep[]) => Histories;
}

/** What has been done since, as far as nodes record it. */
export type HistoryStep =
  | { readonly kind: "fenced"; readonly node: string }
  | {
    /** It ended as it should. */
    readonly kind: "done";
    readonly node: string;
    /** What its history there may be called, the name of a new one last. */
    readonly names: readonly string[];
    readonly agent: AgentName;
    readonly task: string;
    readonly interval: Millis;
    /** The exit status that it was to have. */
    readonly expects: number;
    readonly migration?: { readonly source: string; readonly target: string };
  };

/** Why something is not begun. */
export interface BlockReason {
  readonly reason: Reason;
  /** It will end by itself: an operation or a first look is under way. */
  readonly passing: boolean;
}

export interface Obstacle extends BlockReason {
  /** A primitive's id, without `:N` where instances are not unique. */
  readonly resource: string;
  /** `start` or `promote`. */
  readonly task: string;
  /** null: anywhere. */
  readonly node: string | null;
}

export interface Forgone {
  /** An instance, by the name that the scheduler gives it. */
  readonly resource: string;
  readonly node: string;
}

/** `aim`: hb has added it for one plan, to move a unit or to have it stay. */
export interface AimedLocation extends LocationConstraint {
  readonly aim?: "move" | "stay";
  /** The score ranks the instances that could be promoted anyway, and makes no other eligible. */
  readonly onlyIfEligible?: true;
}

export interface Constraints {
  readonly locations: readonly AimedLocation[];
  readonly colocations: readonly ColocationConstraint[];
  readonly colocationSets: readonly ColocationSets[];
  readonly orders: readonly OrderConstraint[];
  readonly orderSets: readonly OrderSets[];
  readonly tickets: readonly TicketConstraint[];
}

/** Pacemaker's cluster properties, by its names. */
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
   * How long resources wait for their node after its shutdown (shutdown-lock, shutdown-lock-limit).
   * 0: until it is back; null: not at all.
   */
  readonly shutdownLock: Millis | null;
  /** Whether a resource asks for unfencing, or a device does it: then all nodes are unfenced. */
  readonly unfencing: boolean;
}

export interface NodeInput {
  readonly id: string;
  readonly name: string;
  /** ping nodes and the like run nothing. */
  readonly kind: "member" | "ping";
  readonly online: boolean;
  /** Why it must be fenced before its resources may run elsewhere. null: its state is known. */
  readonly unclean: string | null;
  /** It is joining the cluster, and takes no actions yet. */
  readonly pending: boolean;
  readonly standby: boolean;
  readonly maintenance: boolean;
  /** It has asked to leave: everything stops there. */
  readonly shutdown: boolean;
  /** Whether it has been seen since the cluster started. */
  readonly seen: boolean;
  /** The coordinator. */
  readonly dc: boolean;
  /** What every resource's score for it begins with. 0 by default. */
  readonly score: Score;
  /** Permanent attributes, overlaid by transient ones. */
  readonly attributes: ReadonlyMap<string, string>;
  /** The attributes that are left after a reboot. Absent: all. */
  readonly permanent?: ReadonlyMap<string, string>;
  readonly utilization: ReadonlyMap<string, number>;
  /** False: nothing is probed there. */
  readonly probes: boolean;
}

export interface AgentName {
  /** `ocf`, `lsb`, `systemd`, `stonith`, `hb`, … */
  readonly class: string;
  readonly provider: string | null;
  readonly type: string;
}

export type ResourceInput = PrimitiveInput | GroupInput | CloneInput;

interface ResourceBase {
  readonly id: string;
  /** What the resource itself sets. */
  readonly meta: ResourceMeta;
  /** The cluster's defaults that hold for it. */
  readonly defaults: ResourceMeta;
}

export interface PrimitiveInput extends ResourceBase {
  readonly kind: "primitive";
  readonly agent: AgentName;
  /** The resource inside which it runs, and can only be probed while that runs. Absent: none. */
  readonly container?: string;
  /** The target-role as it was written, where roles have had other names. */
  readonly targetRoleText?: string;
  readonly operations: readonly OperationOptions[];
  /** Options of an operation that is not among `operations`, by rules in op_defaults. */
  readonly operationDefaults: (name: string, interval: Millis) => Partial<OperationOptions>;
  readonly utilization: ReadonlyMap<string, number>;
  /** Parameters, for rules that name them. */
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
 * What is known of one resource on one node. `resource` is the name in the history: a primitive's
 * id; for an instance the id of what is cloned, with `:N` if instances are unique.
 */
export interface ResourceFact {
  /** A simulation assumes this result of a probe, and still shows the probe. */
  readonly assumed?: boolean;
  readonly resource: string;
  readonly node: string;
  /** Needed for a resource that is configured no more. */
  readonly agent: AgentName;
  /** `unknown`: it has not been probed there yet. */
  readonly role: Role;
  /** Its failure is shown, and nothing else is done (on-fail = ignore). */
  readonly failureIgnored: boolean;
  /** What its failure asks for. null: nothing. `recover`: a restart; `ban`: a fatal start. */
  readonly reaction: Reaction | null;
  /** The role to which a failure holds it. null: none. */
  readonly nextRole: Role | null;
  /** Why a probe could not be done, in words: `not installed`. Absent: it could. */
  readonly probeFailure?: string;
  /** Nodes where it can never run, by the agent's answer. */
  readonly bans: readonly Ban[];
  /** The operation under way: `start`, `stop`, `monitor`, `migrate_to`, … */
  readonly pending: string | null;
  /** Recurring operations that are active there. */
  readonly recurring: readonly RecurringFact[];
  /** What the configuration has changed since it was started. */
  readonly definition: "same" | "reload" | "restart";
  /** It is no longer held to a role by earlier facts: only `nextRole` counts. */
  readonly nextRoleCleared?: boolean;
  /** Why its failures are forgotten: they expired, or its definition has changed. */
  readonly clearFailures?: string | null;
  /** Nothing more can be done with it before an administrator has looked. */
  readonly blocked?: boolean;
  /** A live migration that is half done. */
  readonly migrating?: MigrationFact;
  /** It waits for this node after a shutdown, or has waited too long. Absent: neither. */
  readonly shutdownLock?: "held" | "expired";
}

export interface Ban {
  /** null: nowhere. */
  readonly node: string | null;
  readonly why: string;
  /** It holds for this instance only. Others may run there. */
  readonly instance?: boolean;
  /** It holds for the clone itself, and for instances once they get their nodes. */
  readonly whole?: boolean;
}

/** A migration from or to this node that has not ended well. */
export interface MigrationFact {
  /** A node where it is active as well, or may be. */
  readonly alsoOn?: string;
  /** It is under way, and may go on. */
  readonly partial?: { readonly source: string; readonly target: string };
  /** It has arrived. What is left on this node must still be stopped. */
  readonly dangling?: boolean;
  /** It failed, and is not tried again before a restart. */
  readonly failed?: boolean;
  /** A node where it must be stopped in any case. */
  readonly stopOn?: string;
}

export type Reaction = OnFail | "ban" | "recover" | "restart-container";

export interface RecurringFact {
  readonly name: string;
  readonly interval: Millis;
  /** False: it has another definition, and must be set up again. */
  readonly same: boolean;
  /** It starts again in any case, for its failure is forgotten. */
  readonly again?: boolean;
  /** It was recorded after a stop, and need not be ended. */
  readonly sinceStop?: boolean;
  /** The exit status that it expects (OCF): 0 started, 8 promoted, 7 stopped. */
  readonly expects: number;
  /** It has not answered yet. */
  readonly underWay?: boolean;
}

/** Failures of one operation of one resource on one node. */
export interface FailureInput {
  /** As for facts, without `:N` where instances are not unique. */
  readonly resource: string;
  readonly node: string;
  /** null: recorded without one. */
  readonly operation: { readonly name: string; readonly interval: Millis } | null;
  /** INFINITY: fatal. */
  readonly count: number;
  /** Seconds since 1970 of the last one; null: not known. */
  readonly last: number | null;
  /** It does not expire, for failures of this operation block the resource (on-fail = block). */
  readonly lasting?: boolean;
}

export type Supposition =
  /** down: suddenly gone. up: a full member. */
  | { readonly kind: "down" | "up" | "standby"; readonly node: string }
  /** Its monitor has found that it has failed there, once more than before. */
  | { readonly kind: "failed"; readonly resource: string; readonly node: string };
