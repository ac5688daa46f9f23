/**
 * Finds the resources that depend on each other for their placement or order. It does so without
 * using hb's scheduler.
 */
import { type ClusterConfig, unitsOf } from "../../../src/model/mod.ts";

export interface LinkedResources {
  /**
   * The names of this resource and of all resources, groups and clones that are linked to it,
   * directly or through a chain of constraints.
   */
  readonly tied: ReadonlySet<string>;
  /**
   * True if only stickiness decides where the resource runs. It then must not move when scores or
   * other nodes change.
   */
  readonly isPinned: boolean;
}

export interface DependencyGraph {
  of(resource: string): LinkedResources;
}

export function dependencyGraphOf(config: ClusterConfig): DependencyGraph {
  const sets = [...config.orderSets, ...config.colocationSets];
  const constraints: readonly (readonly string[])[] = [
    ...config.locations.map(({ resource }) => [resource]),
    ...config.colocations.map((one) => [one.resource, one.with]),
    ...config.orders.map(({ first, then }) => [first, then]),
    ...sets.map((one) => one.sets.flatMap(({ resources }) => resources)),
    ...config.clones.map(({ name, of }) => [name, of]),
  ];
  const links = [
    ...constraints,
    ...unitsOf(config).map(({ name, clone, members }) => [
      name,
      clone?.of ?? name,
      ...members.map(({ id }) => id),
    ]),
  ];
  const constrained = new Set(constraints.flat());
  const isSticky = !config.autoFailback && config.options.placementStrategy === "default";
  return {
    of(resource) {
      const tied = new Set([resource]);
      for (const name of tied) {
        for (const other of links.filter((link) => link.includes(name)).flat()) tied.add(other);
      }
      return { tied, isPinned: isSticky && tied.isDisjointFrom(constrained) };
    },
  };
}
