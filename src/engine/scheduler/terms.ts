/**
 * The scheduler's own vocabulary. Groups, clones, roles and resource sets do not appear here:
 * `copies.ts` and `relations.ts` turn them into services, colocations and orders.
 */
import type {
  DispatchedActionName,
  Flaw,
  Millis,
  NodeName,
  ResourceId,
  Score,
} from "../../model/mod.ts";
import type {
  Host,
  Member,
  Preference,
  Problem,
  Reason,
  Sighting,
  UnitSpec,
  Wait,
} from "./problem.ts";

/**
 * Something that is up or down on a node: a resource, or its promoted role. To promote is to bring
 * the role up, and to demote is to bring it down.
 */
export interface Service {
  readonly unit: UnitSpec;
  readonly member: Member;
  /** The member's position in its unit. */
  readonly position: number;
  /** For a promoted role, the service that is promoted. */
  readonly roleOf: Service | null;
  /** How many copies may be up, in all and on one node. */
  readonly max: number;
  readonly nodeMax: number;
  /** By instance, then in the order of the hosts. */
  readonly copies: readonly Copy[];
}

/** A service on one node, whether or not it is up there. Every decision is about a copy. */
export interface Copy {
  readonly service: Service;
  /** `:0`, `:1`, … for a unique clone, and otherwise empty. Anonymous instances have no number. */
  readonly instance: string;
  /** The member's id with the instance, as the node knows it. */
  readonly id: ResourceId;
  readonly host: Host;
  /** The copy's position in `service.copies`. */
  readonly at: number;
  readonly seen: Sighting;
  readonly isUp: boolean;
  /** The direction in which a running operation takes it. */
  readonly going: Direction | null;
  /** Why it must go down, even if it is chosen again. */
  readonly broken: Reason | null;
  /** Why it must be left as it is, up or down. */
  readonly held: Hold | null;
  /** Why it must not be up when the plan ends. */
  readonly banned: Reason | null;
  /** As `banned`, but it does not apply to a spared copy. */
  readonly avoided: Reason | null;
  /** Why it cannot go up now. */
  readonly wait: Wait | null;
  /** The nodes whose fencing it waits for before it goes up. */
  readonly awaits: readonly NodeName[];
  readonly flaws: readonly Flaw[];
  readonly parts: readonly ScorePart[];
  /** The sum of `parts`. */
  readonly score: Score;
  /** For a promoted role, the agent's promotion score. */
  readonly merit: Score;
}

export interface Hold extends Wait {
  /** An administrator has asked for it, so it is no problem. */
  readonly isWanted: boolean;
}

export interface ScorePart {
  readonly name: string;
  readonly score: Score;
  /** `stay` is the stickiness, `follow` a colocation, and `member` the one within a unit. */
  readonly kind?: Preference["kind"] | "stay" | "follow" | "member";
  readonly reason?: Reason;
}

export type Direction = "up" | "down";

/** The copies of another service that a relation refers to. */
export type Scope = "cluster" | "node" | "instance";

export interface Colocation {
  readonly name: string;
  readonly dependent: Service;
  readonly primary: Service;
  /** Copies of `primary` do not count where this role is up. It expresses "unpromoted". */
  readonly unless: Service | null;
  /** It does not apply to a promoted instance of `dependent`. */
  readonly isForReplicas?: boolean;
  readonly score: Score;
  /** Nodes with the same value of this attribute count as one. */
  readonly attribute: string;
  /** True if the dependent may move a running primary. */
  readonly influence: boolean;
}

/** `then` goes in its direction after `first` has gone in its own. */
export interface Order {
  readonly first: readonly Service[];
  readonly firstGoes: Direction;
  readonly then: Service;
  readonly thenGoes: Direction;
  readonly scope: Scope;
  /**
   * - `sequence`: applies only if both steps are planned anyway.
   * - `condition`: the step of `then` also needs `first` to get there.
   * - `support`: `then` also stays up only while `first` does.
   */
  readonly strength: "sequence" | "condition" | "support";
  /** The number of copies of `first` that suffice, or null if `then` depends on all of them. */
  readonly quorum: number | null;
  /** A start of `first` that only awaits its health check does not delay `then`. */
  readonly needsOnlyProcess?: boolean;
}

/** A problem in these terms. */
export interface Cluster {
  readonly problem: Problem;
  readonly services: readonly Service[];
  /** The colocations in which the service is the dependent, and those in which it is the primary. */
  readonly primariesOf: Lookup<Service, Colocation>;
  readonly dependentsOf: Lookup<Service, Colocation>;
  /** The orders in which the service is `then`. */
  readonly ordersOf: Lookup<Service, Order>;
  readonly fences: readonly Fence[];
  /** The nodes of `fences`. */
  readonly fenced: ReadonlySet<Host>;
}

export interface Fence {
  readonly host: Host;
  readonly reason: Reason;
  readonly delay: Millis;
  /** The nodes that are fenced first. */
  readonly after: readonly NodeName[];
}

/** What earlier rounds of planning have learned. It only grows, so planning ends. */
export interface Limits {
  /** The copies that cannot be up when the plan ends. */
  readonly vetoed: ReadonlyMap<Copy, Wait>;
  /** The copies that cannot go down. */
  readonly pinned: ReadonlyMap<Copy, Wait>;
  /** The working copies that should stay, because nothing could replace them now. */
  readonly spared: ReadonlyMap<Copy, Wait | null>;
  /** The copies that cannot migrate, and therefore stop and start. */
  readonly grounded: ReadonlyMap<Copy, null>;
}

