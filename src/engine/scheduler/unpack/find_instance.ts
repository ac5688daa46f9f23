/** Maps a name in an operation history to a resource or clone instance. */
import {
  addNodeScore,
  type ChildResource,
  type Clone,
  enclosingCloneOf,
  needsFencing,
  type Primitive,
  primitivesOf,
  type SchedulerNode,
  type WorkingSet,
} from "../state/mod.ts";
import { INFINITY, stripInstanceSuffix } from "../../../model/mod.ts";
import { addCloneInstance } from "./resources.ts";

/**
 * Finds the configured resource or clone instance for a resource name in a node's operation
 * history. Returns null if there is none.
 */
export function findResourceByHistoryName(
  working: WorkingSet,
  recorded: string,
  node: SchedulerNode,
): Primitive | null {
  const known = working.byId.get(recorded) ?? zeroth(working, recorded);
  if (known === undefined || known.kind !== "primitive") return null;
  const clone = enclosingCloneOf(known);
  if (clone === null || known.unique) return known;
  return instanceOn(working, clone, known.baseId, node);
}

/**
 * Returns instance 0 of the anonymous clone that the name `recorded` refers to. The name comes from
 * an operation history. It is the id of the cloned primitive, which older histories follow with an
 * instance number.
 */
function zeroth(working: WorkingSet, recorded: string) {
  const instance = working.byId.get(`${stripInstanceSuffix(recorded)}:0`);
  return instance?.unique ? undefined : instance;
}

/**
 * Chooses the instance of an anonymous clone to which this node's operation history is assigned.
 * The choices are, in order of preference:
 * - the instance that is active on this node;
 * - an inactive instance;
 * - a new orphan instance, beyond clone-max.
 *
 * The instances are interchangeable, so their numbers matter only within this scheduler run.
 * Source: Pacemaker's find_anonymous_clone.
 */
function instanceOn(
  working: WorkingSet,
  clone: Clone,
  baseId: string,
  node: SchedulerNode,
): Primitive {
  let free: Primitive | null = null;
  let mayBeFree = true;
  let found: Primitive | null = null;
  for (const child of clone.children) {
    const places = activeOrPendingNodesOf(child);
    const member = memberOf(child, baseId);
    if (places.length > 0) {
      if (places[0] !== node) continue;
      if (member.runningOn.length > 0) {
        // An instance already runs on this node, so the node has a second operation history for the
        // same clone. That history is left over from a time when the clone was globally unique.
        mayBeFree = false;
        continue;
      }
      found = member;
      break;
    }
    if (!mayBeFree || free !== null || child.blocked) continue;
    if (member.pendingNode === null || member.pendingNode === node) free = member;
  }
  const chosen = found ?? (mayBeFree ? free : null);
  if (chosen !== null && !isWasted(working, clone, chosen, node)) return chosen;
  return memberOf(addOrphanInstance(working, clone), baseId);
}

/**
 * Returns true if the clone instance should not be given the operation history of `node`. That is
 * the case if the node is offline or unclean, and the instance could instead start on a healthy
 * node.
 */
function isWasted(
  working: WorkingSet,
  clone: Clone,
  instance: Primitive,
  node: SchedulerNode,
): boolean {
  const everywhere = clone.cloneMax === working.nodes.length;
  return !needsFencing(instance) && (!node.online || node.unclean) && !everywhere;
}

/**
 * Adds an orphan instance beyond clone-max. It is banned from nodes that are offline or shutting
 * down.
 */
function addOrphanInstance(working: WorkingSet, clone: Clone): ChildResource {
  const instance = addCloneInstance(working, clone);
  if (!working.input.options.symmetric) return instance;
  for (const node of working.nodes) {
    if (!node.online || node.shutdown) addNodeScore(instance, node, -INFINITY, "node is offline");
  }
  return instance;
}

function activeOrPendingNodesOf(child: ChildResource): readonly SchedulerNode[] {
  return primitivesOf(child).flatMap(({ runningOn, pendingNode }) =>
    runningOn.length > 0 ? runningOn : pendingNode === null ? [] : [pendingNode]
  );
}

const memberOf = (child: ChildResource, baseId: string): Primitive =>
  child.kind === "primitive"
    ? child
    : child.children.find((member) => member.baseId === baseId) as Primitive;
