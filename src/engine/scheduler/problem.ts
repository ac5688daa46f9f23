/**
 * The scheduler's input: what should run, and what is known to run. `planner/` derives it from a
 * running cluster, and `interop/cib` from a Pacemaker CIB.
 */
import type {
  AgentAction,
  Backing,
  ClusterConfig,
  ClusterDecisionReason,
  Flaw,
  Millis,
  NodeName,
  NodeState,
  NoQuorumPolicy,
  ReplicaPositions,
  ResourceId,
  ResourceMetaAttributes,
  Score,
  UnitName,
} from "../../model/mod.ts";

export type Reason = ClusterDecisionReason;

export interface Problem {
  /** Seconds since 1970, for date rules. */
  readonly now: number;
  readonly quorum: boolean;
  readonly policy: Policy;
  /** In configuration order, which breaks ties. Witnesses are left out. */
  readonly hosts: readonly Host[];
  readonly units: readonly UnitSpec[];
  readonly constraints: Constraints;
  readonly preferences: readonly Preference[];
  readonly obstacles: readonly Obstacle[];
  /** The flaws of each resource, by its id without an instance number. */
  readonly flaws: ReadonlyMap<string, readonly Flaw[]>;
  readonly positions?: ReplicaPositions;
  /** The copies that an unfinished plan has chosen, as `nameOf` names them. */
  readonly targets: ReadonlySet<string>;
  /**
   * A simulation assumes that fencing and running operations succeed. The DC assumes no result, so
   * its plan omits the steps behind them.
   */
  readonly isSimulation: boolean;
  /** The instances of a clone are notified of the stops and demotions that fencing stands for. */
  readonly notifiesFencing: boolean;
}

export interface Policy extends
  Pick<
    ClusterConfig["options"],
    "symmetric" | "stopAllResources" | "nodeHealth" | "placementStrategy"
  > {
  readonly noQuorum: NoQuorumPolicy;
  readonly maintenance: boolean;
  /** Null if nothing can fence. An unclean node then blocks its resources. */
  readonly fencing: { readonly priorityDelay: Millis; readonly isConcurrent: boolean } | null;
  /** The name of the stickiness in explanations. */
  readonly stickinessName: string;
}

export type Constraints = Pick<
  ClusterConfig,
  "locations" | "colocations" | "colocationSets" | "orders" | "orderSets"
>;

export interface Host {
  readonly name: NodeName;
  readonly standing: NodeState;
  /** Why the node must be fenced. It may still be a member. */
  readonly unclean: Reason | null;
  /** Why fencing has failed so far. */
  readonly fenceProblem: string | null;
  readonly isDc: boolean;
  /** Added to the score of every resource. */
  readonly score: Score;
  /** Includes the built-in attributes, such as `#uname`. */
  readonly attributes: ReadonlyMap<string, string>;
  readonly capacity: ReadonlyMap<string, number>;
  /** By resource id. Only a unique instance has a number. A missing resource is stopped. */
  readonly sightings: ReadonlyMap<string, Sighting>;
}

/** A group, a clone or a resource that is in neither. */
export interface UnitSpec {
  readonly name: UnitName;
  /** The unit's own group, or the one that it clones. */
  readonly group: GroupSpec | null;
  readonly clone: CloneSpec | null;
  readonly members: readonly Member[];
  /** Set for a resource that is active but no longer configured. It runs nowhere, for this reason. */
  readonly removed?: Reason;
  /** The nodes that the configuration prefers, for explanations. */
  readonly prefer?: readonly NodeName[];
  /** After a split brain, the node whose copies keep running. */
  readonly keeper?: NodeName;
  /** The node on which the unit last ran, or on which a clone was last promoted. */
  readonly lastNode?: NodeName;
  /** Neighbors may have cached another node's MAC address for the unit's virtual IPs. */
  readonly needsAnnouncement?: boolean;
  /** The stateless services whose levels choose the unit's node (`levels.ts`). */
  readonly behind?: readonly Backing[];
  /** The checks (`ocf:hb:check`) whose results the unit's location rules read. */
  readonly readsChecks?: readonly ResourceId[];
}

export interface GroupSpec {
  readonly name: string;
  readonly isOrdered: boolean;
  readonly isColocated: boolean;
}

export interface CloneSpec {
  readonly max: number;
  readonly nodeMax: number;
  /** The number of instances that an order constraint needs. 0 if unset. */
  readonly min: number;
  readonly isUnique: boolean;
  readonly isOrdered: boolean;
  readonly interleaves: boolean;
  readonly notifies: boolean;
  readonly promoted: { readonly max: number; readonly nodeMax: number } | null;
}

