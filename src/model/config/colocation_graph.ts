/**
 * The colocations as a graph of units, for every question about them outside the solver. An edge
 * leads from a dependent to its primary, and a caller chooses which kinds of edge count.
 */
import { getOrInsertComputed } from "../../base/mod.ts";
import { INFINITY } from "../score.ts";
import type { ClusterConfig } from "./cluster.ts";
import type { ColocationConstraint, ColocationSetConstraint } from "./constraint.ts";
import { type Unit, unitsOf } from "./unit.ts";

type Side = "primaries" | "dependents" | "both";
type Selection = (colocation: ColocationConstraint) => boolean;

export class ColocationGraph<Edge> {
  /** Each side has its list, because a shared service has one link for every site. */
  readonly #links = new Map<string, Record<Side, { edge: Edge; to: string }[]>>();

  constructor(
    edges: readonly Edge[],
    endsOf: (edge: Edge) => readonly [dependent: string, primary: string],
  ) {
    for (const edge of edges) {
      const [from, to] = endsOf(edge);
      this.#link(from, "primaries", { edge, to });
      this.#link(to, "dependents", { edge, to: from });
    }
  }

  #link(from: string, side: Exclude<Side, "both">, link: { edge: Edge; to: string }): void {
    const links = getOrInsertComputed(this.#links, from, () => ({
      primaries: [],
      dependents: [],
      both: [],
    }));
    links[side].push(link);
    links.both.push(link);
  }

  /** Maps each unit that can be reached to the last step of a shortest chain, or a start to null. */
  walk(
    starts: Iterable<string>,
    towards: Side,
    counts: (edge: Edge) => boolean = () => true,
  ): ReadonlyMap<string, readonly [from: string, edge: Edge] | null> {
    const reached = new Map<string, readonly [string, Edge] | null>();
    for (const unit of starts) reached.set(unit, null);
    for (const unit of reached.keys()) {
      for (const { edge, to } of this.#links.get(unit)?.[towards] ?? []) {
        if (counts(edge) && !reached.has(to)) reached.set(to, [unit, edge]);
      }
    }
    return reached;
  }

  /** The shortest chain between two units, or null if there is none. */
  between(one: string, other: string): readonly Edge[] | null {
    const reached = this.walk([one], "both");
    const chain: Edge[] = [];
    for (let step = reached.get(other); step; step = reached.get(step[0])) chain.unshift(step[1]);
    return reached.has(other) ? chain : null;
  }

  /** Maps each unit that has an edge to the units that it is connected to, including itself. */
  components(): ReadonlyMap<string, readonly string[]> {
    const components = new Map<string, readonly string[]>();
    for (const unit of this.#links.keys().filter((unit) => !components.has(unit))) {
      const all = [...this.walk([unit], "both").keys()];
      for (const one of all) components.set(one, all);
    }
    return components;
  }
}

/** The dependent cannot start without its primary. One of a promoted role limits only promotion. */
export const isRequired: Selection = ({ score, resourceRole }) =>
  score >= INFINITY && resourceRole !== "promoted";

/** It also needs the primary on its own node. */
export const isBinding: Selection = (one) => isRequired(one) && one.nodeAttribute === "#uname";

/** The names by which a constraint can refer to the unit. */
export const namesOfUnit = ({ name, clone, members }: Unit): readonly string[] => [
  name,
  ...clone === null ? [] : [clone.of],
  ...members.map(({ id }) => id),
];

const GRAPHS = new WeakMap<
  ClusterConfig,
  readonly [ColocationGraph<ColocationConstraint>, ReadonlyMap<string, Unit>]
>();

/** The named units, and those that a chain of the selected colocations leads to. */
export function colocatedUnits(
  config: ClusterConfig,
  names: Iterable<string>,
  towards: Side,
  counts?: Selection,
): readonly Unit[] {
  const [graph, units] = getOrInsertComputed(GRAPHS, config, () => {
    const units = new Map(
      unitsOf(config).flatMap((unit) => namesOfUnit(unit).map((name) => [name, unit] as const)),
    );
    const unitOf = (name: string): string => units.get(name)?.name ?? name;
    const edges = colocationsOf(config);
    return [
      new ColocationGraph(edges, (one) => [unitOf(one.resource), unitOf(one.with)]),
      units,
    ] as const;
  });
  const starts = [...names].map((name) => units.get(name)?.name ?? name);
  return [...graph.walk(starts, towards, counts).keys()].flatMap((name) => units.get(name) ?? []);
}

/** The given names and all others whose placement they can affect, also by a negative score. */
export const colocationClosureOf = (
  config: ClusterConfig,
  [...names]: Iterable<string>,
  counts?: Selection,
): ReadonlySet<string> =>
  new Set([...names, ...colocatedUnits(config, names, "both", counts).flatMap(namesOfUnit)]);

/** The given names and all others that are meant to run with them. */
export const companionsOf = (config: ClusterConfig, names: Iterable<string>): ReadonlySet<string> =>
  colocationClosureOf(config, names, ({ score }) => score > 0);

/** Includes the pairs that the colocation sets stand for. */
export const colocationsOf = (
  { colocations, colocationSets }: Pick<ClusterConfig, "colocations" | "colocationSets">,
): readonly ColocationConstraint[] => [
  ...colocations,
  ...colocationSets.flatMap(pairsInColocationSet),
];

/** In a set, each member follows its predecessor. Each set follows the next set. */
export function pairsInColocationSet(
  all: ColocationSetConstraint,
): readonly ColocationConstraint[] {
  type Set = ColocationSetConstraint["sets"][number];
  const pair = (resource: string, from: Set, other: string, to: Set, score: number) => ({
    id: all.id,
    resource,
    resourceRole: from.role,
    with: other,
    withRole: to.role,
    score,
    nodeAttribute: "#uname",
    influence: all.influence,
  });
  const within = all.sets.filter(({ sequential }) => sequential).flatMap((set) => {
    const score = set.score ?? all.score;
    return set.resources.flatMap((name, index) =>
      set.resources.slice(score < 0 ? 0 : Math.max(0, index - 1), index)
        .map((other) => pair(name, set, other, set, score))
    );
  });
  const between = adjacentPairs(all.sets).flatMap(([from, to]) =>
    (from.sequential ? from.resources.slice(0, 1) : from.resources).flatMap((name) =>
      (to.sequential ? to.resources.slice(-1) : to.resources)
        .map((other) => pair(name, from, other, to, all.score))
    )
  );
  return [...within, ...between];
}

export const adjacentPairs = <Item>(items: readonly Item[]): readonly (readonly [Item, Item])[] =>
  items.slice(1).map((item, index) => [items[index] as Item, item]);
