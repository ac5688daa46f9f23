/**
 * Finds the starts and promotions that must wait, regardless of scores. To prevent split brain, a
 * resource must not start while another node may be running it. A start therefore waits until
 * pending operations and probes have finished and unclean nodes have been fenced.
 */
import { resourceIdWithoutInstanceNumber } from "../../../executor/mod.ts";
import {
  type ClusterNodeState,
  isMember,
  type NodeName,
  type ResourceConfig,
  type ResourceId,
  type Unit,
} from "../../../../model/mod.ts";
import type { BlockedActionReason, BlockedResourceAction } from "../../input.ts";
import type { ConfiguredResourceInstance } from "../input/configured_input.ts";
import { type FencingRequirements, uncleanNodeBlockReason } from "./fencing.ts";
import { isResourcePossiblyActiveOn } from "../input/last_active.ts";
import { doesNodeConfigLackResource, startsBlockedByOutdatedConfig } from "./other_config.ts";
import { type PlannerResourceStatus, resourceStatusOn } from "../input/resource_status.ts";
import type { ScheduleInput } from "../input/schedule_input.ts";
import { actionsAwaitingUnfencing } from "./unfencing.ts";

export const findBlockedStartsAndPromotions = (
  input: ScheduleInput,
  instances: readonly ConfiguredResourceInstance[],
  fencing: FencingRequirements,
): readonly BlockedResourceAction[] => {
  const unknown = new Map(input.nodes.map((node) => [node.name, unknownInstancesOn(node)]));
  const own = instances.flatMap((instance) => obstaclesOf(instance, input, fencing, unknown));
  return [
    ...own,
    ...input.units.flatMap((unit) => groupProbeObstacles(unit, input)),
    ...input.units.flatMap((unit) => notifyCloneObstacles(unit, own)),
    ...input.units.flatMap((unit) => rejoinObstacles(unit, input)),
    ...actionsAwaitingUnfencing(input, instances),
    ...startsBlockedByOutdatedConfig(input, instances),
    ...input.shortLived,
  ];
};

function obstaclesOf(
  { resource, limit }: ConfiguredResourceInstance,
  input: ScheduleInput,
  { isAwaited }: FencingRequirements,
  unknownOf: ReadonlyMap<NodeName, UnknownInstances>,
): readonly BlockedResourceAction[] {
  const { id } = resource;
  return input.nodes.flatMap((node): readonly BlockedResourceAction[] => {
    if (node.standing === "unclean") {
      if (!isAwaited(id, node)) return [];
      const tasks = limit.promoted > 0 ? ["start", "promote"] : ["start"];
      return tasks.map((task) => ({
        resource: id,
        task,
        node: null,
        ...uncleanNodeBlockReason(node),
      }));
    }
    const status = resourceStatusOn(node, resource);
    const found: BlockedResourceAction[] = [];
    if (limit.active !== Infinity) {
      const why = clusterWideBlock(id, status, status.changing && limit.active === 1, node, input);
      if (why !== null) found.push({ resource: id, task: "start", node: null, ...why });
    }
    if (limit.promoted > 0) {
      const why = clusterWideBlock(id, status, status.changing && status.promoted, node, input);
      if (why !== null) found.push({ resource: id, task: "promote", node: null, ...why });
    }
    // A resource may start on a node only after it has been probed there. For a globally unique
    // clone, every instance must have been probed. An unprobed instance may be running, so a start
    // could exceed clone-node-max.
    const other = resourceIdWithoutInstanceNumber(id) === id
      ? undefined
      : unknownOf.get(node.name)?.get(resourceIdWithoutInstanceNumber(id));
    const unknown = status.state === "unknown" ? id : other;
    if (unknown === undefined) return found;
    return [...found, {
      resource: id,
      task: "start",
      node: node.name,
      ...blockedByUnknownResourceState(unknown, node.name),
    }];
  });
}

