/**
 * Finds the resources, groups and clones that mandatory colocations (±INFINITY) keep together or
 * apart.
 */
import {
  type ConstraintResourceSet,
  INFINITY,
  type ResourceRole,
  type Score,
} from "../../model/mod.ts";
import type { ConfigValidationContext } from "./checking.ts";
import type { TomlPath } from "../toml/tree.ts";

export class MandatoryColocationGraph {
  readonly #ties = new Map<string, ColocationPair[]>();
  readonly #components = new Map<string, readonly string[]>();

  /**
   * @param pairs the mandatory colocations, each of which keeps two resources, groups or clones
   * together.
   */
  constructor(pairs: readonly ColocationPair[]) {
    for (const pair of pairs) {
      for (const { unit } of [pair.one, pair.other]) {
        const known = this.#ties.get(unit);
        if (known === undefined) this.#ties.set(unit, [pair]);
        else known.push(pair);
      }
    }
    for (const unit of this.#ties.keys()) {
      if (this.#components.has(unit)) continue;
      const component = [...this.#tiesFrom(unit).keys()];
      for (const each of component) this.#components.set(each, component);
    }
  }

  /**
   * Returns the resources, groups and clones that must run on the same node as `unit`. The list
   * includes `unit` itself.
   */
  of(unit: string): readonly string[] {
    return this.#components.get(unit) ?? [unit];
  }

  /**
   * Returns the shortest chain of colocations that connects two resources, groups or clones.
   * Returns null if they are not connected.
   */
  between(one: string, other: string): readonly ColocationPair[] | null {
    if (!this.of(one).includes(other)) return null;
    const ties = this.#tiesFrom(one);
    const way: ColocationPair[] = [];
    for (let here = other; here !== one;) {
      const pair = ties.get(here);
      if (pair === undefined || pair === null) return null;
      way.unshift(pair);
      here = acrossFrom(pair, here);
    }
    return way;
  }

  /**
   * Follows the mandatory colocations from `start`, breadth first. Maps each resource, group or
   * clone that it reaches to the colocation that led there.
   */
  #tiesFrom(start: string): ReadonlyMap<string, ColocationPair | null> {
    const reached = new Map<string, ColocationPair | null>([[start, null]]);
    for (const [unit] of reached) {
      for (const pair of this.#ties.get(unit) ?? []) {
        const next = acrossFrom(pair, unit);
        if (!reached.has(next)) reached.set(next, pair);
      }
    }
    return reached;
  }
}

const acrossFrom = ({ one, other }: ColocationPair, unit: string): string =>
  one.unit === unit ? other.unit : one.unit;

export interface ColocationPair {
  readonly one: ColocationResourceReference;
  readonly other: ColocationResourceReference;
  /** True if the units must run together (INFINITY), false if they must run apart (-INFINITY). */
  readonly together: boolean;
  readonly path: TomlPath;
}

export interface ColocationResourceReference {
  /**
   * The name as written in the constraint. If it names a member of a group or clone, the field
   * `unit` names that group or clone.
   */
  readonly name: string;
  readonly unit: string;
  readonly role: ResourceRole | null;
}

/**
 * Returns the pairs of resources that mandatory colocations keep together or apart. It skips a
 * colocation that compares a node attribute other than the node name (`#uname`), because attribute
 * values are known only at run time.
 */
export function colocationPairsOf(
  { constraints, directory }: ConfigValidationContext,
): readonly ColocationPair[] {
  const side = (name: string, role: ResourceRole | null): ColocationResourceReference => ({
    name,
    unit: directory.unitOf(name),
    // The role `started` is equivalent to no role. A resource that is not promotable has no other
    // role.
    role: role === "started" ? null : role,
  });
  const pairs: ColocationPair[] = [];
  const add = (
    one: ColocationResourceReference,
    other: ColocationResourceReference,
    score: Score,
    path: TomlPath,
  ) => {
    if (Math.abs(score) < INFINITY) return;
    pairs.push({ one, other, together: score > 0, path });
  };
  for (const { it, path } of constraints.colocations) {
    if (it.nodeAttribute !== "#uname") continue;
    add(side(it.resource, it.resourceRole), side(it.with, it.withRole), it.score, path);
  }
  for (const { it, path } of constraints.colocationSets) {
    for (const set of it.sets) {
      const score = set.score ?? it.score;
      for (const [one, other] of pairsWithinSet(set, score < 0)) {
        add(side(one, set.role), side(other, set.role), score, path);
      }
    }
    for (const [set, next] of adjacentPairs(it.sets)) {
      for (const one of set.resources) {
        for (const other of next.resources) {
          add(side(one, set.role), side(other, next.role), it.score, path);
        }
      }
    }
  }
  return pairs;
}

/**
 * Returns the pairs of resources that a colocation set constrains. A positive score pairs each
 * member with the next one. A negative score pairs each member with every earlier one, because all
 * members must run apart.
 */
function pairsWithinSet(
  { resources, sequential }: ConstraintResourceSet,
  isNegative: boolean,
): readonly (readonly [string, string])[] {
  if (!sequential) return [];
  if (!isNegative) return adjacentPairs(resources);
  return resources.flatMap((one, index) =>
    resources.slice(0, index).map((before) => [before, one] as const)
  );
}

/** Pairs each item of a list with the next one. */
export const adjacentPairs = <Value>(
  list: readonly Value[],
): readonly (readonly [Value, Value])[] =>
  list.slice(1).map((next, index) => [list[index] as Value, next] as const);
