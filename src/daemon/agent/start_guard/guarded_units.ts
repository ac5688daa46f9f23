/**
 * Asks systemd which units belong to the guarded resources: each resource's own unit under its real
 * name, and the parts that it starts (`parts.sh` defines them).
 *
 * The mount of a shared disk that is no resource belongs to the services that need it, because
 * systemd starts the dependencies of a skipped unit.
 *
 * A unit also accepts the permit of a colocated resource that pulls it in. Otherwise systemd would
 * skip it if hb starts the other resource first, as a socket before its service.
 */
import { getOrInsertComputed, ok, type Result } from "../../../base/mod.ts";
import { unitListOf } from "../../../engine/executor/mod.ts";
import type { UnmanagedMount } from "../../../model/mod.ts";
import type { ShowUnits, UnitProperties } from "../show_units.ts";
import type { GuardedResource } from "./guarded_resources.ts";
import type { TargetMembers } from "./target_members.ts";

export interface GuardedUnit {
  readonly name: string;
  /** The resources that may start it. The first is the one that it belongs to. */
  readonly starters: readonly [GuardedResource, ...GuardedResource[]];
  /** Its sockets that start at boot. One fails if a client connects while the unit is skipped. */
  readonly sockets: readonly string[];
  /** The guarded mounts of its node that it may wait for. Empty for a mount and its parts. */
  readonly mounts: readonly string[];
  /** For a mount: itself and the mounts that require it, also through a service. */
  readonly failedMounts: readonly string[];
  /** It belongs to a disk that may be the node's own, so its guard is neither added nor removed. */
  readonly isInDoubt: boolean;
}

const NEEDS: readonly string[] = ["Wants", "Requires", "BindsTo"];
const STOPS: readonly string[] = ["ConsistsOf", "BoundBy", "PropagatesStopTo", "RequiredBy"];
const PROPERTIES: readonly string[] = [
  ...["Id", "LoadState", "Triggers", "TriggeredBy", "WantedBy"],
  ...NEEDS,
  ...STOPS,
];

const listed = (unit: UnitProperties | undefined, names: readonly string[]): readonly string[] =>
  names.flatMap((name) => unitListOf(unit, name));

function ownPartsOf(name: string, unit: UnitProperties | undefined): readonly string[] {
  if (/\.(socket|automount)$/.test(name)) return listed(unit, ["Triggers"]);
  const needs = listed(unit, NEEDS);
  // systemd starts the dependencies of a skipped unit, and fsck would write to the peer's disk.
  if (name.endsWith(".mount")) return needs.filter((one) => one.startsWith("systemd-fsck@"));
  const stops = listed(unit, STOPS);
  return /\.(service|target)$/.test(name) ? needs.filter((one) => stops.includes(one)) : [];
}

const isMount = (name: string): boolean => name.endsWith(".mount");

/**
 * @param others the units of the remaining resources, which get no guard as parts either.
 * @param members count as parts before systemd has loaded their `PartOf=`.
 */
export async function findGuardedUnits(
  resources: readonly GuardedResource[],
  others: readonly string[],
  show: ShowUnits,
  unmanaged: readonly UnmanagedMount[] = [],
  members: TargetMembers = new Map(),
): Promise<Result<readonly GuardedUnit[], string>> {
  const shown = new Map<string, UnitProperties>();
  const idOf = (name: string): string => shown.get(name)?.get("Id") ?? name;
  const partsOf = (name: string): readonly string[] => [
    ...ownPartsOf(name, shown.get(name)),
    ...[...members].flatMap(([member, targets]) => targets.includes(name) ? member : []),
  ];
  const socketsOf = (name: string): readonly string[] =>
    listed(shown.get(name), ["TriggeredBy"]).filter((one) => one.endsWith(".socket"));
  const dependentsOf = (name: string): readonly string[] =>
    listed(shown.get(name), ["RequiredBy", "BoundBy"]).filter((one) => !one.endsWith(".target"));
  // A resource without a guard has no permit that could open the mount's.
  const mounts = [...Map.groupBy(unmanaged, ({ unit }) => unit).values()].filter((users) =>
    users.every((one) => one.sharing !== "own" && resources.some(({ id }) => id === one.resource))
  ).flat();
  let level = resources.length === 0
    ? []
    : [...[...resources, ...mounts].map(({ unit }) => unit), ...others];
  while (level.length > 0) {
    const found = await show(level, PROPERTIES);
    if (!found.ok) return found;
    for (const [name, unit] of found.value) shown.set(name, unit).set(idOf(name), unit);
    const next = level.flatMap((
      name,
    ) => [...partsOf(idOf(name)), ...socketsOf(name), ...dependentsOf(name)]);
    level = [...new Set(next)].filter((name) => !shown.has(name));
  }
  const existing = resources
    .filter(({ isScript, unit }) => !isScript || shown.get(unit)?.get("LoadState") === "loaded");
  const owners = new Map(existing.map((resource) => [idOf(resource.unit), resource]));
  const unguarded = new Set(others.map(idOf));
  const units = new Map<string, [GuardedResource, ...GuardedResource[]]>();
  for (const resource of existing) {
    const reached = new Set([idOf(resource.unit)]);
    for (const { resource: id, unit } of mounts) {
      if (id === resource.id && !owners.has(unit) && !unguarded.has(unit)) reached.add(unit);
    }
    for (const name of reached) {
      const starters = getOrInsertComputed(units, name, () => [owners.get(name) ?? resource]);
      if (!starters.includes(resource)) starters.push(resource);
      for (const part of partsOf(name)) {
        if (!owners.has(part) && !unguarded.has(part)) reached.add(part);
      }
      for (const other of listed(shown.get(name), [...NEEDS, "Triggers"])) {
        const owner = owners.get(other);
        if (owner !== undefined && resource.colocated.has(owner.id)) reached.add(other);
      }
    }
  }
  const inDoubt = mounts.filter(({ unit, sharing }) => sharing === "unknown" && !owners.has(unit))
    .flatMap(({ unit }) => [unit, ...partsOf(unit)]);
  const startsAtBoot = (socket: string): boolean =>
    !owners.has(socket) && !unguarded.has(socket) &&
    listed(shown.get(socket), ["WantedBy"]).includes("sockets.target");
  const failedMountsOf = (name: string): readonly string[] => {
    const failed = new Set([name].filter(isMount));
    for (const unit of failed) for (const next of dependentsOf(unit)) failed.add(next);
    return [...failed].filter(isMount).toSorted();
  };
  const guardedMounts = [...units].filter(([name]) => isMount(name));
  const mountsOf = (name: string, { colocated }: GuardedResource): readonly string[] =>
    isMount(name) || name.startsWith("systemd-fsck@") ? [] : guardedMounts
      .flatMap(([mount, starters]) => starters.some(({ id }) => colocated.has(id)) ? mount : []);
  return ok(
    [...units].map(([name, starters]) => ({
      name,
      starters,
      sockets: socketsOf(name).filter(startsAtBoot).toSorted(),
      mounts: mountsOf(name, starters[0]),
      failedMounts: failedMountsOf(name),
      isInDoubt: inDoubt.includes(name),
    })),
  );
}
