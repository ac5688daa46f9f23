/**
 * Helpers that query a snapshot of the cluster status: which nodes are online, and where resources,
 * groups and clones are active.
 */
import type { ResourceInstanceCounts, UnmanagedLabel } from "../crm_mon/mod.ts";
import {
  cloneInstanceNumberOf,
  hasCarrierLoss,
  isResourceKnownToHaveRun,
  isUnitFullyActiveOnNode,
  type NodeName,
  servingMembers,
  stripInstanceSuffix,
} from "../../model/mod.ts";
import {
  type ClusterStatusSnapshot,
  isNodeUp,
  type NodeView,
  type ResourceStatusOnNode,
  type ResourceView,
  type UnitView,
} from "../../engine/node/mod.ts";

/** The node that took the snapshot. */
export const localNodeOf = (snapshot: ClusterStatusSnapshot): NodeView | undefined =>
  snapshot.nodes.find(({ name }) => name === snapshot.node);

export { isNodeUp };

export function reachesNoPingNode({ pings }: NodeView): boolean {
  const results = Object.values(pings);
  return results.length > 0 && !results.includes(true);
}

/** True if the node has lost its own network. Another link may still carry its heartbeats. */
export const hasLostNetwork = (node: NodeView): boolean =>
  reachesNoPingNode(node) || hasCarrierLoss(node.attributes.transient);

/** True while an online node runs any operation except a monitor. */
export function isAnyResourceBusy(snapshot: ClusterStatusSnapshot): boolean {
  const up = upNodeNames(snapshot);
  return snapshot.units.some(({ resources }) =>
    resources.some(({ on }) =>
      on.some(({ node, busy }) => up.has(node) && busy !== null && busy !== "monitor")
    )
  );
}

/** Whether the node is a member of the partition, including in standby or maintenance. */
export const isInLocalClusterPartition = ({ standing }: NodeView): boolean =>
  standing !== "pending" && standing !== "offline" && standing !== "unclean";

/**
 * True if the node reports the resource as running, failed, starting or stopping. False for an
 * unknown state too, so use `mayBeActive` to confirm that a resource is stopped.
 */
export const isReportedActive = ({ state, busy }: ResourceStatusOnNode): boolean =>
  state === "started" || state === "failed" || state === "stopFailed" ||
  busy === "start" || busy === "stop" || busy === "migrate_from";

/**
 * Whether the resource could be active on the node. False only if it is known to be stopped and no
 * operation other than a probe is in progress.
 */
const mayBeActive = ({ state, busy }: ResourceStatusOnNode): boolean =>
  state !== "stopped" || (busy !== null && busy !== "probe");

/** Returns the names of the nodes that are up. Only their resource reports are current. */
export const upNodeNames = (snapshot: ClusterStatusSnapshot): ReadonlySet<NodeName> =>
  new Set(snapshot.nodes.filter(isNodeUp).map(({ name }) => name));

/**
 * Returns the per-node states of these resources that satisfy `predicate`. Nodes that are down are
 * skipped, because their reports are outdated.
 */
function currentReports(
  { resources }: Pick<UnitView, "resources">,
  snapshot: ClusterStatusSnapshot,
  predicate: (here: ResourceStatusOnNode) => boolean,
): readonly ResourceStatusOnNode[] {
  const up = upNodeNames(snapshot);
  return resources.flatMap(({ on }) => on.filter((here) => up.has(here.node) && predicate(here)));
}

/**
 * Returns the per-node states in which these resources are active. Nodes that are down are skipped.
 */
export const activeResourceStatesOf = (
  unit: Pick<UnitView, "resources">,
  snapshot: ClusterStatusSnapshot,
): readonly ResourceStatusOnNode[] => currentReports(unit, snapshot, isReportedActive);

const nodesOf = (places: readonly ResourceStatusOnNode[]): readonly NodeName[] => [
  ...new Set(places.map(({ node }) => node)),
];

/**
 * Returns the nodes on which at least one resource of a group, clone or standalone resource is
 * active.
 */
export const nodesWithAnyResourceActive = (
  unit: Pick<UnitView, "resources">,
  snapshot: ClusterStatusSnapshot,
): readonly NodeName[] => nodesOf(activeResourceStatesOf(unit, snapshot));