/** One resource of a unit. */
export interface Member {
  readonly id: ResourceId;
  /**
   * Includes inherited values and defaults. The scheduler ignores the fail count's limits, and the
   * attributes that `GroupSpec` and `CloneSpec` have. Without `requires`, a single resource waits
   * only for the fencing of nodes that may run it.
   */
  readonly meta: ResourceMetaAttributes;
  readonly params: ReadonlyMap<string, string>;
  readonly utilization: ReadonlyMap<string, number>;
  /** The configured stickiness, if a default in `meta` has replaced it. */
  readonly ownStickiness?: Score;
  /** The command of an administrator that has stopped the resource. */
  readonly stoppedBy?: Reason;
  /** The node on which the stickiness applies while the resource is stopped. */
  readonly lastNode?: NodeName;
  /** The resource may run on two nodes while its unit moves. */
  readonly overlaps?: boolean;
  /** No instance depends on another. */
  readonly isStateless?: boolean;
  readonly isVirtualIp?: boolean;
  /** A virtual IP of any agent. */
  readonly isAddress?: boolean;
  /** Its health check requests a page. */
  readonly checksPage?: boolean;
  /** For a virtual IP that may drain: the stateless resources that serve its connections. */
  readonly drainsTo?: readonly ResourceId[];
  /** The resources that wait only for its process (`model/config/backends.ts`). */
  readonly earlyBackends?: readonly ResourceId[];
  /** The member that it needs in place of its predecessor (`model/config/extras.ts`). */
  readonly restsOn?: ResourceId;
}

/** What is known about one resource on one node. */
export interface Sighting {
  /** A resource that is starting or stopping is `started`. Likewise for `promoted`. */
  readonly state: "stopped" | "started" | "promoted" | "unknown";
  /** The state is unknown, but the resource cannot be running here. */
  readonly isRuledOut?: boolean;
  /** The state is unknown, and the node is about to report it. */
  readonly isProbing?: boolean;
  /** Why the state is unknown, if the cause is not a pending probe or an absent node. */
  readonly doubt?: Reason;
  /** The operation that is running or dispatched. */
  readonly busy?: AgentAction;
  /** `busy` only waits for a health check, so a stop or a demotion may interrupt it. */
  readonly isInterruptible?: boolean;
  /** It can outlast the failed state: `stop`, `block` and `standby` also apply to a stopped copy. */
  readonly failure?: Failure;
  /** A demotion has failed, so only a stop ends the promoted role. */
  readonly cannotDemote?: boolean;
  /** Why the resource must not run here, such as its fail count. */
  readonly ban?: Reason;
  /** What a changed definition requires. */
  readonly change?: "reload" | "restart";
  /** A live migration has left something that needs a stop, although `state` is `stopped`. */
  readonly isRemnant?: boolean;
  /** `migrate_to` has succeeded on that node, and `migrate_from` is due here. */
  readonly arrivesFrom?: NodeName;
  /** `pending` has no result yet. `starting` has only failed since the start. */
  readonly check?: "passing" | "failing" | "pending" | "starting";
  /** The check fails, but the service is neither down nor frozen. */
  readonly isAlive?: boolean;
  /** The resource has failed here, and the failure has not expired. */
  readonly hasFailed?: boolean;
  /** The failing check shows that the resource serves no client. */
  readonly isDead?: boolean;
  /** Why a restart may cure the resource. It still serves, so it restarts only if it can start. */
  readonly ailment?: Reason;
  /** The node has failed the readiness verification of the resource. */
  readonly isUnready?: boolean;
  /** The resource is a check whose first result is missing, although it can still come. */
  readonly lacksResult?: boolean;
  /** The resource is a virtual IP whose old connections this node still serves. */
  readonly drain?: "limited" | "unlimited";
  /** A start here is a new attempt after failures. */
  readonly isRetry?: boolean;
}

export interface Failure {
  /** The `on_fail` that applies. A failure that is ignored is no failure. */
  readonly reaction: "restart" | "demote" | "stop" | "block" | "standby" | "fence";
  readonly reason: Reason;
}

/** A score that no location constraint gives. -INFINITY is a ban. */
export interface Preference {
  /** A resource, group or clone. */
  readonly resource: string;
  /** Applies only to the promoted role. */
  readonly promoted: boolean;
  /** Null for every node. */
  readonly node: NodeName | null;
  readonly score: Score;
  /** The name of the score in explanations. */
  readonly name: string;
  /** The reason for a stop that this ban causes. The default quotes `name`. */
  readonly reason?: Reason;
  /**
   * - `move`: an administrator's move, which overrides the ranks.
   * - `soft`: a ban that does not stop a copy before another can replace it.
   */
  readonly kind?: "move" | "soft";
}

/** Why something cannot happen now. */
export interface Wait {
  readonly reason: Reason;
  /** True if the wait normally ends without an administrator. */
  readonly passing: boolean;
}

/** Delays a start or a promotion. Unlike a ban, it does not change the choice of the node. */
export interface Obstacle extends Wait {
  /** A resource, group or clone, or null for all. */
  readonly resource: string | null;
  /** Null for every node. */
  readonly node: NodeName | null;
  readonly tasks: readonly ("start" | "promote")[];
}
