/** The resource, or instance of a clone, that a name in a history stands for. */
import {
  addScore,
  type Clone,
  cloneOf,
  type Instance,
  needsFencing,
  type Primitive,
  primitivesOf,
  type SchedulerNode,
  type WorkingSet,
} from "../state/mod.ts";
import { INFINITY, stripNumber } from "../../../model/mod.ts";
import { addInstance } from "./resources.ts";

/** null: no such resource is configured. */
export function findRecorded(
  working: WorkingSet,
  recorded: string,
  node: SchedulerNode,
): Primitive | null {
  const known = working.byId.get(recorded) ?? zeroth(working, recorded);
  if (known === undefined || known.kind !== "primitive") return null;
  const clone = cloneOf(known);
  if (clone === null || known.unique) return known;
  return instanceOn(working, clone, known.baseId, node);
}

/** Histories name an anonymous clone's instance by what is cloned; old ones add a number. */
function zeroth(working: WorkingSet, recorded: string) {
  const instance = working.byId.get(`${stripNumber(recorded)}:0`);
  return instance?.unique ? undefined : instance;
}

/**
 * The instance that is active on this node; else a free one; else one more than there should be.
 * All are alike, and the number only tells them apart here. Source: find_anonymous_clone.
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
    const places = placesOf(child);
    const member = memberOf(child, baseId);
    if (places.length > 0) {
      if (places[0] !== node) continue;
      if (member.runningOn.length > 0) {
        // This clone has a second history on the node, from a time when its instances were unique.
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
  return memberOf(addLate(working, clone), baseId);
}

/** A node that is offline must not use up a number: another node could start that instance. */
function isWasted(
  working: WorkingSet,
  clone: Clone,
  instance: Primitive,
  node: SchedulerNode,
): boolean {
  const everywhere = clone.cloneMax === working.nodes.length;
  return !needsFencing(instance) && (!node.online || node.unclean) && !everywhere;
}

/** Makes one instance too many. It is not allowed on nodes that are known to be off. */
function addLate(working: WorkingSet, clone: Clone): Instance {
  const instance = addInstance(working, clone);
  if (!working.input.options.symmetric) return instance;
  for (const node of working.nodes) {
    if (!node.online || node.shutdown) addScore(instance, node, -INFINITY, "node is offline");
  }
  return instance;
}

function placesOf(child: Instance): readonly SchedulerNode[] {
  return primitivesOf(child).flatMap(({ runningOn, pendingNode }) =>
    runningOn.length > 0 ? runningOn : pendingNode === null ? [] : [pendingNode]
  );
}

const memberOf = (child: Instance, baseId: string): Primitive =>
  child.kind === "primitive"
    ? child
    : child.children.find((member) => member.baseId === baseId) as Primitive;
