/** A resource, while a plan is made: a primitive, group, clone, or an instance (pe_resource_t). */
import type { Meta } from "./meta.ts";
import type { Role, Score, TicketConstraint } from "../../../model/mod.ts";
import type { SchedulerNode } from "./node.ts";
import type { GraphAction } from "./action.ts";
import type {
  AimedLocation,
  CloneInput,
  GroupInput,
  PrimitiveInput,
  ResourceFact,
  TicketInput,
} from "../input.ts";

export type Resource = Primitive | Group | Clone;

/** What a clone consists of. */
export type Instance = Primitive | Group;

interface ResourceBase {
  /** `rsc`; of an instance `rsc:N`. */
  readonly id: string;
  /** The id without `:N`. */
  readonly baseId: string;
  /** Its number, in the order in which resources were unpacked. */
  readonly index: number;
  parent: Group | Clone | null;
  /** Its own settings, then its parents', the cluster's defaults, Pacemaker's. */
  readonly meta: Meta;
  /** Colocations of the promoted role raise and lower it for a while. */
  priority: Score;
  stickiness: Score;
  managed: boolean;
  /** Nothing more is done with it until an administrator has looked (on-fail = "block"). */
  blocked: boolean;
  failed: boolean;
  /** It has failed, and the failure is only shown (on-fail = "ignore"). */
  failureIgnored: boolean;
  /** It is no longer configured. */
  orphan: boolean;
  /** Instances have names of their own (globally-unique). Also true outside of clones. */
  unique: boolean;
  /** Its instances are told what others do (notify). */
  notify: boolean;
  /** In maintenance: nothing is done with it, and its monitors end. */
  maintenance: boolean;
  /** It has no place yet. Pacemaker: pe_rsc_provisional. */
  unassigned: boolean;
  /** It is being assigned. If colocations come back to it, the circle ends here. */
  assigning: boolean;
  /** A start is under way on its node. */
  startPending: boolean;
  /** Its failure requires a stop. */
  stopping: boolean;
  /** The actions of its restart are being made. */
  restarting: boolean;
  /** Its definition has changed, and the agent takes it in without a restart. */
  reload: boolean;
  role: Role;
  nextRole: Role;
  /** Why `nextRole` is what it is. null: because of the assignment. */
  nextRoleBecause: string | null;
  /** Nodes where it is active now, in the order in which they were found. */
  readonly runningOn: SchedulerNode[];
  /** By node index: 1 where it has been probed. */
  known: Uint8Array;
  allowed: Weights;
  /** The node where it is to be; of a group, its first member's. */
  assignedTo: SchedulerNode | null;
  /** Location constraints, and what nodes' health says. */
  readonly locations: Location[];
  /** Colocations in which it is the dependent. */
  readonly thisWith: Colocation[];
  /** Colocations in which it is the primary. */
  readonly withThis: Colocation[];
  /** Its own actions, in the order in which they were made. */
  readonly actions: GraphAction[];
  readonly tickets: Ticket[];
  /** Where it may be looked for. null: anywhere; undefined: nobody has asked yet. */
  discovery: Discovery | null | undefined;
  /** The named parts of its scores, for `hb explain`. null: not collected. */
  parts: ScorePart[] | null;
}

export interface Weights {
  /** By node index: ABSENT, or a score between −INFINITY and INFINITY. */
  readonly scores: Int32Array;
  /** Of a clone: how many instances are assigned to each node. null: none yet. */
  counts: Int32Array | null;
}

/** A part of a score, with the name of its cause. */
export interface ScorePart {
  readonly node: string;
  /** `group`: it comes from another member of the group. Absent: anything else. */
  readonly kind?: "move" | "stay" | "group";
  readonly name: string;
  readonly score: Score;
}

export interface Primitive extends ResourceBase {
  readonly kind: "primitive";
  readonly input: PrimitiveInput;
  /** By node index. */
  readonly facts: Map<number, ResourceFact>;
  /** The operation that is under way. */
  pendingTask: string | null;
  /** The node where `pendingTask` is under way. */
  pendingNode: SchedulerNode | null;
  /** Its name in histories, where that is not its id: `rsc:3` of an earlier life. */
  recordedAs: string | null;
  /** What it needs before it may start. */
  readonly requires: "nothing" | "quorum" | "fencing" | "unfencing";
  /** A live migration that is under way. */
  partialMigration: { readonly source: SchedulerNode; readonly target: SchedulerNode } | null;
  /** Nodes where half a migration has left something that must be stopped. */
  readonly danglingMigrations: SchedulerNode[];
  /** The node that it waits for after a shutdown (shutdown-lock). */
  lockedTo: SchedulerNode | null;
  /** The promotion score of an instance. Below 0 it is not promoted. */
  sortIndex: Score;
}