/**
 * For one node, maps a resource ID without its `:N` suffix to the first clone instance whose state
 * is unknown.
 */
type UnknownInstances = ReadonlyMap<ResourceId, ResourceId>;

const unknownInstancesOn = ({ resources }: ClusterNodeState): UnknownInstances => {
  const ids = Object.keys(resources ?? {}) as ResourceId[];
  const unknown = ids.filter((id) => resources?.[id]?.state === "unknown");
  return new Map(unknown.toReversed().map((id) => [resourceIdWithoutInstanceNumber(id), id]));
};

/**
 * Returns the reason why the resource's state on `node` prevents a start on every node, or null if
 * there is none. For example, a resource whose state is unknown may already be running there.
 */
function clusterWideBlock(
  id: ResourceId,
  { state }: PlannerResourceStatus,
  changing: boolean,
  node: ClusterNodeState,
  input: ScheduleInput,
): BlockedActionReason | null {
  if (state === "unknown") {
    if (!isResourcePossiblyActiveOn(id, node.name, input)) return null;
    return isMember(node) && doesNodeConfigLackResource(node, id)
      ? { reason: { kind: "notConfigured", resource: id, node: node.name }, passing: true }
      : blockedByUnknownResourceState(id, node.name);
  }
  return changing ? blockedByPendingOperation(id, node.name) : null;
}

/**
 * Blocks the start of a group member on a node until all earlier members have been probed there. In
 * a cloned group with `notify`, one unprobed member blocks the whole group, because a partial start
 * would omit clone notifications.
 */
const groupProbeObstacles = (
  unit: Unit,
  { nodes }: ScheduleInput,
): readonly BlockedResourceAction[] =>
  nodes.flatMap((node) => {
    const first = unit.members.findIndex((member) =>
      resourceStatusOn(node, member).state === "unknown"
    );
    if (first < 0) return [];
    const why = blockedByUnknownResourceState(
      (unit.members[first] as ResourceConfig).id,
      node.name,
    );
    const waiting = unit.clone?.meta.notify === true ? 0 : first + 1;
    return unit.members.slice(waiting).map(({ id }) => ({
      resource: id,
      task: "start",
      node: node.name,
      ...why,
    }));
  });

/**
 * Blocks the start of every member of a cloned group with `notify` if one member is blocked on all
 * nodes. It applies only if that member is blocked because its state on some node is unknown.
 */
function notifyCloneObstacles(
  { clone, members }: Unit,
  own: readonly BlockedResourceAction[],
): readonly BlockedResourceAction[] {
  if (clone?.meta.notify !== true) return [];
  const unknown = own.find(({ resource, task, node, reason }) =>
    task === "start" && node === null && reason.kind === "unknown" &&
    members.some(({ id }) => id === resource)
  );
  return unknown === undefined ? [] : members.map(({ id }) => ({ ...unknown, resource: id }));
}

/** Lets a node that has just lost its lease rejoin before its resources start elsewhere. */
function rejoinObstacles(
  { clone, members }: Unit,
  { nodes }: ScheduleInput,
): readonly BlockedResourceAction[] {
  const node = nodes.find(({ standing, resources }) =>
    members.some(({ id }) => {
      const mark = resources?.[id]?.interrupted;
      if (standing === "joining") return mark === "noLease" || mark === "rejoining";
      return standing === "online" && mark === "noLease";
    })
  );
  return clone !== null || node === undefined ? [] : members.map(({ id }) => ({
    resource: id,
    task: "start",
    node: null,
    ...blockedByPendingOperation(id, node.name),
  }));
}

export const blockedByPendingOperation = (
  id: ResourceId,
  node: NodeName,
): BlockedActionReason => ({
  reason: { kind: "operation", resource: id, node },
  passing: true,
});

export const blockedByUnknownResourceState = (
  id: ResourceId,
  node: NodeName,
): BlockedActionReason => ({
  reason: { kind: "unknown", resource: id, node },
  passing: true,
});
