/** Predicts the state of the nodes after every step of a schedule has succeeded. */
import type { Copy, Host, Schedule, Sighting, Step } from "../../engine/scheduler/mod.ts";
import type { NodeName, ResourceRole } from "../../model/mod.ts";
import type { Instance } from "./instances.ts";

/** The nodes at one moment, by name. */
export type Hosts = ReadonlyMap<string, Host>;

const RESULTS: Partial<Record<Step["task"], Sighting["state"]>> = {
  start: "started",
  migrate_from: "started",
  demote: "started",
  promote: "promoted",
  stop: "stopped",
};

export function hostsAfter({ problem, steps, fenced }: Schedule): Hosts {
  const stepsOn = Map.groupBy(steps, ({ copy }) => copy.host);
  return new Map(problem.hosts.map((host): [NodeName, Host] => {
    if (fenced.has(host)) {
      return [host.name, { ...host, standing: "offline", unclean: null, sightings: new Map() }];
    }
    const sightings = new Map(host.sightings);
    for (const { task, copy: { id, seen: { failure, ban } } } of stepsOn.get(host) ?? []) {
      const state = RESULTS[task];
      if (state === undefined) continue;
      const lasts = failure?.reaction === "stop" || failure?.reaction === "standby";
      sightings.set(id, { state, ...lasts && { failure }, ...ban && { ban } });
    }
    return [host.name, { ...host, sightings }];
  }));
}

export const sightingOf = ({ id, host }: Copy, hosts: Hosts): Sighting =>
  hosts.get(host.name)?.sightings.get(id) ?? { state: "stopped" };

/** A failed live migration may have left the resource running on its target. */
export const isActive = ({ state, isRemnant, failure }: Sighting): boolean =>
  state === "started" || state === "promoted" || (isRemnant === true && failure !== undefined);

export const activeCopies = ({ copies }: Instance, hosts: Hosts): readonly Copy[] =>
  copies.filter((copy) => isActive(sightingOf(copy, hosts)));

/** The highest role that one of the copies has. */
export function roleOf(copies: readonly Copy[], hosts: Hosts): ResourceRole {
  const seen = copies.map((copy) => sightingOf(copy, hosts));
  if (seen.some(({ state }) => state === "promoted")) return "promoted";
  if (!seen.some(isActive)) return "stopped";
  return copies[0]?.service.unit.clone?.promoted ? "unpromoted" : "started";
}
