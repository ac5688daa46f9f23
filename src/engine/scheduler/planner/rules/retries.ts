/**
 * Lets a resource start again on nodes where its fail count has banned it. This applies only if the
 * resource runs nowhere or fails its health check.
 *
 * Each node waits for a back-off time before a retry, and reports the state of that wait. Once the
 * wait has ended, this function hides the node's fail count from the scheduler. `last_resorts.ts`
 * ranks that node behind the healthy nodes. The node clears its fail count when it begins the
 * start. Other bans, constraints and promotion scores still apply.
 */
import { resourceIdWithoutInstanceNumber } from "../../../executor/mod.ts";
import { getOrInsertComputed } from "../../../../base/mod.ts";
import {
  type CloneConfig,
  type ClusterDecisionReason,
  type ClusterNodeState,
  type FailedResourceRetryStatus,
  INFINITY,
  isHealthCheckFailing,
  isIpAddressAgent,
  type ResourceId,
  type ResourceReport,
} from "../../../../model/mod.ts";
import { topLevelResourceOf } from "../../state/resource.ts";
import type { WorkingSet } from "../../state/working_set.ts";
import { colocationClosureOf } from "../input/configured_input.ts";
import { isActiveFailedOrChanging, resourceStatusOn } from "../input/resource_status.ts";
import { type ScheduleInput, unitsByResourceId } from "../input/schedule_input.ts";

export function withFailCountsHiddenForRetry(input: ScheduleInput): ScheduleInput {
  if (!input.config.retryFailed) return input;
  const nodes = input.nodes.map((node) => {
    const due = resourceRetryStatusesOnNode(node).filter(([id, { cause, stage }]) => {
      if (cause !== "failures" || stage === "waiting") return false;
      if (node.ordered[id] === "start") return true;
      if (stage === "overdue") return isDown(id, input, isHealthCheckFailing);
      return isDown(id, input) && !disturbs(id, node, input);
    });
    if (due.length === 0) return node;
    const hidden = due.map(([id]) => [id, { ...node.resources?.[id], failcount: 0 }]);
    return { ...node, resources: { ...node.resources, ...Object.fromEntries(hidden) } };
  });
  return nodes.every((node, at) => node === input.nodes[at]) ? input : { ...input, nodes };
}

/**
 * Adds the time of the next planned start attempt to `reason`. Applies only if `reason` is that a
 * resource is banned from a node because it failed there.
 */
export function reasonWithNextRetryTime(
  reason: ClusterDecisionReason,
  working: WorkingSet,
  input: ScheduleInput,
): ClusterDecisionReason {
  if (reason.kind !== "failures" && reason.kind !== "cannotRun") return reason;
  const { resource: id } = reason;
  const node = input.nodes.find(({ name }) => name === reason.node);
  const retry = node?.resources?.[id]?.retry;
  if (!node || !retry || !input.config.retryFailed || !isDown(id, input)) return reason;
  if (isForbidden(id, node, working)) return reason;
  const at = retry.cause === "failures" && disturbs(id, node, input)
    ? retry.overdueAt
    : retry.dueAt;
  return at === null ? reason : { ...reason, retryAt: at };
}

/**
 * Whether a location constraint bans the resource from the node. A failed resource is never retried
 * on such a node.
 */
function isForbidden(
  id: ResourceId,
  { name }: ClusterNodeState,
  { byId, nodeByName }: WorkingSet,
): boolean {
  const index = nodeByName.get(name)?.index ?? -1;
  const resource = byId.get(id) ?? byId.get(`${id}:0`);
  return resource !== undefined &&
    [...resource.locations, ...topLevelResourceOf(resource).locations]
      .some(({ role, scores }) => role !== "promoted" && (scores.get(index) ?? 0) <= -INFINITY);
}

export const resourceRetryStatusesOnNode = (
  { resources }: ClusterNodeState,
): readonly (readonly [ResourceId, FailedResourceRetryStatus])[] => {
  const found: [ResourceId, FailedResourceRetryStatus][] = [];
  for (const key in resources) {
    const retry = resources[key as ResourceId]?.retry;
    if (retry !== undefined) found.push([key as ResourceId, retry]);
  }
  return found;
};

/**
 * True if the resource does not run on any node. For a promotable clone, true if no instance is
 * promoted. The optional predicate `isUseless` selects running instances that do not count.
 */
function isDown(
  id: ResourceId,
  input: ScheduleInput,
  isUseless?: (copy: ResourceReport) => boolean,
): boolean {
  const isPromotable = enclosingCloneConfigOf(id, input)?.meta.promotable === true;
  return input.nodes.every((node) => {
    const [status, report] = [resourceStatusOn(node, { id }), node.resources?.[id]];
    if (report !== undefined && isUseless?.(report)) return true;
    return isPromotable ? !status.promoted && !status.changing : !isActiveFailedOrChanging(status);
  });
}

/**
 * True if retrying the failed resource on `target` could force a colocated resource to leave the
 * node where it runs.
 *
 * Moving a virtual IP is normally harmless, because it is useless without its service. A virtual IP
 * therefore counts only if `target` has reported that it could not start the failed resource.
 */
function disturbs(id: ResourceId, target: ClusterNodeState, input: ScheduleInput): boolean {
  const { config, nodes } = input;
  const tied = colocationClosureOf(config, [resourceIdWithoutInstanceNumber(id)]);
  const isReady = target.readiness?.failed[resourceIdWithoutInstanceNumber(id)] === undefined;
  return config.resources.some((resource) => {
    if (!tied.has(resource.id) || (isReady && isIpAddressAgent(resource.agent))) return false;
    const clone = enclosingCloneConfigOf(resource.id, input);
    return nodes.some((node) => {
      const status = resourceStatusOn(node, resource);
      return node !== target &&
        (clone === null ? isActiveFailedOrChanging(status) : status.promoted);
    });
  });
}

const UNITS = new WeakMap<object, ReturnType<typeof unitsByResourceId>>();

/** The clone that the resource or instance belongs to; null if there is none. */
export const enclosingCloneConfigOf = (id: ResourceId, input: ScheduleInput): CloneConfig | null =>
  getOrInsertComputed(UNITS, input.units, () => unitsByResourceId(input)).get(
    resourceIdWithoutInstanceNumber(id),
  )
    ?.clone ??
    null;
