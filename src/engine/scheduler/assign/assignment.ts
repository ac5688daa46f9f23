/** Temporary state used while resources are assigned to nodes. It lasts for one scheduler run. */
import {
  type Clone,
  type Colocation,
  isNodeAvailable,
  type Resource,
  type ResourceScoresByNode,
  type SchedulerNode,
  SCORE_NOT_ALLOWED,
  type WorkingSet,
} from "../state/mod.ts";
import { recordScoreTableCopy } from "./glib_order.ts";
import { INFINITY } from "../../../model/mod.ts";

export interface NodeAssignmentScratchState {
  readonly working: WorkingSet;
  /** By node index: 1 if the node is available to run resources. */
  readonly usable: Uint8Array;
  /**
   * By resource index: 1 while the resource's node scores are being merged with those of colocated
   * resources. This stops the recursion on a colocation cycle.
   */
  readonly merging: Uint8Array;
  /** By resource index: the resource's score on its assigned node. */
  readonly assignedScore: Int32Array;
  /**
   * The promotable clones whose promotion scores have already been added to their instances' node
   * scores.
   */
  readonly scored: Set<Clone>;
  /** Promotable clones whose instances are sorted by promotion score. */
  readonly ranked: Set<Clone>;
  /** Cache for `groupNodesByAttributeValue`, by attribute name. */
  readonly nodeClasses: Map<string, Int32Array>;
  /**
   * Counts how often this scheduler run has combined the node scores of colocated resources. The
   * limit is `MAX_MERGES`.
   */
  merges: number;
}

export function newAssignmentState(working: WorkingSet): NodeAssignmentScratchState {
  let size = 0;
  for (const { index } of working.byId.values()) size = Math.max(size, index + 1);
  return {
    working,
    usable: Uint8Array.from(working.nodes, (node) => isNodeAvailable(node) ? 1 : 0),
    merging: new Uint8Array(size),
    assignedScore: new Int32Array(size),
    scored: new Set(),
    ranked: new Set(),
    nodeClasses: new Map(),
    merges: 0,
  };
}

/** Whether the node is available and the resource's score on it is not negative. */
export const isEligibleNode = (
  a: NodeAssignmentScratchState,
  { scores }: ResourceScoresByNode,
  node: SchedulerNode,
): boolean => a.usable[node.index] === 1 && (scores[node.index] as number) >= 0;

/** Whether any available node has a non-negative score (pcmk__any_node_available). */
export function hasEligibleNode(a: NodeAssignmentScratchState, scores: Int32Array): boolean {
  for (let node = 0; node < scores.length; node += 1) {
    if (a.usable[node] === 1 && (scores[node] as number) >= 0) return true;
  }
  return false;
}

/**
 * Returns a mutable copy of a resource's node scores.
 *
 * Pacemaker breaks ties by the order of the nodes in a hash table, and that order changes with each
 * copy. To reproduce this, `recordScoreTableCopy` records the copy. The `default` placement
 * strategy does not need this.
 */
export function copyNodeScores(
  { working }: NodeAssignmentScratchState,
  scores: Int32Array,
): Int32Array {
  const copy = scores.slice();
  if (working.input.options.placementStrategy !== "default") recordScoreTableCopy(scores, copy);
  return copy;
}

export function replaceNodeScores(resource: Resource, scores: Int32Array): void {
  resource.allowed = { ...resource.allowed, scores };
}

/**
 * Groups the nodes by their value of `attribute`, and returns a group number for each node index. A
 * colocation treats the nodes of one group as one location.
 *
 * Values are case-insensitive, and all nodes without the attribute form one group. Returns null for
 * `#uname` and `#id`, which differ on every node.
 */
export function groupNodesByAttributeValue(
  a: NodeAssignmentScratchState,
  attribute: string,
): Int32Array | null {
  if (attribute === "#uname" || attribute === "#id") return null;
  const known = a.nodeClasses.get(attribute);
  if (known !== undefined) return known;
  const numbers = new Map<string | undefined, number>();
  const places = Int32Array.from(a.working.nodes, ({ attributes }) => {
    const value = attributes.get(attribute)?.toLowerCase();
    const number = numbers.get(value) ?? numbers.size;
    numbers.set(value, number);
    return number;
  });
  a.nodeClasses.set(attribute, places);
  return places;
}

/**
 * True if both nodes have the same value for the node attribute. A colocation constraint on that
 * attribute treats such nodes as one location.
 */
export function haveSameAttributeValue(
  a: NodeAssignmentScratchState,
  attribute: string,
  one: SchedulerNode,
  other: SchedulerNode,
): boolean {
  const places = groupNodesByAttributeValue(a, attribute);
  return places === null ? one === other : places[one.index] === places[other.index];
}

/** Records a colocation's changes to a resource's scores, for `hb explain`. */
export function recordColocationScoreChanges(
  a: NodeAssignmentScratchState,
  resource: Resource,
  before: Int32Array,
  { id, inGroup }: Colocation,
): void {
  if (resource.parts === null) return;
  const cause = { name: `colocation ${id}`, ...inGroup ? { kind: "group" as const } : {} };
  const { scores } = resource.allowed;
  for (const node of a.working.nodes) {
    const old = before[node.index] as number;
    const now = scores[node.index] as number;
    if (now === old) continue;
    const score = old === SCORE_NOT_ALLOWED || Math.abs(now) >= INFINITY ? now : now - old;
    resource.parts.push({ node: node.name, ...cause, score });
  }
}