/**
 * Returns the online nodes on which any of these resources is active or in an unknown state. Use it
 * to confirm that the resources have stopped.
 */
export const possiblyActiveNodesOf = (
  unit: Pick<UnitView, "resources">,
  snapshot: ClusterStatusSnapshot,
): readonly NodeName[] => nodesOf(currentReports(unit, snapshot, mayBeActive));

/** Returns the nodes on which at least one of these resources is promoted. */
export const promotedNodesOf = (
  unit: Pick<UnitView, "resources">,
  snapshot: ClusterStatusSnapshot,
): readonly NodeName[] =>
  nodesOf(activeResourceStatesOf(unit, snapshot).filter(({ promoted }) => promoted));

/**
 * For a globally unique clone, groups its resources into one list per instance. For any other
 * clone, group or resource, returns a single list.
 */
export function resourcesByCloneInstance(
  { clone, resources }: UnitView,
): readonly (readonly ResourceView[])[] {
  if (clone?.unique !== true) return [resources];
  const numbers = new Map<string, ResourceView[]>();
  for (const resource of resources) {
    const number = cloneInstanceNumberOf(resource.id) ?? "";
    numbers.set(number, [...numbers.get(number) ?? [], resource]);
  }
  return [...numbers.values()];
}

/**
 * True if all resources of the group, standalone resource or one clone instance are started on the
 * node. A promotable clone must also be promoted there.
 */
export const isFullyActiveOn = (unit: UnitView, node: NodeName): boolean =>
  resourcesByCloneInstance(unit).some((resources) =>
    isUnitFullyActiveOnNode(
      resourceReportsOnNode(
        servingMembers(resources, ({ targetRole }) => targetRole === "stopped"),
        node,
      ),
      unit.clone?.promotable === true,
    )
  );

/**
 * Returns the state that `node` reports for each of the resources, or undefined for a resource that
 * it has not reported.
 */
export const resourceReportsOnNode = (
  resources: readonly ResourceView[],
  node: NodeName,
): readonly (ResourceStatusOnNode | undefined)[] =>
  resources.map(({ on }) => on.find((here) => here.node === node));

/** Returns a group with its stateless members, which the status lists as separate clones. */
export function withStatelessMembers(unit: UnitView, { units }: ClusterStatusSnapshot): UnitView {
  const { statelessClones } = unit;
  if (statelessClones === undefined) return unit;
  const clones = units.filter(({ name }) => statelessClones.includes(name));
  return { ...unit, resources: [unit, ...clones].flatMap(({ resources }) => resources) };
}

/** The units as cluster.toml lists them: a stateless member counts only as part of its group. */
export function servicesOf(snapshot: ClusterStatusSnapshot): readonly UnitView[] {
  const members = new Set(snapshot.units.flatMap(({ statelessClones }) => statelessClones ?? []));
  return snapshot.units.filter(({ name }) => !members.has(name))
    .map((unit) => withStatelessMembers(unit, snapshot));
}

/** Returns the online nodes on which the resource, group or clone is fully active. */
export const activeNodesOf = (
  unit: UnitView,
  snapshot: ClusterStatusSnapshot,
): readonly NodeName[] =>
  snapshot.nodes.filter((node) => isNodeUp(node) && isFullyActiveOn(unit, node.name)).map((
    { name },
  ) => name);

/**
 * Returns the first node on which the resource, group or clone is fully active, or null if there is
 * none.
 */
export const firstActiveNodeOf = (
  unit: UnitView,
  snapshot: ClusterStatusSnapshot,
): NodeName | null => activeNodesOf(unit, snapshot)[0] ?? null;

/**
 * Returns the resources, groups and clones that run or are promoted on more nodes than allowed
 * (split brain).
 */
export function splitBrainUnits(
  snapshot: ClusterStatusSnapshot,
): readonly { readonly unit: UnitView; readonly holders: readonly NodeName[] }[] {
  const up = upNodeNames(snapshot);
  return snapshot.units.flatMap((unit) => {
    const { clone } = unit;
    if (clone !== null && !clone.unique && !clone.promotable) return [];
    const maxNodes = clone?.promotable ? clone.promotedMax : 1;
    const counts = clone?.promotable
      ? ({ promoted }: ResourceStatusOnNode) => promoted
      : isResourceKnownToHaveRun;
    const activeNodes = new Set(
      unit.resources.filter(({ overlaps }) => !overlaps).map(({ on }) =>
        on.filter((here) => up.has(here.node) && counts(here))
      )
        .filter((on) => on.length > maxNodes).flat().map(({ node }) => node),
    );
    return activeNodes.size === 0 ? [] : [{ unit, holders: [...activeNodes] }];
  });
}

