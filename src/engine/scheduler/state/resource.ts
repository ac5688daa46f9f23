/** A primitive, group, clone or clone instance during one scheduler run (pe_resource_t). */
import type { ResolvedMetaAttributes } from "./meta.ts";
import type { ResourceRole, Score, TicketConstraint } from "../../../model/mod.ts";
import type { SchedulerNode } from "./node.ts";
import type { GraphAction } from "./action.ts";
import type {
  PlannerLocationConstraint,
  ResourceStateOnNode,
  SchedulerCloneInput,
  SchedulerGroupInput,
  SchedulerPrimitiveInput,
  SchedulerTicketState,
} from "../input.ts";

export type Resource = Primitive | Group | Clone;

/** A child of a clone or group. */
export type ChildResource = Primitive | Group;

interface ResourceBase {
  /** The resource id, such as `rsc`, or `rsc:N` for a clone instance. */
  readonly id: string;
  /** The resource id without a clone instance number: `rsc` for `rsc:2`. */
  readonly baseId: string;
  /** The resource's position in the scheduler's input, in reading order. */
  readonly index: number;
  parent: Group | Clone | null;
  /** The meta attributes, with inherited values and defaults filled in. */
  readonly meta: ResolvedMetaAttributes;
  /**
   * The resource's priority. While the scheduler chooses which clone instances to promote, this
   * field temporarily holds the instance's promotion score.
   */
  priority: Score;
  stickiness: Score;
  managed: boolean;
  /** No action may run until an administrator intervenes (on-fail = "block"). */
  blocked: boolean;
  failed: boolean;
  /** The resource has a failure that is displayed but not recovered (on-fail = "ignore"). */
  failureIgnored: boolean;
  /**
   * True if the resource is no longer in the configuration, or if it is a clone instance in excess
   * of `clone-max`.
   */
  orphan: boolean;
  /** False for an anonymous clone and its instances (globally-unique = false). */
  unique: boolean;
  /** The clone's instances are notified of each other's actions. */
  notify: boolean;
  /** The resource is in maintenance mode: it gets no actions, and its monitors are cancelled. */
  maintenance: boolean;
  /**
   * True until the scheduler has decided on which node, if any, the resource runs. Pacemaker:
   * pe_rsc_provisional.
   */
  unassigned: boolean;
  /**
   * True while the resource is being assigned to a node. This stops the recursion on a colocation
   * cycle.
   */
  assigning: boolean;
  /** A start of the resource is pending. */
  startPending: boolean;
  /** True if the resource must be stopped because of a failure. */
  stopping: boolean;
  /** True while the resource's restart actions are being created. */
  restarting: boolean;
  /** The definition has changed, and the agent can reload it without a restart. */
  reload: boolean;
  role: ResourceRole;
  nextRole: ResourceRole;
  /**
   * The reason for the resource's planned role (`nextRole`). Null if the role simply follows from
   * whether the scheduler found a node for the resource.
   */
  nextRoleBecause: string | null;
  /** The nodes on which the resource is active, in the order in which they were found. */
  readonly runningOn: SchedulerNode[];
  /**
   * One flag per node, indexed by the node's index. The flag is 1 if the resource has been probed
   * on that node.
   */
  known: Uint8Array;
  allowed: ResourceScoresByNode;
  /**
   * The node that the scheduler has chosen for the resource. For a group, it is the node of the
   * first member that has one.
   */
  assignedTo: SchedulerNode | null;
  /** The resource's location constraints, including those for node health. */
  readonly locations: LocationConstraintScores[];
  /** The colocations in which this resource is the dependent. */
  readonly thisWith: Colocation[];
  /** The colocations in which this resource is the primary. */
  readonly withThis: Colocation[];
  /** The resource's own actions, in creation order. */
  readonly actions: GraphAction[];
  readonly tickets: TicketDependency[];
  /**
   * The cached result of `resourceDiscoveryOf`: the nodes on which the resource may be probed. Null
   * means all nodes, and undefined means that it has not been computed yet.
   */
  discovery: ResourceProbePolicy | null | undefined;
  /**
   * The individual contributions to the resource's node scores, which `hb explain` shows. Null if
   * this scheduler run does not record them.
   */
  parts: NodeScoreComponent[] | null;
}

export interface ResourceScoresByNode {
  /**
   * The resource's score on each node, indexed by the node's index. A score ranges from −INFINITY
   * to INFINITY, or has the special value `SCORE_NOT_ALLOWED`.
   */
  readonly scores: Int32Array;
  /**
   * For a clone, the number of its instances that are assigned to each node. Null if the scheduler
   * is not counting instances for this resource.
   */
  counts: Int32Array | null;
}

/** One contribution to a resource's score on a node. `name` says what caused it. */
export interface NodeScoreComponent {
  readonly node: string;
  /**
   * The cause of the score, if it is one of these three:
   * - `move`: an administrator requested a move of the resource.
   * - `stay`: hb keeps the resource on its current node.
   * - `group`: the score comes from another member of the resource's group.
   */
  readonly kind?: "move" | "stay" | "group";
  readonly name: string;
  readonly score: Score;
}

