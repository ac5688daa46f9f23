/**
 * A *member* is a unit that a guarded target starts. systemd stops it with the target only if it has
 * `PartOf=`, so a move would leave it running. hb adds that setting, which makes each member a part.
 *
 * A target also wants units of the host, such as chronyd. A unit that the boot or another resource
 * starts is therefore no member. Neither is a package's unit that the host starts on demand, such as
 * network-online.target or rpc-statd.
 */
import { ok, type Result } from "../../../base/mod.ts";
import { unitListOf } from "../../../engine/executor/mod.ts";
import type { ShowUnits, UnitProperties } from "../show_units.ts";
import { GUARD_PREFIX } from "./paths.ts";

/** The targets that start each member. */
export type TargetMembers = ReadonlyMap<string, readonly string[]>;

const NEEDS: readonly string[] = ["Wants", "Requires", "BindsTo"];
const PROPERTIES: readonly string[] = [
  "Id",
  "LoadState",
  "FragmentPath",
  "UnitFileState",
  "Triggers",
  ...NEEDS,
];

/** @param others the units of the resources that have no guard. */
export async function findTargetMembers(
  guarded: readonly string[],
  others: readonly string[],
  show: ShowUnits,
): Promise<Result<TargetMembers, string>> {
  const targets = guarded.filter((name) => name.endsWith(".target"));
  const roots = targets.length === 0 ? [] : ["default.target", ...guarded, ...others];
  const shown = new Map<string, UnitProperties>();
  const idOf = (name: string): string => shown.get(name)?.get("Id") ?? name;
  const startedBy = (name: string): readonly string[] =>
    [...NEEDS, ...name.endsWith(".socket") ? ["Triggers"] : []]
      .flatMap((setting) => unitListOf(shown.get(name), setting))
      .filter((one) => !/\.(device|slice)$/.test(one) && !one.startsWith(GUARD_PREFIX));
  for (let level = roots; level.length > 0;) {
    const found = await show(level, PROPERTIES);
    if (!found.ok) return found;
    for (const [name, unit] of found.value) shown.set(name, unit).set(idOf(name), unit);
    level = [...new Set(level.flatMap(startedBy))].filter((name) => !shown.has(name));
  }
  const members = new Map<string, readonly string[]>();
  for (const target of new Set(targets.map(idOf))) {
    const foreign = new Set(roots.map(idOf));
    for (const name of foreign) {
      if (name !== target) startedBy(name).forEach((one) => foreign.add(idOf(one)));
    }
    const parents = new Set([target]);
    for (const parent of parents) {
      for (const name of startedBy(parent).map(idOf).toSorted()) {
        if (foreign.has(name) || !mayBeMember(name, shown.get(name), shown.get(parent))) continue;
        members.set(name, [...members.get(name) ?? [], parent]);
        if (name.endsWith(".target")) parents.add(name);
      }
    }
  }
  return ok(members);
}

/** A mount stops as the target's disk. */
function mayBeMember(name: string, unit?: UnitProperties, parent?: UnitProperties): boolean {
  // A package's target has static workers of its own.
  const startsOnDemand = name.endsWith(".target") ||
    (unit?.get("UnitFileState") === "static" && !isPackaged(parent));
  return unit?.get("LoadState") === "loaded" && !(isPackaged(unit) && startsOnDemand) &&
    /\.(service|socket|timer|path|target)$/.test(name);
}

const isPackaged = (unit?: UnitProperties): boolean =>
  /^(\/usr)?\/lib\//.test(unit?.get("FragmentPath") ?? "");
