/** Utilization: tracks the free capacity of nodes, and bans nodes that have too little. */
import { isEligibleNode, type NodeAssignmentScratchState } from "./assignment.ts";
import {
  addNodeScore,
  type Clone,
  type Group,
  type Primitive,
  type Resource,
  type SchedulerNode,
  type WorkingSet,
} from "../state/mod.ts";
import { nodesInHashTableOrder } from "./glib_order.ts";
import { INFINITY } from "../../../model/mod.ts";
import { compareCapacities } from "./node_order.ts";
import { whatColocationCanStillAffect } from "./new_colocation.ts";

type Amounts = ReadonlyMap<string, number>;

/**
 * Subtracts a resource's utilization from a node's capacity. As in Pacemaker, an attribute that the
 * node lacks is set to 0 instead of becoming negative (pcmk__consume_node_capacity).
 */
export function consumeNodeCapacity(capacity: Map<string, number>, used: Amounts): void {
  for (const [name, amount] of used) {
    const left = capacity.get(name);
    capacity.set(name, left === undefined ? 0 : left - amount);
  }
}

export function addNodeCapacity(capacity: Map<string, number>, used: Amounts): void {
  for (const [name, amount] of used) capacity.set(name, (capacity.get(name) ?? 0) + amount);
}

/**
 * Bans the resource from nodes with too little capacity. Source: pcmk__ban_insufficient_capacity.
 *
 * A node normally needs capacity for the resource and for all resources colocated with it. If no
 * node has that much, a node needs capacity only for the resource itself.
 *
 * @returns null in the normal case, and the node with the most free capacity in the fallback case.
 */
export function banNodesWithoutCapacity(
  a: NodeAssignmentScratchState,
  resource: Primitive,
): SchedulerNode | null {
  if (a.working.input.options.placementStrategy === "default") return null;
  const together = colocatedResources(resource);
  const needed = sumOf(together);
  const able = (node: SchedulerNode) => isEligibleNode(a, resource.allowed, node);
  const fit = a.working.nodes.filter(able);
  const any = fit.some((node) => hasCapacity(node, needed));
  const mostFree = any ? null : nodeWithMostCapacity(
    nodesInHashTableOrder(a.working.nodes, resource.allowed.scores).filter(able),
  );
  const least = any ? needed : resource.input.utilization;
  for (const node of fit) {
    if (!hasCapacity(node, least)) addNodeScore(resource, node, -INFINITY, "insufficient capacity");
  }
  return mostFree;
}

/** True if the node has room for the resource even if all resources that run there stay. */
export function fitsBesideRunningResources(
  { input, byId }: WorkingSet,
  resource: Primitive,
  node: SchedulerNode,
): boolean {
  if (input.options.placementStrategy === "default") return true;
  const running = byId.values().filter((one) =>
    one.kind === "primitive" && one.runningOn.includes(node)
  );
  return hasCapacity(node, sumOf(new Set([...colocatedResources(resource), ...running])));
}

const hasCapacity = ({ capacity }: SchedulerNode, needed: Amounts): boolean => {
  for (const [name, amount] of needed) if (amount > (capacity.get(name) ?? 0)) return false;
  return true;
};

function nodeWithMostCapacity(nodes: readonly SchedulerNode[]): SchedulerNode | null {
  let mostFree: SchedulerNode | null = null;
  for (const node of nodes) {
    if (mostFree === null || compareCapacities(node.capacity, mostFree.capacity) < 0) {
      mostFree = node;
    }
  }
  return mostFree;
}

/** Sums the utilization of those `resources` that are not yet assigned to a node. */
function sumOf(resources: ReadonlySet<Resource>): Amounts {
  const sum = new Map<string, number>();
  for (const resource of resources) addNeed(resource, resources, sum);
  return sum;
}

function addNeed(
  resource: Resource,
  all: ReadonlySet<Resource>,
  sum: Map<string, number>,
): void {
  if (!resource.unassigned) return;
  switch (resource.kind) {
    case "primitive":
      return addNodeCapacity(sum, resource.input.utilization);
    case "group":
      return addGroupNeed(resource, all, sum);
    case "clone":
      return addCloneNeed(resource, all, sum);
  }
}

function addGroupNeed(group: Group, all: ReadonlySet<Resource>, sum: Map<string, number>): void {
  const whole = group.colocated || group.parent?.kind === "clone";
  for (const member of whole ? group.children : group.children.slice(0, 1)) {
    if (member.unassigned && !all.has(member)) addNeed(member, all, sum);
  }
}

/**
 * Adds a clone's utilization to `sum`, without counting an instance twice. `all` contains the
 * resources that the caller counts itself.
 * - An instance that is in `all` is skipped.
 * - A group instance that is not in `all`, but has a member in `all`, is added.
 * - If no instance matches either case, the first instance is added.
 */
function addCloneNeed(clone: Clone, all: ReadonlySet<Resource>, sum: Map<string, number>): void {
  let existing = false;
  for (const child of clone.children) {
    if (all.has(child)) {
      existing = true;
    } else if (child.kind === "group" && child.children.some((member) => all.has(member))) {
      addNeed(child, all, sum);
      existing = true;
    }
  }
  const [first] = clone.children;
  if (!existing && first !== undefined) addNeed(first, all, sum);
}

/** All resources that must run on the same node as this one (pcmk__colocated_resources). */
function colocatedResources(resource: Resource): ReadonlySet<Resource> {
  const found = new Set<Resource>();
  collect(resource, resource, found);
  return found;
}

function collect(resource: Resource, origin: Resource, found: Set<Resource>): void {
  if (resource.kind === "group") {
    const whole = resource.colocated || resource.parent?.kind === "clone";
    for (const member of whole ? resource.children : resource.children.slice(0, 1)) {
      collect(member, origin, found);
    }
  }
  if (found.has(resource)) return;
  found.add(resource);
  for (const colocation of resource.thisWith) {
    const { primary, score } = colocation;
    if (primary === origin || score < INFINITY) continue;
    if (whatColocationCanStillAffect(resource, primary, colocation, true) === "location") {
      collect(primary, origin, found);
    }
  }
  for (const colocation of resource.withThis) {
    const { dependent, score } = colocation;
    if (dependent === origin || score < INFINITY) continue;
    // Skip a resource that is colocated with this clone but is not a clone itself. It is not yet
    // known which instance that resource will run with.
    if (resource.kind === "clone" && dependent.kind !== "clone") continue;
    if (whatColocationCanStillAffect(dependent, resource, colocation, true) === "location") {
      collect(dependent, origin, found);
    }
  }
}
