/** Reads fail counts from node attributes such as `fail-count-web#monitor_10000`. */
import { getOrInsertComputed } from "../../../base/mod.ts";
import { addScores, type Millis, stripInstanceSuffix } from "../../../model/mod.ts";
import type { SchedulerFailCount } from "../../../engine/scheduler/mod.ts";
import type { CibNode } from "../node.ts";
import type { CibPrimitive } from "../primitive.ts";
import { readCibInteger, readCibScore } from "../value.ts";

/** The total fail count of a resource on a node. */
export interface FailcountTotal {
  readonly count: number;
  /** The time of the latest failure in seconds since 1970, or 0 if it is unknown. */
  readonly last: number;
}

const NONE: FailcountTotal = { count: 0, last: 0 };

export class FailcountTotals {
  readonly #counted: readonly SchedulerFailCount[];
  /** The total fail counts by node, then by resource. */
  readonly #sums = new Map<string, Map<string, FailcountTotal>>();

  /**
   * @param byResource true if the CIB comes from an old Pacemaker version, which keeps one fail
   * count per resource instead of one per operation.
   */
  constructor(
    nodes: readonly CibNode[],
    primitives: ReadonlyMap<string, CibPrimitive>,
    byResource: boolean,
  ) {
    this.#counted = nodes.flatMap((node) =>
      countsOf(node, byResource).map(({ resource, ...counting }) => ({
        ...counting,
        resource: countedName(resource, primitives),
        node: node.name,
      }))
    );
    for (const { resource, node, count, last } of this.#counted) {
      const there = getOrInsertComputed(this.#sums, node, () => new Map());
      const before = there.get(resource) ?? NONE;
      there.set(resource, {
        count: addScores(before.count, count),
        last: Math.max(before.last, last ?? 0),
      });
    }
  }

  get all(): readonly SchedulerFailCount[] {
    return this.#counted;
  }

  /**
   * Returns the total fail count on a node. For an anonymous clone, pass `resource` without the
   * `:N` suffix.
   */
  of(resource: string, node: CibNode): FailcountTotal {
    return this.#sums.get(node.name)?.get(resource) ?? NONE;
  }
}

/** Strips the instance number for an anonymous clone, whose instances share one fail count. */
function countedName(
  resource: string,
  primitives: ReadonlyMap<string, CibPrimitive>,
): string {
  if (primitives.has(resource)) return resource;
  const base = stripInstanceSuffix(resource);
  const clone = primitives.get(base)?.clone ?? null;
  return clone !== null && !clone.unique ? base : resource;
}

interface Counting {
  readonly resource: string;
  readonly operation: SchedulerFailCount["operation"];
  count: number;
  last: number | null;
}

function countsOf(node: CibNode, byResource: boolean): readonly Counting[] {
  const countings = new Map<string, Counting>();
  for (const [name, value] of node.attributes) {
    const found = /^(fail-count|last-failure)-(.+)$/.exec(name);
    const target = found === null ? null : targetOf(found[2] as string, byResource);
    if (found === null || target === null) continue;
    let counting = countings.get(found[2] as string);
    if (counting === undefined) {
      countings.set(found[2] as string, counting = { ...target, count: 0, last: null });
    }
    if (found[1] === "fail-count") counting.count = readCibScore(value);
    else counting.last = readCibInteger(value);
  }
  return [...countings.values()];
}

function targetOf(
  text: string,
  byResource: boolean,
): { resource: string; operation: { name: string; interval: Millis } | null } | null {
  const found = /^(.+)#(.+)_(\d+)$/.exec(text);
  if (byResource) return found === null ? { resource: text, operation: null } : null;
  if (found === null) return null;
  const [, resource = "", name = "", interval] = found;
  return { resource, operation: { name, interval: Number(interval) } };
}