export interface Group extends ResourceBase {
  readonly kind: "group";
  readonly input: GroupInput;
  readonly children: Primitive[];
  /** As a primitive's. */
  sortIndex: Score;
  readonly ordered: boolean;
  readonly colocated: boolean;
}

export interface Clone extends ResourceBase {
  readonly kind: "clone";
  readonly input: CloneInput;
  readonly children: Instance[];
  readonly promotable: boolean;
  readonly ordered: boolean;
  readonly cloneMax: number;
  readonly cloneNodeMax: number;
  /** The points in the order around notifications, once they are made. */
  notifications: {
    start: NotificationPoints | null;
    stop: NotificationPoints | null;
    promote: NotificationPoints | null;
    demote: NotificationPoints | null;
  };
}

/** All instances of a clone are told before an action of one, and again after it. */
export interface NotificationPoints {
  readonly operation: "start" | "stop" | "promote" | "demote";
  readonly pre: GraphAction | null;
  readonly preDone: GraphAction | null;
  readonly post: GraphAction;
  readonly postDone: GraphAction;
}

/** A preference for nodes, or against them. */
export interface Location {
  /** What the part of the score is called: `location ID`, or `health`. */
  readonly name: string;
  readonly aim?: AimedLocation["aim"];
  readonly onlyIfEligible?: AimedLocation["onlyIfEligible"];
  /** It holds for this role only. null: for any. */
  readonly role: Role | null;
  /** By node index; only nodes that the constraint names. */
  readonly scores: ReadonlyMap<number, Score>;
  readonly discovery: "always" | "never" | "exclusive";
}

/** Where a resource may be looked for (resource-discovery). */
export interface Discovery {
  /** It is looked for only on nodes that an exclusive constraint names. */
  readonly exclusive: boolean;
  /** By node index. Without an entry: `always`. */
  readonly modes: ReadonlyMap<number, Location["discovery"]>;
}

/** The dependent is to be with the primary, or (score below 0) apart from it. */
export interface Colocation {
  readonly id: string;
  readonly dependent: Resource;
  readonly primary: Resource;
  readonly dependentRole: Role | null;
  readonly primaryRole: Role | null;
  readonly score: Score;
  readonly nodeAttribute: string;
  /** Both are members of one group. */
  readonly inGroup?: boolean;
  /** The dependent's preferences count for the primary's place, even if the primary is active. */
  readonly influence: boolean;
}

/** A ticket constraint, and the state of its ticket. null: nothing is known of it. */
export interface Ticket {
  readonly constraint: TicketConstraint;
  readonly state: TicketInput | null;
}

/** The clone of an instance, or of a member of a cloned group. null: it is in no clone. */
export function cloneOf(resource: Resource): Clone | null {
  for (let one: Resource | null = resource; one !== null; one = one.parent) {
    if (one.kind === "clone") return one;
  }
  return null;
}

/** The outermost group or clone around it, or itself. */
export function topOf(resource: Resource): Resource {
  let one = resource;
  while (one.parent !== null) one = one.parent;
  return one;
}

export const childrenOf = (resource: Resource): readonly Instance[] =>
  resource.kind === "primitive" ? [] : resource.children;

/** Itself, or all primitives in it, in order. */
export const primitivesOf = (resource: Resource): readonly Primitive[] =>
  resource.kind === "primitive" ? [resource] : resource.children.flatMap(primitivesOf);

/** Whether `inner` is in `outer`, at any depth. */
export function isInside(outer: Resource, inner: Resource): boolean {
  for (let one = inner.parent; one !== null; one = one.parent) if (one === outer) return true;
  return false;
}

/** Instances by their numbers, `rsc:2` before `rsc:10`: they were made in that order. */
export const byNumber = (one: Resource, other: Resource): number => one.index - other.index;

/** Nothing more is done with it until an administrator has looked. */
export function block(resource: Resource): void {
  resource.managed = false;
  resource.blocked = true;
}

const RANKS: Readonly<Record<Role, number>> = {
  unknown: 0,
  stopped: 1,
  started: 2,
  unpromoted: 3,
  promoted: 4,
};

/** Roles in the order in which a resource goes up. */
export const rank = (role: Role): number => RANKS[role];
