/**
 * The stateless services that an address depends on. The planner, the drain, the refusal of commands
 * and the status all read them here.
 *
 * A service is *bound* to a unit if a chain of mandatory colocations leads to it. The services
 * *behind* a unit are the bound ones and their *neighbors*, the other stateless members of their
 * groups: an address that is tied to nginx may also need php-fpm.
 *
 * A group generates a mandatory colocation for each stateless member, and a site has one with each
 * service that it uses (`stateless.ts`). If the unit has an address, these only *rank* the nodes
 * (`engine/scheduler/levels.ts`). A colocation that an administrator wrote also bans them.
 */
import { getOrInsertComputed } from "../../base/mod.ts";
import { serviceOfAgent } from "../known_services.ts";
import type { ResourceId } from "../names.ts";
import { isIpAddressAgent } from "./agent_ref.ts";
import { isCheckedOnAddress } from "./backends.ts";
import type { ClusterConfig } from "./cluster.ts";
import { colocatedUnits, isBinding, namesOfUnit } from "./colocation_graph.ts";
import type { ColocationConstraint } from "./constraint.ts";
import type { ResourceConfig } from "./resource_config.ts";
import {
  statelessClonesOf,
  statelessColocationId,
  statelessResourcesOf,
  statelessUseId,
} from "./stateless.ts";
import { type Unit, unitsOf } from "./unit.ts";

/** A service behind a unit. */
export interface Backing {
  readonly id: ResourceId;
  readonly unit: Unit;
  /** A server accepts the clients, and an application is any other bound service. */
  readonly role: "server" | "application" | "neighbor";
  /** The unit has a ranking colocation with it. */
  readonly isRanking: boolean;
  /** The unit ranks by it, but it is a member of another group. */
  readonly isShared: boolean;
  /**
   * Its failure moves the unit without waiting for its restart. That is cheap only for addresses, so
   * other resources follow only their own group's members.
   */
  readonly isFollowed: boolean;
}

const LOOKUPS = new WeakMap<ClusterConfig, (name: string) => readonly Backing[]>();

/** @param name a unit, or one of its members. */
export const backingsOf = (name: string, config: ClusterConfig): readonly Backing[] =>
  getOrInsertComputed(LOOKUPS, config, lookupFor)(name);

export const servicesBehind = (name: string, config: ClusterConfig): readonly ResourceConfig[] =>
  backingsOf(name, config).flatMap(({ id, unit }) => unit.members.filter((one) => one.id === id));

const RANKING = new WeakMap<ClusterConfig, ReadonlySet<ColocationConstraint>>();

export const rankingColocationsOf = (config: ClusterConfig): ReadonlySet<ColocationConstraint> =>
  getOrInsertComputed(RANKING, config, () => {
    if (statelessResourcesOf(config).size === 0) return new Set();
    const units = unitsByName(unitsOf(config));
    return new Set(config.colocations.filter((one) => {
      const [unit, service] = [units.get(one.resource), units.get(one.with)];
      return isBinding(one) && unit?.clone === null &&
        unit.members.some(({ agent }) => isIpAddressAgent(agent)) &&
        service?.members.some(({ id, stateless }) =>
          stateless && [statelessColocationId, statelessUseId]
            .some((nameOf) => one.id === nameOf(one.resource, id))
        );
    }));
  });

const unitsByName = (units: readonly Unit[]): ReadonlyMap<string, Unit> =>
  new Map(units.flatMap((one) => namesOfUnit(one).map((name) => [name, one])));

function lookupFor(config: ClusterConfig): (name: string) => readonly Backing[] {
  if (statelessResourcesOf(config).size === 0) return () => [];
  const byName = unitsByName(
    unitsOf(config).filter(({ members }) => members.every((one) => one.stateless)),
  );
  const unitsNamed = (names: readonly string[]): readonly Unit[] =>
    names.flatMap((name) => byName.get(name) ?? []);
  const groups = new Map<string, readonly Unit[]>(config.groups.map(({ name }) => [
    name,
    unitsNamed(statelessClonesOf(config, name).map((clone) => clone.name)),
  ]));
  // Few groups have stateless members, but every site looks for its neighbors.
  const families = [...groups.values()].filter((all) => all.length > 0);
  const ranking = Map.groupBy(rankingColocationsOf(config), ({ resource }) => resource);
  // A service with a location constraint may be meant to be absent from a node.
  const located = new Set(unitsNamed(config.locations.map(({ resource }) => resource)));

  function find(name: string): readonly Backing[] {
    const primaries = colocatedUnits(config, [name], "primaries", isBinding);
    const bound = unitsNamed(primaries.map((unit) => unit.name));
    if (bound.length === 0) return [];
    const own = primaries[0] as Unit;
    const neighbors = families.filter((all) => all.some((one) => bound.includes(one)))
      .flat().filter((one) => !located.has(one));
    const moving = colocatedUnits(
      config,
      [name],
      "both",
      (one) => isBinding(one) && !byName.has(one.with),
    );
    const movesOnlyAddresses = moving.flatMap(({ members }) => members)
      .every(({ agent }) => isIpAddressAgent(agent));
    const followed = movesOnlyAddresses ? bound : groups.get(own.name) ?? [];
    const ranked = unitsNamed(
      namesOfUnit(own).flatMap((one) => ranking.get(one) ?? []).map((one) => one.with),
    );
    const servers = serversAmong(bound.flatMap(({ members }) => members), config);
    return [...new Set([...bound, ...neighbors])].flatMap((unit) =>
      unit.members.map((member): Backing => ({
        id: member.id,
        unit,
        role: servers.includes(member)
          ? "server"
          : bound.includes(unit)
          ? "application"
          : "neighbor",
        isRanking: ranked.includes(unit),
        isShared: ranked.includes(unit) && !groups.get(own.name)?.includes(unit),
        isFollowed: followed.includes(unit),
      }))
    );
  }

  const known = new Map<string, readonly Backing[]>();
  return (name) => getOrInsertComputed(known, name, find);
}

/** Those that are checked on an address, or else those that hb knows as servers. */
function serversAmong(
  services: readonly ResourceConfig[],
  config: ClusterConfig,
): readonly ResourceConfig[] {
  const checked = services.filter((one) => isCheckedOnAddress(one, config));
  return checked.length > 0 ? checked : services.filter(({ agent }) => serviceOfAgent(agent));
}