/** Whether the configuration or an operator has set the target-role to Stopped. */
export const isTargetRoleStopped = ({ targetRole }: Pick<UnitView, "targetRole">): boolean =>
  targetRole === "stopped";

/**
 * Counts resource instances. A resource in an anonymous clone counts once per possible instance.
 */
export function countResourceInstances(
  { units }: Pick<ClusterStatusSnapshot, "units">,
): ResourceInstanceCounts {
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
    disabled: sum(all.filter(({ resource }) => isTargetRoleStopped(resource))),
    blocked: sum(all.filter(({ isBlocked }) => isBlocked)),
  };
}

/**
 * Returns the label that crm_mon shows for a resource that is unmanaged or in maintenance mode.
 * Returns null for any other resource.
 * @param on the nodes on which the resource is active.
 */
export function unmanagedLabelOf(
  { maintenance, managed }: Pick<UnitView, "maintenance" | "managed">,
  on: readonly NodeName[],
  { nodes }: ClusterStatusSnapshot,
): UnmanagedLabel {
  const isOnMaintenanceNode = nodes.some((node) => node.maintenance && on.includes(node.name));
  return maintenance || isOnMaintenanceNode ? "maintenance" : managed ? null : "unmanaged";
}

/**
 * Whether the resource's fail count on a node has reached migration_threshold, which bans it from
 * that node until the count is cleared.
 */
export const isAtMigrationThreshold = (
  resource: ResourceView,
  here: ResourceStatusOnNode,
): boolean => here.failcount >= resource.migrationThreshold;

/**
 * One resource on one node. `here` is the state that the node reports. `unit` is the enclosing
 * group or clone, or the resource itself if it is standalone.
 */
export interface ReportedResource {
  readonly unit: UnitView;
  readonly resource: ResourceView;
  readonly here: ResourceStatusOnNode;
}

/** Lists every resource once for each node that has reported its state. */
export const allReportedResources = (
  { units }: ClusterStatusSnapshot,
): readonly ReportedResource[] =>
  units.flatMap((unit) =>
    unit.resources.flatMap((resource) => resource.on.map((here) => ({ unit, resource, here })))
  );

/**
 * Groups the reported resources that satisfy `wanted` by node, in configuration order. Nodes
 * without a match are omitted.
 */
export function reportedResourcesByNode(
  snapshot: ClusterStatusSnapshot,
  wanted: (place: ReportedResource) => boolean,
): readonly { readonly node: NodeName; readonly places: readonly ReportedResource[] }[] {
  const all = Map.groupBy(allReportedResources(snapshot).filter(wanted), ({ here }) => here.node);
  return snapshot.nodes.flatMap(({ name: node }) => {
    const places = all.get(node);
    return places === undefined ? [] : [{ node, places }];
  });
}

/** Returns all names of resources, groups and clones that commands accept. */
export const resourceGroupAndCloneNames = (
  { units }: Pick<ClusterStatusSnapshot, "units">,
): readonly string[] => [
  ...new Set(units.flatMap(({ name, clone, resources }): readonly string[] => [
    name,
    ...(clone === null ? [] : [clone.of]),
    ...resources.map(({ id }) => stripInstanceSuffix(id)),
  ])),
];

/** The unit that `hb stop` has named: a stopped group also stops its stateless members' clones. */
export const disabledUnitOf = (name: string, { units }: ClusterStatusSnapshot): string =>
  units.find((unit) =>
    isTargetRoleStopped(unit) && unit.statelessClones?.some((one) => one === name)
  )
    ?.name ?? name;

/** The online nodes that can run resources, if each is in standby. */
export function nodesIfAllInStandby({ nodes }: ClusterStatusSnapshot): readonly NodeName[] {
  const online = nodes.filter((node) => isNodeUp(node) && !node.witness);
  return online.every(({ standby }) => standby) ? online.map(({ name }) => name) : [];
}
