/** Queries on a snapshot: which nodes are up, and where resources and units are active. */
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

/** The node that took the snapshot. */
export const localNodeOf = (snapshot: Snapshot): NodeView | undefined =>
  snapshot.nodes.find(({ name }) => name === snapshot.node);

/**
 * Whether the node is this one or is sending heartbeats. A peer that has not sent one yet is not
 * up, even before initdead has passed.
 */
export const isUp = ({ standing, because }: NodeView): boolean =>
  standing !== "offline" && (because === "heard" || because === "self");

/** Whether the node is a member of the partition, including in standby or maintenance. */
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
export const upNodeNames = (snapshot: Snapshot): ReadonlySet<NodeName> =>
  new Set(snapshot.nodes.filter(isUp).map(({ name }) => name));

/** The reports that satisfy `predicate`, from the nodes that are up. */
function currentReports(
  { resources }: Pick<UnitView, "resources">,
  snapshot: Snapshot,
  predicate: (here: ResourceOnNode) => boolean,
): readonly ResourceOnNode[] {
  const up = upNodeNames(snapshot);
  return resources.flatMap(({ on }) => on.filter((here) => up.has(here.node) && predicate(here)));
}

/** Returns the reports that show these resources as active, from nodes that are up. */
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

/** The resources of each instance. Only a globally unique clone has more than one entry. */
export function instancesOf({ clone, resources }: UnitView): readonly (readonly ResourceView[])[] {
  if (clone?.unique !== true) return [resources];
  const numbers = new Map<string, ResourceView[]>();
  for (const resource of resources) {
    const number = instanceNumber(resource.id) ?? "";
    numbers.set(number, [...numbers.get(number) ?? [], resource]);
  }
  return [...numbers.values()];
}

/** Whether the unit, or one of its instances, is fully active on the node. */
export const isFullyActiveOn = (unit: UnitView, node: NodeName): boolean =>
  instancesOf(unit).some((resources) =>
    isFullyActive(reportsOf(resources, node), unit.clone?.promotable === true)
  );

/** The node's report of each resource, or undefined for one that it has not reported. */
export const reportsOf = (
  resources: readonly ResourceView[],
  node: NodeName,
): readonly (ResourceOnNode | undefined)[] =>
  resources.map(({ on }) => on.find((here) => here.node === node));

/** The nodes that are up and on which the unit is fully active. */
export const activeNodesOf = (unit: UnitView, snapshot: Snapshot): readonly NodeName[] =>
  snapshot.nodes.filter((node) => isUp(node) && isFullyActiveOn(unit, node.name)).map(({ name }) =>
    name
  );

/** The first node on which the unit is fully active, or null. */
export const firstActiveNodeOf = (unit: UnitView, snapshot: Snapshot): NodeName | null =>
  activeNodesOf(unit, snapshot)[0] ?? null;

/** Returns the units that are running or promoted on more nodes than allowed (split brain). */
export function splitBrainUnits(
  snapshot: Snapshot,
): readonly { readonly unit: UnitView; readonly holders: readonly NodeName[] }[] {
  const up = upNodeNames(snapshot);
  return snapshot.units.flatMap((unit) => {
    const { clone } = unit;
    if (clone !== null && !clone.unique && !clone.promotable) return [];
    const maxNodes = clone?.promotable ? clone.promotedMax : 1;
    const counts = clone?.promotable ? ({ promoted }: ResourceOnNode) => promoted : isKnownToRun;
    const holders = new Set(
      unit.resources.filter(({ overlaps }) => !overlaps).map(({ on }) =>
        on.filter((here) => up.has(here.node) && counts(here))
      )
        .filter((on) => on.length > maxNodes).flat().map(({ node }) => node),
    );
    return holders.size === 0 ? [] : [{ unit, holders: [...holders] }];
  });
}

/** Whether the configuration or an operator has set the target-role to Stopped. */
export const isDisabled = ({ targetRole }: Pick<UnitView, "targetRole">): boolean =>
  targetRole === "stopped";

/**
 * Counts resource instances. A resource in an anonymous clone counts once per possible instance.
 */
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

/**
 * Returns crm_mon's label for an unmanaged resource, or null if it is managed. `on` lists its
 * nodes.
 */
export function unmanagedLabelOf(
  { maintenance, managed }: Pick<UnitView, "maintenance" | "managed">,
  on: readonly NodeName[],
  { nodes }: Snapshot,
): UnmanagedLabel {
  const isOnMaintenanceNode = nodes.some((node) => node.maintenance && on.includes(node.name));
  return maintenance || isOnMaintenanceNode ? "maintenance" : managed ? null : "unmanaged";
}

/**
 * Whether the fail count has reached migration_threshold, which bans the node until it is cleared.
 */
export const isAtMigrationThreshold = (resource: ResourceView, here: ResourceOnNode): boolean =>
  here.failcount >= resource.migrationThreshold;

/** One resource on one node that has reported it. */
export interface ReportedResource {
  readonly unit: UnitView;
  readonly resource: ResourceView;
  readonly here: ResourceOnNode;
}

/** Each resource on each node that reported it. */
export const allReportedResources = ({ units }: Snapshot): readonly ReportedResource[] =>
  units.flatMap((unit) =>
    unit.resources.flatMap((resource) => resource.on.map((here) => ({ unit, resource, here })))
  );

/**
 * Groups the matching reports by node, in configuration order. Nodes without a match are omitted.
 */
export function reportedResourcesByNode(
  snapshot: Snapshot,
  wanted: (place: ReportedResource) => boolean,
): readonly { readonly node: NodeName; readonly places: readonly ReportedResource[] }[] {
  const all = Map.groupBy(allReportedResources(snapshot).filter(wanted), ({ here }) => here.node);
  return snapshot.nodes.flatMap(({ name: node }) => {
    const places = all.get(node);
    return places === undefined ? [] : [{ node, places }];
  });
}

/** All names of units and their members that commands accept. */
export const resourceNames = ({ units }: Pick<Snapshot, "units">): readonly string[] => [
  ...new Set(units.flatMap(({ name, clone, resources }): readonly string[] => [
    name,
    ...(clone === null ? [] : [clone.of]),
    ...resources.map(({ id }) => stripInstanceSuffix(id)),
  ])),
];
