/**
 * Ranks the nodes on which a resource has failed, so that the scheduler uses them only as a last
 * resort. A lower rank is better. `assign/last_resort.ts` applies the ranks.
 *
 * If a resource's health check keeps failing, hb tries each node once and then leaves the resource
 * on the last one. A rank never bans a node, so the resource keeps running even if its check fails
 * everywhere.
 */
import { resourceIdWithoutInstanceNumber } from "../../../executor/mod.ts";
import type {
  ClusterNodeState,
  FailedResourceRetryStatus,
  NodeName,
  ResourceId,
} from "../../../../model/mod.ts";
import type { PlannerLocationConstraint, SchedulerInput } from "../../input.ts";
import {
  nodesReachingFewerPingNodes,
  nodesWithWorseVipConnectivity,
} from "../input/added_locations.ts";
import { colocationClosureOf } from "../input/configured_input.ts";
import { lastActiveNodeOfResource } from "../input/last_active.ts";
import { isActiveFailedOrChanging, resourceStatusOn } from "../input/resource_status.ts";
import { enclosingCloneConfigOf, resourceRetryStatusesOnNode } from "./retries.ts";
import type { ScheduleInput } from "../input/schedule_input.ts";

const RANK = {
  healthy: 0,
  checkFailedEarlier: 1,
  retryOverdue: 2,
  /**
   * The rank of the node that runs the resource while its health check is failing. It beats
   * `checkFailedRecently`, so the resource does not move to a node where the check has just failed
   * too.
   */
  checkFailingHere: 3,
  checkFailedRecently: 4,
  retry: 5,
  /**
   * The rank of a node with worse network connectivity than others. It is the worst rank, so hb
   * prefers even a node with past failures to one that clients may not reach.
   */
  disconnected: 6,
} as const;

/**
 * Ranks the nodes for each resource, so that a node with a recent failure is used only as a last
 * resort. Omits resources that must stay on one node, for example because of a constraint in
 * `locations`.
 */
export function rankNodesByRecentFailures(
  input: ScheduleInput,
  locations: readonly PlannerLocationConstraint[],
): NonNullable<SchedulerInput["lastResorts"]> {
  const ranks = new Map<string, Map<NodeName, number>>();
  const raise = (id: string, node: NodeName, rank: number): void => {
    const byNode = ranks.get(id) ?? new Map<NodeName, number>();
    if (rank > (byNode.get(node) ?? RANK.healthy)) ranks.set(id, byNode.set(node, rank));
  };
  for (const node of input.nodes) {
    for (const [id, retry] of resourceRetryStatusesOnNode(node)) {
      raise(resourceIdWithoutInstanceNumber(id), node.name, rankOf(id, retry, node, input));
    }
  }
  if (ranks.size === 0) return ranks;
  const affected = colocationClosureOf(input.config, ranks.keys());
  const reachingFewer = nodesReachingFewerPingNodes(input.nodes);
  for (const unit of input.units.filter(({ name }) => affected.has(name))) {
    for (const node of reachingFewer.union(nodesWithWorseVipConnectivity(unit, input.nodes))) {
      for (const { id } of unit.members) raise(id, node, RANK.disconnected);
    }
  }
  for (const id of pinnedIn(input, locations)) ranks.delete(id);
  return ranks;
}

function rankOf(
  id: ResourceId,
  { cause, stage }: FailedResourceRetryStatus,
  node: ClusterNodeState,
  input: ScheduleInput,
): number {
  const clone = enclosingCloneConfigOf(id, input);
  const report = node.resources?.[id];
  const status = resourceStatusOn(node, { id });
  if (cause !== "check") {
    // Do not penalize the node if the resource already runs there. A node with a remaining fail
    // count needs no penalty either, because the fail count already bans it.
    if (report?.failcount !== 0 || isActiveFailedOrChanging(status)) return RANK.healthy;
    return stage === "overdue" ? RANK.retryOverdue : RANK.retry;
  }
  // An unpromoted instance of a promotable clone is running, but does not provide the service.
  const serves = clone?.meta.promotable === true
    ? status.promoted
    : isActiveFailedOrChanging(status);
  if (report?.check?.state === "failing" || status.state === "failed") {
    return serves ? RANK.checkFailingHere : RANK.checkFailedRecently;
  }
  const action = node.ordered[id] ?? report?.busy;
  const isLeaving = action === "stop" || action === "demote";
  const isStarting = serves && !isLeaving && (report?.check !== undefined || status.changing);
  // Rank the node as healthy while the resource is starting on it. For a non-promotable clone, wait
  // until the instance passes its health check, so that colocated resources do not move to it too
  // early.
  if (isStarting && (clone === null || clone.meta.promotable === true)) return RANK.healthy;
  if (stage !== "waiting") return RANK.checkFailedEarlier;
  return lastActiveNodeOfResource(id, input) === node.name
    ? RANK.checkFailingHere
    : RANK.checkFailedRecently;
}

/**
 * Returns the resources that must stay on one node, plus the resources colocated with them. A
 * resource must stay for one of these reasons:
 * - An administrator moved it to that node.
 * - That node was chosen to keep it after a split brain.
 * - Its start on another node is blocked.
 */
const pinnedIn = (
  { config, moves, kept }: ScheduleInput,
  locations: readonly PlannerLocationConstraint[],
): ReadonlySet<string> =>
  colocationClosureOf(config, [
    ...Object.entries(moves).flatMap(([unit, { to }]) => to === null ? [] : unit),
    ...Object.keys(kept),
    ...locations.flatMap(({ aim, resource }) => aim === "stay" ? resource : []),
  ]);
