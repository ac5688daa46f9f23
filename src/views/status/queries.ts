/** Derived from a snapshot: nodes that are up, places of resources, holders of units. */
import type { InstanceCounts, UnmanagedLabel } from "../crm_mon/mod.ts";
import {
  instanceNumber,
  isFullyActive,
  isKnownToRun,
  type NodeName,
  stripInstanceSuffix,
} from "../../model/mod.ts";
import type {
  NodeView,
  ResourceOnNode,
  ResourceView,
  Snapshot,
  UnitView,
} from "../../engine/node/mod.ts";

/** The snapshot's own node. */
export const selfOf = (snapshot: Snapshot): NodeView | undefined =>
  snapshot.nodes.find(({ name }) => name === snapshot.node);

/** The node is heard now. A peer not heard yet is not up, even before initdead has passed. */
export const isUp = ({ standing, because }: NodeView): boolean =>
  standing !== "offline" && (because === "heard" || because === "self");

/** A member of the partition, also in standby or maintenance. */
export const isMember = ({ standing }: NodeView): boolean =>
  standing !== "pending" && standing !== "offline" && standing !== "unclean";

/**
 * A report shows that the resource runs, has failed, or is starting or stopping. An unknown state is
 * not active, but it is not stopped either: only `mayBeActive` can rule the resource out.
 */
export const isActive = ({ state, busy }: ResourceOnNode): boolean =>
  state === "started" || state === "failed" || state === "stopFailed" ||
  busy === "start" || busy === "stop" || busy === "migrate_from";

/** False only if the resource is known to be stopped, and no operation can change that. */
const mayBeActive = ({ state, busy }: ResourceOnNode): boolean =>
  state !== "stopped" || (busy !== null && busy !== "probe");

/** Names of the nodes that are up. The last report of any other node is out of date. */
export const namesUp = (snapshot: Snapshot): ReadonlySet<NodeName> =>
  new Set(snapshot.nodes.filter(isUp).map(({ name }) => name));

/** The reports that satisfy `predicate`, from the nodes that are up. */
function currentReports(
  { resources }: Pick<UnitView, "resources">,
  snapshot: Snapshot,
  predicate: (here: ResourceOnNode) => boolean,
): readonly ResourceOnNode[] {
  const up = namesUp(snapshot);
  return resources.flatMap(({ on }) => on.filter((here) => up.has(here.node) && predicate(here)));
}

/** The places where resources are active, on nodes that are up. */
export const activePlaces = (
  unit: Pick<UnitView, "resources">,
  snapshot: Snapshot,
): readonly ResourceOnNode[] => currentReports(unit, snapshot, isActive);

const nodesOf = (places: readonly ResourceOnNode[]): readonly NodeName[] => [
  ...new Set(places.map(({ node }) => node)),
];

/** Nodes on which any part of a unit is active. */
export const partlyActiveOn = (
  unit: Pick<UnitView, "resources">,
  snapshot: Snapshot,
): readonly NodeName[] => nodesOf(activePlaces(unit, snapshot));

/** Like `partlyActiveOn`, but an unknown state counts. Use it to confirm that a unit has stopped. */
export const possiblyActiveOn = (
  unit: Pick<UnitView, "resources">,
  snapshot: Snapshot,
): readonly NodeName[] => nodesOf(currentReports(unit, snapshot, mayBeActive));

/** Nodes on which any part of a unit is promoted. */
export const promotedOn = (
  unit: Pick<UnitView, "resources">,
  snapshot: Snapshot,
): readonly NodeName[] => nodesOf(activePlaces(unit, snapshot).filter(({ promoted }) => promoted));

/** The resources of each instance. A unit that is no clone has one instance. */
export function instancesOf({ clone, resources }: UnitView): readonly (readonly ResourceView[])[] {
  if (clone?.unique !== true) return [resources];
  const numbers = new Map<string, ResourceView[]>();
  for (const resource of resources) {
    const number = instanceNumber(resource.id) ?? "";
    numbers.set(number, [...numbers.get(number) ?? [], resource]);
  }
  return [...numbers.values()];
}

/** The node holds the unit, or an instance of it. */
export const isHeldBy = (unit: UnitView, node: NodeName): boolean =>
  instancesOf(unit).some((resources) =>
    isFullyActive(reportsOf(resources, node), unit.clone?.promotable === true)
  );

