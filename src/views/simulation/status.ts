/** Describes the nodes and instances at one moment as rows for `crm_mon`. */
import type { Copy, Host, Sighting, UnitSpec } from "../../engine/scheduler/mod.ts";
import { compareNames, INFINITY, isMember } from "../../model/mod.ts";
import type {
  CloneRow,
  CrmMonUnitRow,
  GroupRow,
  NodeRow,
  ResourceInstanceCounts,
  ResourceRow,
} from "../crm_mon/mod.ts";
import {
  type Instance,
  isBlocked,
  isDisabled,
  isSetUnmanaged,
  isUnmanaged,
  listedUnits,
} from "./instances.ts";
import { activeCopies, type Hosts, isActive, roleOf, sightingOf } from "./outcome.ts";
import type { Scene } from "./scene.ts";
import type { Simulation } from "./simulation.ts";

export const countInstances = ({ instances }: Simulation): ResourceInstanceCounts => ({
  instances: instances.length,
  disabled: instances.filter(({ service }) => isDisabled(service.member)).length,
  blocked: instances.filter(isBlocked).length,
});

export const nodeRows = (simulation: Simulation, hosts: Hosts): readonly NodeRow[] =>
  [...simulation.scene.nodes.keys()].sort(compareNames)
    .map((name) => nodeRow(name, simulation, hosts));

export function nodeRow(name: string, { scene }: Simulation, hosts: Hosts): NodeRow {
  const { isStandby = false, isInMaintenance = false } = scene.nodes.get(name) ?? {};
  const host = hosts.get(name);
  const seen = [...host?.sightings.values() ?? []];
  const reacts = (reaction: string) => seen.some(({ failure }) => failure?.reaction === reaction);
  const isJudged = host !== undefined && scene.problem.policy.nodeHealth.strategy !== "none";
  const health = isJudged ? healthOf(host) : undefined;
  return {
    name,
    online: host !== undefined && isMember(host),
    pending: host?.standing === "joining",
    unclean: Boolean(host?.unclean) || reacts("fence"),
    standby: reacts("standby") ? "on-fail" : isStandby,
    maintenance: isInMaintenance,
    active: seen.some(isActive),
    ...health && { health },
  };
}

function healthOf({ attributes }: Host): NodeRow["health"] {
  const values = [...attributes].filter(([name]) => name.startsWith("#health"))
    .map(([, value]) => value.toLowerCase());
  if (values.some((value) => value === "red" || value.startsWith("-"))) return "red";
  return values.includes("yellow") ? "yellow" : undefined;
}

export function unitRows(simulation: Simulation, hosts: Hosts): readonly CrmMonUnitRow[] {
  const instancesOf = Map.groupBy(simulation.instances, ({ service }) => service.unit);
  return listedUnits(simulation.schedule).flatMap((unit): readonly CrmMonUnitRow[] => {
    const own = instancesOf.get(unit) ?? [];
    const rows = own.map((instance) => resourceRow(instance, simulation, hosts));
    if (unit.clone !== null) return [cloneRow(unit, own, rows, simulation.scene)];
    if (unit.removed) return rows.filter(({ active }) => active);
    return unit.group === null
      ? rows
      : [{ kind: "group", id: unit.name, members: rows, ...flagsOf(unit, simulation.scene) }];
  });
}

function resourceRow(instance: Instance, simulation: Simulation, hosts: Hosts): ResourceRow {
  const { scene, schedule, before } = simulation;
  const { unit, member } = instance.service;
  const active = activeCopies(instance, hosts);
  const seen = active.map((copy) => sightingOf(copy, hosts));
  const detailsOf = ({ host }: Copy) => scene.nodes.get(host.name);
  const idle = active.length > 0 ? [] : instance.copies;
  const locks = idle.filter((copy) => detailsOf(copy)?.locked?.has(copy.id));
  const [probeFailure = null] = idle.flatMap((copy) =>
    detailsOf(copy)?.probeFailures?.get(copy.id) ?? []
  );
  const isLimited = unit.clone?.promoted && member.meta.targetRole === "unpromoted";
  return {
    kind: "resource",
    id: unit.clone?.isUnique ? instance.id : member.id,
    agent: scene.resources.get(member.id)?.agent ?? "unknown",
    role: roleOf(active, hosts),
    active: active.length > 0,
    nodes: [...active, ...locks].map(({ host }) => host.name),
    pending: hosts === before ? seen.map(pendingOf).find(Boolean) ?? null : null,
    failed: seen.some(({ failure }) => failure),
    blocked: isBlocked(instance),
    unmanaged: isUnmanaged(instance, schedule) ? "unmanaged" : null,
    targetRole: isDisabled(member) ? "stopped" : null,
    ...isLimited && { limited: "Unpromoted" },
    orphaned: instance.isOrphan,
    failureIgnored: instance.copies.some((copy) => detailsOf(copy)?.ignoredFailures.has(copy.id)),
    unclean: active.some(({ host }) => host.unclean !== null && !isMember(host)),
    locked: locks.length > 0,
    probeFailure,
  };
}

const pendingOf = ({ busy }: Sighting): string | null =>
  busy === undefined || ["probe", "notify", "announce"].includes(busy) ? null : busy;

type Flags = Pick<GroupRow, "unmanaged" | "disabled">;

/** A group or clone has the settings that all its resources have. */
const flagsOf = ({ members }: UnitSpec, { problem }: Scene): Flags => ({
  unmanaged: members.every((member) => isSetUnmanaged(member, problem)) ? "unmanaged" : null,
  disabled: members.every(isDisabled),
});

function cloneRow(
  unit: UnitSpec,
  own: readonly Instance[],
  rows: readonly ResourceRow[],
  scene: Scene,
): CloneRow {
  const { name, group, members, clone } = unit;
  const { isUnique = false, max = 0, promoted = null } = clone ?? {};
  const flags = flagsOf(unit, scene);
  const instances = [...Map.groupBy(rows, (_, at) => Math.floor(at / members.length))]
    .filter(([, some]) => isUnique || some.some(({ active }) => active))
    .flatMap(([number, some]): CloneRow["instances"] =>
      group === null
        ? some
        : [{ kind: "group", id: `${group.name}:${number}`, members: some, ...flags }]
    );
  const busy = new Set(rows.flatMap(({ nodes }) => nodes));
  // An opt-in cluster lists only the nodes that may run the clone.
  const idle = (isUnique ? [] : own[0]?.service.copies ?? []).filter(({ host, score }) =>
    !busy.has(host.name) && (scene.problem.policy.symmetric || score > -INFINITY)
  );
  const without = Map.groupBy(idle, ({ host, id }) => {
    const why = scene.nodes.get(host.name)?.probeFailures?.get(id) ??
      (flags.disabled && "disabled");
    return why ? `Stopped (${why})` : "Stopped";
  });
  return {
    kind: "clone",
    id: name,
    of: group?.name ?? members[0]?.id ?? name,
    promotable: promoted !== null,
    unique: isUnique,
    ...flags,
    limited: rows.length > 0 && rows.every(({ limited }) => limited),
    max,
    instances,
    without: [...without].sort(([a], [b]) => a.length - b.length).map(([word, copies]) => (
      { kind: "nodes", word, names: copies.map(({ host }) => host.name), condition: "off" }
    )),
    idle: [],
  };
}