export interface Primitive extends ResourceBase {
  readonly kind: "primitive";
  readonly input: SchedulerPrimitiveInput;
  /** The resource's state on each node, by node index. */
  readonly facts: Map<number, ResourceStateOnNode>;
  /** The pending operation, or null. */
  pendingTask: string | null;
  /** The node on which `pendingTask` is running. */
  pendingNode: SchedulerNode | null;
  /**
   * The id under which the operation history lists the resource, or null if that is its current id.
   * For example, a clone instance may be listed under an earlier instance number, such as `rsc:3`.
   */
  recordedAs: string | null;
  /** The cluster condition that the resource needs before it may start. */
  readonly requires: "nothing" | "quorum" | "fencing" | "unfencing";
  /** A live migration that has begun but not completed. */
  partialMigration: { readonly source: SchedulerNode; readonly target: SchedulerNode } | null;
  /**
   * The nodes on which the resource must still be stopped after a live migration. On each of them,
   * a migration to another node succeeded, but the final stop did not follow.
   */
  readonly danglingMigrations: SchedulerNode[];
  /** The node to which shutdown-lock binds the resource, or null. */
  lockedTo: SchedulerNode | null;
  /** An instance's final promotion score. An instance with a negative score is not promoted. */
  sortIndex: Score;
}

export interface Group extends ResourceBase {
  readonly kind: "group";
  readonly input: SchedulerGroupInput;
  readonly children: Primitive[];
  /** The final promotion score, if the group is a clone instance. */
  sortIndex: Score;
  readonly ordered: boolean;
  readonly colocated: boolean;
}

export interface Clone extends ResourceBase {
  readonly kind: "clone";
  readonly input: SchedulerCloneInput;
  readonly children: ChildResource[];
  readonly promotable: boolean;
  readonly ordered: boolean;
  readonly cloneMax: number;
  readonly cloneNodeMax: number;
  /**
   * The pseudo actions that order the clone's notifications before and after each kind of
   * operation. Each entry is null until its actions are created.
   */
  notifications: {
    start: NotificationPseudoActions | null;
    stop: NotificationPseudoActions | null;
    promote: NotificationPseudoActions | null;
    demote: NotificationPseudoActions | null;
  };
}

/** The pseudo actions that order a clone's pre- and post-notifications for one operation. */
export interface NotificationPseudoActions {
  readonly operation: "start" | "stop" | "promote" | "demote";
  readonly pre: GraphAction | null;
  readonly preDone: GraphAction | null;
  readonly post: GraphAction;
  readonly postDone: GraphAction;
}

/** A location constraint, resolved to node scores. */
export interface LocationConstraintScores {
  /**
   * The label that `hb explain` shows for this score: `location ID`, or `health` for node health.
   */
  readonly name: string;
  readonly aim?: PlannerLocationConstraint["aim"];
  /** The role to which the constraint is limited, or null for all roles. */
  readonly role: ResourceRole | null;
  /** The scores by node index, only for the nodes that the constraint matches. */
  readonly scores: ReadonlyMap<number, Score>;
  readonly discovery: "always" | "never" | "exclusive";
}

/** The nodes on which a resource may be probed (resource-discovery). */
export interface ResourceProbePolicy {
  /**
   * True if a location constraint of the resource has `resource-discovery=exclusive`. The resource
   * is then probed only on the nodes that such constraints name.
   */
  readonly exclusive: boolean;
  /**
   * Maps each node's index to the `resource-discovery` value for that node. The default is
   * `always`.
   */
  readonly modes: ReadonlyMap<number, LocationConstraintScores["discovery"]>;
}

/**
 * A colocation: the dependent should run with the primary, or apart from it if the score is
 * negative.
 */
export interface Colocation {
  readonly id: string;
  readonly dependent: Resource;
  readonly primary: Resource;
  readonly dependentRole: ResourceRole | null;
  readonly primaryRole: ResourceRole | null;
  readonly score: Score;
  readonly nodeAttribute: string;
  /** True for the implicit colocation between members of a group. */
  readonly inGroup?: boolean;
  /**
   * Pacemaker's `influence` option. If true, the dependent resource's location preferences affect
   * where the primary runs, even if the primary is already active.
   */
  readonly influence: boolean;
}

/**
 * A ticket constraint and the state of the ticket that it names. `state` is null if the ticket's
 * state is unknown.
 */
export interface TicketDependency {
  readonly constraint: TicketConstraint;
  readonly state: SchedulerTicketState | null;
}

/**
 * Returns the clone that contains the resource, or null if the resource is not cloned. A clone
 * returns itself.
 */
export function enclosingCloneOf(resource: Resource): Clone | null {
  for (let one: Resource | null = resource; one !== null; one = one.parent) {
    if (one.kind === "clone") return one;
  }
  return null;
}

/** The outermost group or clone that contains the resource, or else the resource itself. */
export function topLevelResourceOf(resource: Resource): Resource {
  let one = resource;
  while (one.parent !== null) one = one.parent;
  return one;
}

export const childrenOf = (resource: Resource): readonly ChildResource[] =>
  resource.kind === "primitive" ? [] : resource.children;

/** All primitives in the resource, in order. A primitive returns itself. */
export const primitivesOf = (resource: Resource): readonly Primitive[] =>
  resource.kind === "primitive" ? [resource] : resource.children.flatMap(primitivesOf);

/** Whether `inner` is in `outer`, at any depth. */
export function containsResource(outer: Resource, inner: Resource): boolean {
  for (let one = inner.parent; one !== null; one = one.parent) if (one === outer) return true;
  return false;
}

/** Sorts instances by number (`rsc:2` before `rsc:10`), which is their creation order. */
export const compareByInstanceNumber = (one: Resource, other: Resource): number =>
  one.index - other.index;

/** Blocks all actions on the resource until an administrator intervenes. */
export function blockActionsOnResource(resource: Resource): void {
  resource.managed = false;
  resource.blocked = true;
}

const RANKS: Readonly<Record<ResourceRole, number>> = {
  unknown: 0,
  stopped: 1,
  started: 2,
  unpromoted: 3,
  promoted: 4,
};

/** Ranks roles from `unknown` (lowest) to `promoted`, so that they can be compared. */
export const roleRank = (role: ResourceRole): number => RANKS[role];
