/** Decides whether `hb restart` may stop a database, and can keep the roles of a PostgreSQL clone. */
import { ok, refuse, type Result } from "../../../base/mod.ts";
import {
  type ClusterConfig,
  colocatedUnits,
  DependencyGraph,
  describeLoweredLimits,
  isIpAddressAgent,
  isPgsql,
  namesOfUnit,
  type NodeName,
  partsSelectedBy,
  type ResourceId,
  type Unit,
} from "../../../model/mod.ts";
import { restartOrder } from "../replicas/restart_order.ts";
import { findStartObstacle } from "../replicas/start_obstacle.ts";
import { type ClusterStatusSnapshot, isNodeUp } from "../snapshot/snapshot.ts";

export interface RestartInPlace {
  readonly resource: ResourceId;
  readonly nodes: readonly NodeName[];
}

/** Null if the agent must stop and start the servers, as it must one that hangs. */
export function planRestartInPlace(
  name: string,
  { config, units }: { readonly config: ClusterConfig; readonly units: readonly Unit[] },
  snapshot: ClusterStatusSnapshot,
): Result<RestartInPlace, string> | null {
  const ids = partsSelectedBy(config, name).flatMap(({ resources }) => resources);
  const stopped = stoppedWith(ids, config, units);
  const resources = snapshot.units.flatMap(({ resources }) => resources);
  const obstacle = findStartObstacle(resources.filter(({ id }) => stopped.has(id)), snapshot.nodes);
  if (obstacle !== null) return refuse(obstacle);
  const [id, other] = ids;
  const unit = units.find(({ clone, members: [first, second] }) =>
    clone?.meta.promotable && first?.id === id && first && isPgsql(first.agent) && !second
  );
  if (id === undefined || other || !unit || hasDependents(unit, config)) {
    return refuseLowered(ids, snapshot);
  }
  const instances = resources.filter((one) => one.id === id).flatMap(({ on }) => on)
    .filter(({ state, busy }) => state !== "stopped" || busy === "start")
    .map(({ node, state, promoted, busy }) => {
      const { standing, databases } = snapshot.nodes.find((one) => one.name === node) ?? {};
      const isIdle = standing === "online" && state === "started" &&
        (busy === null || busy === "monitor" || busy === "notify");
      return { ...databases?.[id], node, promoted, isIdle, isDue: true };
    });
  const primary = instances.find(({ promoted }) => promoted);
  // Releases up to 0.7.0 report no limits, and neither does a server that hb cannot query.
  if (!primary || !instances.every(({ isIdle, limits }) => isIdle && limits)) {
    return refuseLowered(ids, snapshot);
  }
  const order = restartOrder(primary, instances.filter((one) => one !== primary));
  return order.ok ? ok({ resource: id, nodes: order.value }) : order;
}

/** These resources, the later members of their groups, and all that depend on them. */
function stoppedWith(
  ids: readonly ResourceId[],
  config: ClusterConfig,
  units: readonly Unit[],
): ReadonlySet<ResourceId> {
  const orders = config.orders.filter(({ symmetrical }) => symmetrical);
  const orderSets = config.orderSets.filter(({ symmetrical }) => symmetrical);
  const graph = new DependencyGraph({ ...config, orders, orderSets }, units);
  const selected = new Set<string>(ids);
  return new Set(units.flatMap(({ name, members }) => {
    const isDependent = graph.missing(name, (needed) => selected.has(needed)) !== null;
    const first = isDependent ? 0 : members.findIndex(({ id }) => selected.has(id));
    return first < 0 ? [] : members.slice(first).map(({ id }) => id);
  }));
}

/** Refuses a restart by the agent if no server would start again. */
function refuseLowered(
  ids: readonly ResourceId[],
  { nodes }: ClusterStatusSnapshot,
): Result<never, string> | null {
  const all = nodes.filter(isNodeUp).flatMap(({ databases }) => ids.map((id) => databases?.[id]))
    .flatMap((facts) => facts?.lowered ? [facts.lowered] : []);
  return all.length > 0 && all.every((names) => names.length > 0)
    ? refuse(describeLoweredLimits([...new Set(all.flat())]))
    : null;
}

/** True if a restart of the clone must also restart a resource other than a virtual IP. */
function hasDependents(unit: Unit, config: ClusterConfig): boolean {
  const names = namesOfUnit(unit);
  const ordered = [
    ...config.orders.flatMap(({ first, then, kind, symmetrical }) =>
      names.includes(first) && kind === "mandatory" && symmetrical ? then : []
    ),
    ...config.orderSets.map(({ sets }) => sets.flatMap(({ resources }) => resources))
      .filter((all) => all.some((one) => names.includes(one))).flat(),
  ].flatMap((one) => partsSelectedBy(config, one)).flatMap(({ resources }) => resources);
  const colocated = colocatedUnits(config, [unit.name], "dependents", ({ score }) => score > 0)
    .flatMap(({ members }) => members.map(({ id }) => id));
  return config.resources.some(({ id, agent }) =>
    !names.includes(id) && !isIpAddressAgent(agent) && [...ordered, ...colocated].includes(id)
  );
}
