/**
 * The stateless services that an address depends on. The planner, the drain, the refusal of commands
 * and the status all read them here.
 *
 * A service is *bound* to a unit if a chain of mandatory colocations leads to it. A group generates
 * such a colocation for each stateless member. The services *behind* a unit are the bound ones and
 * the other stateless members of their groups: an address that is tied to nginx also needs php-fpm.
 */
import { getOrInsertComputed } from "../../base/mod.ts";
import { isIpAddressAgent } from "./agent_ref.ts";
import type { ClusterConfig } from "./cluster.ts";
import { colocatedUnits, isBinding, namesOfUnit } from "./colocation_graph.ts";
import type { ResourceConfig } from "./resource_config.ts";
import { statelessClonesOf, statelessResourcesOf } from "./stateless.ts";
import { type Unit, unitsOf } from "./unit.ts";

export interface ServiceDependencies {
  /** The units of the services behind the unit. It does not move to a node that lacks one. */
  readonly behind: readonly Unit[];
  /**
   * The units of the bound services whose failure moves the unit without waiting for their restart.
   * That is cheap only for addresses, so other resources follow only their own group's members.
   */
  readonly followed: readonly Unit[];
}

const NONE: ServiceDependencies = { behind: [], followed: [] };

const LOOKUPS = new WeakMap<ClusterConfig, (name: string) => ServiceDependencies>();

/** @param name a unit, or one of its members. */
export const serviceDependenciesOf = (name: string, config: ClusterConfig): ServiceDependencies =>
  getOrInsertComputed(LOOKUPS, config, lookupFor)(name);

export const servicesBehind = (name: string, config: ClusterConfig): readonly ResourceConfig[] =>
  serviceDependenciesOf(name, config).behind.flatMap(({ members }) => members);

function lookupFor(config: ClusterConfig): (name: string) => ServiceDependencies {
  if (statelessResourcesOf(config).size === 0) return () => NONE;
  const services = unitsOf(config).filter(({ members }) => members.every((one) => one.stateless));
  const byName = new Map(services.flatMap((one) => namesOfUnit(one).map((name) => [name, one])));
  const unitsNamed = (names: readonly string[]): readonly Unit[] =>
    names.flatMap((name) => byName.get(name) ?? []);
  const groups = new Map<string, readonly Unit[]>(config.groups.map(({ name }) => [
    name,
    unitsNamed(statelessClonesOf(config, name).map((clone) => clone.name)),
  ]));
  // A service with a location constraint may be meant to be absent from a node.
  const located = new Set(unitsNamed(config.locations.map(({ resource }) => resource)));

  function find(name: string): ServiceDependencies {
    const primaries = colocatedUnits(config, [name], "primaries", isBinding);
    const bound = unitsNamed(primaries.map((unit) => unit.name));
    if (bound.length === 0) return NONE;
    const siblings = [...groups.values()].filter((all) => all.some((one) => bound.includes(one)))
      .flat().filter((one) => !located.has(one));
    const moving = colocatedUnits(
      config,
      [name],
      "both",
      (one) => isBinding(one) && !byName.has(one.with),
    );
    const movesOnlyAddresses = moving.flatMap(({ members }) => members)
      .every(({ agent }) => isIpAddressAgent(agent));
    return {
      behind: [...new Set([...bound, ...siblings])],
      followed: movesOnlyAddresses ? bound : groups.get(primaries[0]?.name ?? name) ?? [],
    };
  }

  const known = new Map<string, ServiceDependencies>();
  return (name) => getOrInsertComputed(known, name, find);
}
