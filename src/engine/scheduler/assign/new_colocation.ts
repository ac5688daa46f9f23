/**
 * Adds colocations to the sorted lists of their resources, and determines whether a colocation can
 * still affect a resource's location or role.
 */
import {
  type Colocation,
  ORDERING_FLAGS,
  type Resource,
  roleRank,
  type WorkingSet,
} from "../state/mod.ts";
import { INFINITY, type ResourceRole } from "../../../model/mod.ts";
import { addOrderingBetweenTasks } from "../graph/mod.ts";

/**
 * The description of a colocation to add. The optional fields have these defaults:
 * - The colocation applies to all roles.
 * - `nodeAttribute` is the node's name.
 * - `influence` is the value of the dependent resource's `critical` meta attribute.
 */
interface ColocationSpec extends Pick<Colocation, "id" | "dependent" | "primary" | "score"> {
  readonly dependentRole?: ResourceRole | null;
  readonly primaryRole?: ResourceRole | null;
  readonly nodeAttribute?: string;
  readonly inGroup?: boolean;
  readonly influence?: boolean | null;
}

/** Adds a colocation to both of its resources, unless its score is 0 (pcmk__new_colocation). */
export function addColocationToResources(working: WorkingSet, wanted: ColocationSpec): void {
  if (wanted.score === 0) return;
  const colocation: Colocation = {
    ...wanted,
    dependentRole: roleOf(wanted.dependentRole ?? null),
    primaryRole: roleOf(wanted.primaryRole ?? null),
    nodeAttribute: wanted.nodeAttribute ?? "#uname",
    influence: wanted.influence ?? wanted.dependent.meta.critical,
  };
  insertColocationSortedByPrimary(colocation.dependent.thisWith, colocation);
  insertColocationSortedByDependent(colocation.primary.withThis, colocation);
  if (colocation.score <= -INFINITY) keepApart(working, colocation);
}

/**
 * Converts the roles `started` and `unknown` to null, which means "any role". `started` is no
 * restriction, because every active resource is started.
 */
const roleOf = (role: ResourceRole | null): ResourceRole | null =>
  role === "started" || role === "unknown" ? null : role;

/**
 * Inserts a colocation into its dependent resource's list, which is sorted by primary resource. The
 * scheduler assigns the primaries to nodes in that order.
 */
export const insertColocationSortedByPrimary = (list: Colocation[], colocation: Colocation): void =>
  insert(list, colocation, ({ primary }) => primary);

/**
 * Inserts a colocation into its primary resource's list, which is sorted by dependent resource. The
 * scheduler adds the dependents' scores to the primary's scores in that order.
 */
export const insertColocationSortedByDependent = (
  list: Colocation[],
  colocation: Colocation,
): void => insert(list, colocation, ({ dependent }) => dependent);

/** Inserts into a sorted list. Among equal colocations, the newest comes first. */
function insert(
  list: Colocation[],
  colocation: Colocation,
  side: (colocation: Colocation) => Resource,
): void {
  const at = list.findIndex((other) => compareSides(side(colocation), side(other)) <= 0);
  list.splice(at === -1 ? list.length : at, 0, colocation);
}

/**
 * Sorts by descending priority, then by kind (promotable clones, clones, groups, primitives), then
 * by id.
 */
function compareSides(one: Resource, other: Resource): number {
  if (one.priority !== other.priority) return other.priority - one.priority;
  const levels = levelOf(other) - levelOf(one);
  if (levels !== 0) return levels;
  return one.id < other.id ? -1 : one.id === other.id ? 0 : 1;
}

function levelOf(resource: Resource): number {
  switch (resource.kind) {
    case "primitive":
      return 0;
    case "group":
      return 1;
    case "clone":
      return resource.promotable ? 3 : 2;
  }
}

/**
 * Orders the actions of two resources that must not share a node. Each may start on a node only
 * after the other has stopped there.
 */
function keepApart(working: WorkingSet, colocation: Colocation): void {
  const { dependent, dependentRole, primary, primaryRole } = colocation;
  orderApart(working, dependent, dependentRole, primary, primaryRole);
  orderApart(working, primary, primaryRole, dependent, dependentRole);
}

function orderApart(
  working: WorkingSet,
  first: Resource,
  firstRole: ResourceRole | null,
  then: Resource,
  thenRole: ResourceRole | null,
): void {
  for (const firstTask of losing(firstRole)) {
    for (const thenTask of gaining(thenRole)) {
      addOrderingBetweenTasks(working, first, firstTask, then, thenTask, ORDERING_FLAGS.apart);
    }
  }
}

function losing(role: ResourceRole | null): readonly string[] {
  if (role === "promoted") return ["demote"];
  return role === "unpromoted" ? ["stop", "promote"] : ["stop"];
}

function gaining(role: ResourceRole | null): readonly string[] {
  if (role === "promoted") return ["promote"];
  return role === "unpromoted" ? ["start", "demote"] : ["start"];
}

/**
 * Returns true if the dependent resource's location preferences affect where the primary resource
 * runs. That is the case if the colocation has `influence` set, or if the primary is not running.
 *
 * For a clone, pass the instance as `primary`. Source: pcmk__colocation_has_influence.
 */
export const dependentInfluencesPrimary = (
  colocation: Colocation,
  primary: Resource = colocation.primary,
): boolean => colocation.influence || primary.runningOn.length === 0;

type ColocationEffect = "nothing" | "location" | "role";

/**
 * Returns what a colocation can still change about its dependent resource: "location", "role" or
 * "nothing". The location can change until the dependent is assigned to a node. After that, only
 * the role of a promotable instance can change. Source: pcmk__colocation_affects.
 *
 * @param preview if true, the location counts as changeable even if the primary has no node yet or
 * the dependent already has one.
 */
export function whatColocationCanStillAffect(
  dependent: Resource,
  primary: Resource,
  colocation: Colocation,
  preview: boolean,
): ColocationEffect {
  if (!preview && primary.unassigned) return "nothing";
  const { dependentRole, primaryRole, score } = colocation;
  if (
    dependentRole !== null && roleRank(dependentRole) >= roleRank("unpromoted") &&
    dependent.parent?.kind === "clone" && dependent.parent.promotable && !dependent.unassigned
  ) return "role";
  if (!preview && !dependent.unassigned) return "nothing";
  const dependentFits = dependentRole === null || dependentRole === dependent.nextRole;
  const primaryFits = primaryRole === null || primaryRole === primary.nextRole;
  if (score > 0) return dependentFits && primaryFits ? "location" : "nothing";
  if (dependentRole !== null && dependentFits) return "nothing";
  if (primaryRole !== null && primaryFits) return "nothing";
  return "location";
}
