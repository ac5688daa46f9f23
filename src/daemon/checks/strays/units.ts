/**
 * Finds the resources' systemd units that are active or enabled. It also checks the socket, timer
 * and path units that can start them. Neither a boot nor such a unit passes a start guard.
 */
import { unitListOf } from "../../../engine/executor/mod.ts";
import { ok, type Result } from "../../../base/mod.ts";
import {
  fullSystemdUnitName,
  type ResourceConfig,
  type ResourceId,
  type StrayResource,
} from "../../../model/mod.ts";
import type { RunUtility } from "../../../host/system/utility.ts";
import { showUnitsWith, type UnitProperties } from "../../agent/show_units.ts";
import { RUNTIME_UNITS, START_GUARD_DROP_IN } from "../../agent/start_guard/paths.ts";

const PROPERTIES: readonly string[] = [
  ...["Id", "ActiveState", "UnitFileState"],
  ...["WantedBy", "RequiredBy", "TriggeredBy", "DropInPaths"],
];

export class ActiveOrEnabledSystemdUnitFinder {
  /**
   * The socket, timer and path units that can start the resources' systemd services, as found by
   * the previous scan. The next scan queries them together with the services, which saves a second
   * systemctl call.
   */
  #triggers: readonly string[] = [];

  constructor(private readonly runTool: RunUtility) {}

  /**
   * Returns the resources' systemd units that are active or enabled. This includes the socket,
   * timer and path units that can start those units.
   * @param resources all resources of the cluster. The full list is needed to recognize a socket or
   * timer unit that is itself a resource.
   * @param isWatched must hold for one of the units, or systemd is not queried.
   */
  async scan(
    resources: readonly ResourceConfig[],
    isWatched: (id: ResourceId) => boolean = () => true,
  ): Promise<Result<readonly StrayResource[], string>> {
    const managed = resources.flatMap(({ id, agent }) =>
      agent.class === "systemd" ? [{ id, unit: fullSystemdUnitName(agent.type) }] : []
    );
    if (!managed.some(({ id }) => isWatched(id))) return ok([]);
    const names = new Set(managed.map(({ unit }) => unit));
    const known = await this.#show([...names.union(new Set(this.#triggers))]);
    if (!known.ok) return known;
    const triggersOf = (unit: string): readonly string[] =>
      unitListOf(known.value.get(unit), "TriggeredBy").filter((trigger) => !names.has(trigger));
    this.#triggers = [...new Set([...names].flatMap(triggersOf))];
    const added = await this.#show(this.#triggers.filter((trigger) => !known.value.has(trigger)));
    if (!added.ok) return added;
    const units = new Map([...known.value, ...added.value]);
    // An entry in /etc/fstab counts despite a guard, because `mount -a` bypasses systemd.
    return ok(managed.flatMap(({ id, unit }) =>
      [
        ...findingsOf(id, "unit", units.get(unit)),
        ...triggersOf(unit).flatMap((trigger) => findingsOf(id, "trigger", units.get(trigger))),
      ].filter(({ kind }) => kind === "unit" || kind === "fstab" || !hasStartGuard(units.get(unit)))
    ));
  }

  #show(units: readonly string[]): Promise<Result<ReadonlyMap<string, UnitProperties>, string>> {
    return showUnitsWith(this.runTool)(units, PROPERTIES);
  }
}

/**
 * Returns the resources' systemd units that are active or enabled. For CLI commands, which scan
 * only once.
 */
export const findActiveOrEnabledSystemdUnits = (
  resources: readonly ResourceConfig[],
  runTool: RunUtility,
): Promise<Result<readonly StrayResource[], string>> =>
  new ActiveOrEnabledSystemdUnitFinder(runTool).scan(resources);

/** Only a guard that outlasts a boot counts. */
const hasStartGuard = (unit: UnitProperties | undefined): boolean =>
  unitListOf(unit, "DropInPaths")
    .some((path) => !path.startsWith(RUNTIME_UNITS) && path.endsWith(START_GUARD_DROP_IN));

function findingsOf(
  resource: ResourceId,
  kind: "unit" | "trigger",
  unit: UnitProperties | undefined,
): readonly StrayResource[] {
  const name = unit?.get("Id");
  if (unit === undefined || name === undefined) return [];
  const isActive = /^(active|activating|reloading|refreshing)$/.test(unit.get("ActiveState") ?? "");
  const kinds = [...isActive ? [kind] : [], ...bootKinds(name, unit)];
  return kinds.map((kind) => ({ resource, kind, name }));
}

/**
 * Returns the reason why the systemd unit starts at boot: ["enabled"] or ["fstab"]. The list is
 * empty if the unit does not start at boot. An "enabled" unit counts only if another unit wants or
 * requires it, because systemd also reports a mere alias as "enabled".
 */
function bootKinds(name: string, unit: UnitProperties): readonly ("enabled" | "fstab")[] {
  const dependents = [...unitListOf(unit, "WantedBy"), ...unitListOf(unit, "RequiredBy")];
  switch (unit.get("UnitFileState")) {
    case "enabled":
      return dependents.length > 0 ? ["enabled"] : [];
    case "generated":
      // A unit generated from /etc/fstab or an init script starts at boot only if its generator has
      // linked it to a boot target.
      if (!dependents.some((dependent) => BOOT_TARGET.test(dependent))) return [];
      return /\.(mount|automount|swap)$/.test(name) ? ["fstab"] : ["enabled"];
    default:
      return [];
  }
}

const BOOT_TARGET = /^(local-fs|remote-fs|swap|multi-user|graphical)\.target$/;