/** What the node has reported of each resource. */
export const reportsOf = (
  resources: readonly ResourceView[],
  node: NodeName,
): readonly (ResourceOnNode | undefined)[] =>
  resources.map(({ on }) => on.find((here) => here.node === node));

/** The holders that are up. */
export const activeNodesOf = (unit: UnitView, snapshot: Snapshot): readonly NodeName[] =>
  snapshot.nodes.filter((node) => isUp(node) && isHeldBy(unit, node.name)).map(({ name }) => name);

/** The first holder; null: no node has all of the unit. */
export const holderOf = (unit: UnitView, snapshot: Snapshot): NodeName | null =>
  activeNodesOf(unit, snapshot)[0] ?? null;

/** Units that run, or are promoted, on more nodes than they may. */
export function heldTwice(
  snapshot: Snapshot,
): readonly { readonly unit: UnitView; readonly holders: readonly NodeName[] }[] {
  const up = namesUp(snapshot);
  return snapshot.units.flatMap((unit) => {
    const { clone } = unit;
    if (clone !== null && !clone.unique && !clone.promotable) return [];
    const most = clone?.promotable ? clone.promotedMax : 1;
    const counts = clone?.promotable ? ({ promoted }: ResourceOnNode) => promoted : isKnownToRun;
    const holders = new Set(
      unit.resources.filter(({ overlaps }) => !overlaps).map(({ on }) =>
        on.filter((here) => up.has(here.node) && counts(here))
      )
        .filter((on) => on.length > most).flat().map(({ node }) => node),
    );
    return holders.size === 0 ? [] : [{ unit, holders: [...holders] }];
  });
}

/** The target-role is Stopped, by the configuration or an operator. */
export const isDisabled = ({ targetRole }: Pick<UnitView, "targetRole">): boolean =>
  targetRole === "stopped";

/** Each resource of an anonymous clone counts once for each possible instance. */
export function countInstances({ units }: Pick<Snapshot, "units">): InstanceCounts {
  const all = units.flatMap(({ clone, blocked, resources }) =>
    resources.map((resource) => ({
      times: clone !== null && !clone.unique ? clone.max : 1,
      isBlocked: blocked !== null,
      resource,
    }))
  );
  const sum = (some: typeof all) => some.reduce((total, { times }) => total + times, 0);
  return {
    instances: sum(all),
    disabled: sum(all.filter(({ resource }) => isDisabled(resource))),
    blocked: sum(all.filter(({ isBlocked }) => isBlocked)),
  };
}

/** Why the cluster leaves it alone, in crm_mon's word; null: it is managed. `on`: its nodes. */
export function upkeepOf(
  { maintenance, managed }: Pick<UnitView, "maintenance" | "managed">,
  on: readonly NodeName[],
  { nodes }: Snapshot,
): UnmanagedLabel {
  const resting = nodes.some((node) => node.maintenance && on.includes(node.name));
  return maintenance || resting ? "maintenance" : managed ? null : "unmanaged";
}

/** The failcount has reached migration_threshold: it may not run there until a cleanup. */
export const isBanned = (resource: ResourceView, here: ResourceOnNode): boolean =>
  here.failcount >= resource.migrationThreshold;

/** One resource on one node that has reported it. */
export interface Place {
  readonly unit: UnitView;
  readonly resource: ResourceView;
  readonly here: ResourceOnNode;
}

/** Each resource on each node that reported it. */
export const everywhere = ({ units }: Snapshot): readonly Place[] =>
  units.flatMap((unit) =>
    unit.resources.flatMap((resource) => resource.on.map((here) => ({ unit, resource, here })))
  );

/** Grouped by node, in the order of the configuration; nodes without any are left out. */
export function placesByNode(
  snapshot: Snapshot,
  wanted: (place: Place) => boolean,
): readonly { readonly node: NodeName; readonly places: readonly Place[] }[] {
  const all = Map.groupBy(everywhere(snapshot).filter(wanted), ({ here }) => here.node);
  return snapshot.nodes.flatMap(({ name: node }) => {
    const places = all.get(node);
    return places === undefined ? [] : [{ node, places }];
  });
}

/** All names that commands take for units and their parts. */
export const resourceNames = ({ units }: Pick<Snapshot, "units">): readonly string[] => [
  ...new Set(units.flatMap(({ name, clone, resources }): readonly string[] => [
    name,
    ...(clone === null ? [] : [clone.of]),
    ...resources.map(({ id }) => stripInstanceSuffix(id)),
  ])),
];
