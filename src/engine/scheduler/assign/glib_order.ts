/**
 * Reproduces GLib's list sorting and hash table iteration order. These break ties in Pacemaker, so
 * hb needs them to choose the same node.
 */
import type { SchedulerNode } from "../state/mod.ts";
import { compareNames } from "../../../model/mod.ts";

/**
 * Returns the items sorted with GLib's merge sort algorithm. The exact algorithm matters, because
 * Pacemaker's comparison of clone instances is not transitive.
 */
export function glibMergeSort<Item>(
  items: readonly Item[],
  compare: (one: Item, other: Item) => number,
): Item[] {
  if (items.length < 2) return [...items];
  const half = Math.floor(items.length / 2);
  const left = glibMergeSort(items.slice(0, half), compare);
  const right = glibMergeSort(items.slice(half), compare);
  const merged: Item[] = [];
  let [at, beside] = [0, 0];
  while (at < left.length && beside < right.length) {
    const [one, other] = [left[at] as Item, right[beside] as Item];
    if (compare(one, other) <= 0) {
      merged.push(one);
      at += 1;
    } else {
      merged.push(other);
      beside += 1;
    }
  }
  return [...merged, ...left.slice(at), ...right.slice(beside)];
}

/** The prime modulus for a hash table of 2^shift slots, indexed by shift. Source: GLib 2.74. */
const MODULI = [1, 2, 3, 7, 13, 31, 61, 127, 251, 509, 1021, 2039, 4093, 8191, 16381, 32749];
const MIN_SHIFT = 3;

interface Slot {
  readonly node: SchedulerNode;
  readonly hash: number;
}

interface Table {
  shift: number;
  slots: (Slot | null)[];
  count: number;
}

const copies = new WeakMap<Int32Array, number>();
const orders = new WeakMap<readonly SchedulerNode[], (readonly SchedulerNode[])[]>();

/**
 * Records that the node score array `copy` is a copy of `scores`. Pacemaker keeps node scores in a
 * GLib hash table, and copying that table can change its iteration order. To reproduce the order,
 * `nodesInHashTableOrder` must know how many times the scores have been copied.
 */
export function recordScoreTableCopy(scores: Int32Array, copy: Int32Array): void {
  copies.set(copy, (copies.get(scores) ?? 0) + 1);
}

/**
 * Returns the nodes in the iteration order of the GLib hash table that would hold these scores.
 * Pacemaker uses this order wherever it does not sort nodes.
 */
export function nodesInHashTableOrder(
  nodes: readonly SchedulerNode[],
  scores: Int32Array,
): readonly SchedulerNode[] {
  let known = orders.get(nodes);
  if (known === undefined) orders.set(nodes, known = [fillTable([...nodes].sort(byNodeName))]);
  const age = copies.get(scores) ?? 0;
  while (known.length <= age) known.push(fillTable(known.at(-1) as readonly SchedulerNode[]));
  return known[age] as readonly SchedulerNode[];
}

function fillTable(nodes: readonly SchedulerNode[]): readonly SchedulerNode[] {
  const table: Table = { shift: MIN_SHIFT, slots: empty(1 << MIN_SHIFT), count: 0 };
  for (const node of nodes) insert(table, { node, hash: hashOf(node.input.id) });
  return table.slots.flatMap((slot) => slot === null ? [] : [slot.node]);
}

const empty = (size: number): (Slot | null)[] => new Array(size).fill(null);

/**
 * Pacemaker's string hash function. It never returns 0 or 1, because GLib reserves those values for
 * free hash table slots.
 */
function hashOf(text: string): number {
  let hash = 0;
  for (const byte of new TextEncoder().encode(text)) {
    hash = (Math.imul(hash, 31) + (byte << 24 >> 24)) >>> 0;
  }
  return hash < 2 ? 2 : hash;
}

const homeOf = ({ shift }: Table, hash: number): number =>
  (Math.imul(hash, 11) >>> 0) % (MODULI[shift] ?? 1);

function insert(table: Table, slot: Slot): void {
  const mask = table.slots.length - 1;
  let at = homeOf(table, slot.hash);
  for (let step = 1; table.slots[at] !== null; step += 1) at = (at + step) & mask;
  table.slots[at] = slot;
  table.count += 1;
  if (table.slots.length <= table.count + Math.floor(table.count / 16)) grow(table);
}

/**
 * Resizes the hash table in place, as GLib does. If a rehashed entry lands in a slot that holds an
 * entry not yet moved, that entry is rehashed next.
 */
function grow(table: Table): void {
  const before = table.slots.length;
  const wanted = Math.trunc(table.count * 1.333);
  table.shift = Math.max(MIN_SHIFT, 32 - Math.clz32(wanted));
  table.slots.push(...empty((1 << table.shift) - before));
  const mask = table.slots.length - 1;
  const settled = new Uint8Array(table.slots.length);
  for (let index = 0; index < before; index += 1) {
    let moving = table.slots[index] ?? null;
    if (moving === null || settled[index] === 1) continue;
    table.slots[index] = null;
    while (moving !== null) {
      let at = homeOf(table, moving.hash);
      for (let step = 1; settled[at] === 1; step += 1) at = (at + step) & mask;
      settled[at] = 1;
      const replaced: Slot | null = table.slots[at] ?? null;
      table.slots[at] = moving;
      moving = replaced;
    }
  }
}

/**
 * Compares nodes by name, with embedded numbers compared numerically. Pacemaker inserts nodes into
 * its hash tables in this order.
 */
export const byNodeName = (one: SchedulerNode, other: SchedulerNode): number =>
  compareNames(one.name, other.name);
