/** What assignment needs beside the working set. It is made for one run. */
import {
  ABSENT,
  type Clone,
  type Colocation,
  isAvailable,
  type Resource,
  type SchedulerNode,
  type Weights,
  type WorkingSet,
} from "../state/mod.ts";
import { noteCopy } from "./glib_order.ts";
import { INFINITY } from "../../../model/mod.ts";

export interface Assignment {
  readonly working: WorkingSet;
  /** By node index: 1 where the node could run anything new. */
  readonly usable: Uint8Array;
  /** By resource index: 1 while its scores are merged. A circle of colocations ends there. */
  readonly merging: Uint8Array;
  /** By resource index: its score for the node that it got. */
  readonly assignedScore: Int32Array;
  /** Promotable clones whose promotion scores have been added. */
  readonly scored: Set<Clone>;
  /** Promotable clones whose instances are sorted by promotion score. */
  readonly ranked: Set<Clone>;
  /** By node attribute: a number for each node. Nodes with the same value have the same number. */
  readonly places: Map<string, Int32Array>;
  /** How often scores have been merged. */
  merges: number;
}

export function newAssignment(working: WorkingSet): Assignment {
  let size = 0;
  for (const { index } of working.byId.values()) size = Math.max(size, index + 1);
  return {
    working,
    usable: Uint8Array.from(working.nodes, (node) => isAvailable(node) ? 1 : 0),
    merging: new Uint8Array(size),
    assignedScore: new Int32Array(size),
    scored: new Set(),
    ranked: new Set(),
    places: new Map(),
    merges: 0,
  };
}

/** Whether the node is allowed for the resource, and could run it. */
export const isFit = (a: Assignment, { scores }: Weights, node: SchedulerNode): boolean =>
  a.usable[node.index] === 1 && (scores[node.index] as number) >= 0;

/** Whether any node is left (pcmk__any_node_available). */
export function isAnyFit(a: Assignment, scores: Int32Array): boolean {
  for (let node = 0; node < scores.length; node += 1) {
    if (a.usable[node] === 1 && (scores[node] as number) >= 0) return true;
  }
  return false;
}

/**
 * A copy that may be changed. With utilization the copying itself is noted, for it can change the
 * order of nodes: see `noteCopy`.
 */
export function copyScores({ working }: Assignment, scores: Int32Array): Int32Array {
  const copy = scores.slice();
  if (working.input.options.placementStrategy !== "default") noteCopy(scores, copy);
  return copy;
}

/** Replaces a resource's scores. */
export function replaceScores(resource: Resource, scores: Int32Array): void {
  resource.allowed = { ...resource.allowed, scores };
}

/**
 * Which nodes are one place for a colocation by this attribute. null: each node is a place of its
 * own. Case does not matter, and nodes without the attribute are one place.
 */
export function placesBy(a: Assignment, attribute: string): Int32Array | null {
  if (attribute === "#uname" || attribute === "#id") return null;
  const known = a.places.get(attribute);
  if (known !== undefined) return known;
  const numbers = new Map<string | undefined, number>();
  const places = Int32Array.from(a.working.nodes, ({ attributes }) => {
    const value = attributes.get(attribute)?.toLowerCase();
    const number = numbers.get(value) ?? numbers.size;
    numbers.set(value, number);
    return number;
  });
  a.places.set(attribute, places);
  return places;
}

/** Whether two nodes are the same place. */
export function isSamePlace(
  a: Assignment,
  attribute: string,
  one: SchedulerNode,
  other: SchedulerNode,
): boolean {
  const places = placesBy(a, attribute);
  return places === null ? one === other : places[one.index] === places[other.index];
}

/** Names what a colocation has changed in a resource's scores, for `hb explain`. */
export function noteParts(
  a: Assignment,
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
    const score = old === ABSENT || Math.abs(now) >= INFINITY ? now : now - old;
    resource.parts.push({ node: node.name, ...cause, score });
  }
}