/** One action of a plan. Every step is real: there are no markers for groups or clones. */
export interface Step {
  readonly task: DispatchedActionName;
  /** A promotion or a demotion has the copy of the role. */
  readonly copy: Copy;
  readonly reason: Reason;
  readonly after: readonly Step[];
  /** The nodes that must be fenced first. */
  readonly fences: readonly NodeName[];
  /** The node is already executing it. */
  readonly isUnderWay: boolean;
  /** The agent's OCF_RESKEY_CRM_meta_… variables. */
  readonly meta: Readonly<Record<string, string>>;
}

/** A step that the placement needs, but that this plan omits. */
export interface Deferral extends Wait {
  readonly task: DispatchedActionName;
  readonly copy: Copy;
}

/** The criteria by which copies are compared, in order. */
export type Criterion =
  | "spared"
  | "target"
  | "spread"
  | "dependents"
  | "rank"
  | "promotion"
  | "colocation"
  | "score"
  | "stability"
  | "load"
  | "order";

/** Why a copy was chosen or not. */
export interface Verdict {
  /** Includes colocations and the wishes of dependents. -INFINITY if the copy is excluded. */
  readonly score: Score;
  /** The copy's own scores and bans, and those of its colocations. */
  readonly parts: readonly ScorePart[];
  /** Why the copy could not be chosen. */
  readonly against: Reason | null;
  /** The copy that was chosen instead, and what decided. */
  readonly lost: { readonly to: Copy; readonly by: Criterion; readonly flaw: Flaw | null } | null;
}

export interface Schedule extends Cluster {
  /** The copies that should be up. Those with a deferred step are not up when the plan ends. */
  readonly chosen: ReadonlySet<Copy>;
  readonly verdictOf: (copy: Copy) => Verdict;
  readonly limits: Limits;
  /** In an order in which they can run. A fenced node has no steps: the fencing ends its copies. */
  readonly steps: readonly Step[];
  readonly deferred: readonly Deferral[];
  /** The steps of a cycle of mandatory orders, which keeps its copies as they are. */
  readonly cycle: readonly Pick<Step, "task" | "copy">[];
}

export type Lookup<Key, Item> = (key: Key) => readonly Item[];

export const NONE: readonly never[] = [];

export function indexBy<Key, Item>(
  items: Iterable<Item>,
  keyOf: (item: Item) => Key,
): Lookup<Key, Item> {
  const groups = Map.groupBy(items, keyOf);
  return (key) => groups.get(key) ?? NONE;
}

/** A name that identifies the copy across plans. */
export const nameOf = ({ service, id, host }: Copy): string =>
  `${service.roleOf ? "promoted " : ""}${id} on ${host.name}`;

export const isAnonymous = ({ unit: { clone } }: Service): boolean =>
  clone !== null && !clone.isUnique;

export const isMoveTarget = ({ parts }: Copy): boolean => parts.some(({ kind }) => kind === "move");

/** True if the copy is up and wants to stay. Without stickiness, it moves to even out the load. */
export const isSticky = ({ isUp, service, parts }: Copy): boolean =>
  isUp && (service.roleOf !== null || parts.some(({ kind }) => kind === "stay"));

/** True if the copy serves, and nothing is changing that. */
export const isWorking = ({ isUp, broken, going }: Copy): boolean =>
  isUp && broken === null && going === null;

/** The copies of `first` that the order makes `copy` wait for. */
export function firstsOf({ first, scope }: Order, copy: Copy): readonly Copy[] {
  const [only] = first;
  if (scope === "instance") return first.map(({ copies }) => copies[copy.at] as Copy);
  const all = first.length === 1 && only ? only.copies : first.flatMap(({ copies }) => copies);
  return scope === "cluster" ? all : all.filter(({ host }) => host === copy.host);
}

/** The copies that would stand in for this one: the same service, and the same unique instance. */
export const peersOf = ({ service: { copies }, instance }: Copy): readonly Copy[] =>
  instance === "" ? copies : copies.filter((one) => one.instance === instance);

/** The place of a copy for a colocation. Two copies are together if their places are equal. */
export const placeOf = ({ attribute, dependent, primary }: Colocation, copy: Copy): unknown =>
  dependent.unit === primary.unit
    ? copy.at
    : attribute === "#uname"
    ? copy.host
    : copy.host.attributes.get(attribute) ?? copy.host;

/** True if the state is unknown, and the node may report that the copy is up. */
export const mayBeUp = ({ seen, host }: Copy): boolean =>
  seen.state === "unknown" && !seen.isRuledOut && host.unclean === null;

/** True if the service may not be up on every node, so that a new copy replaces another. */
export const isLimited = ({ unit, roleOf, max }: Service, { hosts }: Problem): boolean =>
  roleOf !== null || unit.clone === null || unit.clone.isUnique || max < hosts.length;

/** True if a live migration to this copy has begun. */
export const isInFlight = (copy: Copy): boolean =>
  copy.seen.arrivesFrom !== undefined ||
  peersOf(copy).some(({ seen }) => seen.busy === "migrate_to");
